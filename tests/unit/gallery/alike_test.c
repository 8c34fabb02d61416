/* The rows that are alike are those that float32 scores give, in segments of any size and the tail.
 */
#define STORE_DIM 128

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "match/product/product.h"
#include "store.h"
#include "store/gallery/alike.h"
#include "store/gallery/segments/segment.h"

#define PEOPLE 450

static struct test_store s;

static void fill(uint32_t segment_rows)
{
	struct gallery_change change = {.gallery = "g",
					.dim = STORE_DIM,
					.digest = store_digest,
					.encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	float template[STORE_DIM];
	uint64_t random = 1;
	char subject[16];

	test_store_init(&s, 64 << 20);
	gallery_store_set_segment_rows(s.store, segment_rows);
	test_create_gallery(&s, "g");
	change.subject = subject;
	change.embedding = template;
	for (size_t i = 0; i < PEOPLE + PEOPLE / 9; i++) {
		change.kind = i < PEOPLE ? GALLERY_PUT : GALLERY_DELETE_SUBJECT;
		snprintf(subject, sizeof(subject), "%zu", i < PEOPLE ? i : (i - PEOPLE) * 9);
		test_vector(&random, template, STORE_DIM);
		assert_int_equal(test_apply(&s, &change, &outcome), 0);
		if (i == PEOPLE - 20)
			test_maintain(&s);
	}
}

static void check_reference(const struct gallery_reference *all, size_t n, size_t i,
			    float threshold, const struct gallery_named *found)
{
	size_t expected = 0;

	for (size_t j = i + 1; j < n; j++) {
		size_t at = 0;

		if (score_dot(all[j].embedding, all[i].embedding, STORE_DIM) < threshold)
			continue;
		expected++;
		while (found->n <= GALLERY_MAX_ALIKE && at < found->n &&
		       found->rows[at] != all[j].row)
			at++;
		assert_true(at < found->n);
	}
	assert_int_equal(found->n, expected);
}

static void check(float threshold, size_t at_once)
{
	static struct gallery_reference all[PEOPLE + GALLERY_MAX_SEARCHES];
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct arena arena;
	size_t n = 0, more;

	arena_init(&arena, 8 << 20);
	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_true(gallery_alike_suits(snapshot, &info));
	do {
		assert_int_equal(gallery_references_from(snapshot, &info,
							 n ? all[n - 1].row + 1 : 0, 0, &arena,
							 all + n, GALLERY_MAX_SEARCHES, &more),
				 0);
		n += more;
	} while (more);
	assert_int_equal(n, PEOPLE - PEOPLE / 9);
	for (size_t first = 0; first < n; first += at_once) {
		struct gallery_alike alike = {
			.references = all + first, .n = at_once, .threshold = threshold};

		assert_int_equal(gallery_alike_find(snapshot, &info, &alike, &arena), 0);
		assert_int_equal(alike.later, n - first - 1);
		for (size_t i = 0; i < alike.n; i++)
			check_reference(all, n, first + i, threshold, &alike.found[i]);
	}
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

static void test_same_as_floats(void **state)
{
	static const uint32_t segment_rows[] = {5, 200};

	(void)state;
	for (size_t i = 0; i < 2; i++) {
		fill(segment_rows[i]);
		check(0.2f, 80);
		check(0, 80);
		product_choose(PRODUCT_ALWAYS);
		check(0.2f, 400);
		test_store_deinit(&s);
	}
}

static void test_lost_codes_hide_no_pair(void **state)
{
	const struct record_key key = plane_key(1, 200, PLANE_NIBBLES, 2);
	struct db_txn txn;
	struct bytes old;

	(void)state;
	product_choose(PRODUCT_NEVER);
	fill(200);
	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_bytes(&key), &old));
	memset(segment_rewrite(&txn, key, old.len), 0, old.len);
	assert_int_equal(db_commit(&txn), 0);
	check(0.2f, 80);
	test_store_deinit(&s);
}

int main(void)
{
	const struct CMUnitTest tests[] = {cmocka_unit_test(test_same_as_floats),
					   cmocka_unit_test(test_lost_codes_hide_no_pair)};

	return score_init(NULL) ? 1 : cmocka_run_group_tests_name("alike", tests, NULL, NULL);
}
