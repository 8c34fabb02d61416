#include <fcntl.h>
#include <pthread.h>
#include <sched.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stdatomic.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/clock.h"
#include "base/file.h"
#include "base/log.h"
#include "fault.h"
#include "store/db/db.h"
#include "store/db/env.h"
#include "tempdir.h"

static char dir[64];
static const struct db_options options = {1 << 20, DB_SCRUB};

static struct bytes text(const char *s)
{
	return (struct bytes){(const uint8_t *)s, strlen(s)};
}

static struct db *open_db(uint64_t map_size)
{
	char message[256] = "";
	struct db *db;

	if (db_open(dir, &(struct db_options){map_size, DB_SCRUB}, &db, message))
		fail_msg("%s", message);
	return db;
}

static int setup(void **state)
{
	(void)state;
	log_set_level(LOG_LEVEL_ERROR);
	return tempdir_make(TEMPDIR_DISK, dir);
}

static int teardown(void **state)
{
	(void)state;
	return tempdir_remove(dir);
}

static void test_directory_refused(void **state)
{
	char message[256] = "";
	struct db *db;

	(void)state;
	assert_int_equal(db_open("/nonexistent/store", &options, &db, message), BM_EIO);
	assert_non_null(strstr(message, "/nonexistent/store: No such file or directory; create"));
	assert_int_equal(db_open("/dev/null", &options, &db, message), BM_EIO);
	assert_non_null(strstr(message, "/dev/null: Not a directory"));
}

/* The hint is repeated, because a kernel that is short of memory may drop it. */
static void test_prefetch_reaches_the_end(void **state)
{
	const size_t len = 40 << 20;
	const int64_t end_ns = clock_monotonic_ns() + 120 * CLOCK_NS_PER_SEC;
	char path[128];
	uint8_t *map;
	int fd;

	(void)state;
	snprintf(path, sizeof(path), "%s/long", dir);
	fd = open(path, O_RDWR | O_CREAT, 0600);
	assert_int_equal(pwrite(fd, "x", 1, (off_t)len - 1), 1);
	assert_int_equal(fsync(fd), 0);
	assert_int_equal(posix_fadvise(fd, 0, 0, POSIX_FADV_DONTNEED), 0);
	map = mmap(NULL, len, PROT_READ, MAP_SHARED, fd, 0);
	assert_ptr_not_equal(map, MAP_FAILED);
	while (!db_is_resident((struct bytes){map + len - 1, 1})) {
		assert_true(clock_monotonic_ns() < end_ns);
		db_prefetch((struct bytes){map, len});
	}
	assert_int_equal(munmap(map, len), 0);
	assert_int_equal(close(fd), 0);
}

static void test_directory_of_another_user(void **state)
{
	char message[256] = "";
	struct db *db;

	(void)state;
	if (geteuid()) /* only root can give a directory away */
		skip();
	assert_int_equal(chmod(dir, 0755), 0);
	assert_int_equal(chown(dir, 12345, 0), 0);
	assert_int_equal(db_open(dir, &options, &db, message), BM_EIO);
	assert_non_null(strstr(message, "belongs to user 12345 and must belong to user 0"));
}

static mode_t mode_of_dir(void)
{
	struct stat st;

	assert_int_equal(stat(dir, &st), 0);
	return st.st_mode & 07777;
}

/* What others may have put there is not trusted. What is empty becomes the owner's alone. */
static void test_directory_that_others_may_write(void **state)
{
	char message[256] = "", planted[96];
	struct db *db;
	FILE *file;

	(void)state;
	snprintf(planted, sizeof(planted), "%s/data.mdb", dir);
	file = fopen(planted, "we");
	assert_non_null(file);
	assert_int_equal(fclose(file), 0);
	assert_int_equal(chmod(dir, 0777), 0);
	for (int i = 0; i < 2; i++) {
		assert_int_equal(db_open(dir, &options, &db, message), BM_EIO);
		assert_non_null(strstr(message, "writable by nobody but its owner"));
		assert_int_equal(mode_of_dir(), 0777);
	}
	assert_int_equal(unlink(planted), 0);
	db = open_db(1 << 20);
	assert_int_equal(mode_of_dir(), 0755);
	db_close(db);
}

static void test_second_daemon_refused(void **state)
{
	char message[256] = "";
	struct db *db = open_db(1 << 20), *second;
	int status;
	pid_t pid;

	(void)state;
	assert_int_equal(db_open(dir, &options, &second, message), BM_ELOCKED);
	pid = fork();
	assert_true(pid >= 0);
	if (!pid)
		_exit(db_open(dir, &options, &second, message) == BM_ELOCKED ? 0 : 1);
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
	db_close(db);
	db = open_db(1 << 20);
	db_close(db);
}

static void test_transactions(void **state)
{
	struct db *db = open_db(1 << 20);
	struct db_txn txn, nested;
	struct bytes value;

	(void)state;
	assert_int_equal(db_begin_write(db, &txn), 0);
	db_put(&txn, DB_META, text("a"), text("1"));
	assert_int_equal(db_begin_nested(&txn, &nested), 0);
	db_put(&nested, DB_META, text("b"), text("2"));
	db_abort(&nested);
	assert_int_equal(db_begin_nested(&txn, &nested), 0);
	db_put(&nested, DB_META, text("c"), text("3"));
	assert_int_equal(db_commit(&nested), 0);
	assert_int_equal(db_commit(&txn), 0);

	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_true(db_get(&txn, DB_META, text("a"), &value));
	assert_memory_equal(value.data, "1", 1);
	assert_false(db_get(&txn, DB_META, text("b"), &value));
	assert_true(db_get(&txn, DB_META, text("c"), &value));
	assert_int_equal(txn.error, 0);
	db_abort(&txn);
	db_close(db);
}

static void test_cursor(void **state)
{
	struct db *db = open_db(1 << 20);
	struct bytes key, value;
	struct db_cursor cursor;
	struct db_txn txn;

	(void)state;
	assert_int_equal(db_begin_write(db, &txn), 0);
	db_put(&txn, DB_TAIL, text("b"), text("2"));
	db_put(&txn, DB_TAIL, text("d"), text("4"));
	db_cursor_open(&txn, DB_TAIL, &cursor);
	assert_true(db_cursor_seek(&cursor, text("c"), &key, &value));
	assert_memory_equal(key.data, "d", 1);
	assert_false(db_cursor_next(&cursor, &key, &value));
	assert_true(db_cursor_last(&cursor, &key, &value));
	db_cursor_delete(&cursor);
	assert_true(db_cursor_last(&cursor, &key, &value));
	assert_memory_equal(key.data, "b", 1);
	db_cursor_close(&cursor);
	assert_true(db_delete(&txn, DB_TAIL, text("b")));
	assert_false(db_delete(&txn, DB_TAIL, text("b")));
	assert_int_equal(db_commit(&txn), 0);
	db_close(db);
}

static void commit_one(struct db *db, const char *value)
{
	struct db_txn txn;

	assert_int_equal(db_begin_write(db, &txn), 0);
	db_put(&txn, DB_META, text("key"), text(value));
	assert_int_equal(db_commit(&txn), 0);
}

static void test_each(void **state)
{
	static const char *const keys[] = {"aa1", "ab1", "ab2", "ab3", "ac1"};
	struct db *db = open_db(1 << 20);
	struct db_each each;
	struct db_txn txn;
	unsigned n = 1;

	(void)state;
	assert_int_equal(db_begin_write(db, &txn), 0);
	for (size_t i = 0; i < 5; i++)
		db_put(&txn, DB_TAIL, text(keys[i]), text(keys[i]));
	assert_int_equal(db_count(&txn, DB_TAIL), 5);
	for (db_each_open(&txn, DB_TAIL, text("ab2"), 2, &each); db_each_next(&each); n++)
		assert_memory_equal(each.value.data, keys[n + 1], 3);
	db_each_close(&each);
	assert_int_equal(n, 3);
	for (n = 0, db_each_open_all(&txn, DB_TAIL, &each); db_each_next(&each); n++)
		assert_memory_equal(each.key.data, keys[n], 3);
	db_each_close(&each);
	assert_int_equal(n, 5);
	db_each_open(&txn, DB_TAIL, text("ad"), 0, &each);
	assert_false(db_each_next(&each));
	db_each_close(&each);
	db_abort(&txn);
	db_close(db);
}

/* A program that reads the store beside this one, and may have been the first to open it. */
struct beside {
	pid_t pid;
	int ends[2];
};

static void beside_start(struct beside *beside)
{
	char byte;

	assert_int_equal(pipe(beside->ends), 0);
	beside->pid = fork();
	assert_true(beside->pid >= 0);
	if (!beside->pid) {
		char message[256] = "";
		struct db_txn txn;
		struct db *db;

		if (!db_open_reader(dir, options.map_size, &db, message) &&
		    !db_begin_read(db, &txn) && write(beside->ends[1], "", 1) == 1)
			pause();
		_exit(1);
	}
	assert_int_equal(read(beside->ends[0], &byte, 1), 1);
}

static void beside_kill(struct beside *beside)
{
	assert_int_equal(kill(beside->pid, SIGKILL), 0);
	assert_int_equal(waitpid(beside->pid, NULL, 0), beside->pid);
	close(beside->ends[0]);
	close(beside->ends[1]);
}

static void fill(struct db *db, bool with)
{
	struct db_txn txn;
	char key[16];

	assert_int_equal(db_begin_write(db, &txn), 0);
	for (int i = 0; i < 230; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		if (with)
			db_reserve(&txn, DB_SEGMENTS, text(key), 4000);
		else
			db_delete(&txn, DB_SEGMENTS, text(key));
	}
	assert_int_equal(db_commit(&txn), 0);
}

static bool grows(struct db *db)
{
	struct db_room room;

	db_measure(db);
	db_room(db, &room);
	return db_room_grows(&room);
}

struct slow_reader {
	struct db *db;
	atomic_bool reads, is_over;
};

/* It gets no further until the writer has nothing else to do, like a thread of low priority. */
static void *read_slowly(void *ctx)
{
	struct slow_reader *reader = ctx;
	struct db_txn txn;

	if (db_begin_read(reader->db, &txn))
		abort();
	atomic_store(&reader->reads, true);
	while (!atomic_load(&reader->db->awaiting) && !atomic_load(&reader->is_over))
		sched_yield();
	db_abort(&txn);
	return NULL;
}

static void test_slow_reader_does_not_use_up_the_room(void **state)
{
	struct slow_reader reader = {.db = open_db(4 << 20)};
	struct db_txn txn;
	pthread_t thread;
	int error = 0;

	(void)state;
	assert_int_equal(pthread_create(&thread, NULL, read_slowly, &reader), 0);
	while (!atomic_load(&reader.reads))
		sched_yield();
	for (int i = 0; !error && i < 200; i++) {
		db_make_room(reader.db);
		assert_int_equal(db_begin_write(reader.db, &txn), 0);
		db_reserve(&txn, DB_SEGMENTS, text("again"), 40000);
		error = db_commit(&txn);
	}
	atomic_store(&reader.is_over, true);
	assert_int_equal(pthread_join(thread, NULL), 0);
	db_close(reader.db);
	assert_int_equal(error, 0);
}

/* What a reader still sees is no room; what a dead one saw is room again. */
static void test_room_beside_readers(void **state)
{
	struct db *db = open_db(1 << 20);
	struct beside beside;
	struct db_stat stat;

	(void)state;
	fill(db, true);
	assert_false(grows(db));
	beside_start(&beside);
	fill(db, false);
	commit_one(db, "1");
	assert_false(grows(db));
	beside_kill(&beside);
	assert_true(grows(db));
	assert_int_equal(db_stat(db, &stat), 0);
	assert_int_equal(stat.readers, 0);
	fill(db, true);
	db_close(db);
}

/* There are places for all readers, also where a check of the store had it open first. */
static void test_places_for_readers(void **state)
{
	enum { READERS = 1200 };
	struct db_txn *txns = calloc(READERS, sizeof(*txns));
	struct db *db = open_db(1 << 20);
	struct beside beside;
	char lock[128];

	(void)state;
	assert_non_null(txns);
	db_close(db);
	snprintf(lock, sizeof(lock), "%s/lock.mdb", dir);
	assert_int_equal(unlink(lock), 0);
	beside_start(&beside);
	db = open_db(1 << 20);
	for (int i = 0; i < READERS; i++)
		assert_int_equal(db_begin_read(db, &txns[i]), 0);
	for (int i = 0; i < READERS; i++)
		db_abort(&txns[i]);
	free(txns);
	beside_kill(&beside);
	db_close(db);
}

static void assert_last_value(struct db *db, const char *expected)
{
	struct bytes value;
	struct db_txn txn;

	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_true(db_get(&txn, DB_META, text("key"), &value));
	assert_int_equal(value.len, strlen(expected));
	assert_memory_equal(value.data, expected, value.len);
	db_abort(&txn);
}

/* Leaves a data.mdb after this many commits, of which the last stores the value. */
static void write_store(int commits, const char *value)
{
	struct db *db = open_db(1 << 20);

	for (int i = 1; i <= commits; i++)
		commit_one(db, i == commits ? value : "earlier");
	db_close(db);
}

/* An operator puts a saved file back, while a program still reads the former one. */
static void test_file_replaced_beside_a_reader(void **state)
{
	const char *data = PATH_IN(dir, "data.mdb"), *saved = PATH_IN(dir, "saved.mdb");

	(void)state;
	for (int ahead = -3; ahead <= 3; ahead++) {
		char message[256] = "";
		struct beside beside;
		struct db *db;

		write_store(5 + ahead, "saved");
		assert_int_equal(rename(data, saved), 0);
		write_store(5, "former");
		beside_start(&beside);
		assert_int_equal(rename(saved, data), 0);
		if (ahead < 0 || ahead > 1) {
			assert_int_equal(db_open_reader(dir, 1 << 20, &db, message), BM_ELOCKED);
			assert_non_null(strstr(message, "another program has the former store"));
		}
		db = open_db(1 << 20);
		assert_last_value(db, "saved");
		commit_one(db, "next");
		assert_last_value(db, "next");
		assert_false(db_has_foreign_lock(db));
		db_close(db);
		beside_kill(&beside);
		assert_int_equal(unlink(data), 0);
	}
}

static void test_stat(void **state)
{
	struct db *db = open_db(1 << 20);
	struct db_txn old, young;
	struct db_stat stat;

	(void)state;
	assert_int_equal(db_stat(db, &stat), 0);
	assert_int_equal(stat.map_bytes, 1 << 20);
	assert_in_range(stat.used_bytes, 4096, 1 << 20);
	assert_int_equal(stat.readers, 0);
	assert_int_equal(stat.oldest_reader, 0);
	assert_int_equal(db_begin_read(db, &old), 0);
	commit_one(db, "1");
	commit_one(db, "2");
	assert_int_equal(db_begin_read(db, &young), 0);
	assert_int_equal(db_stat(db, &stat), 0);
	assert_int_equal(stat.readers, 2);
	assert_int_equal(stat.oldest_reader, 2);
	db_abort(&old);
	assert_int_equal(db_stat(db, &stat), 0);
	assert_int_equal(stat.readers, 1);
	assert_int_equal(stat.oldest_reader, 0);
	db_abort(&young);
	db_close(db);
}

/* The first failure sticks, later calls do nothing, and nothing of it is kept. */
static void test_map_full(void **state)
{
	struct db *db = open_db(256 << 10);
	struct bytes value;
	struct db_txn txn;
	char key[16];

	(void)state;
	assert_int_equal(db_begin_write(db, &txn), 0);
	db_put(&txn, DB_META, text("first"), text("1"));
	assert_int_equal(db_commit(&txn), 0);

	assert_int_equal(db_begin_write(db, &txn), 0);
	for (int i = 0; !txn.error && i < 1000; i++) {
		snprintf(key, sizeof(key), "k%d", i);
		if (db_reserve(&txn, DB_SEGMENTS, text(key), 4096))
			assert_int_equal(txn.error, 0);
	}
	assert_int_equal(txn.error, BM_EMAPFULL);
	db_put(&txn, DB_META, text("later"), text("2"));
	assert_int_equal(db_commit(&txn), BM_EMAPFULL);
	assert_false(db_is_read_only(db));

	assert_int_equal(db_begin_write(db, &txn), 0);
	assert_false(db_get(&txn, DB_META, text("later"), &value));
	assert_false(db_get(&txn, DB_SEGMENTS, text("k0"), &value));
	assert_true(db_get(&txn, DB_META, text("first"), &value));
	db_put(&txn, DB_META, text("after"), text("3"));
	assert_int_equal(db_commit(&txn), 0);
	db_close(db);
}

struct grower {
	struct db *db;
	atomic_bool grown;
};

static void *grow_map(void *arg)
{
	struct grower *grower = arg;
	int error = db_grow(grower->db, 16 << 20);

	atomic_store(&grower->grown, true);
	return error ? grower : NULL;
}

/* The map moves only between transactions: what a reader borrowed stays where it is. */
static void test_map_grows(void **state)
{
	struct grower grower = {.db = open_db(256 << 10)};
	struct db_txn reader, txn;
	struct bytes value;
	pthread_t thread;
	void *failed;

	(void)state;
	assert_int_equal(db_begin_write(grower.db, &txn), 0);
	db_put(&txn, DB_META, text("key"), text("value"));
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(db_begin_read(grower.db, &reader), 0);
	assert_true(db_get(&reader, DB_META, text("key"), &value));
	assert_int_equal(db_grow(grower.db, 1 << 16), 0);
	assert_int_equal(db_grow(grower.db, 16 << 20), BM_EBUSY);
	assert_int_equal(pthread_create(&thread, NULL, grow_map, &grower), 0);
	assert_false(atomic_load(&grower.grown));
	assert_memory_equal(value.data, "value", 5);
	db_abort(&reader);
	pthread_join(thread, &failed);
	assert_null(failed);

	assert_int_equal(db_begin_write(grower.db, &txn), 0);
	assert_non_null(db_reserve(&txn, DB_SEGMENTS, text("large"), 8 << 20));
	assert_int_equal(db_commit(&txn), 0);
	db_close(grower.db);
}

/* A commit whose write fails leaves the store readable and nothing more. */
static void test_failed_commit_is_final(void **state)
{
	int status;
	pid_t pid;

	(void)state;
	db_close(open_db(64 << 20));
	pid = fork();
	assert_true(pid >= 0);
	if (!pid) {
		struct db *db = open_db(64 << 20);
		struct bytes value;
		struct db_txn txn;
		int ok;

		if (db_begin_write(db, &txn))
			_exit(2);
		db_put(&txn, DB_META, text("kept"), text("1"));
		if (db_commit(&txn) || db_begin_write(db, &txn))
			_exit(3);
		if (!db_reserve(&txn, DB_SEGMENTS, text("large"), 8 << 20))
			_exit(4);
		ok = fault_lose_data_file() && db_commit(&txn) == BM_EIO && db_is_read_only(db) &&
		     db_begin_write(db, &txn) == BM_EREADONLY && !db_begin_read(db, &txn) &&
		     db_get(&txn, DB_META, text("kept"), &value) &&
		     !db_get(&txn, DB_SEGMENTS, text("large"), &value);
		_exit(ok ? 0 : 1);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_directory_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(test_directory_of_another_user, setup, teardown),
		cmocka_unit_test_setup_teardown(test_prefetch_reaches_the_end, setup, teardown),
		cmocka_unit_test_setup_teardown(test_directory_that_others_may_write, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_second_daemon_refused, setup, teardown),
		cmocka_unit_test_setup_teardown(test_transactions, setup, teardown),
		cmocka_unit_test_setup_teardown(test_cursor, setup, teardown),
		cmocka_unit_test_setup_teardown(test_each, setup, teardown),
		cmocka_unit_test_setup_teardown(test_room_beside_readers, setup, teardown),
		cmocka_unit_test_setup_teardown(test_slow_reader_does_not_use_up_the_room, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_places_for_readers, setup, teardown),
		cmocka_unit_test_setup_teardown(test_file_replaced_beside_a_reader, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_stat, setup, teardown),
		cmocka_unit_test_setup_teardown(test_map_full, setup, teardown),
		cmocka_unit_test_setup_teardown(test_map_grows, setup, teardown),
		cmocka_unit_test_setup_teardown(test_failed_commit_is_final, setup, teardown),
	};

	return cmocka_run_group_tests_name("db", tests, NULL, NULL);
}
