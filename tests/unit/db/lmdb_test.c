/* The checked reader returns what LMDB returns, and no other version of LMDB opens a store. */
#include "store.h"

#include <fcntl.h>

#include "lmdb_meta.h"
#include "store/db/env.h"

#define MAP    ((uint64_t)64 << 20)
#define KEYS   2000
#define ROUNDS 12
#define WRITES 200

static const int *pretended;
static uint64_t seed = 1;
static char dir[64], message[256];
static struct db *db;

char *__real_mdb_version(int *major, int *minor, int *patch);
char *__wrap_mdb_version(int *major, int *minor, int *patch);

char *__wrap_mdb_version(int *major, int *minor, int *patch)
{
	char *text = __real_mdb_version(major, minor, patch);

	if (pretended && major) {
		*major = pretended[0];
		*minor = pretended[1];
		*patch = pretended[2];
	}
	return text;
}

static size_t draw(size_t below)
{
	return test_random(&seed) % below;
}

/* Keys have all lengths, and differ in their first, second or third word. */
static MDB_val draw_key(uint8_t room[DB_KEY_MAX])
{
	const size_t n = draw(KEYS);

	memset(room, 0x80, DB_KEY_MAX);
	bytes_put_be32(room + n % 21, (uint32_t)(n * 2654435761u));
	return (MDB_val){1 + n % (n % 2 ? 32 : DB_KEY_MAX), room};
}

static void compare_walk(struct db_txn *txn, MDB_val key, MDB_cursor_op seek, MDB_cursor_op step)
{
	const MDB_dbi dbi = db->tables[DB_SUBJECTS];
	MDB_val ours[2] = {key}, theirs[2] = {key};
	struct tree_cursor checked;
	MDB_cursor *plain;
	int rc = env_seek(txn, dbi, &checked, seek, &ours[0], &ours[1]);

	assert_int_equal(mdb_cursor_open(txn->handle, dbi, &plain), 0);
	assert_int_equal(rc, mdb_cursor_get(plain, &theirs[0], &theirs[1], seek));
	for (size_t left = 12; !rc && left; left--) {
		assert_memory_equal(ours, theirs, sizeof(ours));
		rc = env_step(txn, &checked, step, &ours[0], &ours[1]);
		assert_int_equal(rc, mdb_cursor_get(plain, &theirs[0], &theirs[1], step));
	}
	mdb_cursor_close(plain);
}

/* Both readers must return the same addresses, and not only the same bytes. */
static void compare(struct db_txn *txn)
{
	const MDB_dbi dbi = db->tables[DB_SUBJECTS];
	uint8_t room[DB_KEY_MAX];
	MDB_val key = draw_key(room), ours = {0}, theirs = {0};

	assert_int_equal(env_get(txn, dbi, &key, &ours), mdb_get(txn->handle, dbi, &key, &theirs));
	assert_memory_equal(&ours, &theirs, sizeof(ours));
	compare_walk(txn, key, MDB_SET_RANGE, MDB_NEXT);
	compare_walk(txn, key, draw(8) ? MDB_SET_RANGE : MDB_LAST, MDB_PREV);
}

static void write_one(struct db_txn *txn, bool deletes)
{
	static uint8_t filler[3 * PAGE_SIZE_MAX];
	const MDB_dbi dbi = db->tables[DB_SUBJECTS];
	uint8_t room[DB_KEY_MAX];
	MDB_val key = draw_key(room);
	MDB_val value = {draw(draw(20) ? db->page_size / 4 : 3 * db->page_size), filler};
	struct tree_cursor cursor;

	if (!deletes) {
		assert_int_equal(env_put(txn, dbi, &key, &value, 0), 0);
	} else if (!env_seek(txn, dbi, &cursor, MDB_SET_RANGE, &key, &value) ||
		   !env_seek(txn, dbi, &cursor, MDB_LAST, &key, &value)) {
		key.mv_data = memcpy(room, key.mv_data, key.mv_size);
		assert_int_equal(env_delete(txn, dbi, &key), 0);
	}
	compare(txn);
}

static void write_nested(struct db_txn *parent, bool deletes)
{
	struct db_txn txn;

	assert_int_equal(db_begin_nested(parent, &txn), 0);
	write_one(&txn, deletes);
	if (!draw(3))
		write_nested(&txn, deletes);
	if (draw(2))
		assert_int_equal(db_commit(&txn), 0);
	db_abort(&txn);
	compare(parent);
}

/* Returns the depth of the tree. */
static unsigned play_round(bool deletes)
{
	struct db_txn txn, before;
	unsigned depth;

	assert_int_equal(db_begin_read(db, &before), 0);
	assert_int_equal(db_begin_write(db, &txn), 0);
	for (size_t i = 0; i < WRITES; i++)
		(draw(30) ? write_one : write_nested)(&txn, deletes);
	depth = env_stat_table(&txn, db->tables[DB_SUBJECTS]).ms_depth;
	assert_int_equal(db_commit(&txn), 0);
	for (size_t i = 0; i < WRITES; i++)
		compare(&before);
	db_abort(&before);
	return depth;
}

static void create(size_t page_size)
{
	char path[96];
	int fd;

	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, dir), 0);
	snprintf(path, sizeof(path), "%s/data.mdb", dir);
	fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
	lmdb_write_metas(fd, page_size);
	close(fd);
	assert_int_equal(db_open(dir, &(struct db_options){MAP, DB_SCRUB}, &db, message), 0);
	assert_int_equal(db->page_size, page_size);
}

/* The table grows, and then shrinks to nothing. */
static void test_both_readers_agree(void **state)
{
	(void)state;
	for (size_t size = PAGE_SIZE_MIN; size <= PAGE_SIZE_MAX; size *= 2) {
		unsigned depths[ROUNDS];

		create(size);
		for (size_t round = 0; round < ROUNDS; round++) {
			depths[round] = play_round(round >= ROUNDS / 2);
			assert_int_equal(db_grow(db, MAP * (round + 2)), 0);
		}
		assert_true(depths[ROUNDS / 2 - 1] >= (size == PAGE_SIZE_MIN ? 3 : 2));
		assert_int_equal(depths[ROUNDS - 1], 0);
		db_close(db);
		assert_int_equal(tempdir_remove(dir), 0);
	}
}

static void test_a_later_version_is_no_damage(void **state)
{
	static const int released[] = {1, 0, 1}, preview[] = {0, 9, 90};
	char advice[PAGES_ADVICE_LEN];

	(void)state;
	create(PAGE_SIZE_MIN);
	db_close(db);
	pretended = released;
	assert_int_equal(db_open(dir, &(struct db_options){MAP, DB_SCRUB}, &db, message),
			 BM_ESTOREVER);
	assert_non_null(strstr(message, "LMDB 1.0.1 is not supported"));
	pretended = preview;
	assert_int_equal(db_open_reader(dir, MAP, &db, message), BM_ESTOREVER);
	pretended = NULL;
	assert_false(pages_advise(advice));
	assert_int_equal(tempdir_remove(dir), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_both_readers_agree),
		cmocka_unit_test(test_a_later_version_is_no_damage),
	};

	return cmocka_run_group_tests_name("lmdb", tests, NULL, NULL);
}
