/* Needs: postgres */
/* The shared log by itself, on a real PostgreSQL: two nodes, and what goes wrong between them. */
#include "postgres.h"

#include <arpa/inet.h>
#include <sys/eventfd.h>
#include <sys/socket.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "store/sharedlog/sharedlog.h"
#include "tempdir.h"

/* Longer than anything takes on a loaded machine. */
#define PATIENCE (180 * CLOCK_NS_PER_SEC)

/* A node: a change log of its own, and its view of the shared one. */
struct node {
	char dir[64];
	struct db *db;
	struct sharedlog *log;
	struct keys *keys;
	char dated[128]; /* its file of dated keys */
};

struct fixture {
	char name[32], conninfo[256], key[128];
	bool has_dated;
	struct keys *keys;
	struct node a, b;
};

static const uint8_t ada[CHANGES_OWNER_LEN] = "ada", bea[CHANGES_OWNER_LEN] = "bea";

static int64_t soon(void)
{
	return clock_monotonic_ns() + PATIENCE;
}

static void node_open(struct fixture *f, struct node *node, const char *name, bool single)
{
	struct sharedlog_options options = {
		.conninfo = f->conninfo, .node = name, .allow_single = single};
	const uint8_t dated[KEYS_MASTER_LEN] = {8};
	struct db_txn txn;
	char message[256];

	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, node->dir), 0);
	assert_int_equal(
		db_open(node->dir, &(struct db_options){16 << 20, DB_NO_SCRUB}, &node->db, message),
		0);
	assert_int_equal(db_begin_write(node->db, &txn), 0);
	assert_int_equal(changes_begin(&txn), 0);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(keys_open(f->key, &node->keys), 0);
	options.keys = node->keys;
	if (f->has_dated) {
		snprintf(node->dated, sizeof(node->dated), "%s/dated", node->dir);
		assert_int_equal(file_write_new(node->dated, dated, sizeof(dated), 0600), 0);
		options.dated_key = node->dated;
	}
	assert_int_equal(sharedlog_open(&options, &node->log), 0);
}

static void node_close(struct node *node)
{
	sharedlog_close(node->log);
	keys_close(node->keys);
	db_close(node->db);
	assert_int_equal(tempdir_remove(node->dir), 0);
}

static void node_connect(struct node *node)
{
	if (sharedlog_connect(node->log, soon()))
		fail_msg("%s", sharedlog_error(node->log));
}

static struct changes_place node_head(struct node *node)
{
	struct changes_place head;
	struct db_txn txn;

	assert_int_equal(db_begin_read(node->db, &txn), 0);
	assert_int_equal(changes_head(&txn, &head), 0);
	db_abort(&txn);
	return head;
}

static int init_with(void **state, bool has_dated)
{
	static int databases;
	struct fixture *f = calloc(1, sizeof(*f));
	const uint8_t key[KEYS_MASTER_LEN] = {7};
	struct changes_place base;
	struct db_txn txn;
	char sql[64], message[256];

	assert_non_null(f);
	f->has_dated = has_dated;
	*state = f;
	if (postgres_has("missing"))
		return 0;
	log_set_level(LOG_LEVEL_ERROR);
	snprintf(f->key, sizeof(f->key), "%s/key%d", postgres.dir, databases);
	assert_int_equal(file_write_new(f->key, key, sizeof(key), 0600), 0);
	assert_int_equal(keys_open(f->key, &f->keys), 0);
	snprintf(f->name, sizeof(f->name), "test%d", databases++);
	snprintf(sql, sizeof(sql), "CREATE DATABASE %s", f->name);
	postgres_run("postgres", sql);
	postgres_conninfo(f->name, f->conninfo);
	if (sharedlog_init(f->conninfo, soon(), message))
		fail_msg("%s", message);
	node_open(f, &f->a, "a", false);
	node_open(f, &f->b, "b", false);
	node_connect(&f->a);
	node_connect(&f->b);
	base = node_head(&f->a);
	assert_int_equal(sharedlog_begin(f->a.log, &base, soon()), 0);
	assert_int_equal(db_begin_write(f->b.db, &txn), 0);
	assert_int_equal(changes_adopt(&txn, &base), 0);
	assert_int_equal(db_commit(&txn), 0);
	return 0;
}

static int init(void **state)
{
	return init_with(state, false);
}

static int init_dated(void **state)
{
	return init_with(state, true);
}

static int deinit(void **state)
{
	struct fixture *f = *state;

	if (f->keys) {
		node_close(&f->a);
		node_close(&f->b);
		keys_close(f->keys);
	}
	free(f);
	return 0;
}

static struct fixture *fixture_of(void **state)
{
	struct fixture *f = *state;

	if (!f->keys)
		skip();
	return f;
}

/* Takes over what others have written; the number of entries. */
static size_t node_follow(struct fixture *f, struct node *node, const struct sharedlog_view *view)
{
	struct db_txn txn;

	assert_int_equal(db_begin_write(node->db, &txn), 0);
	for (size_t i = 0; i < view->n; i++) {
		const struct changes_entry *entry = &view->entries[i];
		uint8_t body[64];
		struct changes_new change = {.time_ms = entry->time_ms, .body = {body, 0}};
		struct changes_place head;

		if (entry->sealed.len) {
			assert_int_equal(changes_unseal(f->keys, entry, body), 0);
			change.body.len = entry->sealed.len - KEYS_SEAL_OVERHEAD;
			assert_int_equal(changes_append(&txn, f->keys, &change), 0);
		} else {
			assert_int_equal(changes_append_erased(&txn, f->keys, entry), 0);
		}
		assert_int_equal(changes_head(&txn, &head), 0);
		assert_memory_equal(&head, &entry->place, sizeof(head));
	}
	assert_int_equal(db_commit(&txn), 0);
	return view->n;
}

/* Locks, follows, and adds a change of an owner; its transaction stays open in txn. */
static void node_write(struct fixture *f, struct node *node, const uint8_t *owner, const char *tag,
		       struct db_txn *txn)
{
	struct changes_new change = {.time_ms = 1000,
				     .body = bytes_of_text("what has changed"),
				     .owner = owner,
				     .tag = bytes_of_text(tag)};
	uint8_t key[CHANGES_OWNER_LEN];
	const struct sharedlog_view *view;
	struct changes_entry entry;
	struct changes_place head;
	struct bytes found;

	if (sharedlog_lock(node->log, node_head(node).sequence, NULL, 0, soon(), &view))
		fail_msg("%s", sharedlog_error(node->log));
	node_follow(f, node, view);
	assert_int_equal(db_begin_write(node->db, txn), 0);
	assert_int_equal(changes_append(txn, f->keys, &change), 0);
	assert_int_equal(changes_head(txn, &head), 0);
	assert_int_equal(changes_get(txn, head.sequence, &entry), 0);
	assert_true(changes_owner(txn, head.sequence, key, &found));
	assert_memory_equal(key, owner, sizeof(key));
	sharedlog_clear(node->log);
	sharedlog_add_entry(node->log, &entry, key, found);
}

static void node_put(struct fixture *f, struct node *node, const uint8_t *owner, const char *tag)
{
	struct db_txn txn;

	node_write(f, node, owner, tag, &txn);
	if (sharedlog_commit(node->log, 0, soon()))
		fail_msg("%s", sharedlog_error(node->log));
	assert_int_equal(db_commit(&txn), 0);
}

static size_t node_read(struct fixture *f, struct node *node)
{
	const struct sharedlog_view *view;

	if (sharedlog_read(node->log, node_head(node).sequence, SHAREDLOG_MAX_ENTRIES, soon(),
			   &view))
		fail_msg("%s", sharedlog_error(node->log));
	return node_follow(f, node, view);
}

/* Two nodes write in turn, and come to the same chain. */
static void test_order(void **state)
{
	struct fixture *f = fixture_of(state);
	struct changes_place a, b;

	for (int i = 0; i < 5; i++) {
		node_put(f, &f->a, ada, "1");
		node_put(f, &f->b, bea, "1");
	}
	assert_int_equal(node_read(f, &f->a), 1);
	assert_int_equal(node_read(f, &f->b), 0);
	a = node_head(&f->a);
	b = node_head(&f->b);
	assert_int_equal(a.sequence, 10);
	assert_memory_equal(&a, &b, sizeof(a));
}

/* What one writes wakes the other, and not itself. */
static void test_news(void **state)
{
	struct fixture *f = fixture_of(state);
	int wake_fd = eventfd(0, EFD_CLOEXEC);

	assert_true(wake_fd >= 0);
	node_put(f, &f->a, ada, "1");
	assert_true(sharedlog_listen(f->b.log, wake_fd, soon()));
	assert_int_equal(node_read(f, &f->b), 1);
	/* By the end of this its own news would have come, too. */
	assert_int_equal(node_read(f, &f->a), 0);
	assert_int_equal(eventfd_write(wake_fd, 1), 0);
	assert_false(sharedlog_listen(f->a.log, wake_fd, soon()));
	close(wake_fd);
}

/* Who holds the lock keeps others waiting; who is gone, or does nothing, does not. */
static void test_lock(void **state)
{
	struct fixture *f = fixture_of(state);
	const struct sharedlog_view *view;

	assert_int_equal(sharedlog_lock(f->a.log, 0, NULL, 0, soon(), &view), 0);
	assert_int_equal(sharedlog_lock(f->b.log, 0, NULL, 0,
					clock_monotonic_ns() + 50 * CLOCK_NS_PER_MS, &view),
			 BM_ELOG);
	assert_non_null(strstr(sharedlog_error(f->b.log), "did not answer in time"));
	node_connect(&f->b);
	assert_int_equal(sharedlog_lock(f->b.log, 0, NULL, 0, soon(), &view), 0);
	/* The server has ended the transaction that held it for too long. */
	assert_int_equal(sharedlog_commit(f->a.log, 0, soon()), BM_ELOG);
	sharedlog_disconnect(f->b.log);
	node_connect(&f->a);
	assert_int_equal(sharedlog_lock(f->a.log, 0, NULL, 0, soon(), &view), 0);
	assert_int_equal(view->n, 0);
}

/* A commit whose wait for the standby is cancelled has not succeeded, though the server says so. */
static void test_cancelled(void **state)
{
	struct fixture *f = fixture_of(state);
	char visible[256];
	struct db_txn txn;

	postgres_signal_standby(SIGSTOP);
	node_write(f, &f->a, ada, "1", &txn);
	assert_int_equal(sharedlog_commit(f->a.log, 0, clock_monotonic_ns() + 50 * CLOCK_NS_PER_MS),
			 BM_EBUSY);
	db_abort(&txn);
	do
		postgres_ask(6401, f->name,
			     "SELECT count(pg_cancel_backend(pid)) FROM pg_stat_activity "
			     "WHERE wait_event = 'SyncRep' AND datname = current_database()",
			     visible);
	while (!strcmp(visible, "0"));
	assert_int_equal(sharedlog_await(f->a.log, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(f->a.log), "synchronous replication"));
	postgres_ask(6401, f->name, "SELECT count(*) FROM biomatch.entry", visible);
	assert_string_equal(visible, "1");
	postgres_signal_standby(SIGCONT);
	/* The next lock finds out what has become of it. */
	node_connect(&f->a);
	node_put(f, &f->a, ada, "2");
	assert_int_equal(node_head(&f->a).sequence, 2);
}

/* Names that new sessions see, and the server itself: a write would wait for a silent standby. */
static void name_standbys(const char *names)
{
	char sql[128], now[256];

	snprintf(sql, sizeof(sql), "ALTER SYSTEM SET synchronous_standby_names = '%s'", names);
	postgres_run("postgres", sql);
	postgres_run("postgres", "SELECT pg_reload_conf()");
	do
		postgres_ask(6401, "postgres", "SHOW synchronous_standby_names", now);
	while (strcmp(now, names) != 0);
	if (!*names)
		postgres_run("postgres", "CREATE TABLE IF NOT EXISTS written ()");
}

/*
 * Cleared names end the waits for the standby, and the server calls the commits a success. With the
 * same names again the settings do not show it, where the session has slept meanwhile.
 */
static void names_cleared(struct fixture *f, bool come_back)
{
	const struct sharedlog_view *view;
	struct db_txn txn;
	char pid[256];

	postgres_signal_standby(SIGSTOP);
	node_write(f, &f->a, ada, "1", &txn);
	assert_int_equal(sharedlog_commit(f->a.log, 0, clock_monotonic_ns() + 50 * CLOCK_NS_PER_MS),
			 BM_EBUSY);
	db_abort(&txn);
	do
		postgres_ask(6401, f->name,
			     "SELECT coalesce(max(pid), 0) FROM pg_stat_activity "
			     "WHERE wait_event = 'SyncRep' AND datname = current_database()",
			     pid);
	while (!atoi(pid));
	if (come_back)
		assert_int_equal(kill(atoi(pid), SIGSTOP), 0);
	name_standbys("");
	if (come_back) {
		name_standbys("standby");
		assert_int_equal(kill(atoi(pid), SIGCONT), 0);
	}
	assert_int_equal(sharedlog_await(f->a.log, soon()), BM_ELOG);
	if (!come_back) {
		/* Nobody follows what the next primary may not have; who has everything goes on. */
		assert_non_null(strstr(sharedlog_error(f->a.log), "without a standby"));
		assert_int_equal(sharedlog_read(f->b.log, 0, 1, soon(), &view), 0);
		assert_int_equal(view->n, 1);
		sharedlog_clear(f->b.log);
		assert_int_equal(sharedlog_commit(f->b.log, 0, soon()), BM_ELOG);
		node_connect(&f->b);
		assert_int_equal(sharedlog_read(f->b.log, 1, 1, soon(), &view), 0);
		assert_int_equal(sharedlog_commit(f->b.log, 0, soon()), 0);
		name_standbys("standby");
	}
	postgres_signal_standby(SIGCONT);
	node_connect(&f->a);
	node_put(f, &f->a, ada, "2");
	assert_int_equal(node_head(&f->a).sequence, 2);
}

static void test_names_cleared(void **state)
{
	names_cleared(fixture_of(state), false);
}

static void test_names_cleared_for_a_moment(void **state)
{
	names_cleared(fixture_of(state), true);
}

/* A server that warns with every write, as before it has to be vacuumed, makes them all the same.
 */
static void test_warnings(void **state)
{
	struct fixture *f = fixture_of(state);

	postgres_run(f->name, "CREATE FUNCTION warn() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN "
			      "RAISE WARNING ''vacuum this''; RETURN NULL; END'");
	postgres_run(f->name, "CREATE TRIGGER warn AFTER UPDATE ON biomatch.node "
			      "EXECUTE FUNCTION warn()");
	node_put(f, &f->a, ada, "1");
	node_put(f, &f->b, ada, "2");
}

/* While the standby is silent every connection is given up, and few stay at the server. */
static void test_no_connections_left(void **state)
{
	enum { TIMES = 20, MOST = 4 };
	struct fixture *f = fixture_of(state);
	int64_t wait_ns = 50 * CLOCK_NS_PER_MS;
	char n[256];

	postgres_signal_standby(SIGSTOP);
	sharedlog_disconnect(f->a.log);
	for (int i = 0; i < TIMES; i++) {
		assert_int_equal(sharedlog_connect(f->a.log, clock_monotonic_ns() + wait_ns),
				 BM_ELOG);
		/* One that never came to wait for the standby proves nothing. */
		if (!strstr(sharedlog_error(f->a.log), "did not answer in time")) {
			wait_ns *= 2;
			i--;
		}
	}
	for (int64_t end = soon(); clock_monotonic_ns() < end;) {
		postgres_ask(6401, f->name,
			     "SELECT count(*) FROM pg_stat_activity "
			     "WHERE datname = current_database() AND pid <> pg_backend_pid()",
			     n);
		if (atoi(n) <= MOST)
			break;
	}
	postgres_signal_standby(SIGCONT);
	assert_true(atoi(n) <= MOST);
	node_connect(&f->a);
	node_put(f, &f->a, ada, "1");
	assert_int_equal(node_read(f, &f->b), 1);
}

/* The server's end of the connection goes before the commit: nothing was written. */
static void test_terminated(void **state)
{
	struct fixture *f = fixture_of(state);
	struct db_txn txn;

	node_write(f, &f->a, ada, "1", &txn);
	postgres_run(f->name,
		     "SELECT pg_terminate_backend(pid) FROM pg_stat_activity "
		     "WHERE datname = current_database() AND state = 'idle in transaction'");
	assert_int_equal(sharedlog_commit(f->a.log, 0, soon()), BM_ELOG);
	db_abort(&txn);
	assert_int_equal(node_read(f, &f->b), 0);
	node_connect(&f->a);
	node_put(f, &f->a, ada, "1");
	assert_int_equal(node_read(f, &f->b), 1);
}

/* Without a standby the server would acknowledge what one disk has; only who asks for it gets that.
 */
static void test_single(void **state)
{
	struct fixture *f = fixture_of(state);
	const struct sharedlog_view *view;
	struct node single;
	struct db_txn txn;

	name_standbys("");
	sharedlog_disconnect(f->a.log);
	node_connect(&f->a);
	node_write(f, &f->a, ada, "1", &txn);
	assert_int_equal(sharedlog_commit(f->a.log, 0, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(f->a.log), "without a standby"));
	db_abort(&txn);
	node_open(f, &single, "single", true);
	node_connect(&single);
	assert_int_equal(db_begin_write(single.db, &txn), 0);
	assert_int_equal(sharedlog_read(single.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	assert_int_equal(changes_adopt(&txn, &view->base), 0);
	assert_int_equal(db_commit(&txn), 0);
	node_put(f, &single, ada, "1");
	node_close(&single);
	name_standbys("standby");
}

static void add_request(struct fixture *f, struct sharedlog *log, struct requests_id *id,
			const uint8_t *owner)
{
	uint8_t sealed[6 + KEYS_SEAL_OVERHEAD];
	struct requests_record record = {
		.id = *id, .answered_ms = clock_wall_ms(), .sealed = {sealed, sizeof(sealed)}};
	struct requests_owner owners[2] = {{.tag = "1"}, {.tag = "9"}};

	memcpy(owners[0].key, owner, REQUESTS_OWNER_LEN);
	memcpy(owners[1].key, "carl", 4);
	assert_int_equal(keys_seal(f->keys, KEYS_REQUEST,
				   (struct bytes){id->request, KEYS_PSEUDONYM_LEN},
				   bytes_of_text("answer"), sealed),
			 0);
	sharedlog_add_request(log, &record, owners, 2);
}

/* What one node has answered another can answer again. */
static int recall(struct fixture *f, struct node *node, const struct requests_id *id, bool *found)
{
	const struct sharedlog_view *view;
	struct requests_record record;
	struct bytes reply = {0};
	int error = 0;

	*found = false;
	assert_int_equal(sharedlog_lock(node->log, node_head(node).sequence, &id, 1, soon(), &view),
			 0);
	if (sharedlog_find_request(node->log, id, &record))
		error = requests_answer(f->keys, &record, id, clock_wall_ms(), &reply, found);
	if (reply.data)
		assert_memory_equal(reply.data, "answer", 6);
	free((void *)(uintptr_t)reply.data);
	sharedlog_clear(node->log);
	assert_int_equal(sharedlog_commit(node->log, 0, soon()), 0);
	return error;
}

/* Bodies and answers go with their owner, and what is left proves that it was this key's holder. */
static void test_erasure(void **state)
{
	struct fixture *f = fixture_of(state);
	struct requests_id first = {.request = {1}, .digest = {1}},
			   second = {.request = {2}, .digest = {2}}, other = first;
	const struct sharedlog_view *view;
	char left[256];
	bool found;

	node_put(f, &f->a, ada, "1");
	node_put(f, &f->a, ada, "2");
	node_put(f, &f->a, bea, "1");
	assert_int_equal(sharedlog_lock(f->a.log, 3, NULL, 0, soon(), &view), 0);
	sharedlog_clear(f->a.log);
	add_request(f, f->a.log, &first, ada);
	add_request(f, f->a.log, &second, bea);
	assert_int_equal(sharedlog_commit(f->a.log, 3, soon()), 0);
	assert_int_equal(recall(f, &f->b, &first, &found), 0);
	assert_true(found);
	other.digest[0] = 9;
	assert_int_equal(recall(f, &f->b, &other, &found), BM_EREUSED);

	assert_int_equal(sharedlog_lock(f->a.log, 3, NULL, 0, soon(), &view), 0);
	sharedlog_clear(f->a.log);
	sharedlog_add_erasure(f->a.log, ada, bytes_of_text("1"));
	assert_int_equal(sharedlog_commit(f->a.log, 3, soon()), 0);
	postgres_ask(
		6401, f->name,
		"SELECT string_agg(sequence::text, ' ') FROM biomatch.entry WHERE sealed IS NULL",
		left);
	assert_string_equal(left, "1");
	assert_int_equal(recall(f, &f->b, &first, &found), BM_EERASED);
	assert_int_equal(recall(f, &f->b, &second, &found), 0);
	assert_true(found);

	assert_int_equal(sharedlog_lock(f->a.log, 3, NULL, 0, soon(), &view), 0);
	sharedlog_clear(f->a.log);
	sharedlog_add_erasure(f->a.log, ada, (struct bytes){0});
	assert_int_equal(sharedlog_commit(f->a.log, 3, soon()), 0);
	/* Follows with proofs, which changes_append_erased demands. */
	assert_int_equal(sharedlog_read(f->b.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	assert_int_equal(view->n, 3);
	assert_int_equal(view->entries[0].proof.len, CHANGES_PROOF_LEN);
	assert_int_equal(view->entries[1].proof.len, CHANGES_PROOF_LEN);
	assert_int_equal(view->entries[2].proof.len, 0);
}

/* A value of bytes that the server returned in hexadecimal. */
static struct bytes ask_bytes(struct fixture *f, const char *sql, uint8_t out[128])
{
	char text[256];
	size_t n = 0;

	postgres_ask(6401, f->name, sql, text);
	for (unsigned byte; sscanf(text + 2 * n, "%2x", &byte) == 1; n++)
		out[n] = (uint8_t)byte;
	return (struct bytes){out, n};
}

/* Whether the server's files have these bytes. */
static bool server_has(const char *directory, struct bytes value)
{
	char path[512];
	bool has = false;
	FILE *files;

	snprintf(path, sizeof(path), "find %s/primary/%s -type f", postgres.dir, directory);
	files = popen(path, "re");
	assert_non_null(files);
	while (fgets(path, sizeof(path), files)) {
		uint8_t *data;
		size_t len;

		path[strcspn(path, "\n")] = '\0';
		/* The server may have removed it. */
		if (has || file_read(path, 1 << 30, &data, &len))
			continue;
		has = memmem(data, len, value.data, value.len) != NULL;
		free(data);
	}
	assert_int_equal(pclose(files), 0);
	return has;
}

/* Opens an erased body as whoever has the server's files and a node's keys would. */
static int open_erased(struct node *node, uint64_t dated, const struct bytes found[3], uint8_t *out)
{
	uint8_t key[KEYS_MASTER_LEN];
	int error = keys_unseal_dated(node->keys, dated, found[0], found[1], key);

	return error ? error : keys_unseal_under(key, found[0], found[2], out);
}

static void renew(struct node *node, int64_t age_ms)
{
	const struct sharedlog_view *view;

	assert_int_equal(sharedlog_read(node->log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	if (sharedlog_renew(node->log, age_ms, soon()))
		fail_msg("%s", sharedlog_error(node->log));
}

/*
 * The server's files keep what was erased. Once every node has forgotten the dated key of that
 * time, their keys open it no more, while what lives can still be read by everybody.
 */
static void test_final_erasure(void **state)
{
	struct fixture *f = fixture_of(state);
	uint8_t name[128], wrap[128], sealed[128], out[128];
	const struct sharedlog_view *view;
	struct requests_id id = {.request = {1}, .digest = {1}};
	struct bytes found[3];
	bool is_found;

	node_put(f, &f->a, ada, "1");
	node_put(f, &f->a, bea, "1");
	found[0] = ask_bytes(f, "SELECT encode(hash, 'hex') FROM biomatch.entry WHERE sequence = 1",
			     name);
	found[1] = ask_bytes(f, "SELECT encode(wrap, 'hex') FROM biomatch.entry WHERE sequence = 1",
			     wrap);
	found[2] = ask_bytes(
		f, "SELECT encode(sealed, 'hex') FROM biomatch.entry WHERE sequence = 1", sealed);
	assert_int_equal(found[2].len, strlen("what has changed") + 2 * KEYS_SEAL_OVERHEAD);
	assert_int_equal(sharedlog_lock(f->a.log, 2, NULL, 0, soon(), &view), 0);
	sharedlog_clear(f->a.log);
	add_request(f, f->a.log, &id, bea);
	sharedlog_add_erasure(f->a.log, ada, (struct bytes){0});
	assert_int_equal(sharedlog_commit(f->a.log, 2, soon()), 0);

	postgres_run(f->name, "CHECKPOINT");
	for (int i = 1; i < 3; i++) {
		assert_true(server_has("base", found[i]));
		assert_true(server_has("pg_wal", found[i]));
	}
	assert_int_equal(open_erased(&f->b, 1, found, out), 0);

	/* Not due; begun; what lives is put under it; the former is retired; and forgotten. */
	renew(&f->a, INT64_MAX);
	assert_int_equal(keys_oldest_dated(f->a.keys), 1);
	for (int i = 0; i < 4; i++)
		renew(&f->a, i ? INT64_MAX : 0);
	assert_int_equal(keys_oldest_dated(f->a.keys), 2);
	assert_int_equal(open_erased(&f->b, 1, found, out), 0);
	renew(&f->b, INT64_MAX);
	assert_int_equal(keys_oldest_dated(f->b.keys), 2);

	assert_true(server_has("pg_wal", found[1]) && server_has("pg_wal", found[2]));
	for (uint64_t dated = 1; dated < 5; dated++) {
		assert_int_not_equal(open_erased(&f->a, dated, found, out), 0);
		assert_int_not_equal(open_erased(&f->b, dated, found, out), 0);
	}
	/* Also not from a node's disk. */
	assert_int_equal(keys_open_dated(f->keys, f->a.dated), 0);
	assert_int_equal(keys_oldest_dated(f->keys), 2);

	assert_int_equal(node_read(f, &f->b), 2);
	assert_int_equal(recall(f, &f->b, &id, &is_found), 0);
	assert_true(is_found);
	node_put(f, &f->b, bea, "2");
}

/* All nodes have dated keys, and the same, or none has. */
static void test_dated_by_all(void **state)
{
	struct fixture *f = fixture_of(state);
	const struct sharedlog_view *view;
	struct node other;

	node_put(f, &f->a, ada, "1");
	f->has_dated = false;
	node_open(f, &other, "none", false);
	node_connect(&other);
	assert_int_equal(sharedlog_read(other.log, 0, 1, soon(), &view), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(other.log), "this node has none"));
	node_connect(&other);
	assert_int_equal(keys_open_dated(other.keys, f->key), 0);
	assert_int_equal(sharedlog_read(other.log, 0, 1, soon(), &view), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(other.log), "other dated keys"));
	node_close(&other);
}

struct taken {
	uint64_t last;
	char text[8];
};

static int take_audit(void *ctx, uint64_t sequence, struct bytes packed)
{
	struct taken *taken = ctx;

	taken->last = sequence;
	memcpy(taken->text, packed.data, packed.len);
	taken->text[packed.len] = '\0';
	return 0;
}

/* A node's audit log comes back as it was added; nobody else can continue it. */
static void test_audit(void **state)
{
	struct fixture *f = fixture_of(state);
	const uint8_t hash[2][CHANGES_HASH_LEN] = {{1}, {2}};
	const struct sharedlog_view *view;
	struct taken taken = {0};
	struct node twin;
	size_t n;

	assert_int_equal(sharedlog_read(f->a.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	assert_int_equal(view->audit.sequence, 0);
	sharedlog_clear(f->a.log);
	sharedlog_add_audit(f->a.log, 1, bytes_of_text("one"), hash[0]);
	sharedlog_add_audit(f->a.log, 2, bytes_of_text("two"), hash[1]);
	node_open(f, &twin, "a", false);
	node_connect(&twin);
	assert_int_equal(sharedlog_read(twin.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	assert_int_equal(sharedlog_commit(f->a.log, 0, soon()), 0);
	sharedlog_add_audit(twin.log, 1, bytes_of_text("six"), hash[0]);
	assert_int_equal(sharedlog_commit(twin.log, 0, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(twin.log), "another daemon"));
	node_close(&twin);
	assert_int_equal(sharedlog_read(f->a.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	assert_int_equal(view->audit.sequence, 2);
	assert_memory_equal(view->audit.hash.data, hash[1], CHANGES_HASH_LEN);
	assert_int_equal(sharedlog_read_audit(f->a.log, 0, soon(), take_audit, &taken, &n), 0);
	assert_int_equal(n, 2);
	assert_int_equal(taken.last, 2);
	assert_string_equal(taken.text, "two");
	/* What the node has pruned goes, and never the end. */
	for (uint64_t first = 2; first < 4; first++) {
		sharedlog_prune_audit(f->a.log, first);
		assert_int_equal(sharedlog_tidy(f->a.log, soon()), 0);
		assert_int_equal(sharedlog_read_audit(f->a.log, 0, soon(), take_audit, &taken, &n),
				 0);
		assert_int_equal(n, 1);
		assert_string_equal(taken.text, "two");
	}
	assert_int_equal(sharedlog_read_audit(f->b.log, 0, soon(), take_audit, &taken, &n), 0);
	assert_int_equal(n, 0);
}

/* A node says every second where its log begins. */
static void test_pruning_reads_few_rows(void **state)
{
	struct fixture *f = fixture_of(state);
	char rows[256] = "";

	postgres_run(f->name, "INSERT INTO biomatch.audit SELECT node, n, '' FROM biomatch.node, "
			      "generate_series(1, 100000) n WHERE name = 'a'; UPDATE biomatch.node "
			      "SET audit_sequence = 100000; ANALYZE");
	for (uint64_t first = 1; first <= 101; first += 100) {
		sharedlog_prune_audit(f->a.log, first);
		assert_int_equal(sharedlog_tidy(f->a.log, soon()), 0);
	}
	sharedlog_close(f->a.log);
	f->a.log = NULL;
	for (const int64_t end_ns = soon(); !*rows && clock_monotonic_ns() < end_ns;)
		postgres_ask(6401, f->name,
			     "SELECT seq_tup_read + idx_tup_read FROM pg_stat_user_tables JOIN "
			     "pg_stat_user_indexes USING (relname) WHERE relname = 'audit' AND "
			     "n_tup_del = 100",
			     rows);
	assert_in_range(strtol(rows, NULL, 10), 100, 1000);
}

/* What is new can be used once every node knows it, and by no node that does not. */
static void test_feature(void **state)
{
	struct fixture *f = fixture_of(state);
	char message[256] = "";

	assert_int_equal(sharedlog_upgrade(f->conninfo, soon(), message), 0);
	postgres_run(f->name, "SELECT biomatch.join_node('old', '2.0.0', 0)");
	assert_int_equal(sharedlog_upgrade(f->conninfo, soon(), message), BM_ELOG);
	assert_non_null(strstr(message, "upgrade these nodes first: old (2.0.0)"));
	postgres_run(f->name, "UPDATE biomatch.meta SET feature = feature + 1");
	sharedlog_disconnect(f->a.log);
	assert_int_equal(sharedlog_connect(f->a.log, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(f->a.log), "upgrade this node"));
}

/* The error says whether the server cannot be reached or the tables are missing. */
static void test_refused(void **state)
{
	struct fixture *f = fixture_of(state);
	char message[256] = "";
	struct node lost;

	assert_int_equal(sharedlog_init(f->conninfo, soon(), message), BM_ELOG);
	assert_non_null(strstr(message, "already exists"));
	snprintf(f->conninfo, sizeof(f->conninfo),
		 "host=%s port=6401 user=postgres dbname=postgres", postgres.dir);
	node_open(f, &lost, "lost", false);
	assert_int_equal(sharedlog_connect(lost.log, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(lost.log), "biomatch.node"));
	strcpy(f->conninfo, "host=/nowhere port=1");
	assert_int_equal(sharedlog_connect(lost.log, soon()), BM_ELOG);
	assert_non_null(strstr(sharedlog_error(lost.log), "/nowhere"));
	node_close(&lost);
}

/* A standby accepts connections and no writes, whatever conninfo says of that. */
static void test_standby_first(void **state)
{
	static const char *const more[] = {"", " target_session_attrs=any"};
	struct fixture *f = fixture_of(state);
	struct node node;

	for (size_t i = 0; i < 2; i++) {
		snprintf(f->conninfo, sizeof(f->conninfo),
			 "host=%s,%s port=6402,6401 user=postgres dbname=%s%s", postgres.dir,
			 postgres.dir, f->name, more[i]);
		node_open(f, &node, "c", false);
		node_connect(&node);
		node_close(&node);
	}
}

/* A server that accepts and says nothing, as one whose machine hangs: the next one is found in
 * time. */
static void test_silent_server(void **state)
{
	struct fixture *f = fixture_of(state);
	struct sockaddr_in address = {.sin_family = AF_INET,
				      .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	socklen_t len = sizeof(address);
	int silent = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
	const struct sharedlog_view *view;
	struct node node;

	assert_int_equal(bind(silent, (struct sockaddr *)&address, len), 0);
	assert_int_equal(listen(silent, 8), 0);
	assert_int_equal(getsockname(silent, (struct sockaddr *)&address, &len), 0);
	snprintf(f->conninfo, sizeof(f->conninfo),
		 "host=127.0.0.1,%s port=%u,6401 user=postgres dbname=%s", postgres.dir,
		 ntohs(address.sin_port), f->name);
	node_open(f, &node, "c", false);
	/* Never, if the first one had all of the time. */
	while (sharedlog_connect(node.log, clock_monotonic_ns() + CLOCK_NS_PER_SEC))
		;
	assert_int_equal(sharedlog_read(node.log, 0, SHAREDLOG_MAX_ENTRIES, soon(), &view), 0);
	node_close(&node);
	close(silent);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_order, init, deinit),
		cmocka_unit_test_setup_teardown(test_news, init, deinit),
		cmocka_unit_test_setup_teardown(test_lock, init, deinit),
		cmocka_unit_test_setup_teardown(test_cancelled, init, deinit),
		cmocka_unit_test_setup_teardown(test_names_cleared, init, deinit),
		cmocka_unit_test_setup_teardown(test_names_cleared_for_a_moment, init, deinit),
		cmocka_unit_test_setup_teardown(test_warnings, init, deinit),
		cmocka_unit_test_setup_teardown(test_no_connections_left, init, deinit),
		cmocka_unit_test_setup_teardown(test_terminated, init, deinit),
		cmocka_unit_test_setup_teardown(test_single, init, deinit),
		cmocka_unit_test_setup_teardown(test_erasure, init, deinit),
		cmocka_unit_test_setup_teardown(test_final_erasure, init_dated, deinit),
		cmocka_unit_test_setup_teardown(test_dated_by_all, init_dated, deinit),
		cmocka_unit_test_setup_teardown(test_audit, init, deinit),
		cmocka_unit_test_setup_teardown(test_pruning_reads_few_rows, init, deinit),
		cmocka_unit_test_setup_teardown(test_feature, init, deinit),
		cmocka_unit_test_setup_teardown(test_refused, init, deinit),
		cmocka_unit_test_setup_teardown(test_standby_first, init, deinit),
		cmocka_unit_test_setup_teardown(test_silent_server, init, deinit),
	};

	return cmocka_run_group_tests_name("sharedlog", tests, postgres_start, postgres_stop);
}
