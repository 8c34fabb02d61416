/* No lost page of a segment's codes hides a person from a search. */
#include "store.h"

#include <sys/param.h>

#include "planes.h"
#include "store/db/damage.h"
#include "store/gallery/segments/segment_codes.h"

#define PEOPLE 192
#define MAP    (64 << 20)

static struct test_store s;
static float faces[PEOPLE][512];

/* Deleted rows are zeros, too. They come singly, and in a run that is longer than a page. */
static bool is_deleted(size_t i)
{
	return i % 7 == 0 || (i > 10 && i < 35);
}

static void change(enum gallery_change_kind kind, size_t i)
{
	char subject[24];
	const struct gallery_change one = {.kind = kind,
					   .gallery = "g",
					   .subject = subject,
					   .dim = s.pack.dim,
					   .digest = store_digest,
					   .embedding = faces[i],
					   .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "%zu", i);
	assert_int_equal(test_apply(&s, &one, &outcome), 0);
}

static void fill(uint32_t dim)
{
	uint64_t seed = 1;

	test_store_init(&s, MAP);
	s.pack.dim = dim;
	gallery_store_set_segment_rows(s.store, PEOPLE);
	test_create_gallery(&s, "g");
	for (size_t i = 0; i < PEOPLE; i++) {
		test_vector(&seed, faces[i], dim);
		change(GALLERY_PUT, i);
	}
	test_maintain(&s);
	for (size_t i = 0; i < PEOPLE; i++) {
		if (is_deleted(i))
			change(GALLERY_DELETE_SUBJECT, i);
	}
}

/* Each search has to find the damage by itself. Returns how many have noted it. */
static size_t find_everybody(bool fast)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena;
	size_t noted = 0;

	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	for (size_t i = 0; i < PEOPLE; i++) {
		const struct record_key key = row_key(1, PEOPLE);
		struct gallery_search search = {.dim = s.pack.dim,
						.probe = faces[i],
						.threshold = 0.9f,
						.max_candidates = 1,
						.fast = fast,
						.arena = &arena},
				      *searches = &search;

		gallery_identify(snapshot, &info, &searches, 1, NULL);
		assert_int_equal(search.error, 0);
		assert_int_equal(search.result.n, !is_deleted(i));
		noted += damage_is_noted(s.db, DB_SEGMENTS, key_bytes(&key), key_bytes(&key));
		damage_forget(s.db);
		arena_reset(&arena);
	}
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
	return noted;
}

/* Exchanges one page of a plane's first value with a buffer. Returns false beyond the value. */
static bool swap_page(enum plane plane, size_t page, uint8_t other[STORE_PAGE])
{
	const struct record_key key = plane_key(1, PEOPLE, plane, 0);
	const size_t end = (page + 1) * STORE_PAGE - STORE_PAGE_HEADER,
		     from = page ? end - STORE_PAGE : 0;
	struct db_txn txn;
	struct bytes old;
	uint8_t *value;

	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_bytes(&key), &old));
	value = segment_rewrite(&txn, key, old.len);
	for (size_t at = from; value && at < MIN(end, old.len); at++) {
		const uint8_t byte = value[at];

		value[at] = other[at - from];
		other[at - from] = byte;
	}
	assert_int_equal(db_commit(&txn), 0);
	return from < old.len;
}

static void lose_each_page(enum plane plane, bool fast, uint8_t filler)
{
	uint8_t other[STORE_PAGE];
	size_t noted = 0;

	assert_int_equal(find_everybody(fast), 0);
	for (size_t page = 0; swap_page(plane, page, memset(other, filler, sizeof(other)));
	     page++) {
		noted += find_everybody(fast);
		assert_true(swap_page(plane, page, other));
	}
	assert_true(noted > 0);
}

static void test_blocks_of_several_pages(void **state)
{
	(void)state;
	fill(512);
	lose_each_page(PLANE_SIGNS, true, 0);
	lose_each_page(PLANE_NIBBLES, true, 0);
	test_store_deinit(&s);
}

static void test_blocks_of_one_page_and_whole_planes(void **state)
{
	struct db_txn txn;

	(void)state;
	fill(128);
	lose_each_page(PLANE_NIBBLES, false, 0);
	lose_each_page(PLANE_NIBBLES, false, 'x');
	assert_int_equal(db_begin_write(s.db, &txn), 0);
	former_store(&txn);
	assert_int_equal(db_commit(&txn), 0);
	lose_each_page(PLANE_CODES, true, 0);
	test_store_deinit(&s);
}

/* The pieces of a block begin at any byte. */
static void test_a_lost_piece_anywhere(void **state)
{
	enum { ROWS = 128, DIM = 512 };
	static uint8_t signs[ROWS * DIM], nibbles[ROWS * DIM], copy[ROWS * DIM];
	const uint64_t live[] = {UINT64_C(0x8001000000ff0ff0), UINT64_C(1) << 40};
	uint64_t seed = 1;

	(void)state;
	for (size_t i = 0; i < ROWS; i++) {
		test_vector(&seed, faces[i], DIM);
		if (live[i / 64] >> i % 64 & 1)
			code_encode(faces[i], i, 1, DIM, signs, nibbles);
	}
	assert_false(code_signs_are_lost(signs, live, 0, ROWS, DIM));
	for (size_t at = 0; at + CODE_LOST_BYTES < code_sign_bytes(ROWS, DIM); at += 7) {
		memcpy(copy, signs, sizeof(copy));
		memset(copy + at, 0, CODE_LOST_BYTES);
		assert_true(code_signs_are_lost(copy, live, 0, ROWS, DIM));
	}
	for (size_t at = 0; at < code_nibble_bytes(ROWS, DIM); at += 8) {
		memcpy(copy, nibbles, sizeof(copy));
		memset(copy + at, 0, CODE_LOST_BYTES);
		assert_int_equal(code_nibbles_are_lost(copy, live, 0, ROWS, DIM),
				 memcmp(copy + at, nibbles + at, CODE_LOST_BYTES) != 0);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_blocks_of_several_pages),
		cmocka_unit_test(test_blocks_of_one_page_and_whole_planes),
		cmocka_unit_test(test_a_lost_piece_anywhere),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("lost codes", tests, NULL, NULL);
}
