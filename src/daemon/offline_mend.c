#include "offline_mend.h"

#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#include "base/clock.h"
#include "offline_store.h"
#include "store/fsck/fsck.h"
#include "store/gallery/mend.h"

static void offline_tell_mended(void *ctx, const char *line)
{
	(void)ctx;
	printf("%s\n", line);
}

/* A change in any other store would fork the log. */
static bool offline_leads(const struct conf *conf, struct db *db)
{
	enum changes_doubt doubt;
	enum changes_role role;
	struct db_txn txn;

	if (!strcmp(conf->store.log, "postgresql") || db_begin_read(db, &txn))
		return false;
	role = changes_role(&txn);
	doubt = changes_origin(&txn).doubt;
	db_abort(&txn);
	return !txn.error && (doubt == CHANGES_NO_DOUBT || doubt == CHANGES_RESTORED_ALONE) &&
	       (conf->follow.leader ? role == CHANGES_PROMOTED : role != CHANGES_SUPERSEDED);
}

static int offline_open_to_mend(struct offline_store *offline, const struct conf *conf)
{
	const struct db_options options = {conf->store.map_size,
					   conf->store.scrub ? DB_SCRUB : DB_NO_SCRUB};
	char path[PATH_MAX];
	int error;

	snprintf(path, sizeof(path), "%s/data.mdb", conf->store.path);
	if (access(path, F_OK))
		return offline_fail_file(offline, BM_EIO, path);
	error = offline_open_inputs(offline, conf);
	if (!error)
		error = db_open(conf->store.path, &options, &offline->db, offline->message);
	if (!error)
		error = offline_open_galleries(offline, conf->store.path);
	return error ?: offline_fail(offline, offline_notice_copy(conf, offline->db), path);
}

static int offline_mend_store(struct offline_store *offline, const struct conf *conf,
			      struct mend *mend)
{
	bool more = true;
	int error;

	mend->leads = offline_leads(conf, offline->db);
	error = fsck_mend(offline->store, offline->db, offline->keys, mend);
	if (error) {
		snprintf(offline->message, DAEMON_MESSAGE_LEN, "%.200s: nothing was changed: %s",
			 conf->store.path,
			 error == BM_ECORRUPT ? "this damage cannot be mended in place; --dump "
						"--salvage carries what is intact"
					      : bm_error_text(error));
		return error;
	}
	printf("%s: %" PRIu64 " records mended, %" PRIu64 " erased\n", conf->store.path,
	       mend->mended, mend->erased);
	while (!error && more)
		error = db_scrub(offline->db, &more);
	return offline_fail(offline, error, conf->store.path);
}

int offline_mend(const struct conf *conf, bool erases, char message[DAEMON_MESSAGE_LEN])
{
	struct mend mend = {
		.erases = erases, .now_ms = clock_wall_ms(), .report = offline_tell_mended};
	struct offline_store offline = {
		.message = message, .salvage = true, .checks_all_pages = true};
	int error = offline_open_to_mend(&offline, conf);

	if (!error)
		error = offline_mend_store(&offline, conf, &mend);
	if (!error)
		error = offline_check(&offline, conf->store.path);
	offline_close_store(&offline);
	if (error || !offline.faults)
		return error;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "%.300s: the faults above are left; docs/recovery.md says what to do",
		 conf->store.path);
	return BM_ECORRUPT;
}
