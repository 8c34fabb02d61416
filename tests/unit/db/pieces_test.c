/* Long values: their pieces, their stubs, and the runs of released stores. */
#include "store.h"

#include "store/db/env.h"

#define LONGEST 300000

static uint8_t noise[LONGEST + 100];
static struct db *db;
static struct db_txn txn;
static char dir[64];

static int setup(void **state)
{
	char message[256];
	uint64_t seed = 1;

	(void)state;
	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)test_random(&seed);
	return tempdir_make(TEMPDIR_MEMORY, dir) ||
	       db_open(dir, &(struct db_options){64 << 20, DB_SCRUB}, &db, message) ||
	       db_begin_write(db, &txn);
}

static int teardown(void **state)
{
	const int error = db_commit(&txn);

	(void)state;
	db_close(db);
	return error || tempdir_remove(dir);
}

static void put(const char *key, size_t from, size_t len)
{
	db_put(&txn, DB_IMAGES, bytes_of_text(key), (struct bytes){noise + from, len});
}

static void expect(const char *key, size_t from, size_t len)
{
	struct bytes value;

	assert_true(db_get(&txn, DB_IMAGES, bytes_of_text(key), &value));
	assert_int_equal(value.len, len);
	assert_int_equal(memcmp(value.data, noise + from, len), 0);
	db_release(&txn, value);
	assert_null(txn.joined);
}

static void put_as_it_is(const char *key, void *value, size_t len)
{
	MDB_val name = env_val(bytes_of_text(key));

	assert_int_equal(
		mdb_put(txn.handle, db->tables[DB_IMAGES], &name, &(MDB_val){len, value}, 0), 0);
}

static size_t count_pieces(void)
{
	const MDB_stat stat = env_stat_table(&txn, db->pieces);

	assert_int_equal(stat.ms_overflow_pages, stat.ms_entries);
	return stat.ms_entries;
}

static void test_each_piece_has_one_page(void **state)
{
	const size_t room = db->page_size - PAGE_HEADER, piece = room - PIECES_TAG_LEN;
	const size_t lengths[][2] = {{room, 0},          {room + 1, 2},  {2 * piece, 2},
				     {2 * piece + 1, 3}, {9 * piece, 9}, {32, 0}};

	(void)state;
	for (size_t i = 0; i < sizeof(lengths) / sizeof(*lengths); i++) {
		put("a", i, lengths[i][0]);
		expect("a", i, lengths[i][0]);
		assert_int_equal(count_pieces(), lengths[i][1]);
	}
}

static void test_a_released_run_is_read_and_replaced(void **state)
{
	(void)state;
	put_as_it_is("a", noise, LONGEST);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(db_begin_write(db, &txn), 0);
	expect("a", 0, LONGEST);
	assert_int_equal(count_pieces(), 0);
	put("a", 1, LONGEST);
	expect("a", 1, LONGEST);
	assert_int_equal(env_stat_table(&txn, db->tables[DB_IMAGES]).ms_overflow_pages, 0);
}

static void test_reserved_values_follow_their_transaction(void **state)
{
	struct db_txn child;

	(void)state;
	memcpy(db_reserve(&txn, DB_IMAGES, bytes_of_text("a"), LONGEST), noise, LONGEST);
	expect("a", 0, LONGEST);
	assert_int_equal(db_begin_nested(&txn, &child), 0);
	memcpy(db_reserve(&child, DB_IMAGES, bytes_of_text("a"), LONGEST), noise + 1, LONGEST);
	db_abort(&child);
	assert_int_equal(db_begin_nested(&txn, &child), 0);
	memcpy(db_reserve(&child, DB_IMAGES, bytes_of_text("b"), LONGEST), noise + 2, LONGEST);
	assert_int_equal(db_commit(&child), 0);
	expect("a", 0, LONGEST);
	expect("b", 2, LONGEST);
	assert_true(db_delete(&txn, DB_IMAGES, bytes_of_text("a")));
	assert_true(db_delete(&txn, DB_IMAGES, bytes_of_text("b")));
	assert_int_equal(count_pieces(), 0);
}

static void test_a_wrong_bit_in_a_stub_harms_nobody(void **state)
{
	const size_t len = db->page_size + 1;
	uint8_t stub[sizeof(struct pieces_stub)];
	MDB_val key = env_val(bytes_of_text("b")), stored;

	(void)state;
	put("a", 0, len);
	for (size_t bit = 0; bit < 8 * sizeof(stub); bit++) {
		put("b", 1, len);
		assert_int_equal(mdb_get(txn.handle, db->tables[DB_IMAGES], &key, &stored), 0);
		memcpy(stub, stored.mv_data, sizeof(stub));
		stub[bit / 8] ^= (uint8_t)(1u << bit % 8);
		put_as_it_is("b", stub, sizeof(stub));
		expect("b", 1, len);
		assert_true(db_delete(&txn, DB_IMAGES, bytes_of_text("b")));
		expect("a", 0, len);
		assert_int_equal(count_pieces(), 2);
	}
}

static void test_a_walk_leaves_no_copies(void **state)
{
	struct db_each each;
	size_t n = 0;

	(void)state;
	put("a", 0, LONGEST);
	put("b", 1, LONGEST);
	for (db_each_open_all(&txn, DB_IMAGES, &each); db_each_next(&each); n++)
		assert_int_equal(memcmp(each.value.data, noise + n, LONGEST), 0);
	db_each_close(&each);
	for (db_each_open_all(&txn, DB_IMAGES, &each); db_each_next_key(&each); n++) {
		assert_int_equal(each.value.len, LONGEST);
		assert_null(txn.joined);
	}
	db_each_close(&each);
	assert_int_equal(n, 4);
}

static void test_a_snapshot_frees_its_copies(void **state)
{
	struct db_txn reader;
	struct bytes value;
	struct db *snapshot;

	(void)state;
	put("a", 0, LONGEST);
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(db_snapshot_open(db, &snapshot), 0);
	assert_int_equal(db_begin_read(snapshot, &reader), 0);
	assert_true(db_get(&reader, DB_IMAGES, bytes_of_text("a"), &value));
	assert_true(db_is_copy(&reader, value));
	db_abort(&reader);
	assert_null(reader.joined);
	db_close(snapshot);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_each_piece_has_one_page),
		TEST(test_a_released_run_is_read_and_replaced),
		TEST(test_reserved_values_follow_their_transaction),
		TEST(test_a_wrong_bit_in_a_stub_harms_nobody),
		TEST(test_a_walk_leaves_no_copies),
		TEST(test_a_snapshot_frees_its_copies),
	};

	return cmocka_run_group_tests_name("pieces", tests, NULL, NULL);
}
