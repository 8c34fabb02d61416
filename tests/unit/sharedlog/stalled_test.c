/* Needs: postgres */
/* One node's link fails behind a proxy, at each point of a round. The other node must write on. */
#include "postgres.h"

#include <libpq-fe.h>
#include <linux/sockios.h>
#include <poll.h>
#include <pthread.h>
#include <stdatomic.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <sys/un.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "store/sharedlog/sharedlog.h"

#define WAIT_NS     (180 * CLOCK_NS_PER_SEC)
#define PATIENCE_MS 40
#define CUT_OFF     "FROM pg_stat_activity WHERE application_name = 'cut'"
#define ENTRIES     "SELECT count(*) FROM biomatch.entry"

/*
 * Carries one connection. When it stops, the node sees the end of the connection. The server does
 * not: its socket stays open, and nothing is read from it or written to it.
 */
static struct {
	int listener, node, server;
	pthread_t thread;
	atomic_int points;        /* it stops at this point of the node's messages; 0 for never */
	atomic_bool is_deaf;      /* it stops at the server's next long answer */
	bool has_commit, commits; /* the server got the text of COMMIT; and the order to run it */
} relay;

static struct sharedlog *cut, *other;
static struct keys *keys;
static PGconn *admin;

static int64_t soon(void)
{
	return clock_monotonic_ns() + WAIT_NS;
}

static long ask(const char *sql)
{
	PGresult *result = PQexec(admin, sql);
	long number;

	assert_string_equal(PQresultErrorMessage(result), "");
	number = PQntuples(result) ? strtol(PQgetvalue(result, 0, 0), NULL, 10) : 0;
	PQclear(result);
	return number;
}

static void await_count(const char *sql, long count)
{
	for (const int64_t end = soon(); ask(sql) != count; usleep(2000))
		assert_true(clock_monotonic_ns() < end);
}

static struct sockaddr_un address_of(int port)
{
	struct sockaddr_un address = {.sun_family = AF_UNIX};

	snprintf(address.sun_path, sizeof(address.sun_path), "%s/.s.PGSQL.%d", postgres.dir, port);
	return address;
}

static bool relay_copy(int from, int to)
{
	uint8_t data[4096];
	const ssize_t len = read(from, data, sizeof(data));

	return len > 0 && send(to, data, (size_t)len, MSG_NOSIGNAL) == len;
}

/* The points are before each Parse, Execute and Sync, and in the middle of each Bind. */
static bool relay_pass_message(void)
{
	uint8_t data[4096];
	size_t len;
	bool stops;

	if (recv(relay.node, data, 5, MSG_WAITALL) != 5)
		return false;
	len = 1 + (size_t)bytes_get_be32(data + 1);
	assert_in_range(len, 5, sizeof(data));
	if (len > 5)
		assert_int_equal(recv(relay.node, data + 5, len - 5, MSG_WAITALL), len - 5);
	stops = strchr("PBES", data[0]) && !--relay.points;
	if (stops)
		len = data[0] == 'B' ? len / 2 : 0;
	relay.has_commit |= memmem(data, len, "COMMIT", 6) != NULL;
	relay.commits |= relay.has_commit && data[0] == 'E' && !stops;
	return send(relay.server, data, len, MSG_NOSIGNAL) == (ssize_t)len && !stops;
}

static void *relay_run(void *unused)
{
	struct pollfd p[2] = {{.events = POLLIN}, {.fd = relay.server, .events = POLLIN}};
	bool goes_on = true;
	int pending = 0;

	p[0].fd = relay.node = accept4(relay.listener, NULL, NULL, SOCK_CLOEXEC);
	while (goes_on && poll(p, 2, -1) > 0) {
		if (p[0].revents)
			goes_on = relay.points ? relay_pass_message()
					       : relay_copy(relay.node, relay.server);
		else if (relay.is_deaf && !ioctl(relay.server, SIOCINQ, &pending) && pending > 4096)
			goes_on = false;
		else
			goes_on = relay_copy(relay.server, relay.node);
	}
	close(relay.node);
	return unused;
}

static void relay_connect(void)
{
	const struct sockaddr_un address = address_of(6401);

	relay.points = 0;
	relay.is_deaf = false;
	relay.has_commit = relay.commits = false;
	relay.server = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(connect(relay.server, (const void *)&address, sizeof(address)), 0);
	assert_int_equal(pthread_create(&relay.thread, NULL, relay_run, NULL), 0);
	assert_int_equal(sharedlog_connect(cut, soon()), 0);
}

/* Waits until the server has done all that reached it. */
static void relay_settle(void)
{
	int unread;

	sharedlog_disconnect(cut);
	assert_int_equal(pthread_join(relay.thread, NULL), 0);
	while (!ioctl(relay.server, SIOCOUTQ, &unread) && unread)
		usleep(1000);
	await_count("SELECT count(*) " CUT_OFF " AND wait_event_type IS DISTINCT FROM 'Client'", 0);
}

static void relay_close(void)
{
	close(relay.server);
	await_count("SELECT count(*) " CUT_OFF, 0);
}

/* All rounds count an attempt under one name, so even those without the head lock a common row. */
static int begin_round(struct sharedlog *log, size_t entry_len)
{
	static uint8_t body[1 << 20];
	const struct sharedlog_attempts attempt = {.n = 1, .ends_ms = INT64_MAX};
	const struct changes_entry entry = {.sealed = {body, entry_len}};
	const struct sharedlog_view *view;
	const int error = entry_len ? sharedlog_lock(log, INT64_MAX, NULL, 0, soon(), &view) : 0;

	sharedlog_clear(log);
	sharedlog_add_attempts(log, &attempt);
	if (entry_len) {
		sharedlog_add_entry(log, &entry, NULL, (struct bytes){0});
		sharedlog_add_erasure(log, body, (struct bytes){0});
	}
	return error ? error : sharedlog_begin_commit(log, 0, soon());
}

static int play_round(struct sharedlog *log, size_t entry_len)
{
	const int error = begin_round(log, entry_len);

	return error ? error : sharedlog_await(log, soon());
}

static void other_writes(size_t entry_len)
{
	if (sharedlog_connect(other, soon()) || play_round(other, entry_len))
		fail_msg("%s", sharedlog_error(other));
}

/* Without any write, the other node's upkeep ends a session that holds a row. */
static void other_tidies_up(void)
{
	for (const int64_t end = soon(); ask("SELECT count(backend_xid) " CUT_OFF); usleep(2000)) {
		assert_true(clock_monotonic_ns() < end);
		assert_int_equal(sharedlog_tidy(other, soon()), 0);
	}
}

static void stop_at_each_point(size_t entry_len, bool is_quiet)
{
	long held = 0;
	int error = BM_ELOG;

	for (int point = 1; error; point++) {
		const long before = ask("SELECT n FROM biomatch.attempt"), entries = ask(ENTRIES);

		relay_connect();
		relay.points = point;
		error = play_round(cut, entry_len);
		relay_settle();
		held += ask("SELECT count(backend_xid) " CUT_OFF);
		if (is_quiet)
			other_tidies_up();
		other_writes(1);
		relay_close();
		assert_true(error || relay.commits);
		assert_int_equal(ask("SELECT n FROM biomatch.attempt"), before + 1 + relay.commits);
		assert_int_equal(ask(ENTRIES), entries + 1 + (entry_len && relay.commits));
	}
	/* Each statement has three points, and a sign of life has at least one statement less. */
	assert_true(held >= (entry_len ? 9 : 6));
}

static void test_write(void **state)
{
	(void)state;
	stop_at_each_point(100, false);
}

static void test_sign_of_life(void **state)
{
	(void)state;
	stop_at_each_point(0, false);
}

static void test_nobody_waits(void **state)
{
	(void)state;
	stop_at_each_point(100, true);
	stop_at_each_point(0, true);
}

static void stall_in_an_answer(void)
{
	const struct sharedlog_view *view;

	other_writes(1 << 20);
	relay_connect();
	relay.is_deaf = true;
	assert_int_equal(sharedlog_lock(cut, 0, NULL, 0, soon(), &view), BM_ELOG);
	assert_int_equal(pthread_join(relay.thread, NULL), 0);
	await_count("SELECT count(*) " CUT_OFF " AND wait_event = 'ClientWrite'", 1);
}

static void test_answer_not_read(void **state)
{
	(void)state;
	stall_in_an_answer();
	other_writes(1);
	relay_close();
}

/* Writes that have used up their patience in the queue leave no time for a second connection. */
static void test_short_waits(void **state)
{
	const struct sharedlog_view *view;

	(void)state;
	stall_in_an_answer();
	for (const int64_t end = soon(); ask("SELECT count(*) " CUT_OFF);) {
		assert_true(clock_monotonic_ns() < end);
		if (!sharedlog_lock(other, INT64_MAX, NULL, 0, clock_monotonic_ns(), &view))
			sharedlog_disconnect(other);
		assert_int_equal(sharedlog_connect(other, soon()), 0);
	}
	relay_close();
}

/* The other node gives up, and looks for stalled sessions in its upkeep and on reconnecting. */
static void other_waits_in_vain(void)
{
	const int64_t wait_ns = CLOCK_NS_PER_MS * PATIENCE_MS * 10;
	const struct sharedlog_view *view;

	assert_int_equal(sharedlog_lock(other, 0, NULL, 0, clock_monotonic_ns() + wait_ns, &view),
			 BM_ELOG);
	assert_int_equal(sharedlog_tidy(other, soon()), 0);
	if (!sharedlog_connect(other, clock_monotonic_ns() + wait_ns))
		sharedlog_disconnect(other);
}

static void test_wait_for_the_standby_is_left_alone(void **state)
{
	const long entries = ask(ENTRIES);

	(void)state;
	relay_connect();
	postgres_signal_standby(SIGSTOP);
	assert_int_equal(begin_round(cut, 100), 0);
	while (!ask("SELECT count(*) " CUT_OFF " AND wait_event = 'SyncRep'"))
		assert_int_equal(sharedlog_await(cut, clock_monotonic_ns() + CLOCK_NS_PER_MS),
				 BM_EBUSY);
	other_waits_in_vain();
	assert_int_equal(sharedlog_await(cut, clock_monotonic_ns()), BM_EBUSY);
	assert_int_equal(ask(ENTRIES), entries);
	postgres_signal_standby(SIGCONT);
	assert_int_equal(sharedlog_await(cut, soon()), 0);
	assert_int_equal(ask(ENTRIES), entries + 1);
	relay_settle();
	relay_close();
}

/* Neither the administrator's session is ended, nor that of a node between two rounds. */
static void test_other_sessions_are_left_alone(void **state)
{
	(void)state;
	other_writes(1);
	relay_connect();
	ask("BEGIN; SELECT biomatch.lock_head()");
	other_waits_in_vain();
	ask("COMMIT");
	assert_int_equal(play_round(cut, 100), 0);
	relay_settle();
	relay_close();
}

static void test_a_slow_write_has_its_share_of_patience(void **state)
{
	const struct sharedlog_view *view;

	(void)state;
	relay_connect();
	assert_int_equal(sharedlog_lock(cut, INT64_MAX, NULL, 0, soon(), &view), 0);
	await_count("SELECT count(*) " CUT_OFF " AND now() - state_change < '3s'", 0);
	assert_int_equal(sharedlog_commit(cut, view->head.sequence, soon()), 0);
	relay_settle();
	relay_close();
}

static int init(void **state)
{
	static char direct[256], relayed[256];
	struct sharedlog_options options[] = {
		{.conninfo = relayed, .node = "cut", .patience_ms = 3600000},
		{.conninfo = direct, .node = "other", .patience_ms = PATIENCE_MS}};
	const uint8_t key[KEYS_MASTER_LEN] = {7};
	char path[128];
	struct sockaddr_un address;

	postgres_start(state);
	log_set_level(LOG_LEVEL_ERROR);
	snprintf(path, sizeof(path), "%s/key", postgres.dir);
	assert_int_equal(file_write_new(path, key, sizeof(key), 0600), 0);
	assert_int_equal(keys_open(path, &keys), 0);
	options[0].keys = options[1].keys = keys;
	postgres_conninfo("postgres", direct);
	admin = PQconnectdb(direct);
	ask(sharedlog_schema());
	ask("CREATE ROLE node LOGIN IN ROLE biomatch_node");
	snprintf(direct, sizeof(direct), "host=%s port=6401 user=node dbname=postgres",
		 postgres.dir);
	snprintf(relayed, sizeof(relayed),
		 "host=%s port=6403 user=node dbname=postgres application_name=cut", postgres.dir);
	address = address_of(6403);
	relay.listener = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
	assert_int_equal(bind(relay.listener, (const void *)&address, sizeof(address)), 0);
	assert_int_equal(listen(relay.listener, 1), 0);
	assert_int_equal(sharedlog_open(&options[0], &cut), 0);
	assert_int_equal(sharedlog_open(&options[1], &other), 0);
	assert_int_equal(sharedlog_connect(other, soon()), 0);
	return sharedlog_begin(other, &(struct changes_place){0}, soon());
}

static int deinit(void **state)
{
	sharedlog_close(cut);
	sharedlog_close(other);
	keys_close(keys);
	PQfinish(admin);
	close(relay.listener);
	return postgres_stop(state);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_write),
		cmocka_unit_test(test_sign_of_life),
		cmocka_unit_test(test_nobody_waits),
		cmocka_unit_test(test_answer_not_read),
		cmocka_unit_test(test_short_waits),
		cmocka_unit_test(test_wait_for_the_standby_is_left_alone),
		cmocka_unit_test(test_other_sessions_are_left_alone),
		cmocka_unit_test(test_a_slow_write_has_its_share_of_patience),
	};

	return cmocka_run_group_tests_name("stalled", tests, init, deinit);
}
