#include <inttypes.h>
#include <stdio.h>

#include "fsck.h"
#include "net/wire/wire.h"
#include "store/audit/audit.h"
#include "store/changes/mend.h"
#include "store/db/damage.h"
#include "store/db/pages.h"
#include "store/db/reorder.h"
#include "store/gallery/mend.h"

/* A key that is a number could take the place of another, so those tables keep their order. */
static const enum db_table reordered[] = {
	DB_SUBJECTS,    DB_HOLDS,    DB_IMAGES,      DB_EXPIRY,         DB_ITEMS,
	DB_ITEM_OWNERS, DB_REQUESTS, DB_REQUEST_AGE, DB_REQUEST_OWNERS, DB_CHANGE_OWNERS};
/* The values of these tables begin with a checksum; in DB_META, most do. */
static const enum db_table corrected[] = {DB_META,   DB_GALLERIES,  DB_SUBJECTS, DB_HOLDS,
					  DB_IMAGES, DB_ITEMS,      DB_REQUESTS, DB_CHANGES,
					  DB_RATES,  DB_AUDIT_INDEX};

static void fsck_report_record(const struct mend *mend, const struct db_cursor *cursor,
			       const char *result)
{
	char line[240], name[DAMAGE_NAME_LEN];

	snprintf(line, sizeof(line), "%s: a record (key %s) %s", db_table_name(cursor->table),
		 damage_name(cursor->table, (struct bytes){cursor->key, cursor->key_len}, name),
		 result);
	mend->report(mend->ctx, line);
}

/* Nothing refers to monthly counts, so they are erased here. */
static void fsck_correct_record(struct db_txn *txn, struct db_cursor *cursor, struct mend *mend)
{
	if (damage_mend(txn, cursor->table, (struct bytes){cursor->key, cursor->key_len})) {
		mend->mended++;
		fsck_report_record(mend, cursor, "is corrected");
	} else if (cursor->table == DB_RATES && mend->erases) {
		mend->erased++;
		fsck_report_record(mend, cursor, "is erased");
		db_cursor_delete(cursor);
	} else if (cursor->table == DB_RATES) {
		mend->left++;
		fsck_report_record(mend, cursor, "cannot be corrected; --erase-damaged erases it");
	}
}

static void fsck_correct_records(struct db_txn *txn, struct mend *mend)
{
	struct db_each each;

	for (size_t i = 0; i < sizeof(reordered) / sizeof(*reordered); i++)
		(void)db_reorder(txn, reordered[i], UINT64_MAX);
	for (size_t i = 0; i < sizeof(corrected) / sizeof(*corrected); i++) {
		for (db_each_open_all(txn, corrected[i], &each); db_each_next(&each);) {
			if (db_record_check(each.value, 0))
				fsck_correct_record(txn, &each.cursor, mend);
		}
		db_each_close(&each);
	}
}

static void fsck_report_number(struct mend *mend, const char *before, uint64_t n, const char *after)
{
	char line[200];

	if (!n)
		return;
	snprintf(line, sizeof(line), "%s %" PRIu64 "%s", before, n, after);
	mend->report(mend->ctx, line);
	mend->mended++;
}

static int fsck_mend_logs(struct db_txn *txn, const struct keys *keys, struct mend *mend)
{
	uint64_t last = 0, answers = 0;
	int error = changes_mend(txn, keys, &last);

	if (!error)
		error = requests_mend(txn, mend->now_ms, &answers);
	if (error)
		return error;
	fsck_report_number(mend, "the change log is pruned up to change", last,
			   "; a standby that lacks it needs a new copy");
	fsck_report_number(mend, "the answers to", answers, " remembered requests are forgotten");
	return 0;
}

static int fsck_leave_entry(struct db_txn *txn, const struct mend *mend)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	struct audit_receipt receipt;

	wire_set_time(&time, mend->now_ms);
	entry.time = &time;
	entry.operation = (char *)(uintptr_t) "mend";
	entry.outcome = (char *)(uintptr_t) "DONE";
	entry.erased = (uint32_t)mend->erased;
	return audit_append(txn, &entry, &receipt);
}

/* Trees are not repaired, and nothing is written to a store with a damaged one. */
static int fsck_refuse_damaged_trees(struct db *db)
{
	struct pages_check pages = {.is_thorough = true};
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	error = pages_check(&txn, &pages);
	db_abort(&txn);
	return pages.lost || pages.misfiled || pages_report_unreadable(db, NULL, NULL) ? BM_ECORRUPT
										       : error;
}

int fsck_mend(struct gallery_store *store, struct db *db, const struct keys *keys,
	      struct mend *mend)
{
	struct db_txn txn;
	int error = fsck_refuse_damaged_trees(db);

	if (!error)
		error = db_begin_write(db, &txn);
	if (error)
		return error;
	db_want_scrub(db);
	fsck_report_number(mend, "the headers of", pages_mend_headers(&txn),
			   " pages are rewritten");
	fsck_correct_records(&txn, mend);
	error = fsck_mend_logs(&txn, keys, mend);
	if (!error)
		error = gallery_mend(store, &txn, mend);
	/* The pieces may be those of a damaged record that has to stay. */
	if (!error && !mend->left)
		fsck_report_number(mend, "table pieces:", pages_mend_pieces(&txn),
				   " pieces of no record are erased");
	if (!error && (mend->mended || mend->erased))
		error = fsck_leave_entry(&txn, mend);
	/* A record on an unreadable page may be intact, so nothing is erased for its sake. */
	if (pages_report_unreadable(db, NULL, NULL))
		error = BM_ECORRUPT;
	if (!error)
		return db_commit(&txn);
	db_abort(&txn);
	return error;
}
