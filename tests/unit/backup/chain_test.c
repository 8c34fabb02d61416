/* Snapshots and chains of backups, on records that mean nothing. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdlib.h>
#include <sys/wait.h>

#include "backups.h"

#include <cmocka.h>

#include "base/file.h"
#include "base/log.h"
#include "store/backup/kept.h"
#include "store/db/watch.h"
#include "tempdir.h"

#define LONGEST 20000

static struct {
	char dir[64];
	struct keys *keys;
	struct db *db;
	struct backups backups;
	unsigned short random[3];
} t;

static size_t draw(size_t below)
{
	return (size_t)nrand48(t.random) % below;
}

static int set_up(void **state)
{
	const uint8_t key[KEYS_MASTER_LEN] = {7};
	char path[128], message[256];

	(void)state;
	log_set_level(LOG_LEVEL_ERROR);
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, t.dir), 0);
	snprintf(path, sizeof(path), "%s/key", t.dir);
	assert_int_equal(file_write_new(path, key, sizeof(key), 0600), 0);
	assert_int_equal(keys_open(path, &t.keys), 0);
	assert_int_equal(db_open(t.dir, &(struct db_options){256 << 20, DB_SCRUB}, &t.db, message),
			 0);
	return backups_init(&t.backups, t.dir, t.keys);
}

static int tear_down(void **state)
{
	(void)state;
	envelope_key_close(t.backups.key);
	db_close(t.db);
	keys_close(t.keys);
	return tempdir_remove(t.dir);
}

/* Keys of several lengths, of which some are the start of others. */
static struct bytes key_of(size_t number, uint8_t out[16])
{
	const size_t stem = number / 4;

	memset(out, 0, 16);
	bytes_put_be64(out, bytes_checksum(&stem, sizeof(stem)));
	return (struct bytes){out, 8 + number % 4};
}

static void put_drawn(struct db_txn *txn, enum db_table table, struct bytes key, size_t len)
{
	uint8_t *value = db_reserve(txn, table, key, len);

	assert_non_null(value);
	memset(value, (int)draw(256), len);
	for (size_t at = 0; at < len; at += 64)
		value[at] = (uint8_t)draw(256);
}

/* Changes a few bytes of a value and, sometimes, its length. */
static void patch(struct db_txn *txn, enum db_table table, struct bytes key, struct bytes old)
{
	static uint8_t value[LONGEST + 600];
	size_t len = draw(4) ? old.len : draw(old.len < LONGEST ? old.len + 600 : LONGEST);

	memset(value, 0, sizeof(value));
	memcpy(value, old.data, old.len);
	memset(value + draw(len + 1) / 2, (int)draw(2), draw(600));
	db_put(txn, table, key, (struct bytes){value, len});
}

/* One commit that adds, replaces, patches or deletes n of so many records. */
static void change(size_t n, size_t records)
{
	struct bytes key, value;
	struct db_txn txn;
	uint8_t room[16];

	assert_int_equal(db_begin_write(t.db, &txn), 0);
	while (n--) {
		const size_t number = draw(records), how = draw(4);
		const enum db_table table = (enum db_table)(number / 4 % DB_TABLES);

		key = key_of(number, room);
		if (!how)
			db_delete(&txn, table, key);
		else if (how > 1 && db_get(&txn, table, key, &value))
			patch(&txn, table, key, value);
		else
			put_drawn(&txn, table, key, draw(8) ? draw(3) * draw(300) : draw(LONGEST));
	}
	db_want_scrub(t.db);
	assert_int_equal(db_commit(&txn), 0);
}

static void restores_to(const char *name, uint64_t expected)
{
	uint64_t sum;

	if (backups_restore(&t.backups, name, &sum))
		fail_msg("%s", t.backups.message);
	assert_int_equal(sum, expected);
}

static void test_every_link_restores_its_state(void **state)
{
	char name[8], former[8];
	uint64_t sums[24];

	(void)state;
	for (unsigned i = 0; i < 24; i++) {
		/* The first is of an empty store, and some follow no change. */
		change(i % 6 ? 1 + draw(i % 2 ? 600 : 6) : 0, 800);
		sums[i] = backups_sum(t.db);
		snprintf(name, sizeof(name), "%u", i);
		assert_int_equal(backups_make(&t.backups, t.db, name, i ? former : NULL), 0);
		strcpy(former, name);
	}
	for (unsigned i = 0; i < 24; i++) {
		snprintf(name, sizeof(name), "%u", i);
		restores_to(name, sums[i]);
	}
	assert_in_range(backups_size(&t.backups, "18"), 4096, 4300);
}

static void move(const char *from, const char *to)
{
	char a[256], b[256];

	assert_int_equal(rename(backups_path(&t.backups, from, a), backups_path(&t.backups, to, b)),
			 0);
}

static void refused(const char *name, const char *text)
{
	uint64_t sum;

	assert_int_equal(backups_restore(&t.backups, name, &sum), BM_EBACKUP);
	if (!strstr(t.backups.message, text))
		fail_msg("%s", t.backups.message);
}

/* Puts another file in the place of "b" for one attempt to restore "d". */
static void refused_with(const char *other, const char *text)
{
	move("b", "b.good");
	move(other, "b");
	refused("d", text);
	move("b", other);
	move("b.good", "b");
}

static void damage(const char *name, const char *copy, size_t eighths, bool cut)
{
	char path[256];
	uint8_t *data;
	size_t len, at;

	assert_int_equal(file_read(backups_path(&t.backups, name, path), 1 << 26, &data, &len), 0);
	at = (len - 1) * eighths / 8;
	data[at] ^= 1;
	assert_int_equal(
		file_replace(backups_path(&t.backups, copy, path), data, cut ? at : len, 0600), 0);
	free(data);
}

static void test_faulty_links_are_named(void **state)
{
	static const char *const links[][2] = {{"a", NULL}, {"b", "a"},    {"c", "b"},
					       {"d", "c"},  {"twin", "a"}, {"other", NULL}};
	char path[256];
	uint64_t sum = 0;

	(void)state;
	for (size_t i = 0; i < 6; i++) {
		change(300, 800);
		assert_int_equal(backups_make(&t.backups, t.db, links[i][0], links[i][1]), 0);
		sum = i == 3 ? backups_sum(t.db) : sum;
	}
	refused_with("other", "/b: belongs to another chain");
	refused_with("a", "/b: belongs to another place");
	refused_with("twin", "/b: is another backup of that name");
	for (size_t i = 0; i <= 17; i++) {
		damage("b", "bad", i / 2, i % 2);
		refused_with("bad", "/b: the backup is damaged");
	}
	move("bad", "restored/bad");
	move("b", "restored/b");
	refused("d", "/b: is missing");
	move("restored/b", "renamed");
	restores_to("d", sum);
	assert_int_equal(unlink(backups_path(&t.backups, "a", path)), 0);
	refused("d", "/a: is missing");
}

static void not_extended(const char *text)
{
	assert_int_equal(backups_make(&t.backups, t.db, "d", "c"), BM_EBACKUP);
	if (!strstr(t.backups.message, text))
		fail_msg("%s", t.backups.message);
}

static void test_a_broken_chain_is_not_extended(void **state)
{
	static const char *const links[] = {NULL, "a", "b", "c"};
	char text[32];

	(void)state;
	for (size_t i = 1; i < 4; i++) {
		change(300, 800);
		assert_int_equal(backups_make(&t.backups, t.db, links[i], links[i - 1]), 0);
	}
	restores_to("c", backups_sum(t.db));
	for (size_t i = 1; i < 4; i++) {
		move(links[i], "restored/good");
		snprintf(text, sizeof(text), "/%s: is missing", links[i]);
		not_extended(text);
		snprintf(text, sizeof(text), "/%s: is damaged", links[i]);
		for (size_t k = 0; k < 6; k++) {
			damage("restored/good", links[i], k / 2 * 4, k % 2);
			not_extended(text);
		}
		move("restored/good", links[i]);
	}
	move("b", "renamed");
	assert_int_equal(backups_make(&t.backups, t.db, "d", "c"), 0);
	restores_to("d", backups_sum(t.db));
}

static int cancel_second_call(void *calls)
{
	return ++*(int *)calls == 2 ? BM_ECANCELLED : 0;
}

static void test_a_watcher_ends_a_long_read(void **state)
{
	struct db *snapshot;
	int calls = 0;

	(void)state;
	change(8000, 8000);
	assert_int_equal(db_snapshot_open(t.db, &snapshot), 0);
	db_watch(snapshot, cancel_second_call, &calls);
	assert_int_equal(backups_write(&t.backups, snapshot, "a", NULL), BM_ECANCELLED);
	assert_int_equal(calls, 2);
	db_close(snapshot);
}

static void test_an_unfit_index_is_refused(void **state)
{
	(void)state;
	change(8000, 8000);
	assert_int_equal(backups_make(&t.backups, t.db, "a", NULL), 0);
	for (size_t i = 0; i <= 17; i++) {
		damage("a.index", "bad.index", i / 2, i % 2);
		assert_int_equal(backups_make(&t.backups, t.db, "b", "bad"), BM_EBACKUP);
	}
	envelope_key_close(t.backups.key);
	assert_int_equal(backups_init(&t.backups, t.dir, t.keys), 0);
	assert_int_equal(backups_make(&t.backups, t.db, "b", "a"), BM_EBACKUP);
}

static struct db_stat stat_without_old_readers(void)
{
	struct db_stat stat;

	do {
		assert_int_equal(db_stat(t.db, &stat), 0);
	} while (stat.oldest_reader && !usleep(200));
	return stat;
}

/* Every page is replaced and overwritten, far more than the snapshot may keep in memory. */
static void test_a_snapshot_stays_while_the_store_reuses_its_pages(void **state)
{
	struct bytes key, value;
	struct db_each each;
	struct db *snapshot;
	struct db_txn txn;
	uint64_t sum, size, borrowed;

	(void)state;
	for (int i = 0; i < 200; i++)
		change(400, 12000);
	sum = backups_sum(t.db);
	size = stat_without_old_readers().used_bytes;
	assert_true(size > 12 << 20);
	assert_int_equal(db_snapshot_open(t.db, &snapshot), 0);
	assert_int_equal(db_begin_read(snapshot, &txn), 0);
	db_each_open_all(&txn, DB_TAIL, &each);
	assert_true(db_each_next(&each));
	key = each.key;
	value = each.value;
	borrowed = bytes_checksum(key.data, key.len) + bytes_checksum(value.data, value.len);
	for (int i = 0; i < 500; i++) {
		bool more;

		change(40, 12000);
		(void)stat_without_old_readers();
		assert_int_equal(db_scrub(t.db, &more), 0);
	}
	assert_in_range(stat_without_old_readers().used_bytes, size, size + size / 50);
	assert_int_equal(bytes_checksum(key.data, key.len) + bytes_checksum(value.data, value.len),
			 borrowed);
	db_each_close(&each);
	db_abort(&txn);
	assert_int_equal(backups_write(&t.backups, snapshot, "a", NULL), 0);
	db_close(snapshot);
	assert_int_equal(stat_without_old_readers().readers, 0);
	assert_int_not_equal(backups_sum(t.db), sum);
	restores_to("a", sum);
}

/* A program beside the daemon may be stopped as soon as it has its snapshot. */
static void test_a_new_snapshot_is_already_kept_by_another_process(void **state)
{
	char message[256];

	(void)state;
#ifdef __SANITIZE_THREAD__
	skip();
#endif
	db_close(t.db);
	assert_int_equal(db_open_reader(t.dir, 256 << 20, &t.db, message), 0);
	for (int i = 0; i < 50; i++) {
		struct db *snapshot;

		assert_int_equal(waitpid(-1, NULL, WNOHANG | __WALL), -1);
		assert_int_equal(db_snapshot_open(t.db, &snapshot), 0);
		assert_int_equal(waitpid(-1, NULL, WNOHANG | __WALL), 0);
		db_close(snapshot);
	}
}

static void test_status(void **state)
{
	int begun = backup_status_begin(t.dir);
	int64_t good_ms;

	(void)state;
	assert_false(backup_status_read(t.dir).failed);
	backup_status_end(t.dir, begun, false);
	assert_true(backup_status_read(t.dir).failed);
	assert_int_equal(backup_status_read(t.dir).good_ms, 0);
	backup_status_end(t.dir, backup_status_begin(t.dir), true);
	assert_false(backup_status_read(t.dir).failed);
	good_ms = backup_status_read(t.dir).good_ms;
	assert_true(good_ms > 0);
	/* As if it was killed. */
	close(backup_status_begin(t.dir));
	assert_true(backup_status_read(t.dir).failed);
	assert_int_equal(backup_status_read(t.dir).good_ms, good_ms);
}

static void test_summaries_that_cannot_be_listed_count_as_old_backups(void **state)
{
	(void)state;
	assert_int_equal(kept_of_store(t.dir).oldest_ms, 0);
	assert_int_equal(kept_of_store(PATH_IN(t.dir, "missing")).oldest_ms, 1);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, set_up, tear_down)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_every_link_restores_its_state),
		TEST(test_faulty_links_are_named),
		TEST(test_a_broken_chain_is_not_extended),
		TEST(test_a_watcher_ends_a_long_read),
		TEST(test_an_unfit_index_is_refused),
		TEST(test_a_snapshot_stays_while_the_store_reuses_its_pages),
		TEST(test_a_new_snapshot_is_already_kept_by_another_process),
		TEST(test_status),
		TEST(test_summaries_that_cannot_be_listed_count_as_old_backups),
	};

	return cmocka_run_group_tests_name("chain", tests, NULL, NULL);
}
