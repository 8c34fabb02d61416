/* Tier: full */
/* Heads: made when searches ask for them, true to their gallery, and without effect on answers. */
#define STORE_DIM 256

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <pthread.h>

#include "base/clock.h"
#include "store.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/segments/heads_store.h"

#define PEOPLE 1000
/* Of the dimensions, as of faces. */
#define USED     110
#define FEW_USED 40

static const atomic_bool never;
static struct test_store s;
static float templates[PEOPLE][STORE_DIM];
static bool is_there[PEOPLE];

static void change(const char *gallery, size_t person, bool put)
{
	struct gallery_change made = {.kind = put ? GALLERY_PUT : GALLERY_DELETE_SUBJECT,
				      .gallery = gallery,
				      .dim = STORE_DIM,
				      .digest = store_digest,
				      .embedding = templates[person],
				      .encounter = {.id = "e", .expires_ms = GALLERY_NEVER}};
	struct gallery_outcome outcome;
	char subject[24];

	snprintf(subject, sizeof(subject), "%zu", person);
	made.subject = subject;
	assert_int_equal(test_apply(&s, &made, &outcome), 0);
	is_there[person] = put;
}

static void fill(const char *gallery, size_t n)
{
	test_create_gallery(&s, gallery);
	for (size_t i = 0; i < n; i++)
		change(gallery, i, true);
	test_maintain(&s);
}

static int setup(void **state)
{
	uint64_t random = 1;

	(void)state;
	test_store_init(&s, 64 << 20);
	for (size_t i = 0; i < PEOPLE; i++) {
		test_vector(&random, templates[i], STORE_DIM);
		memset(templates[i] + USED, 0, (STORE_DIM - USED) * sizeof(float));
		assert_int_equal(score_normalise(templates[i], STORE_DIM), 0);
	}
	fill("g", PEOPLE);
	return 0;
}

static int teardown(void **state)
{
	(void)state;
	test_store_deinit(&s);
	return 0;
}

/* Finds those who are there and reach a bar that some strangers reach, too. */
static void check_in(struct gallery_snapshot *snapshot, const char *gallery, size_t person,
		     bool bulk)
{
	struct gallery_search search = {.probe = templates[person],
					.dim = STORE_DIM,
					.threshold = 0.25f,
					.max_candidates = 50,
					.fast = person % 2,
					.bulk = bulk};
	struct gallery_info info;
	struct arena arena;
	size_t least = 0, most = 0;

	arena_init(&arena, 1 << 20);
	search.arena = &arena;
	assert_int_equal(gallery_find(snapshot, gallery, &info), 0);
	gallery_identify(snapshot, &info, (struct gallery_search *[]){&search}, 1, NULL);
	assert_int_equal(search.error, 0);
	for (size_t i = 0; i < PEOPLE; i++) {
		const float score = score_dot(templates[person], templates[i], STORE_DIM);

		least += is_there[i] && score >= 0.2501f;
		most += is_there[i] && score >= 0.2499f;
	}
	assert_in_range(search.result.n, least, most);
	arena_deinit(&arena);
}

static void check(const char *gallery, size_t person, bool bulk)
{
	struct gallery_snapshot *snapshot;

	assert_int_equal(gallery_snapshot_open(s.store, &snapshot), 0);
	check_in(snapshot, gallery, person, bulk);
	gallery_snapshot_close(snapshot);
}

/* Rows that have anything in a plane. */
static size_t count_in_plane(const uint8_t *plane, size_t len)
{
	size_t n = 0;

	for (size_t row = 0; row < 64; row++) {
		unsigned any = 0;

		for (size_t at = 2 * row; at < len; at += 128)
			any |= plane[at] | plane[at + 1];
		n += any != 0;
	}
	return n;
}

static size_t count_heads(void)
{
	const struct heads *heads = s.store->heads;
	const size_t len = code_head_bytes(64, heads->axes.n);
	size_t n = 0;

	for (size_t i = 0; i < HEADS_PLACES; i++) {
		for (const struct heads_plane *plane = heads->planes[i]; plane; plane = plane->next)
			n += count_in_plane(plane->data, len);
	}
	return n;
}

static void are_made_when_asked_for(void **state)
{
	(void)state;
	check("g", 1, false); /* fast */
	gallery_keep_heads(s.store, &never);
	assert_int_equal(gallery_heads_bytes(s.store), 0);
	check("g", 0, false);
	assert_int_equal(count_heads(), 0);
	gallery_keep_heads(s.store, &never);
	assert_int_equal(count_heads(), PEOPLE / 64 * 64);
	assert_in_range(s.store->heads->axes.n, USED * 2 / 3, USED + 4);
	for (size_t i = 0; i < PEOPLE; i++)
		check("g", i, i % 3 == 0);
	s.store->heads->at -= 3601 * CLOCK_NS_PER_SEC;
	gallery_keep_heads(s.store, &never);
	assert_int_equal(gallery_heads_bytes(s.store), 0);
}

/* A search that began before the deletion still finds them. */
static void leave_with_their_templates(void **state)
{
	struct gallery_snapshot *before;

	(void)state;
	check("g", 0, true);
	assert_int_equal(gallery_snapshot_open(s.store, &before), 0);
	for (size_t i = 0; i < 200; i += 1 + (i > 100))
		change("g", i, false);
	test_maintain(&s);
	/* Planes that a search has used stay for one more round. */
	gallery_keep_heads(s.store, &never);
	gallery_keep_heads(s.store, &never);
	assert_int_equal(count_heads(), PEOPLE / 64 * 64 - 151);
	for (size_t i = 0; i < 300; i++)
		check("g", i, false);
	memset(is_there, true, sizeof(is_there));
	for (size_t i = 0; i < 300; i++)
		check_in(before, "g", i, false);
	gallery_snapshot_close(before);
}

static void leave_with_their_gallery(void **state)
{
	struct gallery_outcome outcome;

	(void)state;
	fill("h", PEOPLE);
	check("h", 0, false);
	check("g", 0, false);
	gallery_keep_heads(s.store, &never);
	assert_true(s.store->heads->bytes && s.store->heads->next->bytes);
	for (size_t i = 0; i < PEOPLE; i++)
		change("g", i, false);
	assert_int_equal(test_apply(&s,
				    &(struct gallery_change){.kind = GALLERY_DROP, .gallery = "g"},
				    &outcome),
			 0);
	gallery_keep_heads(s.store, &never);
	assert_string_equal(s.store->heads->name, "h");
	assert_null(s.store->heads->next);
}

/* Returns the rows that have anything in the stored heads. Each segment has to have these. */
static size_t count_stored_heads(void)
{
	_Alignas(CODE_ALIGN) uint8_t plane[64 * CODE_MAX_HEAD];
	const struct heads *heads = s.store->heads;
	struct gallery_record gallery;
	struct segment segment;
	struct db_txn txn;
	size_t n = 0;

	assert_int_equal(db_begin_read(s.db, &txn), 0);
	assert_int_equal(catalog_find(&txn, "g", &gallery), 0);
	for (uint64_t row = 0; segment_at_or_after(&txn, &gallery, row, &segment);
	     row = segment.head.last_row + 1) {
		assert_true(heads_store_read(&txn, heads, &gallery, &segment, plane));
		n += count_in_plane(plane, code_head_bytes(64, heads->axes.n));
	}
	db_abort(&txn);
	return n;
}

static void restart(void)
{
	test_store_close(&s);
	test_store_open(&s, 64 << 20);
}

/* The first search after a start has all heads, although it computes none. */
static void are_stored(void **state)
{
	(void)state;
	check("g", 0, true);
	change("g", 3, false);
	test_maintain(&s);
	assert_int_equal(count_stored_heads(), PEOPLE / 64 * 64 - 1);
	change("g", 70, false);
	assert_int_equal(count_stored_heads(), PEOPLE / 64 * 64 - 2);
	restart();
	check("g", 0, false);
	assert_int_equal(count_heads(), PEOPLE / 64 * 64 - 2);
	assert_false(s.store->heads->has_unsaved);
	for (size_t i = 0; i < 200; i++)
		check("g", i, false);
	test_check(&s, 0);
}

static void damaged_ones_are_replaced(void **state)
{
	const struct record_key key = plane_key(1, 64, PLANE_HEADS, 63);
	struct bytes value;
	struct db_txn txn;

	(void)state;
	check("g", 0, true);
	test_maintain(&s);
	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_bytes(&key), &value));
	memset(segment_rewrite(&txn, key, value.len) + 100, 0, value.len - 100);
	assert_int_equal(db_commit(&txn), 0);
	restart();
	for (size_t i = 0; i < 64; i += 2)
		check("g", i, false);
	assert_int_equal(count_heads(), PEOPLE / 64 * 64 - 64);
	gallery_keep_heads(s.store, &never);
	test_maintain(&s);
	assert_int_equal(count_stored_heads(), PEOPLE / 64 * 64);
}

static void invert_rows(void)
{
	const struct record_key key = plane_key(1, 64, PLANE_ROWS, 0);
	struct bytes value;
	struct db_txn txn;
	uint8_t *rows;

	assert_int_equal(db_begin_write(s.db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_bytes(&key), &value));
	rows = segment_rewrite(&txn, key, value.len);
	for (size_t i = 0; rows && i < value.len; i++)
		rows[i] ^= UINT8_MAX;
	assert_int_equal(db_commit(&txn), 0);
}

/* The error of a disk may pass. */
static void are_not_made_of_lost_rows(void **state)
{
	(void)state;
	check("g", 0, false);
	invert_rows();
	gallery_keep_heads(s.store, &never);
	test_maintain(&s);
	invert_rows();
	restart();
	check("g", 0, false);
	assert_int_equal(count_heads(), PEOPLE / 64 * 64 - 64);
}

static void scrub(void)
{
	for (bool more = true; more;)
		assert_int_equal(db_scrub(s.db, &more), 0);
}

/* With few axes, a block is short enough for a leaf, which the scrub would spare. */
static void erased_ones_leave_the_file(void **state)
{
	const struct record_key key = plane_key(2, 64, PLANE_HEADS, 63);
	uint8_t before[128];
	struct bytes value;
	struct db_txn txn;

	(void)state;
	for (size_t i = 0; i < PEOPLE; i++) {
		memset(templates[i] + FEW_USED, 0, (USED - FEW_USED) * sizeof(float));
		assert_int_equal(score_normalise(templates[i], STORE_DIM), 0);
	}
	memset(templates[0], 0, sizeof(templates[0]));
	templates[0][USED] = 1;
	fill("h", PEOPLE);
	check("h", 0, true);
	test_maintain(&s);
	scrub();
	assert_in_range(code_head_bytes(64, s.store->heads->axes.n), 1, 1900);
	assert_int_equal(db_begin_read(s.db, &txn), 0);
	assert_true(db_get(&txn, DB_SEGMENTS, key_bytes(&key), &value));
	memcpy(before, value.data + 100, sizeof(before));
	db_abort(&txn);
	assert_true(test_file_has(s.db, (struct bytes){before, sizeof(before)}));
	change("h", 7, false);
	scrub();
	assert_false(test_file_has(s.db, (struct bytes){before, sizeof(before)}));
}

static void *keep(void *stop)
{
	while (!atomic_load((atomic_bool *)stop))
		gallery_keep_heads(s.store, stop);
	return NULL;
}

static void are_kept_beside_changes(void **state)
{
	atomic_bool stop = false;
	uint64_t random = 2;
	pthread_t keeper;

	(void)state;
	assert_int_equal(pthread_create(&keeper, NULL, keep, &stop), 0);
	for (size_t step = 0; step < 1500; step++) {
		const size_t person = test_random(&random) % PEOPLE;

		change("g", person, !is_there[person]);
		if (step % 20 == 0)
			test_maintain(&s);
		check("g", person, step % 7 == 0);
	}
	stop = true;
	assert_int_equal(pthread_join(keeper, NULL), 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(are_made_when_asked_for, setup, teardown),
		cmocka_unit_test_setup_teardown(leave_with_their_templates, setup, teardown),
		cmocka_unit_test_setup_teardown(leave_with_their_gallery, setup, teardown),
		cmocka_unit_test_setup_teardown(are_stored, setup, teardown),
		cmocka_unit_test_setup_teardown(damaged_ones_are_replaced, setup, teardown),
		cmocka_unit_test_setup_teardown(are_not_made_of_lost_rows, setup, teardown),
		cmocka_unit_test_setup_teardown(erased_ones_leave_the_file, setup, teardown),
		cmocka_unit_test_setup_teardown(are_kept_beside_changes, setup, teardown),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("gallery heads", tests, NULL, NULL);
}
