/*
 * A gallery moves to another generation of the key while it is used: every score,
 * search, write and deletion is right at every step, a store that is opened
 * again goes on, and in the end nothing is left under the old rotation.
 */
#include "store.h"

#include <math.h>
#include <string.h>

#include "store/gallery/faces.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/segments/narrow.h"
#include "store/gallery/templates/rotation.h"

/* Four segments of 64 rows, some of them deleted, and a tail. */
#define PEOPLE 300
/* Of a float32 that was turned back and forth. */
#define SAME 2e-6f

struct people {
	struct test_store s;
	float faces[PEOPLE + 64][STORE_DIM];
	bool there[PEOPLE + 64];
	int n;
};

static void person_name(int i, char out[16])
{
	snprintf(out, 16, "p%d", i);
}

static float person_measure(int i)
{
	return (float)(i % 10) / 10;
}

static void enrol(struct people *p)
{
	struct gallery_change change = {
		.kind = GALLERY_PUT,
		.gallery = "g",
		.encounter = {.expires_ms = GALLERY_NEVER, .recognisability = person_measure(p->n)},
		.embedding = p->faces[p->n],
		.dim = STORE_DIM,
		.digest = store_digest};
	struct gallery_outcome outcome;
	char name[16];

	person_name(p->n, name);
	change.subject = name;
	assert_int_equal(test_apply(&p->s, &change, &outcome), 0);
	p->there[p->n++] = true;
}

static void leave(struct people *p, int i)
{
	struct gallery_change change = {.kind = GALLERY_DELETE_SUBJECT, .gallery = "g"};
	struct gallery_outcome outcome;
	char name[16];

	person_name(i, name);
	change.subject = name;
	assert_int_equal(test_apply(&p->s, &change, &outcome), 0);
	p->there[i] = false;
}

static int rotate(struct people *p)
{
	struct gallery_change change = {.kind = GALLERY_ROTATE, .gallery = "g"};
	struct gallery_outcome outcome;

	return test_apply(&p->s, &change, &outcome);
}

/* A key file of so many generations, the last one of this byte. */
static void write_key(struct people *p, const char *name, size_t n, uint8_t last, char path[128])
{
	uint8_t keys[4][KEYS_MASTER_LEN];

	for (size_t i = 0; i < n; i++)
		memset(keys[i], i + 1 < n ? (int)(7 + i) : last, KEYS_MASTER_LEN);
	test_store_path(&p->s, name, path);
	assert_int_equal(file_write_new(path, keys, n * KEYS_MASTER_LEN, 0600), 0);
}

static int init(void **state)
{
	struct people *p = calloc(1, sizeof(*p));
	uint64_t random = 11;
	char path[128];

	assert_non_null(p);
	test_store_init(&p->s, 1 << 25);
	test_create_gallery(&p->s, "g");
	for (int i = 0; i < PEOPLE + 64; i++)
		test_vector(&random, p->faces[i], STORE_DIM);
	for (int i = 0; i < PEOPLE; i++)
		enrol(p);
	for (int i = 0; i < PEOPLE; i += 7)
		leave(p, i);
	test_maintain(&p->s);
	write_key(p, "two", 2, 8, path);
	test_store_add_keys(&p->s, path);
	*state = p;
	return 0;
}

static void assert_verified(struct people *p, struct gallery_snapshot *snapshot,
			    const struct gallery_info *info, int i)
{
	struct gallery_candidate best;
	uint64_t compared;
	char name[16];
	int other = (i + 1) % p->n, error;

	person_name(i, name);
	error = gallery_verify(snapshot, info, name, &any_reference, p->faces[other], 0, &best,
			       &compared);
	assert_int_equal(error, p->there[i] ? 0 : BM_ENOREFERENCE);
	if (error)
		return;
	assert_float_equal(best.score, score_dot(p->faces[i], p->faces[other], STORE_DIM), SAME);
	assert_float_equal(best.recognisability, person_measure(i), 1e-4);
}

/* Finds who is there, alone, by their own face. */
static void assert_identified(struct people *p, struct gallery_snapshot *snapshot,
			      const struct gallery_info *info, int i)
{
	struct gallery_search search = {.probe = p->faces[i],
					.dim = STORE_DIM,
					.threshold = 0.999f,
					.max_candidates = 5},
			      *list = &search;
	struct arena arena;
	char name[16];

	arena_init(&arena, 1 << 20);
	search.arena = &arena;
	gallery_identify(snapshot, info, &list, 1, NULL);
	assert_int_equal(search.error, 0);
	assert_int_equal(search.result.n, p->there[i]);
	person_name(i, name);
	if (search.result.n)
		assert_string_equal(search.result.candidates[0].subject, name);
	assert_int_equal(search.result.compared, info->encounters);
	arena_deinit(&arena);
}

/* Some references from a row on, of either generation, find themselves by what is stored. */
static void assert_references_found(struct gallery_snapshot *snapshot,
				    const struct gallery_info *info, uint64_t row)
{
	struct gallery_reference found[GALLERY_MAX_SEARCHES];
	struct arena arena;
	size_t n;

	arena_init(&arena, 1 << 24);
	assert_int_equal(gallery_references_from(snapshot, info, row, 0, &arena, found,
						 GALLERY_MAX_SEARCHES, &n),
			 0);
	for (size_t i = 0; i < n; i++) {
		struct gallery_search search = {.probe = found[i].embedding,
						.from_reference = found[i].row,
						.dim = STORE_DIM,
						.threshold = 0.999f,
						.max_candidates = 5,
						.bulk = true,
						.arena = &arena},
				      *list = &search;

		gallery_identify(snapshot, info, &list, 1, NULL);
		assert_int_equal(search.error, 0);
		assert_int_equal(search.result.n, 1);
		assert_string_equal(search.result.candidates[0].subject, found[i].subject);
	}
	arena_deinit(&arena);
}

/* Everything is as it was; gives the rows that are still to be moved. */
static uint64_t check_all(struct people *p)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct gallery_stranger strangers[8];
	uint64_t rows;
	size_t n;

	assert_int_equal(gallery_snapshot_open(p->s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	for (int i = 0; i < p->n; i++)
		assert_verified(p, snapshot, &info, i);
	for (int i = 0; i < p->n; i += 5)
		assert_identified(p, snapshot, &info, i);
	assert_references_found(snapshot, &info, 0);
	assert_references_found(snapshot, &info, generation_first_row(info.key_generation));
	assert_int_equal(gallery_sample(snapshot, &info, "p1", p->faces[1], 0, 3, strangers, 8, &n),
			 0);
	for (size_t i = 0; i < n; i++)
		assert_true(strangers[i].score < 0.9f);
	assert_int_equal(gallery_rows_to_reencode(snapshot, &info, &rows), 0);
	gallery_snapshot_close(snapshot);
	test_check(&p->s, 0);
	return rows;
}

/* One step; true when there was something to do. */
static bool step(struct people *p)
{
	struct db_txn txn;
	bool more;

	assert_int_equal(db_begin_write(p->s.db, &txn), 0);
	assert_int_equal(gallery_maintain(p->s.store, &txn, &more), 0);
	assert_int_equal(db_commit(&txn), 0);
	return more;
}

static void test_every_step(void **state)
{
	struct people *p = *state;
	uint64_t left, before = check_all(p);
	int steps = 0;

	assert_int_equal(before, 0);
	assert_int_equal(rotate(p), 0);
	before = check_all(p);
	assert_true(before > 200);
	assert_int_equal(rotate(p), BM_EREENCODING);
	while (step(p)) {
		left = check_all(p);
		assert_true(left <= before);
		before = left;
		/* Somebody comes, somebody who was there leaves, of whichever generation. */
		enrol(p);
		leave(p, 7 * steps + 1);
		if (++steps == 2) {
			test_store_close(&p->s);
			test_store_open(&p->s, 1 << 25);
		}
	}
	assert_true(steps >= 4);
	assert_int_equal(check_all(p), 0);
	assert_int_equal(rotate(p), BM_EKEYNEWEST);
}

/* Rounds a template as the store does, and looks for it in either form. */
static bool file_holds(const struct test_store *s, float *template)
{
	uint8_t *data, packed[STORE_DIM * NARROW_BITS / 8];
	char path[128];
	size_t len;
	bool found;

	test_store_path(s, "store/data.mdb", path);
	assert_int_equal(file_read(path, 1 << 26, &data, &len), 0);
	narrow_round(template, 1, STORE_DIM);
	narrow_pack(template, STORE_DIM, packed);
	found = memmem(data, len, template, STORE_DIM * sizeof(float)) ||
		memmem(data, len, packed, sizeof(packed));
	free(data);
	return found;
}

static void scrub(struct test_store *s)
{
	bool more = true;

	while (more)
		assert_int_equal(db_scrub(s->db, &more), 0);
}

static void test_nothing_is_left(void **state)
{
	_Alignas(64) float old[STORE_DIM], new[STORE_DIM], turned[STORE_DIM];
	struct people *p = *state;
	struct gallery_store *store = p->s.store;

	for (int i = 1; i < PEOPLE; i += 50) {
		assert_int_equal(rotation_apply(store, 1, 0, p->faces[i], STORE_DIM, old), 0);
		assert_true(file_holds(&p->s, old) == p->there[i]);
	}
	assert_int_equal(rotate(p), 0);
	test_maintain(&p->s);
	scrub(&p->s);
	for (int i = 1; i < PEOPLE; i += 50) {
		assert_int_equal(rotation_apply(store, 1, 0, p->faces[i], STORE_DIM, old), 0);
		assert_int_equal(rotation_apply(store, 1, 1, p->faces[i], STORE_DIM, new), 0);
		narrow_round(old, 1, STORE_DIM);
		assert_int_equal(rotation_turn(store, 1, 0, 1, old, 1, STORE_DIM, turned), 0);
		assert_true(fabsf(score_dot(new, turned, STORE_DIM) - 1) < SAME);
		assert_true(score_dot(new, old, STORE_DIM) < 0.9f);
		assert_false(file_holds(&p->s, old));
		assert_true(file_holds(&p->s, turned) == p->there[i]);
	}
}

/* Without the generation that a gallery is under, or with another in its place, nothing opens. */
static void test_wrong_keys(void **state)
{
	struct people *p = *state;
	struct gallery_store *store;
	struct keys *keys;
	char path[128];

	assert_int_equal(rotate(p), 0);
	gallery_store_close(p->s.store);
	test_store_path(&p->s, "key", path);
	assert_int_equal(keys_open(path, &keys), 0);
	assert_int_equal(gallery_store_open(p->s.db, keys, &p->s.pack, &store), BM_EKEY);
	keys_close(keys);
	write_key(p, "other", 2, 99, path);
	assert_int_equal(keys_open(path, &keys), 0);
	assert_int_equal(gallery_store_open(p->s.db, keys, &p->s.pack, &store), BM_EKEY);
	keys_close(keys);
	assert_int_equal(gallery_store_open(p->s.db, p->s.keys, &p->s.pack, &p->s.store), 0);
	gallery_store_set_segment_rows(p->s.store, 64);
	check_all(p);
}

/* The first 11 encounters are under the old key, and the other 9 under the new one. */
static void test_faces_under_both_keys(void **state)
{
	struct people *p = *state;
	struct gallery_change change = {.kind = GALLERY_PUT,
					.gallery = "g",
					.subject = "many",
					.encounter.expires_ms = GALLERY_NEVER,
					.dim = STORE_DIM,
					.digest = store_digest};
	struct gallery_outcome outcome;
	struct gallery_faces faces;
	struct arena arena = {0};
	struct db_txn txn;

	for (int i = 0; i < 20; i++) {
		if (i == 11)
			assert_int_equal(rotate(p), 0);
		change.encounter.id[0] = (char)('a' + i);
		change.embedding = p->faces[i];
		assert_int_equal(test_apply(&p->s, &change, &outcome), 0);
	}
	assert_int_equal(db_begin_read(p->s.db, &txn), 0);
	assert_int_equal(gallery_faces(p->s.store, &txn, "g", "many", &arena, &faces), 0);
	assert_int_equal(faces.n, 20);
	for (size_t i = 0; i < faces.n; i++) {
		const float *put = p->faces[faces.encounters[i].id[0] - 'a'];

		assert_float_equal(score_dot(faces.templates + i * STORE_DIM, put, STORE_DIM), 1,
				   SAME);
	}
	db_abort(&txn);
	arena_deinit(&arena);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		STORE_TEST(test_every_step, init),
		STORE_TEST(test_nothing_is_left, init),
		STORE_TEST(test_wrong_keys, init),
		STORE_TEST(test_faces_under_both_keys, init),
	};

	return cmocka_run_group_tests_name("reencode", tests, NULL, NULL);
}
