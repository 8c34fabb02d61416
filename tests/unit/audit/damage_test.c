/* A damaged entry is named alone, and everything else of the log can still be checked and read. */
#include "store/audit/damage.h"

#include "log.h"
#include "store/audit/check.h"
#include "store/audit/index.h"
#include "store/audit/search.h"

#define ENTRIES 11 /* of test_log_fill with 10; the eighth is a checkpoint */

static void put(struct db_txn *txn, uint64_t sequence, struct bytes packed)
{
	uint8_t key[8];

	bytes_put_be64(key, sequence);
	if (packed.len)
		db_put(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}, packed);
	else
		assert_true(db_delete(txn, DB_AUDIT, (struct bytes){key, sizeof(key)}));
}

/* Returns false if the entry is too short to have this bit. */
static bool flip(struct db_txn *txn, uint64_t sequence, size_t bit)
{
	struct bytes packed;
	uint8_t copy[512];

	assert_true(audit_get(txn, sequence, &packed));
	memcpy(copy, packed.data, packed.len);
	if (bit / 8 >= packed.len)
		return false;
	copy[bit / 8] ^= (uint8_t)(1 << bit % 8);
	put(txn, sequence, (struct bytes){copy, packed.len});
	return true;
}

static void note_fault(void *ctx, const char *fault)
{
	*(unsigned *)ctx |= 1u << strtoul(fault + strlen("audit log: entry "), NULL, 10) % 32;
}

/* Returns a bit for each entry that the check names. */
static unsigned named(struct db_txn *txn, const struct audit_trust *trust)
{
	unsigned entries = 0;
	struct audit_check check = {.trust = trust, .report = note_fault, .ctx = &entries};

	assert_int_equal(audit_check_log(txn, &check), 0);
	return entries;
}

/* Follows the chain as readers get it, and returns a bit for each substitute. */
static unsigned substituted(struct test_log *t, struct db_txn *txn)
{
	struct audit_chain chain = {.next = 1};
	const Biomatch__V1__AuditEntry *entry;
	struct arena arena = {0};
	unsigned entries = 0;
	struct bytes packed;

	for (unsigned i = 1; i <= ENTRIES; i++) {
		assert_int_equal(audit_read_entry(txn, t->keys, i, &arena, &packed), 0);
		assert_int_equal(audit_chain_take(&chain, packed, &arena, &entry), 0);
		entries |= (unsigned)audit_is_substitute(packed) << i;
	}
	arena_deinit(&arena);
	return entries;
}

static void test_every_bit_of_an_entry_and_a_checkpoint(void **state)
{
	struct test_log *t = *state;
	struct db_txn txn;

	test_log_fill(t, 10);
	assert_int_equal(db_begin_write(t->db, &txn), 0);
	for (unsigned sequence = 7; sequence <= 8; sequence++) {
		for (size_t bit = 0; flip(&txn, sequence, bit); bit++) {
			assert_int_equal(named(&txn, NULL), 1u << sequence);
			assert_int_equal(substituted(t, &txn), 1u << sequence);
			flip(&txn, sequence, bit);
		}
	}
	db_abort(&txn);
}

static void test_mending_runs_gaps_and_both_ends(void **state)
{
	const unsigned damaged = 1 << 1 | 1 << 3 | 1 << 4 | 1 << 6 | 1 << ENTRIES;
	struct test_log *t = *state;
	struct audit_receipt head;
	struct db_txn txn;
	uint64_t mended;

	test_log_fill(t, 10);
	assert_int_equal(db_begin_write(t->db, &txn), 0);
	assert_true(flip(&txn, 1, 400) && flip(&txn, 3, 400) && flip(&txn, 4, 400) &&
		    flip(&txn, ENTRIES, 0));
	put(&txn, 6, (struct bytes){0});
	assert_int_equal(named(&txn, &t->trust), damaged);
	assert_int_equal(substituted(t, &txn), damaged);
	put(&txn, (UINT64_C(1) << 40) + 6, bytes_of_text("an entry whose key is damaged"));
	assert_int_equal(named(&txn, &t->trust) & damaged, damaged);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(audit_mend(t->db, t->keys, &mended), 0);
	assert_int_equal(mended, 5);

	assert_int_equal(db_begin_write(t->db, &txn), 0);
	assert_int_equal(audit_checkpoint(&txn, t->keys, 1, &head), 0);
	assert_int_equal(head.sequence, ENTRIES + 1);
	assert_int_equal(named(&txn, &t->trust), 0);
	/* Nobody can hide an entry behind a substitute without the key. */
	test_public_key(6, t->public);
	assert_int_equal(named(&txn, &t->trust) & damaged, damaged);
	db_abort(&txn);
}

static int count_entry(void *ctx, struct bytes entry)
{
	(void)entry;
	++*(unsigned *)ctx;
	return 0;
}

static void test_index_and_search_go_on(void **state)
{
	const struct audit_filter filter = {.from_ms = INT64_MIN, .before_ms = INT64_MAX};
	const uint8_t progress[17] = {0};
	struct test_log *t = *state;
	unsigned found = 0;
	struct audit_search search = {.filter = &filter,
				      .take = count_entry,
				      .ctx = &found,
				      .max_looks = UINT64_MAX,
				      .until_ns = INT64_MAX};
	struct db_txn txn;
	bool changed;

	test_log_fill(t, 910);
	assert_int_equal(db_begin_write(t->db, &txn), 0);
	put(&txn, 5, bytes_of_text("\xff"));
	db_put(&txn, DB_AUDIT_INDEX, (struct bytes){progress, sizeof(progress)},
	       bytes_of_text("damaged"));
	assert_int_equal(audit_search(&txn, &search), 0);
	assert_int_equal(found, 1039);
	assert_true(search.has_met_damage);
	assert_int_equal(audit_index_step(&txn, &changed), 0);
	assert_true(changed);
	assert_int_equal(named(&txn, NULL), 1 << 5);
	db_abort(&txn);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, test_log_setup, test_log_teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_bit_of_an_entry_and_a_checkpoint),
		TEST(test_mending_runs_gaps_and_both_ends),
		TEST(test_index_and_search_go_on),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
