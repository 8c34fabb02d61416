/* The index of the audit log: searches equal a plain scan at every stage, and their cost stays
 * flat. */
#include "store/audit/index.h"

#include "log.h"
#include "store/audit/search.h"

#define PEOPLE  40
#define MAX_LOG 1200

static const struct audit_index_shape tiny = {.stretch = 8, .parts = 4, .step = 40};
static const char *const operations[] = {"biomatch.v1.MatchingService/Verify",
					 "biomatch.v1.EnrolmentService/Enrol", "retention"};
static const char *const outcomes[] = {"MATCH", "NO_MATCH", "DONE", "DENIED"};
static const char *const endpoints[] = {"biomatch://a/Hall/lane/1", "biomatch://a/hall/lane/2"};

/* What an entry says. The person is in one of the four fields that can name somebody. */
struct said {
	unsigned person, field, operation, outcome, endpoint;
	int64_t time_s;
};

static struct said model[MAX_LOG + 2];

static void pseudonym_of(unsigned person, uint8_t out[KEYS_PSEUDONYM_LEN])
{
	memset(out, 0xc3, KEYS_PSEUDONYM_LEN);
	bytes_put_be32(out + 7, person);
}

static uint64_t append(struct db_txn *txn, struct said said)
{
	Google__Protobuf__Timestamp time = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	Biomatch__V1__AuditScore score = BIOMATCH__V1__AUDIT_SCORE__INIT, *scores[] = {&score};
	uint8_t bytes[KEYS_PSEUDONYM_LEN];
	ProtobufCBinaryData named = {0};
	ProtobufCBinaryData *const fields[] = {&entry.subject, &score.subject, &entry.listed_after,
					       &named};
	struct audit_receipt receipt;

	pseudonym_of(said.person, bytes);
	*fields[said.field] = (ProtobufCBinaryData){sizeof(bytes), bytes};
	time.seconds = said.time_s;
	entry.time = &time;
	entry.scores = scores;
	entry.n_scores = 1;
	entry.named_subjects = &named;
	entry.n_named_subjects = named.len > 0;
	entry.operation = (char *)(uintptr_t)operations[said.operation];
	entry.outcome = (char *)(uintptr_t)outcomes[said.outcome];
	entry.endpoint = (char *)(uintptr_t)endpoints[said.endpoint];
	assert_int_equal(audit_append(txn, &entry, &receipt), 0);
	return receipt.sequence;
}

static unsigned draw(unsigned *seed, unsigned n)
{
	return (unsigned)rand_r(seed) % n;
}

/* Now and then the clock is set back by days. */
static uint64_t append_drawn(struct db_txn *txn, uint64_t last, unsigned *seed)
{
	struct said *said = &model[last + 1];

	said->person = draw(seed, PEOPLE);
	said->field = draw(seed, 4);
	said->operation = draw(seed, 3);
	said->outcome = draw(seed, 50) ? draw(seed, 3) : 3;
	said->endpoint = !draw(seed, 20);
	said->time_s = draw(seed, 60) ? 1000000 + (int64_t)last : 5000;
	return append(txn, *said);
}

struct found {
	uint8_t hashes[MAX_LOG][AUDIT_HASH_LEN];
	size_t n, room;
	bool newest_first;
};

static int take(void *ctx, struct bytes entry)
{
	struct found *found = ctx;

	if (!found->room)
		return AUDIT_PAGE_FULL;
	found->room--;
	return audit_hash(entry, found->hashes[found->n++]);
}

/* Follows the pages of a search to its end, and returns its looks. */
static uint64_t search_all(struct db_txn *txn, const struct audit_filter *filter,
			   uint64_t max_looks, size_t page, struct found *found)
{
	struct audit_search search = {filter,
				      take,
				      found,
				      .max_looks = max_looks,
				      .newest_first = found->newest_first,
				      .until_ns = INT64_MAX};
	uint64_t looks = 0;

	found->n = 0;
	do {
		const uint64_t before = search.next;

		found->room = page;
		assert_int_equal(audit_search(txn, &search), 0);
		assert_true(!search.next || !before ||
			    (found->newest_first ? search.next < before : search.next > before));
		looks += search.looks;
	} while (search.next);
	return looks;
}

/* A question with any of the conditions, in pages of any size. */
static void ask_drawn(struct db_txn *txn, unsigned *seed)
{
	static struct found found;
	const char *methods[] = {"Verify", operations[1], operations[2]};
	const unsigned asks = draw(seed, 64), person = draw(seed, PEOPLE + 1);
	const unsigned operation = draw(seed, 3), outcome = draw(seed, 3);
	const int64_t from_s = draw(seed, 4) ? 1000000 + draw(seed, MAX_LOG) : 4990;
	const struct audit_filter all = {.from_ms = INT64_MIN, .before_ms = INT64_MAX};
	struct audit_filter filter = all;
	uint8_t hash[AUDIT_HASH_LEN], fifths[PEOPLE][KEYS_PSEUDONYM_LEN];
	struct bytes packed;
	uint64_t first, last;
	size_t n = 0;

	for (unsigned i = 0; i < PEOPLE; i++)
		pseudonym_of(5 * i + person % 5, fifths[i]);
	filter.sorted = (const void *)fifths;
	filter.n_sorted = asks & 32 ? PEOPLE : 0;
	pseudonym_of(person, filter.pseudonyms[0]);
	filter.n_pseudonyms = asks & 1;
	filter.operations = (char *const *)(uintptr_t)&methods[operation];
	filter.n_operations = asks & 2 ? 1 : 0;
	filter.outcomes = (char *const *)(uintptr_t)&outcomes[outcome];
	filter.n_outcomes = asks & 4 ? 2 : 0;
	filter.endpoint = asks & 8 ? "biomatch://a/hall/LANE/2" : NULL;
	if (asks & 16) {
		filter.from_ms = from_s * 1000;
		filter.before_ms = filter.from_ms + 90000;
	}
	found.newest_first = draw(seed, 2);
	search_all(txn, &filter, draw(seed, 2) ? UINT64_MAX : 1 + draw(seed, 30),
		   1 + draw(seed, 50), &found);
	assert_int_equal(audit_range(txn, &first, &last), 0);
	for (uint64_t at = first; at && at <= last; at++) {
		const struct said *said = &model[at];

		if ((asks & 1 && said->person != person) ||
		    (asks & 32 && (said->person >= PEOPLE || said->person % 5 != person % 5)) ||
		    (asks & 2 && said->operation != operation) ||
		    (asks & 4 && said->outcome - outcome > 1) || (asks & 8 && !said->endpoint) ||
		    (asks & 16 && (said->time_s < from_s || said->time_s >= from_s + 90)))
			continue;
		assert_true(n < found.n && audit_get(txn, at, &packed));
		assert_int_equal(audit_hash(packed, hash), 0);
		assert_memory_equal(found.hashes[found.newest_first ? found.n - 1 - n : n], hash,
				    sizeof(hash));
		n++;
	}
	assert_int_equal(found.n, n);
}

static int check_whole(struct db_txn *txn)
{
	struct audit_index_check check = {0};
	uint64_t first, last;

	assert_int_equal(audit_range(txn, &first, &last), 0);
	return audit_index_check(txn, &check, last);
}

static void finish_index(struct db_txn *txn)
{
	for (bool changed = true; changed;)
		assert_int_equal(audit_index_step(txn, &changed), 0);
}

static struct audit_receipt sign(struct test_log *t, struct db_txn *txn)
{
	struct audit_receipt head;

	assert_int_equal(audit_checkpoint(txn, t->keys, 0, &head), 0);
	model[head.sequence] = (struct said){.person = ~0u, .operation = ~0u, .outcome = 99};
	return head;
}

/* The log grows, is pruned and is indexed in any order, and a check walks along beside that. */
static void test_searches_equal_a_scan(void **state)
{
	struct test_log *t = *state;
	struct audit_index_check beside = {0};
	struct audit_receipt checkpoint = {0};
	uint64_t last = 0, pruned, left = 0;
	unsigned seed = 1;
	struct db_txn txn;
	bool changed;

	assert_int_equal(db_begin_write(t->db, &txn), 0);
	assert_int_equal(audit_index_begin(&txn, &tiny), 0);
	while (last + 30 < MAX_LOG) {
		for (unsigned n = 1 + draw(&seed, 20); n; n--)
			last = append_drawn(&txn, last, &seed);
		if (!left && !draw(&seed, 25)) {
			checkpoint = sign(t, &txn);
			last = checkpoint.sequence;
			left = 1;
		} else if (left && last > checkpoint.sequence + 150) {
			assert_int_equal(audit_prune(&txn, &checkpoint, 70, &pruned, &left), 0);
		}
		for (unsigned n = last < 300 ? draw(&seed, 2) : draw(&seed, 9); n; n--)
			assert_int_equal(audit_index_step(&txn, &changed), 0);
		for (unsigned n = 0; n < 12; n++)
			ask_drawn(&txn, &seed);
		assert_int_equal(check_whole(&txn), 0);
		assert_int_equal(audit_index_check(&txn, &beside, last - last / 4), 0);
	}
	/* Nothing but the record of the progress outlives the entries. */
	checkpoint = sign(t, &txn);
	assert_int_equal(audit_prune(&txn, &checkpoint, MAX_LOG, &pruned, &left), 0);
	finish_index(&txn);
	assert_int_equal(db_count(&txn, DB_AUDIT_INDEX), 1);
	db_abort(&txn);
}

/* The record of the index at this position, copied; false after the last one. */
static bool record_at(struct db_txn *txn, size_t position, uint8_t key[17], uint8_t value[4096],
		      size_t *len)
{
	struct db_each each;
	bool found = true;

	db_each_open_all(txn, DB_AUDIT_INDEX, &each);
	for (size_t i = 0; found && i <= position; i++)
		found = db_each_next(&each);
	if (found) {
		memcpy(key, each.key.data, 17);
		memcpy(value, each.value.data, *len = each.value.len);
	}
	db_each_close(&each);
	return found;
}

/* Each record is damaged, changed with a good checksum, and removed. Damage changes no answer. */
static void test_check_finds_every_fault(void **state)
{
	struct test_log *t = *state;
	uint8_t name[17], value[4096];
	const struct bytes key = {name, sizeof(name)};
	struct db_txn txn, trial;
	unsigned seed = 2;
	size_t len, at;

	assert_int_equal(db_begin_write(t->db, &txn), 0);
	assert_int_equal(audit_index_begin(&txn, &tiny), 0);
	for (uint64_t last = 0; last < 140;)
		last = append_drawn(&txn, last, &seed);
	finish_index(&txn);
	for (at = 1; record_at(&txn, at, name, value, &len); at++) {
		assert_int_equal(db_begin_nested(&txn, &trial), 0);
		value[9] ^= 1;
		db_put(&trial, DB_AUDIT_INDEX, key, (struct bytes){value, len});
		assert_int_equal(check_whole(&trial), BM_EAUDIT);
		for (unsigned n = 0; n < 8; n++)
			ask_drawn(&trial, &seed);
		db_put_record(&trial, DB_AUDIT_INDEX, key, value, len);
		assert_int_equal(check_whole(&trial), BM_EAUDIT);
		assert_true(db_delete(&trial, DB_AUDIT_INDEX, key));
		assert_int_equal(check_whole(&trial), BM_EAUDIT);
		db_abort(&trial);
	}
	assert_true(at > 2 * (17 + 4 + 1));
	assert_int_equal(check_whole(&txn), 0);
	db_abort(&txn);
}

struct costs {
	uint64_t person, several, denied, minute; /* looks of a search */
	uint64_t index_bytes;
};

/* Everybody crosses once, but for one person who is denied at the entries 1,000 to 5,000. */
static struct costs grow_to(struct test_log *t, uint64_t from, uint64_t entries)
{
	static struct found found;
	const struct audit_filter all = {.from_ms = INT64_MIN, .before_ms = INT64_MAX};
	struct audit_filter person = all, several = all, denied = all;
	uint8_t ours_and_unknown[8][KEYS_PSEUDONYM_LEN];
	const struct audit_filter minute = {.from_ms = 3000000, .before_ms = 3060000};
	struct costs costs = {0};
	struct db_each each;
	struct db_txn txn;

	assert_int_equal(db_begin_write(t->db, &txn), 0);
	for (uint64_t at = from; at <= entries; at++) {
		const bool is_ours = at % 1000 == 0 && at <= 5000;

		append(&txn, (struct said){.person = is_ours ? 0 : (unsigned)at,
					   .outcome = is_ours ? 3 : 0,
					   .time_s = (int64_t)at});
	}
	finish_index(&txn);
	pseudonym_of(0, person.pseudonyms[0]);
	person.n_pseudonyms = denied.n_outcomes = 1;
	denied.outcomes = (char *const *)(uintptr_t)&outcomes[3];
	costs.person = search_all(&txn, &person, UINT64_MAX, 100, &found);
	assert_int_equal(found.n, 5);
	found.newest_first = true;
	assert_int_equal(search_all(&txn, &person, UINT64_MAX, 100, &found), costs.person);
	found.newest_first = false;
	for (unsigned i = 0; i < 8; i++)
		pseudonym_of(i << 24, ours_and_unknown[several.n_sorted++]);
	several.sorted = (const void *)ours_and_unknown;
	costs.several = search_all(&txn, &several, UINT64_MAX, 100, &found);
	assert_int_equal(found.n, 5);
	costs.denied = search_all(&txn, &denied, UINT64_MAX, 100, &found);
	assert_int_equal(found.n, 5);
	costs.minute = search_all(&txn, &minute, UINT64_MAX, 100, &found);
	assert_int_equal(found.n, 60);
	db_each_open_all(&txn, DB_AUDIT_INDEX, &each);
	while (db_each_next(&each))
		costs.index_bytes += each.key.len + each.value.len;
	db_each_close(&each);
	assert_int_equal(check_whole(&txn), 0);
	assert_int_equal(db_commit(&txn), 0);
	return costs;
}

/* With the real shape, at ten times the size. */
static void test_cost_does_not_grow_with_the_log(void **state)
{
	const uint64_t entries = 14 * AUDIT_INDEX_STRETCH;
	const struct costs small = grow_to(*state, 1, entries);
	const struct costs large = grow_to(*state, entries + 1, 10 * entries);

	assert_in_range(small.person, 1, 100);
	assert_in_range(large.person, 1, 100);
	assert_in_range(large.several, 1, 400);
	assert_in_range(large.denied, 1, 100);
	assert_in_range(large.minute, 1, 2 * AUDIT_INDEX_STRETCH);
	assert_in_range(small.index_bytes / entries, 1, 24);
	assert_in_range(large.index_bytes / (10 * entries), 1, 24);
}

/* Without an index, a search pauses after its looks and says so. */
static void test_work_is_bounded(void **state)
{
	static struct found found = {.room = 1};
	struct audit_filter filter = {
		.from_ms = INT64_MIN, .before_ms = INT64_MAX, .n_pseudonyms = 1};
	struct audit_search search = {&filter, take, &found, .max_looks = 100,
				      .until_ns = INT64_MAX};
	struct test_log *t = *state;
	struct db_txn txn;

	test_log_fill(t, 300);
	assert_int_equal(db_begin_read(t->db, &txn), 0);
	assert_int_equal(audit_search(&txn, &search), 0);
	assert_true(search.has_paused);
	assert_int_equal(search.looks, 100);
	assert_in_range(search.next, 90, 101);
	/* A search that has no time still takes a step. */
	search.next = 200;
	search.until_ns = 0;
	assert_int_equal(audit_search(&txn, &search), 0);
	assert_int_equal(search.next, 201);
	db_abort(&txn);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, test_log_setup, test_log_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_searches_equal_a_scan),
		TEST(test_check_finds_every_fault),
		TEST(test_cost_does_not_grow_with_the_log),
		TEST(test_work_is_bounded),
	};

	return cmocka_run_group_tests_name("index", tests, NULL, NULL);
}
