#include "damage.h"

#include <ctype.h>
#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "pages.h"

#define DAMAGE_LIST_MAX 1024
#define DAMAGE_KEY_MAX  128
/* The correction of so many bytes takes a few seconds at most. */
#define DAMAGE_MEND_MAX ((size_t)64 << 10)
/* A record stays listed this long at least, since its transaction may still be under way. */
#define DAMAGE_KEPT_NS (10 * CLOCK_NS_PER_SEC)
/* The bytes of a pseudonym that a name shows. */
#define DAMAGE_SHOWN ((size_t)8)

struct damage_entry {
	const struct db *db; /* NULL for a free entry */
	bool (*lasts)(struct db_txn *txn, struct bytes key);
	uint64_t value_sum;
	int64_t noted_ns;
	enum db_table table;
	size_t len;
	uint8_t key[DAMAGE_KEY_MAX];
};

static pthread_mutex_t damage_lock = PTHREAD_MUTEX_INITIALIZER;
static struct damage_entry damage_list[DAMAGE_LIST_MAX];
static atomic_size_t damage_end; /* the entries from here on are free */

static void damage_name_text(struct bytes key, char out[DAMAGE_NAME_LEN])
{
	const size_t len = MIN(key.len, DAMAGE_NAME_LEN - 1);

	for (size_t i = 0; i < len; i++)
		out[i] = (char)(isgraph(key.data[i]) ? key.data[i] : '?');
	out[len] = '\0';
}

/* Returns where the pseudonym begins in a table's keys. */
static size_t damage_pseudonym_at(enum db_table table)
{
	if (table == DB_EXPIRY)
		return sizeof(int64_t) + sizeof(uint32_t);
	return table == DB_SUBJECTS || table == DB_HOLDS || table == DB_IMAGES ||
			       table == DB_ITEM_OWNERS
		       ? sizeof(uint32_t)
		       : 0;
}

const char *damage_name(enum db_table table, struct bytes key, char out[DAMAGE_NAME_LEN])
{
	const size_t at = MIN(key.len, damage_pseudonym_at(table));

	if (table == DB_META || table == DB_GALLERIES || table == DB_ITEMS)
		damage_name_text(key, out);
	else if ((table == DB_TAIL || table == DB_SEGMENTS) && key.len >= 12)
		snprintf(out, DAMAGE_NAME_LEN, "%" PRIu64, bytes_get_be64(key.data + 4));
	else if ((table == DB_CHANGES || table == DB_AUDIT) && key.len >= 8)
		snprintf(out, DAMAGE_NAME_LEN, "%" PRIu64, bytes_get_be64(key.data));
	else
		bytes_to_hex(key.data + at, MIN(key.len - at, DAMAGE_SHOWN), out);
	return out;
}

/* The caller holds the lock, as for the next two functions. */
static struct damage_entry *damage_find(const struct db *db, enum db_table table,
					struct bytes first, struct bytes last)
{
	for (struct damage_entry *at = damage_list; at < damage_list + damage_end; at++) {
		if (at->db == db && at->table == table && at->len == first.len &&
		    memcmp(at->key, first.data, at->len) >= 0 &&
		    memcmp(at->key, last.data, at->len) <= 0)
			return at;
	}
	return NULL;
}

static struct damage_entry *damage_find_free(void)
{
	for (size_t i = 0; i < damage_end; i++) {
		if (!damage_list[i].db)
			return &damage_list[i];
	}
	return damage_end < DAMAGE_LIST_MAX ? &damage_list[damage_end++] : NULL;
}

static void damage_remove(struct damage_entry *entry)
{
	*entry = (struct damage_entry){0};
	while (damage_end && !damage_list[damage_end - 1].db)
		damage_end--;
}

/* Returns whether the entry was added, rather than renewed or left out. */
static bool damage_add(const struct damage_entry *entry)
{
	const struct bytes key = {entry->key, entry->len};
	struct damage_entry *known, *place;

	pthread_mutex_lock(&damage_lock);
	known = damage_find(entry->db, entry->table, key, key);
	place = known ? known : damage_find_free();
	if (place)
		*place = *entry;
	pthread_mutex_unlock(&damage_lock);
	return place && !known;
}

void damage_note(struct db_txn *txn, const struct damage *damage)
{
	struct damage_entry entry = {.db = txn->db,
				     .lasts = damage->lasts,
				     .noted_ns = clock_monotonic_ns(),
				     .table = damage->table,
				     .len = MIN(damage->key.len, DAMAGE_KEY_MAX)};
	char name[DAMAGE_NAME_LEN];
	struct bytes value;

	if (db_is_read_only(txn->db))
		return;
	memcpy(entry.key, damage->key.data, entry.len);
	if (!damage->lasts && db_get(txn, damage->table, damage->key, &value))
		entry.value_sum = bytes_checksum(value.data, value.len);
	if (damage_add(&entry))
		log_error("record_damaged", "kind=%s gallery=%s key=%s", damage->kind,
			  damage->gallery ? damage->gallery : "",
			  damage_name(damage->table, damage->key, name));
}

bool damage_is_noted(const struct db *db, enum db_table table, struct bytes first,
		     struct bytes last)
{
	bool found;

	if (!damage_end)
		return false;
	pthread_mutex_lock(&damage_lock);
	found = damage_find(db, table, first, last);
	pthread_mutex_unlock(&damage_lock);
	return found;
}

static bool damage_lasts(struct db_txn *txn, const struct damage_entry *entry)
{
	const struct bytes key = {entry->key, entry->len};
	struct bytes value;
	const bool lasts =
		entry->lasts ? entry->lasts(txn, key)
			     : db_get(txn, entry->table, key, &value) &&
				       bytes_checksum(value.data, value.len) == entry->value_sum;

	if (txn->error != BM_ECORRUPT)
		return lasts || txn->error;
	txn->error = 0;
	return true;
}

/* The record is read without the lock, because its reader may note it again. */
static bool damage_counts(struct db_txn *txn, struct damage_entry *listed)
{
	struct damage_entry entry;

	pthread_mutex_lock(&damage_lock);
	entry = *listed;
	pthread_mutex_unlock(&damage_lock);
	if (entry.db != txn->db)
		return false;
	if (damage_lasts(txn, &entry))
		return true;
	pthread_mutex_lock(&damage_lock);
	if (listed->noted_ns == entry.noted_ns &&
	    clock_monotonic_ns() - entry.noted_ns > DAMAGE_KEPT_NS)
		damage_remove(listed);
	pthread_mutex_unlock(&damage_lock);
	return false;
}

int damage_count(struct db *db, uint64_t *out)
{
	struct db_txn txn;
	int error;

	*out = pages_damaged(db);
	if (!damage_end)
		return 0;
	error = db_begin_read(db, &txn);
	if (error)
		return error;
	for (size_t i = 0; i < damage_end; i++)
		*out += damage_counts(&txn, &damage_list[i]);
	db_abort(&txn);
	return txn.error;
}

void damage_forget(const struct db *db)
{
	pthread_mutex_lock(&damage_lock);
	for (size_t i = 0; i < damage_end; i++) {
		if (damage_list[i].db == db)
			damage_remove(&damage_list[i]);
	}
	pthread_mutex_unlock(&damage_lock);
}

bool damage_read(struct db_txn *txn, const char *kind, enum db_table table, struct bytes key,
		 struct bytes value, void *out)
{
	memcpy(out, value.data, value.len);
	if (!db_record_check(value, 0))
		return true;
	damage_note(txn, &(struct damage){.kind = kind, .table = table, .key = key});
	return damage_correct(out, value.len, value.len);
}

void damage_log_mended(enum db_table table, struct bytes key)
{
	char name[DAMAGE_NAME_LEN];

	log_warning("record_mended", "table=%s key=%s", db_table_name(table),
		    damage_name(table, key, name));
}

bool damage_mend(struct db_txn *txn, enum db_table table, struct bytes key)
{
	struct bytes value;
	uint8_t *copy;
	bool is_intact;

	if (!db_get(txn, table, key, &value) || value.len > DAMAGE_MEND_MAX ||
	    !db_record_check(value, 0))
		return false;
	copy = malloc(value.len + 1);
	if (!copy) {
		txn->error = BM_ENOMEM;
		return false;
	}
	is_intact = damage_correct(memcpy(copy, value.data, value.len), value.len, value.len);
	if (is_intact) {
		damage_log_mended(table, key);
		db_put(txn, table, key, (struct bytes){copy, value.len});
	}
	free(copy);
	return is_intact && !txn->error;
}

uint64_t damage_sweep(struct db_txn *txn, enum db_table table,
		      bool (*is_stray)(struct db_txn *txn, struct bytes key))
{
	struct db_each each;
	uint64_t n = 0;

	for (db_each_open_all(txn, table, &each); db_each_next(&each);) {
		if (!is_stray(txn, each.key))
			continue;
		db_want_scrub(txn->db);
		db_cursor_delete(&each.cursor);
		n++;
	}
	db_each_close(&each);
	return n;
}
