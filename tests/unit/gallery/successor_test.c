/*
 * One model takes the place of another: it is staged, decides, and is the only one at last, while
 * people come and go. The store is closed and opened after every step, and another one follows.
 */
#include "store.h"

#include "store/gallery/records/record.h"

#define MAP    (64 << 20)
#define PEOPLE 100
#define NOW_MS 1000

/* Who is enrolled under which models: every person looks different to each. */
struct life {
	struct test_store s, follower;
	struct pack packs[3];
	unsigned first, second; /* of them */
	unsigned steps;
};

static void face(const struct life *life, unsigned pack, unsigned n, float *v)
{
	uint64_t seed = 1000 * pack + n;

	test_vector(&seed, v, life->packs[pack].dim);
}

static void open_store(struct life *life, struct test_store *s)
{
	const bool swapped = life->steps % 2;

	s->pack = life->packs[swapped ? life->second : life->first];
	test_store_open(s, MAP);
	gallery_store_set_staged(s->store, &life->packs[swapped ? life->first : life->second]);
}

/* Either pack may be the one that is named first. */
static void reopen(struct life *life)
{
	life->steps++;
	test_store_close(&life->s);
	open_store(life, &life->s);
	test_catch_up(&life->s, &life->follower);
	test_maintain(&life->follower);
	test_store_close(&life->follower);
	open_store(life, &life->follower);
	test_check(&life->s, 0);
	test_check(&life->follower, 0);
}

static void life_open(struct life *life, unsigned dim)
{
	*life = (struct life){.second = 1};
	test_store_init(&life->s, MAP);
	for (unsigned i = 0; i < 3; i++) {
		life->packs[i] = life->s.pack;
		life->packs[i].digest[0] += (uint8_t)i;
	}
	life->packs[1].dim = dim;
	test_store_copy(&life->s, &life->follower, MAP);
	test_create_gallery(&life->s, "g");
	reopen(life);
}

static void life_close(struct life *life)
{
	test_store_deinit(&life->follower);
	test_store_deinit(&life->s);
}

static int change_person(struct life *life, enum gallery_change_kind kind, const char *gallery,
			 unsigned n, unsigned pack)
{
	char subject[32];
	float v[STORE_DIM];
	struct gallery_change change = {.kind = kind,
					.gallery = gallery,
					.subject = subject,
					.encounter = {.id = "e",
						      .expires_ms = GALLERY_NEVER,
						      .recognisability = (float)(pack + 1) / 4},
					.embedding = v,
					.dim = life->packs[pack].dim,
					.digest = life->packs[pack].digest,
					.to = {"h", subject},
					.now_ms = NOW_MS};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "subject-%u", n);
	face(life, pack, n, v);
	return test_apply(&life->s, &change, &outcome);
}

static int change_models(struct life *life, enum gallery_change_kind kind, const uint8_t *digest)
{
	const struct gallery_change change = {.kind = kind, .digest = digest, .now_ms = NOW_MS};
	struct gallery_outcome outcome;

	return test_apply(&life->s, &change, &outcome);
}

static int drop(struct life *life, unsigned pack)
{
	return change_models(life, GALLERY_DROP_MODEL, life->packs[pack].digest);
}

static void assert_in_use(struct test_store *s, const struct pack *expected)
{
	uint8_t digest[PACK_SHA256_LEN];
	struct gallery_snapshot *snapshot;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_serving_model(snapshot, digest), 0);
	gallery_snapshot_close(snapshot);
	assert_memory_equal(digest, expected->digest, sizeof(digest));
}

static struct gallery_info find(struct test_store *s, const char *gallery)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, gallery, &info), 0);
	gallery_snapshot_close(snapshot);
	return info;
}

static void assert_known(const struct life *life, struct test_store *s, const char *gallery,
			 unsigned n, unsigned pack)
{
	const struct gallery_info info = find(s, gallery);
	struct gallery_snapshot *snapshot;
	struct gallery_candidate best;
	float v[STORE_DIM];
	struct gallery_search search = {.probe = v,
					.dim = life->packs[pack].dim,
					.threshold = 0.99f,
					.max_candidates = 2,
					.now_ms = NOW_MS,
					.bulk = n % 2},
			      *list = &search;
	struct arena arena;
	char subject[32];
	uint64_t compared;

	snprintf(subject, sizeof(subject), "subject-%u", n);
	face(life, pack, n, v);
	arena_init(&arena, 1 << 20);
	search.arena = &arena;
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_verify(snapshot, &info, subject, &any_reference, v, NOW_MS, &best,
					&compared),
			 0);
	assert_float_equal(best.score, 1, 1e-5);
	assert_float_equal(best.recognisability, (float)(pack + 1) / 4, 1e-4);
	gallery_identify(snapshot, &info, &list, 1, NULL);
	assert_int_equal(search.error, 0);
	assert_int_equal(search.result.n, 1);
	assert_string_equal(search.result.candidates[0].subject, subject);
	assert_float_equal(search.result.candidates[0].recognisability, (float)(pack + 1) / 4,
			   1e-4);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

/* Nothing is left of a set of templates. */
static void assert_erased(struct test_store *s, uint32_t set)
{
	static const enum db_table tables[] = {DB_TAIL, DB_SEGMENTS};
	const struct record_key key = row_key(set, 0);
	struct db_each each;
	struct db_txn txn;

	test_maintain(s);
	assert_int_equal(db_begin_read(s->db, &txn), 0);
	for (size_t i = 0; i < 2; i++) {
		db_each_open(&txn, tables[i], key_bytes(&key), sizeof(set), &each);
		assert_false(db_each_next(&each));
		db_each_close(&each);
	}
	db_abort(&txn);
}

/* The second model is staged for all but one, decides, and is the only one. */
static void succeed(struct life *life)
{
	const unsigned first = life->first, second = life->second, other = 3 - first - second;
	const uint32_t set = find(&life->s, "g").set;

	assert_int_equal(change_models(life, GALLERY_STAGE_MODEL, NULL), 0);
	reopen(life);
	for (unsigned n = 1; n < PEOPLE; n++)
		assert_int_equal(change_person(life, GALLERY_STAGE, "g", n, second), 0);
	assert_int_equal(drop(life, first), BM_ENOTSERVES);
	reopen(life);
	assert_int_equal(change_models(life, GALLERY_CUT_OVER, NULL), 0);
	reopen(life);
	assert_int_equal(drop(life, second), BM_ESERVES);
	assert_int_equal(drop(life, other), BM_EMODEL);
	assert_int_equal(drop(life, first), BM_ECOVERAGE);
	assert_in_use(&life->s, &life->packs[first]);
	assert_known(life, &life->s, "g", 7, first);
	assert_int_equal(change_person(life, GALLERY_STAGE, "g", 0, second), 0);
	assert_int_equal(drop(life, first), 0);
	assert_known(life, &life->s, "g", 7, second);
	reopen(life);
	assert_in_use(&life->s, &life->packs[second]);
	assert_in_use(&life->follower, &life->packs[second]);
	for (unsigned n = 0; n < PEOPLE; n++) {
		assert_known(life, &life->s, "g", n, second);
		assert_known(life, &life->follower, "g", n, second);
	}
	assert_erased(&life->s, set);
	assert_erased(&life->follower, set);
	assert_int_equal(drop(life, second), BM_ENOTSTAGED);
	life->first = second;
	life->second = other;
	reopen(life);
}

/* Everything is done with the templates of the model in use. */
static void go_on(struct life *life)
{
	const unsigned first = life->first;
	struct gallery_outcome outcome;
	struct gallery_change image = {.kind = GALLERY_KEEP_IMAGE,
				       .gallery = "g",
				       .subject = "subject-4",
				       .encounter = {.id = "e"},
				       .image = bytes_of_text("picture"),
				       .now_ms = NOW_MS};

	/* Also where one of the other model is as long. */
	assert_int_equal(change_person(life, GALLERY_PUT, "g", PEOPLE, life->second), BM_EMODEL);
	assert_int_equal(change_person(life, GALLERY_REPLACE, "g", 1, life->second), BM_EMODEL);
	assert_int_equal(change_person(life, GALLERY_REPLACE, "g", 1, first), 0);
	assert_int_equal(change_person(life, GALLERY_REVISE, "g", 2, first), 0);
	/* Nor is the picture of the last time kept. */
	assert_int_equal(change_person(life, GALLERY_REPLACE, "g", 4, first), 0);
	assert_int_equal(test_apply(&life->s, &image, &outcome), 0);
	test_create_gallery(&life->s, "h");
	assert_memory_equal(find(&life->s, "h").digest, life->packs[first].digest, PACK_SHA256_LEN);
	assert_int_equal(change_person(life, GALLERY_COPY, "g", 3, first), 0);
	assert_int_equal(change_person(life, GALLERY_COPY, "g", 4, first), 0);
	reopen(life);
	for (unsigned n = 1; n < 5; n++)
		assert_known(life, &life->follower, "g", n, first);
	assert_known(life, &life->follower, "h", 3, first);
	assert_known(life, &life->follower, "h", 4, first);
	for (unsigned n = 3; n < 5; n++)
		assert_int_equal(change_person(life, GALLERY_DELETE_SUBJECT, "h", n, first), 0);
	assert_int_equal(change_person(life, GALLERY_DROP, "h", 0, first), 0);
	reopen(life);
}

/* An empty store goes on with the model that it used last, as long as its pack is there. */
static void empty(struct life *life)
{
	const unsigned first = life->first;

	for (unsigned n = 0; n < PEOPLE; n++)
		assert_int_equal(change_person(life, GALLERY_DELETE_SUBJECT, "g", n, first), 0);
	assert_int_equal(change_person(life, GALLERY_DROP, "g", 0, first), 0);
	for (unsigned i = 0; i < 2; i++) {
		reopen(life);
		assert_in_use(&life->s, &life->packs[first]);
		assert_in_use(&life->follower, &life->packs[first]);
	}
	life->first = (first + 1) % 3;
	life->second = (first + 2) % 3;
	reopen(life);
	assert_in_use(&life->s, &life->s.pack);
}

static void live(unsigned dim)
{
	struct life life;

	life_open(&life, dim);
	for (unsigned n = 0; n < PEOPLE; n++)
		assert_int_equal(change_person(&life, GALLERY_PUT, "g", n, 0), 0);
	reopen(&life);
	succeed(&life);
	go_on(&life);
	test_store_generations(&life.s, 2);
	test_store_generations(&life.follower, 2);
	assert_int_equal(change_person(&life, GALLERY_ROTATE, "g", 0, 0), 0);
	reopen(&life);
	/* A third one, and the first once more. */
	succeed(&life);
	go_on(&life);
	succeed(&life);
	go_on(&life);
	assert_int_equal(life.first, 0);
	empty(&life);
	life_close(&life);
}

static void test_of_equal_dimension(void **state)
{
	(void)state;
	live(STORE_DIM);
}

static void test_of_another_dimension(void **state)
{
	(void)state;
	live(STORE_DIM / 2);
}

/* The templates of who was deleted since are lost, and a store that is behind has the people. */
static void test_follower_that_is_behind(void **state)
{
	struct life life;

	(void)state;
	life_open(&life, STORE_DIM);
	for (unsigned n = 0; n < PEOPLE; n++)
		assert_int_equal(change_person(&life, GALLERY_PUT, "g", n, 0), 0);
	test_catch_up(&life.s, &life.follower);
	assert_int_equal(change_models(&life, GALLERY_STAGE_MODEL, NULL), 0);
	for (unsigned n = 0; n < PEOPLE; n++)
		assert_int_equal(change_person(&life, GALLERY_STAGE, "g", n, 1), 0);
	assert_int_equal(change_models(&life, GALLERY_CUT_OVER, NULL), 0);
	assert_int_equal(drop(&life, 0), 0);
	for (unsigned n = 0; n < PEOPLE; n += 9)
		assert_int_equal(change_person(&life, GALLERY_DELETE_SUBJECT, "g", n, 1), 0);
	reopen(&life);
	for (unsigned n = 1; n < PEOPLE; n += 9)
		assert_known(&life, &life.follower, "g", n, 1);
	assert_true(find(&life.s, "g").rows_sum == find(&life.follower, "g").rows_sum);
	life_close(&life);
}

/* Who follows the log, and has somebody whom the second model does not know, has gone astray. */
static void test_follower_that_cannot(void **state)
{
	struct changes_entry entry;
	struct changes_place head;
	struct db_txn in, out;
	struct life life;

	(void)state;
	life_open(&life, STORE_DIM);
	assert_int_equal(change_models(&life, GALLERY_STAGE_MODEL, NULL), 0);
	assert_int_equal(change_models(&life, GALLERY_CUT_OVER, NULL), 0);
	reopen(&life);
	assert_int_equal(change_person(&life, GALLERY_PUT, "g", 1, 0), 0);
	test_catch_up(&life.s, &life.follower);
	assert_int_equal(change_person(&life, GALLERY_DELETE_SUBJECT, "g", 1, 0), 0);
	assert_int_equal(drop(&life, 0), 0);
	assert_int_equal(db_begin_read(life.s.db, &in), 0);
	assert_int_equal(changes_head(&in, &head), 0);
	assert_int_equal(changes_get(&in, head.sequence, &entry), 0);
	assert_int_equal(db_begin_write(life.follower.db, &out), 0);
	/* In place of the deletion. */
	assert_int_equal(changes_raise_epoch(&out, life.follower.keys, NOW_MS), 0);
	assert_int_equal(gallery_follow(life.follower.store, &out, &entry), BM_EDIVERGED);
	db_abort(&out);
	db_abort(&in);
	life_close(&life);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_of_equal_dimension),
		cmocka_unit_test(test_of_another_dimension),
		cmocka_unit_test(test_follower_that_is_behind),
		cmocka_unit_test(test_follower_that_cannot),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("successor", tests, NULL, NULL);
}
