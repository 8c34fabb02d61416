/* Files with pages of 16 and 32 KiB, which LMDB makes on some arm64 kernels. */
#include "store.h"

#include "store/db/env.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/blocks.h"

#define MAP    (256 << 20)
#define PEOPLE 700

static struct test_store s;

/* LMDB takes the size of a page from the two heads of an existing file. */
static void pages_open(uint64_t size, uint32_t dim)
{
	const uint64_t head[] = {0,
				 UINT64_C(8) << 16,
				 UINT64_C(0x1beefc0de),
				 0,
				 MAP,
				 size | UINT64_C(8) << 32,
				 [10] = UINT64_MAX,
				 [16] = UINT64_MAX,
				 1,
				 0};
	uint8_t *file = calloc(2, size);
	char path[128];
	MDB_stat stat;

	assert_non_null(file);
	memcpy(file, head, sizeof(head));
	memcpy(file + size, head, sizeof(head));
	file[size] = 1;
	test_store_init(&s, MAP);
	test_store_close(&s);
	test_store_path(&s, "store/data.mdb", path);
	assert_int_equal(unlink(path), 0);
	assert_int_equal(file_write_new(path, file, 2 * size, 0600), 0);
	free(file);
	s.pack.dim = dim;
	test_store_open(&s, MAP);
	assert_int_equal(mdb_env_stat(s.db->env, &stat), 0);
	assert_int_equal(stat.ms_psize, size);
}

/* The value is filled with its key. */
static void pages_put(struct db_txn *txn, uint8_t key, size_t len)
{
	static uint8_t value[2048];
	struct bytes found;

	db_put(txn, DB_ITEMS, (struct bytes){&key, 1},
	       (struct bytes){memset(value, key, len), len});
	assert_true(db_get(txn, DB_ITEMS, (struct bytes){&key, 1}, &found));
	assert_int_equal(found.len, len);
	assert_memory_equal(found.data, value, len);
}

/* A leaf has short entries in one half, and gets longer ones in the other until it splits. */
static void test_uneven_leaves_split(void **state)
{
	(void)state;
	for (size_t size = 16384; size <= 32768; size *= 2) {
		pages_open(size, STORE_DIM);
		for (size_t len = 150; len <= 2048; len++) {
			struct db_txn txn;

			assert_int_equal(db_begin_write(s.db, &txn), 0);
			for (uint8_t key = 200; key < 224; key++)
				pages_put(&txn, key, 1);
			for (uint8_t key = 0; key < 40; key++)
				pages_put(&txn, key, len);
			db_abort(&txn);
		}
		test_store_deinit(&s);
	}
}

/* The kernel need not align a map to the file's pages. Several maps get different addresses. */
static void test_snapshots_keep_their_state(void **state)
{
	struct db *snapshots[8];
	struct bytes value;
	struct db_txn txn;

	(void)state;
	pages_open(32768, STORE_DIM);
	for (size_t i = 0; i < 40; i++) {
		assert_int_equal(db_begin_write(s.db, &txn), 0);
		pages_put(&txn, 'k', 1 + i);
		assert_int_equal(db_commit(&txn), 0);
		if (i < 8)
			assert_int_equal(db_snapshot_open(s.db, &snapshots[i]), 0);
	}
	for (size_t i = 0; i < 8; i++) {
		assert_int_equal(db_begin_read(snapshots[i], &txn), 0);
		assert_true(db_get(&txn, DB_ITEMS, bytes_of_text("k"), &value));
		assert_int_equal(value.len, 1 + i);
		db_abort(&txn);
		db_close(snapshots[i]);
	}
	test_store_deinit(&s);
}

/* Faces use few of the dimensions, so they get heads. */
static void pages_face(uint64_t person, float face[PACK_MAX_DIM])
{
	memset(face, 0, PACK_MAX_DIM * sizeof(*face));
	test_vector(&person, face, 48);
}

static void pages_change(enum gallery_change_kind kind, unsigned step)
{
	float face[PACK_MAX_DIM];
	char name[16];
	const struct gallery_change made = {.kind = kind,
					    .gallery = "g",
					    .subject = name,
					    .embedding = face,
					    .dim = s.pack.dim,
					    .digest = store_digest,
					    .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;

	for (unsigned i = 0; i < PEOPLE; i += step) {
		snprintf(name, sizeof(name), "p%u", i);
		pages_face(i, face);
		assert_int_equal(test_apply(&s, &made, &outcome), 0);
	}
	test_maintain(&s);
}

static size_t pages_search(unsigned person)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	float face[PACK_MAX_DIM];
	struct arena arena;
	struct gallery_search search = {.probe = face,
					.dim = s.pack.dim,
					.threshold = 0.9f,
					.max_candidates = 5,
					.fast = person % 2,
					.arena = &arena};

	pages_face(person, face);
	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	gallery_identify(snapshot, &info, (struct gallery_search *[]){&search}, 1, NULL);
	assert_int_equal(search.error, 0);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return search.result.n;
}

/* Copies the beginning of the first person's values from their block. */
static struct bytes pages_first_row(uint8_t out[64])
{
	struct gallery_record gallery;
	const uint8_t *block;
	struct segment segment;
	struct db_txn txn;

	assert_int_equal(db_begin_read(s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	assert_true(segment_at_or_after(&txn, &gallery, 0, &segment));
	block = segment_value(&txn, plane_key(gallery.set, segment.head.last_row, PLANE_ROWS, 0),
			      blocks_rows_len(&segment, gallery.dim));
	assert_non_null(block);
	memcpy(out, block + sizeof(struct row_facts), 64);
	db_abort(&txn);
	return (struct bytes){out, 64};
}

static void pages_use(void)
{
	static const atomic_bool never;
	struct bytes secret;
	uint8_t row[64];

	test_create_gallery(&s, "g");
	pages_change(GALLERY_PUT, 1);
	for (unsigned i = 0; i < PEOPLE; i += 7)
		assert_int_equal(pages_search(i), 1);
	gallery_keep_heads(s.store, &never);
	assert_true(gallery_heads_bytes(s.store) > 0);
	test_maintain(&s);
	secret = pages_first_row(row);
	assert_true(test_file_has(s.db, secret));
	pages_change(GALLERY_DELETE_SUBJECT, 3);
	for (bool more = true; more;)
		assert_int_equal(db_scrub(s.db, &more), 0);
	assert_false(test_file_has(s.db, secret));
	test_store_close(&s);
	test_store_open(&s, MAP);
	for (unsigned i = 0; i < PEOPLE; i += 7)
		assert_int_equal(pages_search(i), i % 3 != 0);
	test_check(&s, 0);
}

static void test_people_are_found_and_erased(void **state)
{
	(void)state;
	for (size_t size = 16384; size <= 32768; size *= 2) {
		for (uint32_t dim = 128; dim <= 512; dim *= 2) {
			pages_open(size, dim);
			pages_use();
			test_store_deinit(&s);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_uneven_leaves_split),
		cmocka_unit_test(test_snapshots_keep_their_state),
		cmocka_unit_test(test_people_are_found_and_erased),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests(tests, NULL, NULL);
}
