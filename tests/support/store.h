/*
 * A store in a throw-away directory, with a small pack that has no models.
 */
#ifndef TESTS_STORE_H
#define TESTS_STORE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include <cmocka.h>

#include "base/file.h"
#include "base/log.h"
#include "match/score/score.h"
#include "store/gallery/gallery.h"
#include "tempdir.h"

#ifndef STORE_DIM
#define STORE_DIM 64
#endif

/* Of the small pack. */
static const uint8_t store_digest[PACK_SHA256_LEN] = {1, 2, 3};

/* Whichever a subject has. */
static const struct gallery_references any_reference = {.max = GALLERY_MAX_REFERENCES};

struct test_store {
	char dir[64];
	struct pack pack;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
};

static inline void test_store_path(const struct test_store *s, const char *name, char out[128])
{
	snprintf(out, 128, "%.63s/%s", s->dir, name);
}

static inline void test_store_key(struct test_store *s, const char *name, uint8_t fill)
{
	uint8_t key[KEYS_MASTER_LEN];
	char path[128];

	memset(key, fill, sizeof(key));
	test_store_path(s, name, path);
	assert_int_equal(file_write_new(path, key, sizeof(key), 0600), 0);
}

static inline void test_store_add_keys(struct test_store *s, const char *path)
{
	struct keys *next;

	assert_int_equal(keys_open(path, &next), 0);
	assert_int_equal(keys_check_successor(s->keys, next), 0);
	keys_extend(s->keys, next);
	keys_close(next);
}

/* Loads n generations of the key. The first is the key of test_store_init. */
static inline void test_store_generations(struct test_store *s, size_t n)
{
	uint8_t keys[8][KEYS_MASTER_LEN];
	char path[128];

	assert_in_range(n, 1, 8);
	for (size_t i = 0; i < n; i++)
		memset(keys[i], (int)(7 + i), KEYS_MASTER_LEN);
	test_store_path(s, "key", path);
	assert_int_equal(file_replace(path, keys, n * KEYS_MASTER_LEN, 0600), 0);
	test_store_add_keys(s, path);
}

static inline void test_store_open(struct test_store *s, uint64_t map_size)
{
	char path[128], message[256] = "";

	test_store_path(s, "store", path);
	if (db_open(path, &(struct db_options){map_size, DB_SCRUB}, &s->db, message))
		fail_msg("%s", message);
	assert_int_equal(gallery_store_open(s->db, s->keys, &s->pack, &s->store), 0);
	gallery_store_set_segment_rows(s->store, 64);
}

static inline void test_store_close(struct test_store *s)
{
	gallery_store_close(s->store);
	db_close(s->db);
}

static inline void test_store_init(struct test_store *s, uint64_t map_size)
{
	char path[128];

	log_set_level(LOG_LEVEL_ERROR);
	*s = (struct test_store){
		.pack = {.name = "test", .version = "1", .model = "test/1", .dim = STORE_DIM}};
	memcpy(s->pack.digest, store_digest, sizeof(store_digest));
	/* In memory, where each of the many commits does not wait for a disk. */
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, s->dir), 0);
	test_store_key(s, "key", 7);
	test_store_path(s, "key", path);
	assert_int_equal(keys_open(path, &s->keys), 0);
	test_store_path(s, "store", path);
	assert_int_equal(mkdir(path, 0700), 0);
	test_store_open(s, map_size);
}

/* The place of a store that is closed. */
static inline void test_store_remove(struct test_store *s)
{
	keys_close(s->keys);
	assert_int_equal(tempdir_remove(s->dir), 0);
}

static inline void test_store_deinit(struct test_store *s)
{
	test_store_close(s);
	test_store_remove(s);
}

/* A small generator, so that a failing test can be run again. */
static inline uint64_t test_random(uint64_t *state)
{
	uint64_t z = (*state += UINT64_C(0x9e3779b97f4a7c15));

	z = (z ^ (z >> 30)) * UINT64_C(0xbf58476d1ce4e5b9);
	z = (z ^ (z >> 27)) * UINT64_C(0x94d049bb133111eb);
	return z ^ (z >> 31);
}

static inline void test_vector(uint64_t *state, float *v, size_t dim)
{
	for (size_t i = 0; i < dim; i++)
		v[i] = (float)(test_random(state) % 2001) / 1000.0f - 1.0f;
	assert_int_equal(score_normalise(v, dim), 0);
}

/* One change in a transaction of its own. */
static inline int test_apply(struct test_store *s, const struct gallery_change *change,
			     struct gallery_outcome *outcome)
{
	struct db_txn txn;
	int error = db_begin_write(s->db, &txn);

	if (error)
		return error;
	error = gallery_apply(s->store, &txn, change, outcome);
	if (error) {
		db_abort(&txn);
		return error;
	}
	return db_commit(&txn);
}

static inline void test_create_gallery(struct test_store *s, const char *name)
{
	struct gallery_change change = {.kind = GALLERY_CREATE, .gallery = name, .now_ms = 1000};
	struct gallery_outcome outcome;

	assert_int_equal(test_apply(s, &change, &outcome), 0);
}

/* Fixtures for CMocka. The state is a store, or an allocated struct that begins with one. */
static inline int test_store_setup(void **state)
{
	*state = malloc(sizeof(struct test_store));
	assert_non_null(*state);
	test_store_init(*state, 64 << 20);
	return 0;
}

static inline int test_gallery_setup(void **state)
{
	test_store_setup(state);
	test_create_gallery(*state, "g");
	return 0;
}

static inline int test_store_teardown(void **state)
{
	test_store_deinit(*state);
	free(*state);
	return 0;
}

#define STORE_TEST(test, setup) cmocka_unit_test_setup_teardown(test, setup, test_store_teardown)

static inline void test_maintain(struct test_store *s)
{
	struct db_txn txn;
	bool more = true;

	while (more) {
		assert_int_equal(db_begin_write(s->db, &txn), 0);
		assert_int_equal(gallery_maintain(s->store, &txn, &more), 0);
		assert_int_equal(db_commit(&txn), 0);
	}
}

static inline void test_store_copy_file(const struct test_store *from, const struct test_store *to,
					const char *name)
{
	char path[128];
	uint8_t *data;
	size_t len;

	test_store_path(from, name, path);
	assert_int_equal(file_read(path, 1 << 30, &data, &len), 0);
	test_store_path(to, name, path);
	assert_int_equal(file_write_new(path, data, len, 0600), 0);
	free(data);
}

/* Another store that has come as far. */
static inline void test_store_copy(const struct test_store *s, struct test_store *copy,
				   uint64_t map_size)
{
	char path[128];

	*copy = *s;
	assert_int_equal(tempdir_make(TEMPDIR_MEMORY, copy->dir), 0);
	test_store_path(copy, "store", path);
	assert_int_equal(mkdir(path, 0700), 0);
	test_store_copy_file(s, copy, "store/data.mdb");
	test_store_copy_file(s, copy, "store/daemon.lock");
	test_store_copy_file(s, copy, "key");
	test_store_path(copy, "key", path);
	assert_int_equal(keys_open(path, &copy->keys), 0);
	test_store_open(copy, map_size);
}

/* Applies what one store has changed to another that follows it. */
static inline void test_catch_up(struct test_store *from, struct test_store *to)
{
	struct changes_place end, at;
	struct changes_entry entry;
	struct db_txn in, out;
	int error;

	assert_int_equal(db_begin_read(from->db, &in), 0);
	assert_int_equal(changes_head(&in, &end), 0);
	for (;;) {
		assert_int_equal(db_begin_write(to->db, &out), 0);
		assert_int_equal(changes_head(&out, &at), 0);
		if (at.sequence == end.sequence)
			break;
		assert_int_equal(changes_get(&in, at.sequence + 1, &entry), 0);
		error = gallery_follow(to->store, &out, &entry);
		assert_int_equal(db_commit(&out), 0);
		if (error == BM_EREENCODING)
			test_maintain(to);
		else
			assert_int_equal(error, 0);
	}
	assert_memory_equal(&at, &end, sizeof(at));
	db_abort(&out);
	db_abort(&in);
}

static inline void test_report(void *ctx, const char *text)
{
	(void)ctx;
	(void)text;
}

static inline void test_check(struct test_store *s, uint64_t expected)
{
	struct gallery_snapshot *snapshot;
	uint64_t faults;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_check(snapshot, test_report, NULL, &faults), 0);
	assert_int_equal(faults, expected);
	gallery_snapshot_close(snapshot);
}

/* Returns whether these bytes are anywhere in the data file. */
static inline bool test_file_has(struct db *db, struct bytes secret)
{
	char path[128];
	uint8_t *data;
	size_t len;
	bool has;

	snprintf(path, sizeof(path), "%s/data.mdb", db_path(db));
	assert_int_equal(file_read(path, 64 << 20, &data, &len), 0);
	has = memmem(data, len, secret.data, secret.len);
	free(data);
	return has;
}

#endif
