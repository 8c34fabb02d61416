#include "fsck.h"

#include <inttypes.h>
#include <stdio.h>

#include "store/audit/check.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/gallery/gallery.h"

static void fsck_count(struct fsck *fsck, uint64_t n, const char *what)
{
	char text[120];

	if (!n)
		return;
	snprintf(text, sizeof(text), "%" PRIu64 " %s are damaged", n, what);
	fsck->report(fsck->ctx, text);
	fsck->faults += n;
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
	fsck_count(fsck, damaged, "changes of the change log");
	fsck_count(fsck, requests, "remembered requests");
	return error;
}

int fsck_store(struct gallery_store *store, const struct keys *keys, struct fsck *fsck)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(store, &snapshot);

	if (error)
		return error;
	error = gallery_check(snapshot, fsck->report, fsck->ctx, &fsck->gallery_faults);
	fsck->faults = fsck->gallery_faults;
	if (!error)
		error = fsck_logs(gallery_snapshot_txn(snapshot), keys, fsck);
	gallery_snapshot_close(snapshot);
	return error;
}
