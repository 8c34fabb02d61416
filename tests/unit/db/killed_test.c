/* A daemon is killed at the very end of a commit, while another program has the store open. */
#include <fcntl.h>
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/log.h"
#include "store/db/db.h"
#include "store/db/pages.h"
#include "tempdir.h"

#define RECORDS 100
#define ROUNDS  6

static char dir[TEMPDIR_LEN];
static const struct db_options options = {64 << 20, DB_SCRUB};
static bool dies_after_meta_page;

/* LMDB calls this in place of the C library's function. The file begins with two meta pages. */
__attribute__((visibility("default"))) ssize_t pwrite(int fd, const void *buf, size_t n,
						      off_t offset)
{
	const ssize_t written = syscall(SYS_pwrite64, fd, buf, n, offset);

	if (dies_after_meta_page && offset < 2L * getpagesize() && fcntl(fd, F_GETFL) & O_DSYNC)
		(void)raise(SIGKILL);
	return written;
}

static int setup(void **state)
{
	(void)state;
	log_set_level(LOG_LEVEL_ERROR);
	return tempdir_make(TEMPDIR_MEMORY, dir);
}

static int teardown(void **state)
{
	(void)state;
	return tempdir_remove(dir);
}

static struct bytes value_of(uint8_t round)
{
	static uint8_t value[3000];

	return (struct bytes){memset(value, round, sizeof(value)), sizeof(value)};
}

/* The later rounds use pages that earlier ones have freed. */
static void write_and_die(void)
{
	char message[256];
	struct db_txn txn;
	struct db *db;

	if (db_open(dir, &options, &db, message))
		_exit(1);
	for (uint8_t round = 1; round <= ROUNDS && !db_begin_write(db, &txn); round++) {
		for (uint8_t key = 0; key < RECORDS; key++)
			db_put(&txn, DB_IMAGES, (struct bytes){&key, 1}, value_of(round));
		dies_after_meta_page = round == ROUNDS;
		if (db_commit(&txn))
			break;
	}
	_exit(1);
}

static void open_and_stop(void)
{
	char message[256];
	struct db *db;

	_exit(prctl(PR_SET_PDEATHSIG, SIGKILL) ||
	      db_open_reader(dir, options.map_size, &db, message) || raise(SIGSTOP));
}

static pid_t run_until_signal(void (*program)(void))
{
	const pid_t pid = fork();
	int status;

	assert_true(pid >= 0);
	if (!pid)
		program();
	assert_int_equal(waitpid(pid, &status, WUNTRACED), pid);
	assert_false(WIFEXITED(status));
	return pid;
}

static void assert_last_round(struct db *db)
{
	struct pages_check check = {.is_thorough = true};
	struct bytes value;
	struct db_txn txn;

	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_int_equal(pages_check(&txn, &check), 0);
	assert_int_equal(check.lost + check.misfiled + check.mendable + check.leaked, 0);
	for (uint8_t key = 0; key < RECORDS; key++) {
		assert_true(db_get(&txn, DB_IMAGES, (struct bytes){&key, 1}, &value));
		assert_memory_equal(value.data, value_of(ROUNDS).data, value_of(ROUNDS).len);
	}
	db_abort(&txn);
}

static void test_the_scrub_spares_the_last_commit(void **state)
{
	char message[256];
	struct db *db;
	pid_t backup;

	(void)state;
	assert_int_equal(db_open(dir, &options, &db, message), 0);
	db_close(db);
	backup = run_until_signal(open_and_stop);
	run_until_signal(write_and_die);
	assert_int_equal(db_open(dir, &options, &db, message), 0);
	assert_int_equal(kill(backup, SIGKILL), 0);
	assert_int_equal(waitpid(backup, NULL, 0), backup);
	for (bool more = true; more;)
		assert_int_equal(db_scrub(db, &more), 0);
	assert_last_round(db);
	db_close(db);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(test_the_scrub_spares_the_last_commit, setup,
						teardown),
	};

	return cmocka_run_group_tests_name("killed", tests, NULL, NULL);
}
