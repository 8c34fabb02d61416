#include "store/gallery/changed.h"

#include "catalog.h"
#include "store/db/journal.h"

_Static_assert(GALLERY_NAME_MAX == DB_JOURNAL_NAME_MAX, "the journal has room for every name");

size_t changed_bucket(const char *gallery)
{
	return bytes_checksum(gallery, strlen(gallery)) % CHANGED_BUCKETS;
}

void changed_revisit(struct changed_walk *walk)
{
	walk->has_seen_all = false;
	walk->after[0] = '\0';
}

/* The state of a write transaction is the one that it will commit. */
static bool changed_is_committed(const struct db_journal_entry *entry, const struct db_txn *txn)
{
	return entry->state + txn->writes <= db_state(txn);
}

/* Begins a walk through all galleries, which stands for the committed entries up to `end`. */
static void changed_begin(struct changed_walk *walk, struct db_txn *txn, uint64_t end)
{
	struct db_journal_entry entry;
	bool is_there = true;

	changed_revisit(walk);
	walk->has_begun = walk->has_gap = true;
	/* If an entry that may be uncommitted is lost, the next walk has to begin anew, too. */
	for (walk->entry = end; walk->entry && is_there; walk->entry--) {
		is_there = db_journal_read(txn->db, walk->entry - 1, &entry);
		if (is_there && changed_is_committed(&entry, txn))
			break;
	}
}

static bool changed_find_next(struct db_txn *txn, const char *after, char out[GALLERY_NAME_MAX + 1])
{
	struct gallery_record gallery;

	if (catalog_next(txn, after, &gallery))
		return false;
	text_load(out, gallery.name, GALLERY_NAME_MAX);
	return true;
}

static int changed_visit_all(struct changed_walk *walk, struct db_txn *txn, changed_visitor *visit,
			     void *ctx)
{
	char name[GALLERY_NAME_MAX + 1];

	while (changed_find_next(txn, walk->after, name)) {
		const int result = visit(ctx, name, false);

		if (result)
			return result;
		strcpy(walk->after, name);
	}
	walk->has_seen_all = !txn->error;
	return txn->error;
}

/* If the writer overtakes this walk, the next one notices that. */
static int changed_visit_journal(struct changed_walk *walk, struct db_txn *txn, uint64_t end,
				 changed_visitor *visit, void *ctx)
{
	struct db_journal_entry entry;

	for (uint64_t at = walk->entry; at < end && db_journal_read(txn->db, at, &entry); at++) {
		const bool comes_again = entry.repeated && entry.repeated < end;
		const int result = comes_again ? 0 : visit(ctx, entry.gallery, true);

		if (result)
			return result;
		if (walk->entry == at && changed_is_committed(&entry, txn))
			walk->entry++;
	}
	return 0;
}

static int changed_visit_in_turn(struct changed_walk *walk, struct db_txn *txn, unsigned n,
				 changed_visitor *visit, void *ctx)
{
	char name[GALLERY_NAME_MAX + 1];

	for (unsigned i = 0; i < n; i++) {
		int result;

		/* Only the first visit wraps around, so no gallery has two turns in one walk. */
		if (!changed_find_next(txn, walk->turn, name) &&
		    (i || !changed_find_next(txn, "", name))) {
			walk->turn[0] = '\0';
			break;
		}
		result = visit(ctx, name, false);
		if (result)
			return result;
		strcpy(walk->turn, name);
	}
	return txn->error;
}

int changed_visit(struct changed_walk *walk, struct db_txn *txn, unsigned in_turn,
		  changed_visitor *visit, void *ctx)
{
	const uint64_t end = db_journal_end(txn->db);
	int result = 0;

	if (!walk->has_begun || !db_journal_is_kept(txn->db) ||
	    end - walk->entry > DB_JOURNAL_ENTRIES)
		changed_begin(walk, txn, end);
	if (!walk->has_seen_all) {
		result = changed_visit_all(walk, txn, visit, ctx);
		in_turn = 0;
	}
	if (!result)
		result = changed_visit_journal(walk, txn, end, visit, ctx);
	return result ? result : changed_visit_in_turn(walk, txn, in_turn, visit, ctx);
}
