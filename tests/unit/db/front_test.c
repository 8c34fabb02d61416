/* A table and its front behave as one table. Seeded steps are compared with a plain array. */
#include "store.h"

#include "store/db/env.h"

#define KEYS    600
#define COMMITS 3000

/* The first three share a front, the fourth has its own, and the last has none. */
static const enum db_table tables[] = {DB_REQUESTS, DB_REQUEST_AGE, DB_EXPIRY, DB_TAIL, DB_ITEMS};
#define TABLES (sizeof(tables) / sizeof(tables[0]))

/* The length of each key's value, which is filled with that number; 0 if there is none. */
static struct model {
	uint16_t len[TABLES][KEYS];
} model;
static uint64_t seed = 1;
static struct db *db;
static char dir[64];

static unsigned draw(unsigned n)
{
	return (unsigned)(test_random(&seed) % n);
}

/* Some keys are as long as LMDB allows, so they leave no room for the table's number. */
static struct bytes key_of(unsigned i)
{
	static uint8_t key[DB_KEY_MAX];

	bytes_put_be32(key, i);
	return (struct bytes){key, i % 97 ? 4 + i % 40 : DB_KEY_MAX - i % 2};
}

static void check_value(unsigned t, unsigned i, struct bytes value)
{
	assert_int_equal(value.len, model.len[t][i]);
	assert_int_equal(value.data[0], (uint8_t)value.len);
	assert_memory_equal(value.data, value.data + 1, value.len - 1);
}

static void write_one(struct db_txn *txn)
{
	const unsigned t = draw(TABLES), i = draw(KEYS), how = draw(6);
	const uint16_t len = (uint16_t)(1 + draw(draw(30) ? 120 : 20000));
	uint8_t value[20000];

	memset(value, len, len);
	if (how == 0)
		db_put(txn, tables[t], key_of(i), (struct bytes){value, len});
	else if (how == 1)
		db_put_ascending(txn, tables[t], key_of(i), (struct bytes){value, len});
	else if (how == 2)
		memcpy(db_reserve(txn, tables[t], key_of(i), len), value, len);
	else
		assert_int_equal(db_delete(txn, tables[t], key_of(i)), model.len[t][i] > 0);
	model.len[t][i] = how < 3 ? len : 0;
}

/* A writer also changes the tables under its cursor. */
static void walk(struct db_txn *txn, unsigned t, unsigned from)
{
	struct db_each each;

	db_each_open(txn, tables[t], key_of(from), 0, &each);
	for (unsigned i = from; i < KEYS; i++) {
		if (!model.len[t][i])
			continue;
		assert_true(db_each_next(&each));
		assert_int_equal(each.key.len, key_of(i).len);
		assert_int_equal(bytes_get_be32(each.key.data), i);
		check_value(t, i, each.value);
		if (txn->writes && !draw(20))
			write_one(txn);
		if (txn->writes && !draw(200)) {
			db_cursor_delete(&each.cursor);
			model.len[t][i] = 0;
		}
	}
	assert_false(db_each_next(&each));
	db_each_close(&each);
}

static void check_table(struct db_txn *txn, unsigned t)
{
	unsigned n = 0, last = 0;
	struct db_cursor cursor;
	struct bytes key, value;

	for (unsigned i = 0; i < KEYS; i++) {
		assert_int_equal(db_get(txn, tables[t], key_of(i), &value), model.len[t][i] > 0);
		if (model.len[t][i]) {
			check_value(t, last = i, value);
			n++;
		}
	}
	assert_int_equal(db_count(txn, tables[t]), n);
	db_cursor_open(txn, tables[t], &cursor);
	assert_int_equal(db_cursor_last(&cursor, &key, &value), n > 0);
	if (n)
		assert_int_equal(bytes_get_be32(key.data), last);
	assert_false(db_cursor_next(&cursor, &key, &value));
	db_cursor_close(&cursor);
	walk(txn, t, draw(KEYS));
	assert_int_equal(txn->error, 0);
}

static void run_job(struct db_txn *group)
{
	const struct model before = model;
	struct db_txn txn;

	assert_int_equal(db_begin_nested(group, &txn), 0);
	for (unsigned n = draw(8); n; n--)
		write_one(&txn);
	if (!draw(4))
		check_table(&txn, draw(TABLES));
	if (draw(5)) {
		assert_int_equal(db_commit(&txn), 0);
	} else {
		db_abort(&txn);
		model = before;
	}
}

static void test_as_one_table(void **state)
{
	unsigned used = 0;
	struct db_txn txn;

	(void)state;
	for (unsigned i = 0; i < COMMITS; i++) {
		assert_int_equal(db_begin_write(db, &txn), 0);
		if (draw(20))
			db_use_fronts(&txn);
		for (unsigned n = 1 + draw(3); n; n--)
			run_job(&txn);
		assert_int_equal(db_commit(&txn), 0);
		assert_int_equal(db_begin_read(db, &txn), 0);
		check_table(&txn, i % TABLES);
		used += front_is_used(&txn, DB_EXPIRY) && front_is_used(&txn, DB_TAIL);
		for (unsigned front = 0; front < FRONTS; front++)
			assert_in_range(env_stat_table(&txn, db->fronts[front]).ms_depth, 0, 1);
		db_abort(&txn);
	}
	assert_in_range(used, COMMITS / 3, COMMITS);
}

static void add(enum db_table table, unsigned i, struct bytes value)
{
	struct db_txn txn;

	assert_int_equal(db_begin_write(db, &txn), 0);
	db_use_fronts(&txn);
	db_put(&txn, table, key_of(i), value);
	assert_int_equal(db_commit(&txn), 0);
}

/* The entry is erased in the front, just after it has moved on, or later. */
static void test_erasure_leaves_no_copy(void **state)
{
	static const enum db_table erasable[] = {DB_CHANGES, DB_TAIL, DB_REQUESTS};
	const struct bytes secret = bytes_of_text("the template of somebody");
	static const uint8_t other[600];
	unsigned next = KEYS;
	struct db_txn txn;

	(void)state;
	for (unsigned round = 0; round < 60; round++) {
		const enum db_table table = erasable[round % 3];
		const unsigned victim = next++;

		add(table, victim, secret);
		for (unsigned n = round % 10; n; n--)
			add(table, next++, (struct bytes){other, sizeof(other)});
		assert_true(test_file_has(db, secret));
		assert_int_equal(db_begin_write(db, &txn), 0);
		assert_true(db_delete(&txn, table, key_of(victim)));
		assert_int_equal(db_commit(&txn), 0);
		for (bool more = true; more;)
			assert_int_equal(db_scrub(db, &more), 0);
		assert_false(test_file_has(db, secret));
	}
}

static int setup(void **state)
{
	char message[256];

	(void)state;
	return tempdir_make(TEMPDIR_MEMORY, dir) ||
	       db_open(dir, &(struct db_options){64 << 20, DB_SCRUB}, &db, message);
}

static int teardown(void **state)
{
	(void)state;
	db_close(db);
	return tempdir_remove(dir);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_as_one_table, setup, teardown),
		cmocka_unit_test_setup_teardown(test_erasure_leaves_no_copy, setup, teardown),
	};

	return cmocka_run_group_tests_name("front", tests, NULL, NULL);
}
