/* A search through several logs finds what a reader of all entries finds, however it is paged. */
#include "log.h"

#include "base/clock.h"
#include "net/wire/wire.h"
#include "store/audit/logs.h"

#define LOGS    3
#define ENTRIES 900
#define SHARED  100 /* the last log begins with a copy of the first one's entries */
#define PEOPLE  5

struct reading {
	uint8_t people[ENTRIES + 1]; /* by time */
	struct audit_filter filter;
	unsigned seed, room;
	int64_t at; /* the time of the last entry taken */
	int step;
};

static void write_logs(struct reading *r, struct db_txn txns[LOGS])
{
	for (int64_t ms = 1; ms <= ENTRIES; ms++) {
		Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
		Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
		struct db_txn *txn = &txns[ms <= SHARED ? 0 : rand_r(&r->seed) % LOGS];
		uint8_t name[KEYS_PSEUDONYM_LEN];
		struct audit_receipt receipt;
		struct bytes packed;

		r->people[ms] = (uint8_t)(1 + rand_r(&r->seed) % PEOPLE);
		memset(name, r->people[ms], sizeof(name));
		wire_set_time(&time, ms);
		entry.time = &time;
		entry.subject = (ProtobufCBinaryData){sizeof(name), name};
		assert_int_equal(audit_append(txn, &entry, &receipt), 0);
		if (ms <= SHARED && audit_get(txn, receipt.sequence, &packed))
			assert_int_equal(audit_copy_row(&txns[LOGS - 1], receipt.sequence, packed),
					 0);
	}
}

/* Returns 0 after the last. */
static int64_t next_expected(struct reading *r)
{
	for (r->at += r->step; r->at >= 1 && r->at <= ENTRIES; r->at += r->step) {
		if (r->people[r->at] == r->filter.pseudonyms[0][0])
			return r->at;
	}
	return 0;
}

static void choose_person(struct reading *r)
{
	memset(r->filter.pseudonyms[0], 1 + rand_r(&r->seed) % PEOPLE, KEYS_PSEUDONYM_LEN);
}

static int take_expected(void *ctx, struct bytes packed)
{
	struct reading *r = ctx;
	struct audit_facts facts;

	if (!r->room)
		return AUDIT_PAGE_FULL;
	r->room--;
	assert_int_equal(audit_read_facts(packed, &facts), 0);
	assert_int_equal(facts.time_ms, next_expected(r));
	if (r->step > 0 || rand_r(&r->seed) % 8)
		return 0;
	choose_person(r);
	return AUDIT_NEW_FILTER;
}

static void read_logs(struct reading *r, struct db_txn txns[LOGS], bool newest_first)
{
	struct audit_search search = {.filter = &r->filter,
				      .take = take_expected,
				      .ctx = r,
				      .until_ns = CLOCK_FOREVER,
				      .newest_first = newest_first};
	struct audit_logs logs = {.n = LOGS};

	for (size_t i = 0; i < LOGS; i++)
		logs.at[i].txn = &txns[i];
	r->step = newest_first ? -1 : 1;
	r->at = newest_first ? ENTRIES + 1 : 0;
	choose_person(r);
	for (unsigned pages = 0; audit_logs_have_more(&logs); pages++) {
		assert_in_range(pages, 0, 10 * ENTRIES);
		r->room = 1u << rand_r(&r->seed) % 8;
		search.max_looks = 1u << rand_r(&r->seed) % 12;
		assert_int_equal(audit_logs_search(&logs, &search), 0);
	}
	assert_int_equal(next_expected(r), 0);
}

static void test_pages_equal_a_scan(void **state)
{
	struct reading r = {
		.filter = {.from_ms = INT64_MIN, .before_ms = INT64_MAX, .n_pseudonyms = 1},
		.seed = 1};
	struct db_txn txns[LOGS];
	void *logs[LOGS];

	(void)state;
	for (size_t i = 0; i < LOGS; i++) {
		assert_int_equal(test_log_setup(&logs[i]), 0);
		assert_int_equal(db_begin_write(((struct test_log *)logs[i])->db, &txns[i]), 0);
	}
	write_logs(&r, txns);
	for (unsigned round = 0; round < 60; round++)
		read_logs(&r, txns, round % 2);
	for (size_t i = 0; i < LOGS; i++) {
		db_abort(&txns[i]);
		assert_int_equal(test_log_teardown(&logs[i]), 0);
	}
}

static void test_every_node_has_a_file(void **state)
{
	static const char *const others[] = {"",        ".node",     "data.mdb",
					     "a%.node", "a%00.node", "a%41.node"};
	char node[AUDIT_NODE_LEN], again[AUDIT_NODE_LEN], file[AUDIT_NODE_FILE_LEN];
	unsigned seed = 1;

	(void)state;
	for (size_t round = 0; round < 2000; round++) {
		memset(node, 0, sizeof(node));
		for (size_t i = 0; i <= round % (AUDIT_NODE_LEN - 1); i++)
			node[i] = "/%.\n2f\xe9"[rand_r(&seed) % (1 + (int)round % 7)];
		assert_null(strchr(audit_node_to_file(node, file), '/'));
		assert_true(audit_node_of_file(file, again));
		assert_string_equal(again, node);
	}
	for (size_t i = 0; i < sizeof(others) / sizeof(*others); i++)
		assert_false(audit_node_of_file(others[i], node));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_pages_equal_a_scan),
		cmocka_unit_test(test_every_node_has_a_file),
	};

	return cmocka_run_group_tests_name("logs", tests, NULL, NULL);
}
