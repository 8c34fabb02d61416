/* The last step of a node's restore: all work on the audit log that grows with its length. */
#include <inttypes.h>
#include <stdio.h>

#include "base/disk.h"
#include "offline_node.h"
#include "service/joining.h"
#include "store/audit/index.h"
#include "store/writer/handover.h"

#define OFFLINE_INDEX_STEPS 16

static int offline_drop_audit(struct handover *handover, const struct conf *conf)
{
	const char *owner = handover->owner.name;
	int error = 0;

	if (*owner) {
		fprintf(stderr, "keeping the audit log of %s as a copy; %s %s its own\n", owner,
			handover->node, handover->own.last ? "continues" : "begins");
		error = service_inherit_audit(handover->db, conf->store.path, owner);
	} else {
		fputs("dropping the backup's audit entries, which have been pruned since\n",
		      stderr);
	}
	while (!error && handover->drops)
		error = handover_drop(handover);
	return error;
}

static int offline_fetch_audit(struct handover *handover, const struct conf *conf)
{
	int64_t due_ns = 0;
	int error = 0;

	while (!error && handover->last < handover->own.last) {
		if (clock_monotonic_ns() >= due_ns) {
			fprintf(stderr,
				"fetching the audit log of %s: entry %" PRIu64 " of %" PRIu64 "\n",
				handover->node, handover->last ?: handover->own.first,
				handover->own.last);
			due_ns = clock_monotonic_ns() + OFFLINE_PROGRESS_NS;
		}
		error = disk_check_room_in(db_path(handover->db), 0)
				? BM_EFULL
				: handover_fetch(handover, offline_log_deadline(conf));
	}
	return error;
}

static int offline_index_audit(struct db *db, bool *more)
{
	struct db_txn txn;
	int error;

	db_measure(db);
	error = db_begin_write(db, &txn);
	for (int i = 0; !error && *more && i < OFFLINE_INDEX_STEPS; i++)
		error = audit_index_step(&txn, more);
	error = error ?: db_commit(&txn);
	db_abort(&txn);
	return error;
}

/* The daemon would not know which free pages of the new store still have entries. */
static int offline_tidy_audit(struct db *db)
{
	int error = 0;

	for (bool more = true; !error && more;)
		error = offline_index_audit(db, &more);
	for (bool more = db_wants_scrub(db); !error && more;)
		error = db_scrub(db, &more);
	return error;
}

/* A restore must succeed without PostgreSQL, which may have to be seeded from this store. */
static int offline_replace_audit(struct handover *handover, const struct conf *conf)
{
	int error = handover_plan(handover, offline_log_deadline(conf));

	if (!error && handover->drops)
		error = offline_drop_audit(handover, conf);
	if (!error)
		error = offline_fetch_audit(handover, conf);
	if (error == BM_ELOG || error == BM_EAUDIT) {
		fprintf(stderr,
			"the shared log %s; the daemon compares the audit logs at its start\n",
			error == BM_ELOG ? "cannot be read" : "does not continue this audit log");
		error = 0;
	}
	return error ?: offline_tidy_audit(handover->db);
}

int offline_hand_over(struct offline_store *offline, const struct conf *conf)
{
	struct sharedlog_options options = {.conninfo = conf->store.postgresql.conninfo,
					    .node = conf->store.postgresql.node};
	struct handover handover = {.db = offline->db, .node = options.node};
	int error = keys_open(conf->store.key, &options.keys);

	if (error)
		return offline_fail(offline, error, conf->store.key);
	error = sharedlog_open(&options, &handover.log) ?: offline_replace_audit(&handover, conf);
	sharedlog_close(handover.log);
	keys_close(options.keys);
	return offline_fail(offline, error, conf->store.path);
}
