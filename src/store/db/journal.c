#include "journal.h"

#include <string.h>
#include <sys/param.h>

#include "env.h"

/* The caller holds the lock. Returns NULL if the ring does not have the entry. */
static struct db_journal_entry *db_journal_find(struct db *db, uint64_t number)
{
	return number < db->journal.end && db->journal.end - number <= DB_JOURNAL_ENTRIES
		       ? &db->journal.entries[number % DB_JOURNAL_ENTRIES]
		       : NULL;
}

void db_journal_add(struct db_txn *txn, struct bytes gallery)
{
	struct db *db = txn->db;
	struct db_journal_entry fresh = {.state = txn->handle ? mdb_txn_id(txn->handle) : 0},
				*former;
	uint64_t *latest =
		&db->journal.latest[bytes_checksum(gallery.data, gallery.len) % DB_JOURNAL_ENTRIES];

	memcpy(fresh.gallery, gallery.data, MIN(gallery.len, (size_t)DB_JOURNAL_NAME_MAX));
	pthread_mutex_lock(&db->lock);
	former = db_journal_find(db, *latest);
	if (former && strcmp(former->gallery, fresh.gallery) != 0)
		former = NULL;
	/* Nobody has passed an entry of this state yet, so one is enough for a transaction. */
	if (!former || former->state != fresh.state) {
		*latest = db->journal.end++;
		if (former)
			former->repeated = *latest;
		db->journal.entries[*latest % DB_JOURNAL_ENTRIES] = fresh;
	}
	pthread_mutex_unlock(&db->lock);
}

uint64_t db_journal_end(struct db *db)
{
	uint64_t end;

	if (!db->writes)
		return 0;
	pthread_mutex_lock(&db->lock);
	end = db->journal.end;
	pthread_mutex_unlock(&db->lock);
	return end;
}

bool db_journal_read(struct db *db, uint64_t number, struct db_journal_entry *out)
{
	const struct db_journal_entry *entry;

	pthread_mutex_lock(&db->lock);
	entry = db_journal_find(db, number);
	if (entry)
		*out = *entry;
	pthread_mutex_unlock(&db->lock);
	return entry;
}

bool db_journal_is_kept(const struct db *db)
{
	return db->writes;
}
