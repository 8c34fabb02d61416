/* Free space costs nothing later: the bytes that a start, an erasure and a stop read and write. */
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/log.h"
#include "store/db/db.h"
#include "tempdir.h"

#define PAGE    4096
#define SECRET  "a subject's template"
#define PRUNED  "a pruned entry"
#define AT_ONCE 100

static char dir[64], data_path[96], note_path[96];

static int setup(void **state)
{
	const int error = tempdir_make(TEMPDIR_MEMORY, dir);

	(void)state;
	log_set_level(LOG_LEVEL_ERROR);
	snprintf(data_path, sizeof(data_path), "%s/data.mdb", dir);
	snprintf(note_path, sizeof(note_path), "%s/daemon.lock", dir);
	return error;
}

static int teardown(void **state)
{
	(void)state;
	return tempdir_remove(dir);
}

/* Bytes that this process has read and written by calls. */
static uint64_t bytes_moved(void)
{
	FILE *file = fopen("/proc/self/io", "re");
	unsigned long long read = 0, written = 0;

	assert_non_null(file);
	assert_int_equal(fscanf(file, "rchar: %llu wchar: %llu", &read, &written), 2);
	fclose(file);
	return read + written;
}

static bool file_has(const char *text)
{
	uint8_t *data;
	size_t len;
	bool has;

	assert_int_equal(file_read(data_path, 256 << 20, &data, &len), 0);
	has = memmem(data, len, text, strlen(text));
	free(data);
	return has;
}

static void scrub(struct db *db)
{
	for (bool more = db_wants_scrub(db); more;)
		assert_int_equal(db_scrub(db, &more), 0);
}

/* As the daemon starts; it scrubs afterwards. */
static struct db *start(void)
{
	char message[256] = "";
	struct db *db;

	if (db_open(dir, &(struct db_options){256 << 20, DB_SCRUB}, &db, message))
		fail_msg("%s", message);
	db_want_scrub(db);
	return db;
}

static void stop(struct db *db)
{
	db_end_scrub(db);
	scrub(db);
	db_close(db);
}

/* Adds records of half a page, or deletes them if there is no text. */
static int try_change(struct db *db, enum db_table table, uint32_t first, uint32_t n,
		      const char *text)
{
	uint8_t key[4], value[1900] = {0};
	struct db_txn txn;

	assert_int_equal(db_begin_write(db, &txn), 0);
	snprintf((char *)value, sizeof(value), "%s", text ? text : "");
	for (uint32_t i = first; i < first + n; i++) {
		bytes_put_be32(key, i);
		if (text)
			db_put(&txn, table, (struct bytes){key, 4},
			       (struct bytes){value, sizeof(value)});
		else
			assert_true(db_delete(&txn, table, (struct bytes){key, 4}));
	}
	if (!text)
		(table == DB_AUDIT ? db_want_full_scrub : db_want_scrub)(db);
	return db_commit(&txn);
}

static void change(struct db *db, enum db_table table, uint32_t first, uint32_t n, const char *text)
{
	assert_int_equal(try_change(db, table, first, n, text), 0);
}

static void fill_and_prune(struct db *db, uint32_t entries)
{
	change(db, DB_AUDIT, 0, entries, PRUNED);
	for (uint32_t at = 0; at < entries; at += AT_ONCE)
		change(db, DB_AUDIT, at, AT_ONCE, NULL);
}

/* Runs in a process that ends without closing the store. */
static void killed_after(void (*work)(struct db *db))
{
	const pid_t pid = fork();
	int status;

	if (!pid) {
		work(start());
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	assert_int_equal(status, 0);
}

static void enrol_and_erase(struct db *db)
{
	change(db, DB_SUBJECTS, 0, 1, SECRET);
	change(db, DB_SUBJECTS, 0, 1, NULL);
}

/* The pages that are moved by a start, an erasure after decisions, a stop, and a start after a
 * kill. */
static void measure(uint32_t entries, uint64_t pages[4])
{
	struct db *db = start();
	uint64_t before;

	fill_and_prune(db, entries);
	scrub(db);
	assert_false(file_has(PRUNED));
	stop(db);

	before = bytes_moved();
	scrub(db = start());
	pages[0] = (bytes_moved() - before) / PAGE;
	for (uint32_t i = 0; i < entries / 50; i++)
		change(db, DB_AUDIT, 0, 1, "a decision");
	before = bytes_moved();
	enrol_and_erase(db);
	scrub(db);
	pages[1] = (bytes_moved() - before) / PAGE;
	assert_false(file_has(SECRET));
	before = bytes_moved();
	stop(db);
	pages[2] = (bytes_moved() - before) / PAGE;

	killed_after(enrol_and_erase);
	assert_true(file_has(SECRET));
	before = bytes_moved();
	scrub(db = start());
	pages[3] = (bytes_moved() - before) / PAGE;
	assert_false(file_has(SECRET));
	stop(db);
}

static void test_ten_times_the_free_space_costs_the_same(void **state)
{
	uint64_t small[4], large[4];

	(void)state;
	measure(1500, small);
	measure(15000, large);
	for (size_t i = 0; i < 4; i++) {
		assert_in_range(small[i], 0, i == 2 ? 600 : 100);
		assert_in_range(large[i], 0, small[i] + 20);
	}
}

static void test_free_space_is_used_again(void **state)
{
	struct db *db = start();
	struct db_stat first, second;

	(void)state;
	fill_and_prune(db, 3000);
	assert_int_equal(db_stat(db, &first), 0);
	fill_and_prune(db, 3000);
	assert_int_equal(db_stat(db, &second), 0);
	assert_in_range(second.used_bytes, 0, first.used_bytes + first.used_bytes / 20);
	stop(db);
}

/* Neither an erasure nor a stop waits for a long sweep, and the next start continues it. */
static void test_a_sweep_comes_last(void **state)
{
	struct db *db = start();
	bool more;

	(void)state;
	scrub(db);
	fill_and_prune(db, 26000);
	enrol_and_erase(db);
	assert_int_equal(db_scrub(db, &more), 0);
	assert_true(more);
	assert_false(file_has(SECRET));
	stop(db);
	assert_true(file_has(PRUNED));
	scrub(db = start());
	assert_false(file_has(PRUNED));
	stop(db);
}

/* The limit ends the commit after its first pages. */
static void fail_in_a_commit(struct db *db)
{
	struct db_stat stat;

	scrub(db);
	assert_int_equal(db_stat(db, &stat), 0);
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(
		setrlimit(RLIMIT_FSIZE, &(struct rlimit){stat.used_bytes, stat.used_bytes}), 0);
	log_set_level(LOG_LEVEL_ERROR - 1);
	assert_int_not_equal(try_change(db, DB_SUBJECTS, 0, 1000, SECRET), 0);
}

static void test_a_commit_that_is_cut_short_is_cleared(void **state)
{
	struct db *db = start();

	(void)state;
	fill_and_prune(db, 500);
	stop(db);
	killed_after(fail_in_a_commit);
	assert_true(file_has(SECRET));
	scrub(db = start());
	assert_false(file_has(SECRET));
	stop(db);
}

static void test_the_note_of_another_state_is_ignored(void **state)
{
	struct db *db = start();
	uint8_t *note;
	size_t len;

	(void)state;
	stop(db);
	assert_int_equal(file_read(note_path, PAGE, &note, &len), 0);
	killed_after(enrol_and_erase);
	assert_int_equal(file_replace(note_path, note, len, 0600), 0);
	free(note);
	assert_true(file_has(SECRET));
	scrub(db = start());
	assert_false(file_has(SECRET));
	stop(db);
}

static void test_a_gentle_step_stays_small(void **state)
{
	struct db *db = start();
	uint64_t before;
	bool more;

	(void)state;
	scrub(db);
	db_set_gentle(db, true);
	fill_and_prune(db, 4000);
	enrol_and_erase(db);
	before = bytes_moved();
	assert_int_equal(db_scrub(db, &more), 0);
	assert_in_range((bytes_moved() - before) / PAGE, 1, 70);
	assert_false(file_has(SECRET));
	scrub(db);
	assert_false(file_has(PRUNED));
	stop(db);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_ten_times_the_free_space_costs_the_same, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_free_space_is_used_again, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_gentle_step_stays_small, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_sweep_comes_last, setup, teardown),
		cmocka_unit_test_setup_teardown(test_a_commit_that_is_cut_short_is_cleared, setup,
						teardown),
		cmocka_unit_test_setup_teardown(test_the_note_of_another_state_is_ignored, setup,
						teardown),
	};

	return cmocka_run_group_tests_name("free_space", tests, NULL, NULL);
}
