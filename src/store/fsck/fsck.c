#include "fsck.h"

#include <inttypes.h>
#include <stdio.h>

#include "store/audit/check.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/db/damage.h"
#include "store/db/pages.h"
#include "store/gallery/gallery.h"

static bool fsck_record(struct fsck *fsck, const char *what, enum db_table table, struct bytes key,
			struct bytes value)
{
	char text[200], name[DAMAGE_NAME_LEN];

	if (!db_record_check(value, 0))
		return false;
	snprintf(text, sizeof(text), "%s is damaged (key %s)", what, damage_name(table, key, name));
	fsck->report(fsck->ctx, text);
	fsck->faults++;
	return true;
}

/* Names the records of a table that fail their checksums, and returns their number. */
static uint64_t fsck_table(struct db_txn *txn, struct fsck *fsck, enum db_table table,
			   const char *what)
{
	struct db_each each;
	uint64_t n = 0;

	for (db_each_open_all(txn, table, &each); db_each_next(&each);)
		n += fsck_record(fsck, what, table, each.key, each.value);
	db_each_close(&each);
	return n;
}

/* Reports the faults of a log beyond those that were named. */
static void fsck_count(struct fsck *fsck, uint64_t n, uint64_t named, const char *what)
{
	char text[120];

	if (n <= named)
		return;
	snprintf(text, sizeof(text), "%" PRIu64 " %s are damaged, or their index is", n - named,
		 what);
	fsck->report(fsck->ctx, text);
	fsck->faults += n - named;
}

static void fsck_standing(struct db_txn *txn, struct fsck *fsck, const char *name)
{
	struct bytes value;

	if (db_get(txn, DB_META, bytes_of_text(name), &value))
		(void)fsck_record(fsck, "a record about the pair", DB_META, bytes_of_text(name),
				  value);
}

static int fsck_logs(struct db_txn *txn, const struct keys *keys, struct fsck *fsck)
{
	struct audit_check audit = {.trust = fsck->trust, .report = fsck->report, .ctx = fsck->ctx};
	uint64_t requests = 0, changes = 0, damaged = 0;
	int error = audit_check_log(txn, &audit);

	fsck->faults += audit.faults;
	fsck->entries = audit.entries;
	if (!error)
		error = requests_check(txn, &requests);
	if (!error)
		error = changes_check(txn, keys, &changes, &damaged);
	if (damaged)
		fsck_count(fsck, damaged,
			   fsck_table(txn, fsck, DB_CHANGES, "a change of the change log"),
			   "changes of the change log");
	if (requests)
		fsck_count(fsck, requests,
			   fsck_table(txn, fsck, DB_REQUESTS, "a remembered request"),
			   "remembered requests");
	(void)fsck_table(txn, fsck, DB_RATES, "a record of monthly counts");
	fsck_standing(txn, fsck, "standing");
	fsck_standing(txn, fsck, "log_origin");
	return error ? error : txn->error;
}

static int fsck_pages(struct db_txn *txn, struct fsck *fsck)
{
	struct pages_check pages = {
		.is_thorough = !fsck->is_for_copy, .report = fsck->report, .ctx = fsck->ctx};
	const int error = pages_check(txn, &pages);

	fsck->has_leak = pages.leaked;
	fsck->faults = pages.lost + pages.misfiled + pages.mendable + fsck->has_leak;
	return error || !pages.lost ? error : BM_ECORRUPT;
}

int fsck_store(struct gallery_store *store, const struct keys *keys, struct fsck *fsck)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	error = fsck_pages(gallery_snapshot_txn(snapshot), fsck);
	if (!error)
		error = gallery_check(snapshot, fsck->report, fsck->ctx, &fsck->gallery_faults);
	fsck->faults += fsck->gallery_faults;
	if (!error)
		error = fsck_logs(gallery_snapshot_txn(snapshot), keys, fsck);
	fsck->faults += pages_report_unreadable(gallery_snapshot_txn(snapshot)->db, fsck->report,
						fsck->ctx);
	gallery_snapshot_close(snapshot);
	return error;
}
