/* One wrong bit in LMDB's own bytes is found, and no write spreads it. */
#include "store.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/mman.h>
#include <sys/wait.h>

#include "store/db/env.h"

#define VICTIM 4
#define STATUS 74

/* Short values in a tree with a branch, runs as released stores have them, and pieces. */
static const struct shelf {
	enum db_table table;
	uint32_t n;
	size_t sixteenths; /* of a page, in each value */
} shelves[] = {{DB_SUBJECTS, 40, 1}, {DB_SEGMENTS, 8, 40}, {DB_IMAGES, 8, 24}};
#define SHELVES (sizeof(shelves) / sizeof(*shelves))

static uint8_t noise[3 * PAGE_SIZE_MAX], *intact;
static size_t intact_len, page_size;
static char dir[64], path[96];
static struct db *db;

static int start(void)
{
	char message[256];

	db_close(db);
	db = NULL;
	return db_open(dir, &(struct db_options){1 << 30, DB_SCRUB}, &db, message);
}

static struct bytes key_of(uint32_t i)
{
	static uint8_t key[4];

	bytes_put_be32(key, i);
	return (struct bytes){key, sizeof(key)};
}

static struct bytes value_of(const struct shelf *shelf, uint32_t i)
{
	return (struct bytes){noise + i, shelf->sixteenths * page_size / 16};
}

static int change(const struct shelf *shelf, uint32_t from, uint32_t to, bool puts)
{
	struct db_txn txn;
	int error = db_begin_write(db, &txn);

	for (uint32_t i = from; !error && i < to; i++) {
		if (puts)
			db_put(&txn, shelf->table, key_of(i), value_of(shelf, i));
		else
			db_delete(&txn, shelf->table, key_of(i));
	}
	error = db_commit(&txn);
	for (bool more = true; !error && more;)
		error = db_scrub(db, &more);
	return error;
}

static int setup(void **state)
{
	uint64_t seed = 1;

	(void)state;
	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)test_random(&seed);
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, dir), 0);
	snprintf(path, sizeof(path), "%s/data.mdb", dir);
	assert_int_equal(start(), 0);
	page_size = db->page_size;
	for (size_t i = 0; i < SHELVES; i++)
		assert_int_equal(change(&shelves[i], 0, shelves[i].n, true), 0);
	return file_read(path, 64 << 20, &intact, &intact_len);
}

static int teardown(void **state)
{
	(void)state;
	db_close(db);
	db = NULL;
	free(intact);
	return tempdir_remove(dir);
}

static void overwrite(size_t at, const void *bytes, size_t len)
{
	const int fd = open(path, O_WRONLY | O_CLOEXEC);

	assert_int_equal(pwrite(fd, bytes, len, (off_t)at), len);
	close(fd);
}

/* The bit turns while the store is open, so the census of a start cannot help. */
static void flip(size_t bit)
{
	db_close(db);
	db = NULL;
	assert_int_equal(file_replace(path, intact, intact_len, 0600), 0);
	assert_int_equal(start(), 0);
	overwrite(bit / 8, &(uint8_t){(uint8_t)(intact[bit / 8] ^ 1u << bit % 8)}, 1);
}

static struct pages_check check(void)
{
	struct pages_check found = {.is_thorough = true};
	struct db_txn txn;

	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_int_equal(pages_check(&txn, &found), 0);
	db_abort(&txn);
	return found;
}

static bool is_good(void)
{
	const struct pages_check found = check();

	return !found.lost && !found.misfiled && !found.leaked && !found.mendable;
}

/* Returns the number of a table's values that are right. */
static uint32_t count_right(const struct shelf *shelf)
{
	struct bytes value;
	struct db_txn txn;
	uint32_t n = 0;

	assert_int_equal(db_begin_read(db, &txn), 0);
	for (uint32_t i = 0; i < shelf->n; i++, txn.error = 0)
		n += db_get(&txn, shelf->table, key_of(i), &value) &&
		     value.len == value_of(shelf, i).len &&
		     !memcmp(value.data, noise + i, value.len);
	db_abort(&txn);
	return n;
}

/* Only the numbers of the result are of use after the next write. */
static struct tree_cursor find(MDB_dbi dbi, uint32_t position)
{
	struct tree_cursor cursor;
	MDB_val key = {0}, value;
	struct db_txn txn;

	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_int_equal(env_seek(&txn, dbi, &cursor, MDB_SET_RANGE, &key, &value), 0);
	while (position--)
		assert_int_equal(tree_next(&cursor), 0);
	db_abort(&txn);
	return cursor;
}

static size_t offset_of(const struct tree_cursor *cursor, const uint8_t *at)
{
	return (size_t)(at - cursor->forest.map);
}

static bool is_padding(size_t bit)
{
	return bit / 16 == offsetof(struct page_header, padding) / 2;
}

/* New values take whatever was freed. Then only `gone` values of one table may be missing. */
static void expect_others(const struct shelf *victims, uint32_t gone)
{
	(void)change(&(struct shelf){DB_RATES, 0, 12}, 0, 1, true);
	(void)change(&(struct shelf){DB_RATES, 0, 12}, 1, 24, true);
	for (const struct shelf *shelf = shelves; shelf < shelves + SHELVES; shelf++)
		assert_int_equal(count_right(shelf), shelf->n - (shelf == victims ? gone : 0));
}

static void test_a_wrong_header_of_a_run_stops_no_write(void **state)
{
	const size_t runs[] = {find(db->tables[DB_SEGMENTS], VICTIM).node.page,
			       find(db->pieces, 2 * VICTIM).node.page};

	(void)state;
	assert_true(is_good());
	for (size_t i = 0; i < 2; i++) {
		for (size_t bit = 0; bit < 8 * PAGE_HEADER; bit++) {
			flip(8 * runs[i] * page_size + bit);
			assert_int_equal(check().mendable, !is_padding(bit));
			assert_int_equal(change(&shelves[1 + i], VICTIM, VICTIM + 1, bit % 2), 0);
			expect_others(&shelves[1 + i], !(bit % 2));
			assert_true(is_good());
			assert_int_equal(pages_damaged(db), 0);
		}
	}
}

/* The last of the three pages is the neighbour that the emptied leaf would be joined with. */
static void test_a_wrong_header_of_a_tree_fails_the_write(void **state)
{
	const struct tree_cursor first = find(db->tables[DB_SUBJECTS], 0);
	const uint32_t n = (uint32_t)first.path[1].page.n;
	const size_t pages[] = {first.path[0].page.number, first.path[1].page.number,
				find(db->tables[DB_SUBJECTS], n).path[1].page.number};

	(void)state;
	for (size_t i = 0; i < 3; i++) {
		for (size_t bit = 0; bit < 8 * PAGE_HEADER; bit++) {
			if (is_padding(bit))
				continue;
			flip(8 * pages[i] * page_size + bit);
			assert_int_equal(change(shelves, 0, n, false), BM_ECORRUPT);
			assert_int_equal(check().lost, 1);
			overwrite(pages[i] * page_size, intact + pages[i] * page_size, PAGE_HEADER);
			expect_others(shelves, 0);
		}
	}
}

static void test_a_wrong_node_of_a_piece_frees_no_other(void **state)
{
	const struct tree_cursor piece = find(db->pieces, 2 * VICTIM);
	const size_t node = offset_of(&piece, piece.node.key.data) - PAGE_NODE_HEADER;

	(void)state;
	for (size_t bit = 0; bit < 8 * piece.node.size; bit++) {
		if (bit / 64 == 1) /* the key */
			continue;
		flip(8 * node + bit);
		if (change(&shelves[2], VICTIM, VICTIM + 1, false)) {
			assert_false(is_good());
			overwrite(node, intact + node, piece.node.size);
			expect_others(shelves, 0);
		} else {
			expect_others(&shelves[2], 1);
			assert_true(is_good());
		}
	}
}

static void test_a_shortened_value_keeps_its_run(void **state)
{
	struct db_txn txn;

	(void)state;
	assert_int_equal(db_begin_write(db, &txn), 0);
	db_put(&txn, DB_SEGMENTS, key_of(VICTIM), value_of(&shelves[1], 0));
	db_put(&txn, DB_SEGMENTS, key_of(VICTIM), value_of(shelves, 0));
	assert_int_equal(env_stat_table(&txn, db->tables[DB_SEGMENTS]).ms_overflow_pages,
			 3 * shelves[1].n);
	assert_int_equal(db_commit(&txn), 0);
	assert_true(is_good());
	assert_int_equal(change(&shelves[1], VICTIM, VICTIM + 1, false), 0);
	assert_true(is_good());
}

/* The oldest entry then names only this page. */
static void list_as_free(size_t page)
{
	const struct tree_cursor list = find(FREE_TABLE, 0);
	const size_t entry[] = {page != PAGE_NONE, page};

	overwrite(offset_of(&list, list.node.value.data), entry, sizeof(entry));
}

static void test_each_page_is_used_or_free_once(void **state)
{
	(void)state;
	list_as_free(PAGE_NONE);
	assert_int_not_equal(check().leaked, 0);
	assert_int_equal(start(), 0);
	list_as_free(find(db->tables[DB_SEGMENTS], VICTIM).node.page + 1);
	assert_int_not_equal(check().misfiled, 0);
	assert_int_equal(start(), BM_ECORRUPT);
}

/* A large store starts without a census. The sweep then needs many steps for its proof. */
static int sweep_unproven(void)
{
	int error = 0;

	scrub_close(db->scrub);
	assert_int_equal(scrub_open(db, &(struct scrub_options){.note_fd = -1}, &db->scrub), 0);
	for (bool more = true; !error && more;)
		error = db_scrub(db, &more);
	return error;
}

static void test_the_sweep_clears_no_page_in_use(void **state)
{
	const struct shelf many = {DB_TAIL, 300, 6};
	struct db_txn txn;
	size_t erased;

	(void)state;
	assert_int_equal(change(&many, 0, many.n, true), 0);
	assert_int_equal(change(&(struct shelf){DB_TAIL, 0, 12}, many.n, many.n + 2, true), 0);
	erased = find(db->tables[DB_TAIL], many.n).node.page;
	assert_int_equal(db_begin_write(db, &txn), 0);
	db_delete(&txn, DB_TAIL, key_of(many.n));
	assert_int_equal(db_commit(&txn), 0);
	assert_int_equal(sweep_unproven(), 0);
	assert_int_equal(page_run(db->committed.map + erased * page_size, erased), 0);
	list_as_free(find(db->tables[DB_TAIL], many.n - 9).path[1].page.number);
	assert_int_equal(sweep_unproven(), BM_ECORRUPT);
	assert_int_equal(change(&many, 0, 1, true), BM_ECORRUPT);
	assert_int_equal(count_right(&many), many.n);
}

static void test_pieces_of_a_ruined_stub_are_erased(void **state)
{
	const struct tree_cursor stub = find(db->tables[DB_IMAGES], VICTIM);
	struct db_txn txn;

	(void)state;
	overwrite(offset_of(&stub, stub.node.value.data), noise, 4);
	assert_int_equal(change(&shelves[2], VICTIM, VICTIM + 1, false), 0);
	assert_int_equal(check().mendable, 1);
	assert_int_equal(db_begin_write(db, &txn), 0);
	assert_int_equal(pages_mend_pieces(&txn), 2);
	assert_int_equal(db_commit(&txn), 0);
	assert_true(is_good());
	expect_others(&shelves[2], 1);
}

static void walk_with_lmdb(void)
{
	MDB_cursor *cursor;
	struct db_txn txn;
	MDB_val key, value;

	memset(noise, 0, page_size);
	overwrite(find(db->tables[DB_SUBJECTS], shelves->n - 1).path[1].page.number * page_size,
		  noise, page_size);
	assert_int_equal(db_begin_read(db, &txn), 0);
	assert_int_equal(mdb_cursor_open(txn.handle, db->tables[DB_SUBJECTS], &cursor), 0);
	while (!mdb_cursor_get(cursor, &key, &value, MDB_NEXT))
		;
}

static void read_beyond_the_end(void)
{
	const struct tree_cursor run = find(db->tables[DB_SEGMENTS], VICTIM);

	assert_int_equal(truncate(path, (off_t)(META_PAGES * page_size)), 0);
	(void)*(const volatile uint8_t *)run.node.value.data;
}

/* The child has the daemon's signal handlers. Returns its wait status. */
static int run_in_child(void (*work)(void), int errors)
{
	int status;
	pid_t pid;

	db_close(db);
	db = NULL;
	pid = fork();
	if (!pid) {
		dup2(errors, STDERR_FILENO);
		setenv("CMOCKA_TEST_ABORT", "1", 1);
		signal(SIGSEGV, SIG_DFL);
		signal(SIGBUS, SIG_DFL);
		pages_exit_on_faults(STATUS);
		assert_int_equal(start(), 0);
		work();
		_exit(0);
	}
	assert_int_equal(waitpid(pid, &status, 0), pid);
	return status;
}

static void expect_last_words(void (*work)(void), const char *words)
{
	char said[512] = "";
	int ends[2], status;

	assert_int_equal(pipe(ends), 0);
	status = run_in_child(work, ends[1]);
	close(ends[1]);
	/* A library that was built without assertions walks on, or crashes outside the map. */
	if ((!status || WTERMSIG(status) == SIGSEGV) && work == walk_with_lmdb)
		skip();
	assert_int_equal(status, W_EXITCODE(STATUS, 0));
	assert_true(read(ends[0], said, sizeof(said) - 1) > 0);
	assert_non_null(strstr(said, words));
	close(ends[0]);
}

static void test_an_assertion_names_the_table(void **state)
{
	(void)state;
	expect_last_words(walk_with_lmdb, "table subjects has a damaged page; promote");
}

static void test_a_bus_error_names_the_table(void **state)
{
	(void)state;
	expect_last_words(read_beyond_the_end, "table segments has a damaged page; promote");
}

/* A page beyond the end of a file raises the same signal as one that the disk cannot read. */
static void fail_page(size_t page)
{
	const int empty = memfd_create("empty", MFD_CLOEXEC);

	assert_true(mmap((void *)(uintptr_t)(db->committed.map + page * page_size), page_size,
			 PROT_READ, MAP_SHARED | MAP_FIXED, empty, 0) != MAP_FAILED);
	close(empty);
}

static uint8_t read_failing_page(size_t page)
{
	fail_page(page);
	return *(const volatile uint8_t *)(db->committed.map + page * page_size);
}

static void read_too_many(void)
{
	const size_t end = db->in_file;

	assert_int_equal(truncate(path, (off_t)((end + FAULT_HOLES + 1) * page_size)), 0);
	for (size_t i = 0; i < FAULT_HOLES; i++)
		(void)read_failing_page(end + i);
	fputs("alive; ", stderr);
	(void)read_failing_page(end + FAULT_HOLES);
}

static void read_a_meta_page(void)
{
	(void)read_failing_page(1);
}

static void test_too_many_unreadable_pages_end_the_program(void **state)
{
	(void)state;
	expect_last_words(read_too_many, "alive; biomatchd: the store cannot be read");
	expect_last_words(read_a_meta_page, "the store cannot be read");
}

/* The write meets the page only after the guard has let it free the run. */
static void copy_an_unreadable_value(void)
{
	struct db_txn txn;
	struct bytes old;

	fail_page(find(db->tables[DB_SEGMENTS], VICTIM).node.page + 1);
	assert_int_equal(db_begin_write(db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_of(VICTIM), &old));
	db_put(&txn, DB_SEGMENTS, key_of(VICTIM), old);
	assert_int_equal(db_commit(&txn), BM_ECORRUPT);
	assert_int_equal(change(&shelves[1], 0, VICTIM, true), 0);
	assert_int_equal(start(), 0);
	assert_int_equal(count_right(&shelves[1]), shelves[1].n);
}

static void reuse_an_unreadable_page(void)
{
	const struct shelf many = {DB_TAIL, 200, 12};
	const size_t page = find(db->tables[DB_SEGMENTS], VICTIM).node.page;

	assert_int_equal(change(&shelves[1], VICTIM, VICTIM + 1, false), 0);
	assert_int_equal(read_failing_page(page), 0);
	for (uint32_t i = 0; i < many.n; i += 20)
		assert_int_equal(change(&many, i, i + 20, true), 0);
	assert_int_equal(count_right(&many), many.n);
	assert_true(is_good());
}

static void test_the_zeros_of_a_hole_are_never_stored_and_hide_no_write(void **state)
{
	(void)state;
	assert_int_equal(run_in_child(copy_an_unreadable_value, STDERR_FILENO), 0);
	assert_int_equal(run_in_child(reuse_an_unreadable_page, STDERR_FILENO), 0);
}

static off_t unreadable_at = -1;

ssize_t __real_pread(int fd, void *to, size_t len, off_t at);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t at);

ssize_t __wrap_pread(int fd, void *to, size_t len, off_t at)
{
	if (at != unreadable_at)
		return __real_pread(fd, to, len, at);
	unreadable_at = -1;
	errno = EIO;
	return -1;
}

static void test_the_scrub_overwrites_an_unreadable_page_only_if_it_is_free(void **state)
{
	static const uint8_t zeros[PAGE_SIZE_MAX];
	const size_t at = (find(db->tables[DB_SEGMENTS], VICTIM).node.page + 2) * page_size;
	char message[256];

	(void)state;
	db_close(db);
	db = NULL;
	unreadable_at = (off_t)at;
	assert_int_equal(db_open(dir, &(struct db_options){1 << 30, DB_SCRUB_ALL}, &db, message),
			 0);
	assert_int_equal(unreadable_at, -1);
	assert_int_equal(count_right(&shelves[1]), shelves[1].n);
	unreadable_at = (off_t)at;
	assert_int_equal(change(&shelves[1], VICTIM, VICTIM + 1, false), 0);
	assert_int_equal(unreadable_at, -1);
	assert_memory_equal(db->committed.map + at, zeros, page_size);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_a_wrong_header_of_a_run_stops_no_write),
		TEST(test_a_wrong_header_of_a_tree_fails_the_write),
		TEST(test_a_wrong_node_of_a_piece_frees_no_other),
		TEST(test_a_shortened_value_keeps_its_run),
		TEST(test_each_page_is_used_or_free_once),
		TEST(test_the_sweep_clears_no_page_in_use),
		TEST(test_pieces_of_a_ruined_stub_are_erased),
		TEST(test_an_assertion_names_the_table),
		TEST(test_a_bus_error_names_the_table),
		TEST(test_too_many_unreadable_pages_end_the_program),
		TEST(test_the_zeros_of_a_hole_are_never_stored_and_hide_no_write),
		TEST(test_the_scrub_overwrites_an_unreadable_page_only_if_it_is_free),
	};

	return cmocka_run_group_tests_name("pages", tests, NULL, NULL);
}
