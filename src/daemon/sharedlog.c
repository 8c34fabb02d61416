/*
 * The shared log from the command line: its tables, and its first content from a store.
 */
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/random.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/version.h"
#include "offline.h"
#include "store/audit/audit.h"
#include "store/audit/fork.h"
#include "store/changes/changes.h"
#include "store/changes/requests.h"
#include "store/db/db.h"
#include "store/keys/keys.h"
#include "store/sharedlog/probe.h"

/* Longer than for a write: no endpoint is waiting. */
#define SEED_PATIENCE_NS (120 * CLOCK_NS_PER_SEC)
/* What one commit brings at most, but for the last addition. */
#define SEED_ENTRIES 512
#define SEED_BYTES   ((size_t)16 << 20)

#define SEED_PAGE "docs/runbook.md#if-postgresql-went-back"

struct seed {
	struct db *db;
	struct keys *keys;
	struct sharedlog *log;
	struct db_txn txn;
	/* Each commit reports the store's head, so no node writes before the log has reached it. */
	struct changes_place head;
	uint64_t changes, requests;
	bool continues; /* the log had entries already */
	char *message;
};

static int64_t seed_deadline(void)
{
	return clock_monotonic_ns() + SEED_PATIENCE_NS;
}

static int seed_fail(struct seed *seed, int error, const char *what)
{
	snprintf(seed->message, DAEMON_MESSAGE_LEN, "%.300s: %s", what,
		 error == BM_ELOG && seed->log ? sharedlog_error(seed->log) : bm_error_text(error));
	return error;
}

static int seed_need_log(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	if (conf->store.postgresql.conninfo)
		return 0;
	snprintf(message, DAEMON_MESSAGE_LEN,
		 "store.postgresql.conninfo is not set: there is no shared log");
	return BM_ECONF;
}

/* The daemon replaces the file, so it belongs to the owner of the store. */
static int seed_make_dated_key(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const char *path = conf->store.postgresql.dated_key;
	uint8_t key[KEYS_MASTER_LEN];
	struct stat store;
	int error = BM_EIO;

	if (!stat(conf->store.path, &store) &&
	    getrandom(key, sizeof(key), 0) == (ssize_t)sizeof(key))
		error = file_write_new(path, key, sizeof(key), 0600);
	bytes_wipe(key, sizeof(key));
	if (!error && (geteuid() || !lchown(path, store.st_uid, store.st_gid)))
		return 0;
	snprintf(message, DAEMON_MESSAGE_LEN, "%.300s: %s", path, strerror(errno));
	if (!error)
		(void)unlink(path);
	return BM_EIO;
}

int offline_log_init(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const char *key = conf->store.postgresql.dated_key;
	const bool makes_key = key && access(key, F_OK);
	char reason[256] = "";
	int error = seed_need_log(conf, message);

	if (error)
		return error;
	if (!key) {
		snprintf(message, DAEMON_MESSAGE_LEN,
			 SHAREDLOG_NEEDS_DATED
			 "; set store.postgresql.dated_key to %.300s/dated.key "
			 "and run this again, which makes that file",
			 conf->store.path);
		return BM_ECONF;
	}
	error = makes_key ? seed_make_dated_key(conf, message) : 0;
	if (error)
		return error;
	error = sharedlog_init(conf->store.postgresql.conninfo, seed_deadline(), reason);
	if (error) {
		snprintf(message, DAEMON_MESSAGE_LEN, "store.postgresql: %s",
			 *reason ? reason : bm_error_text(error));
		/* The database may have a log already, which a new key would not open. */
		if (makes_key)
			(void)unlink(key);
		return error;
	}
	if (makes_key)
		printf("wrote %s; copy it to each further node, and keep no other copy\n", key);
	printf("the database has an empty log\n");
	return 0;
}

/* Steps that are left to the administrator are no failure, because the nodes work without them. */
static void upgrade_print_steps(const struct sharedlog_steps *steps)
{
	if (steps->is_owner) {
		printf("the schema now has step %" PRIu64 " and all later ones\n", steps->first);
		return;
	}
	fputs(steps->sql, stdout);
	(void)fflush(stdout);
	fprintf(stderr,
		"biomatchd: step %" PRIu64 " of the schema is still due, because the role in "
		"store.postgresql.conninfo does not own the schema; let the database's "
		"administrator run the printed SQL with psql\n",
		steps->first);
}

int offline_log_upgrade(const struct conf *conf, char message[DAEMON_MESSAGE_LEN])
{
	const char *conninfo = conf->store.postgresql.conninfo;
	struct sharedlog_steps steps;
	char reason[256] = "";
	int error = seed_need_log(conf, message);

	if (error)
		return error;
	error = sharedlog_take_steps(conninfo, seed_deadline(), reason, &steps);
	if (!error && steps.sql)
		upgrade_print_steps(&steps);
	if (!error)
		error = sharedlog_upgrade(conninfo, seed_deadline(), reason);
	if (error)
		snprintf(message, DAEMON_MESSAGE_LEN, "store.postgresql: %s",
			 *reason ? reason : bm_error_text(error));
	else if (!steps.sql || steps.is_owner)
		printf("all nodes can use what version %s brings\n", bm_version);
	free(steps.sql);
	return error;
}

static int seed_open(struct seed *seed, const struct conf *conf)
{
	const struct db_options options = {.map_size = conf->store.map_size,
					   .scrubbing = conf->store.scrub ? DB_SCRUB : DB_NO_SCRUB};
	struct sharedlog_options log = {.conninfo = conf->store.postgresql.conninfo,
					.node = conf->store.postgresql.node,
					.allow_single = conf->store.postgresql.allow_single,
					.dated_key = conf->store.postgresql.dated_key};
	char reason[256] = "";
	int error = keys_open(conf->store.key, &seed->keys);

	if (error)
		return seed_fail(seed, error, conf->store.key);
	error = offline_check_finished(conf, seed->message);
	if (error)
		return error;
	/* As its writer: what a daemon added meanwhile would be in no log. */
	error = db_open(conf->store.path, &options, &seed->db, reason);
	if (error) {
		snprintf(seed->message, DAEMON_MESSAGE_LEN, "%s",
			 *reason ? reason : bm_error_text(error));
		return error;
	}
	error = offline_notice_copy(conf, seed->db);
	if (error)
		return seed_fail(seed, error, conf->store.path);
	log.keys = seed->keys;
	error = sharedlog_open(&log, &seed->log);
	if (!error)
		error = sharedlog_connect(seed->log, seed_deadline());
	return error ? seed_fail(seed, error, "store.postgresql") : 0;
}

static int seed_begin(struct seed *seed)
{
	struct changes_place base;
	int error = changes_role(&seed->txn) == CHANGES_SUPERSEDED
			    ? BM_ESUPERSEDED
			    : changes_base(&seed->txn, &base);

	return error ? error : sharedlog_begin(seed->log, &base, seed_deadline());
}

static int seed_add_changes(struct seed *seed, uint64_t after, uint64_t last)
{
	uint8_t owner[CHANGES_OWNER_LEN];
	struct changes_entry entry;
	struct bytes tag = {0};
	int error = 0;

	sharedlog_clear(seed->log);
	db_forget(&seed->txn);
	for (uint64_t i = after + 1; !error && i <= last && i <= after + SEED_ENTRIES &&
				     sharedlog_added(seed->log) < SEED_BYTES;
	     i++) {
		bool is_owned = changes_owner(&seed->txn, i, owner, &tag);

		error = changes_get(&seed->txn, i, &entry);
		if (!error)
			sharedlog_add_entry(seed->log, &entry, is_owned ? owner : NULL, tag);
		seed->changes += !error;
	}
	return error;
}

static int seed_commit(struct seed *seed)
{
	const int error = sharedlog_commit(seed->log, seed->head.sequence, seed_deadline());

	sharedlog_clear(seed->log);
	return error;
}

/* Returns BM_EPRUNED if the log is too old for this store to continue it. */
static int seed_lock(struct seed *seed, const struct sharedlog_view **view)
{
	const int error =
		sharedlog_lock(seed->log, seed->head.sequence, NULL, 0, seed_deadline(), view)
			?: changes_find(&seed->txn, &(*view)->head);

	return !error && (*view)->needs_forgotten_key ? BM_EPRUNED : error;
}

/*
 * The log grows from where it is, so that a seeding that was interrupted can be repeated. Running
 * nodes may write as soon as it has the last change, so nothing is read after that.
 */
static int seed_changes(struct seed *seed, uint64_t after)
{
	const struct sharedlog_view *view;
	int error = 0;

	while (!error && after < seed->head.sequence) {
		const uint64_t before = seed->changes;

		error = seed_lock(seed, &view);
		if (error)
			break;
		error = seed_add_changes(seed, view->head.sequence, seed->head.sequence)
				?: seed_commit(seed);
		after = view->head.sequence + seed->changes - before;
	}
	return error;
}

static int seed_add_request(void *ctx, const struct requests_record *record,
			    const struct requests_owner *owners, size_t n_owners)
{
	struct seed *seed = ctx;

	sharedlog_add_request(seed->log, record, owners, n_owners);
	if (++seed->requests % SEED_ENTRIES && sharedlog_added(seed->log) < SEED_BYTES)
		return 0;
	return seed_commit(seed);
}

/* The answers come first, because the nodes need them from their first write on. */
static int seed_fill(struct seed *seed)
{
	const struct sharedlog_view *view;
	struct sharedlog_description node = {0};
	uint64_t first;
	int error = changes_head(&seed->txn, &seed->head)
			    ?: audit_range(&seed->txn, &first, &node.audit_end);

	/* The other nodes keep their copies of an audit log whose entries are still to come. */
	sharedlog_describe(seed->log, &node);
	if (!error)
		error = seed_lock(seed, &view);
	if (error)
		return error;
	seed->continues = view->head.sequence > view->base.sequence;
	error = seed_commit(seed) ?: requests_each(&seed->txn, seed_add_request, seed);
	return error ?: seed_commit(seed) ?: seed_changes(seed, view->head.sequence);
}

static int seed_run(struct seed *seed)
{
	int error = db_begin_read(seed->db, &seed->txn);

	if (error)
		return error;
	error = seed_begin(seed);
	if (!error)
		error = seed_fill(seed);
	db_abort(&seed->txn);
	return error;
}

/*
 * The next backup then shows the other nodes that its audit log is this node's. If the store was
 * restored, the log now lacks all that the store lacks.
 */
static int seed_mark_store(struct seed *seed, const char *node)
{
	const int error = db_begin_write(seed->db, &seed->txn);
	struct audit_replay_due due;

	if (error)
		return error;
	audit_set_node(&seed->txn, node);
	due = audit_replay_due(&seed->txn);
	if (audit_awaits_replay(due, false))
		due.pending = AUDIT_HAS_LOST;
	audit_set_replay_due(&seed->txn, due);
	return db_commit(&seed->txn);
}

/*
 * A restored log holds people who were erased since, so its changes and replies go. Audit logs and
 * notices stay. The SQL fails if the log has grown, since it may be kept and run again by mistake.
 */
static void seed_print_emptying(FILE *out, uint64_t log_end, uint64_t store_end)
{
	fprintf(out,
		"BEGIN;\nLOCK biomatch.head;\n"
		"DO $$ BEGIN IF (SELECT sequence FROM biomatch.head) <> %" PRIu64 " THEN\n"
		"  RAISE 'the log has changed; run biomatchd --log-seed --dry-run again'; END IF; "
		"END $$;\n"
		"UPDATE biomatch.request SET sealed = NULL, wrap = NULL, dated = NULL "
		"WHERE length(request) <= 32;\n"
		"TRUNCATE biomatch.head, biomatch.entry;\n",
		log_end);
	/* Otherwise the positions of lost nodes would cut the new ones off. */
	if (log_end > store_end)
		fputs("UPDATE biomatch.node SET applied = 0;\n", out);
	fputs("COMMIT;\n", out);
}

/* Sets *fault to why the store cannot simply follow the log, or to NULL if it can. */
static int seed_judge_log(struct seed *seed, const struct sharedlog_view **view, const char **fault)
{
	const struct changes_place *head = &seed->head;
	const char *why;
	int error = sharedlog_read(seed->log, head->sequence, 0, seed_deadline(), view);

	*fault = NULL;
	if (error || !(*view)->is_begun)
		return error;
	if ((*view)->head.sequence < head->sequence)
		*fault = "is older than this store";
	else if ((*view)->base.sequence > head->sequence)
		*fault = "begins after this store ends";
	if (*fault)
		return 0;
	error = sharedlog_probe_dated(seed->log, seed_deadline(), &why);
	if (error == BM_ECONF) {
		*fault = "is not under this node's dated key";
		return 0;
	}
	/* The entry at the store's place comes first, unless the log begins there. */
	if (!error)
		error = sharedlog_read(seed->log, head->sequence - (head->sequence > 0), 1,
				       seed_deadline(), view);
	if (!error && head->sequence && memcmp(&(*view)->base, head, sizeof(*head)) != 0 &&
	    !((*view)->n && !memcmp(&(*view)->entries[0].place, head, sizeof(*head))))
		*fault = "has another history than this store";
	return error;
}

/* Says on standard error what the log needs, and prints the SQL that empties it if that is due. */
static int seed_advise(struct seed *seed)
{
	const struct sharedlog_view *view;
	const char *fault;
	int error = db_begin_read(seed->db, &seed->txn);

	if (error)
		return error;
	error = changes_head(&seed->txn, &seed->head);
	db_abort(&seed->txn);
	error = error ?: seed_judge_log(seed, &view, &fault);
	if (error)
		return error;
	if (!view->is_begun) {
		fputs("biomatchd: the log is empty, and can be seeded\n", stderr);
	} else if (!fault) {
		fputs("biomatchd: the log has all changes of this store, so it needs no seeding; "
		      "start the daemon\n",
		      stderr);
	} else {
		fprintf(stderr,
			"biomatchd: the log %s; to replace its %" PRIu64 " changes by this store's "
			"%" PRIu64 ", let the database's administrator run the printed SQL first\n",
			fault, view->head.sequence, seed->head.sequence);
		seed_print_emptying(stdout, view->head.sequence, seed->head.sequence);
	}
	return 0;
}

/* A new connection follows a refusal, which leaves the log's head locked. */
static void seed_explain(struct seed *seed, int error, const char *path)
{
	if (error == BM_EPRUNED)
		snprintf(seed->message, DAEMON_MESSAGE_LEN,
			 "LOG_DIVERGED: the log is older than the changes or the dated key that "
			 "this node keeps; empty it first, as in " SEED_PAGE);
	else if (error == BM_EDIVERGED)
		snprintf(seed->message, DAEMON_MESSAGE_LEN,
			 "LOG_DIVERGED: the log holds changes that this store does not have; seed "
			 "an empty one only if those are to be given up");
	else
		(void)seed_fail(seed, error, path);
	if (error != BM_EPRUNED && error != BM_EDIVERGED)
		return;
	sharedlog_disconnect(seed->log);
	if (sharedlog_connect(seed->log, seed_deadline()) || seed_advise(seed))
		fputs("biomatchd: for the SQL that empties the log, add --dry-run\n", stderr);
}

/* A store that was a node's continues its log, as after a fire, and that log may have no key. */
static int seed_need_dated_key(struct seed *seed, const struct conf *conf)
{
	const struct sharedlog_view *view;
	struct changes_contact contact;
	char node[AUDIT_NODE_LEN];
	bool was_node;
	int error;

	if (conf->store.postgresql.dated_key)
		return 0;
	error = db_begin_read(seed->db, &seed->txn);
	if (error)
		return seed_fail(seed, error, conf->store.path);
	was_node = audit_get_node(&seed->txn, node) || changes_contact(&seed->txn, &contact);
	db_abort(&seed->txn);
	if (was_node)
		return 0;
	error = sharedlog_read(seed->log, 0, 0, seed_deadline(), &view);
	if (error)
		return seed_fail(seed, error, "store.postgresql");
	if (view->is_begun)
		return 0;
	snprintf(seed->message, DAEMON_MESSAGE_LEN, SHAREDLOG_NEEDS_DATED SHAREDLOG_MAKE_DATED);
	return BM_ECONF;
}

int offline_log_seed(const struct conf *conf, bool is_dry_run, char message[DAEMON_MESSAGE_LEN])
{
	struct seed seed = {.message = message};
	int error = seed_need_log(conf, message);

	if (error)
		return error;
	error = seed_open(&seed, conf) ?: seed_need_dated_key(&seed, conf);
	if (!error) {
		error = is_dry_run ? seed_advise(&seed)
				   : seed_run(&seed) ?: seed_mark_store(&seed, conf->store.postgresql.node);
		if (error)
			seed_explain(&seed, error, conf->store.path);
	}
	sharedlog_close(seed.log);
	db_close(seed.db);
	keys_close(seed.keys);
	if (error || is_dry_run)
		return error;
	printf("%s: the log has %" PRIu64 " changes and %" PRIu64 " answers more\n",
	       conf->store.path, seed.changes, seed.requests);
	if (seed.continues && seed.changes) {
		fputs("biomatchd: the log was not empty; if it was restored, it still holds the "
		      "data that these changes have erased; run this SQL then, and seed again; "
		      "see " SEED_PAGE "\n",
		      stderr);
		seed_print_emptying(stderr, seed.head.sequence, seed.head.sequence);
	}
	return 0;
}
