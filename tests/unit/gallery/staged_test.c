/*
 * Templates of a second model: made beside the first ones, compared by themselves, sealed into
 * segments, followed through the log, carried along with their encounters and erased with them.
 */
#include "store.h"

#include "store/gallery/records/subjects.h"

#include "store/gallery/records/record.h"

#define MAP       (64 << 20)
#define OTHER_DIM 32
#define SUBJECTS  150

struct pair {
	struct test_store s;
	struct pack other;
};

static int init(void **state)
{
	struct pair *p = calloc(1, sizeof(*p));

	assert_non_null(p);
	test_store_init(&p->s, MAP);
	p->other = (struct pack){
		.name = "next", .version = "2", .model = "next/2", .dim = OTHER_DIM, .digest = {9}};
	gallery_store_set_staged(p->s.store, &p->other);
	test_create_gallery(&p->s, "g");
	*state = p;
	return 0;
}

/* The vector of a person under either model. */
static void face(unsigned n, float *v, size_t dim)
{
	uint64_t seed = n + 1000 * dim;

	test_vector(&seed, v, dim);
}

static int change(struct pair *p, enum gallery_change_kind kind, unsigned n, const char *to)
{
	float v[STORE_DIM];
	char subject[32];
	struct gallery_change c = {.kind = kind,
				   .gallery = "g",
				   .subject = subject,
				   .encounter = {.id = "e",
						 .type = "t",
						 .expires_ms = GALLERY_NEVER,
						 .recognisability = 0.5f},
				   .embedding = v,
				   .dim = kind == GALLERY_STAGE ? OTHER_DIM : STORE_DIM,
				   .digest = kind == GALLERY_STAGE ? p->other.digest : store_digest,
				   .to = {"h", to},
				   .now_ms = 1000};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "subject-%u", n);
	face(n, v, c.dim);
	return test_apply(&p->s, &c, &outcome);
}

/* The template of a picture that was the reference of this row. */
static int stage_row(struct pair *p, unsigned n, uint64_t row)
{
	float v[OTHER_DIM];
	char subject[32];
	const struct gallery_change c = {.kind = GALLERY_STAGE,
					 .gallery = "g",
					 .subject = subject,
					 .encounter = {.id = "e"},
					 .embedding = v,
					 .dim = OTHER_DIM,
					 .digest = p->other.digest,
					 .row = row};
	struct gallery_outcome outcome;

	snprintf(subject, sizeof(subject), "subject-%u", n);
	face(n, v, OTHER_DIM);
	return test_apply(&p->s, &c, &outcome);
}

static int model(struct pair *p, enum gallery_change_kind kind)
{
	struct gallery_change c = {.kind = kind, .now_ms = 5};
	struct gallery_outcome outcome;

	return test_apply(&p->s, &c, &outcome);
}

/* How many encounters of a gallery have a template of the second model. */
static uint64_t staged(struct test_store *s, const char *name)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info, other;
	uint64_t n;

	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, name, &info), 0);
	n = gallery_staged(snapshot, &info, &other) ? other.encounters : 0;
	gallery_snapshot_close(snapshot);
	return n;
}

/* The score of a person against their own reference under the second model. */
static int verify(struct test_store *s, const char *name, const char *subject, unsigned n,
		  float *score)
{
	struct gallery_snapshot *snapshot;
	struct gallery_candidate best;
	struct gallery_info info, other;
	float v[OTHER_DIM];
	uint64_t compared;
	int error;

	face(n, v, OTHER_DIM);
	assert_int_equal(gallery_snapshot_open(s->store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, name, &info), 0);
	assert_true(gallery_staged(snapshot, &info, &other));
	error = gallery_verify(snapshot, &other, subject, &any_reference, v, 2000, &best,
			       &compared);
	gallery_snapshot_close(snapshot);
	*score = best.score;
	return error;
}

static void assert_matches(struct test_store *s, const char *name, const char *subject, unsigned n)
{
	float score;

	assert_int_equal(verify(s, name, subject, n, &score), 0);
	assert_true(score > 0.999f);
}

static void stage_all(struct pair *p)
{
	for (unsigned n = 0; n < SUBJECTS; n++)
		assert_int_equal(change(p, GALLERY_PUT, n, NULL), 0);
	assert_int_equal(change(p, GALLERY_STAGE, 0, NULL), BM_ENOTSTAGED);
	assert_int_equal(model(p, GALLERY_DROP_MODEL), BM_ENOTSTAGED);
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), BM_ESTAGED);
	/* In another order than they were enrolled; the last one has none. */
	for (unsigned n = SUBJECTS - 1; n-- > 0;)
		assert_int_equal(change(p, GALLERY_STAGE, n, NULL), 0);
	test_maintain(&p->s);
}

static void test_beside_the_first(void **state)
{
	struct pair *p = *state;
	float score;

	stage_all(p);
	assert_int_equal(staged(&p->s, "g"), SUBJECTS - 1);
	assert_int_equal(change(p, GALLERY_STAGE, 7, NULL), BM_EEXISTS);
	assert_matches(&p->s, "g", "subject-7", 7);
	assert_matches(&p->s, "g", "subject-148", 148);
	assert_int_equal(verify(&p->s, "g", "subject-7", 8, &score), 0);
	assert_true(score < 0.9f);
	assert_int_equal(verify(&p->s, "g", "subject-149", 149, &score), BM_ENOREFERENCE);
	test_check(&p->s, 0);
	/* Of another pack than the one that is staged. */
	p->other.digest[0]++;
	assert_int_equal(change(p, GALLERY_STAGE, 149, NULL), BM_EMODEL);
	p->other.digest[0]--;
	/* They are there again after a start. */
	test_store_close(&p->s);
	test_store_open(&p->s, MAP);
	gallery_store_set_staged(p->s.store, &p->other);
	assert_matches(&p->s, "g", "subject-7", 7);
}

/* Nodes tell by the sum of rows that they search the same ones: templates of two models are not. */
static void test_sum_of_rows(void **state)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info, other;
	struct pair *p = *state;

	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	for (unsigned n = 0; n < 3; n++) {
		assert_int_equal(change(p, GALLERY_PUT, n, NULL), 0);
		assert_int_equal(change(p, GALLERY_STAGE, n, NULL), 0);
	}
	assert_int_equal(gallery_snapshot_open(p->s.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "g", &info), 0);
	assert_true(gallery_staged(snapshot, &info, &other));
	gallery_snapshot_close(snapshot);
	assert_true(other.rows_sum != info.rows_sum);
}

static void test_with_their_encounters(void **state)
{
	struct pair *p = *state;
	float score;

	stage_all(p);
	test_create_gallery(&p->s, "h");
	assert_int_equal(change(p, GALLERY_REVISE, 1, NULL), 0);
	assert_matches(&p->s, "g", "subject-1", 1);
	assert_int_equal(change(p, GALLERY_MOVE, 2, "moved"), 0);
	assert_matches(&p->s, "h", "moved", 2);
	assert_int_equal(change(p, GALLERY_COPY, 3, "copied"), 0);
	assert_matches(&p->s, "h", "copied", 3);
	assert_matches(&p->s, "g", "subject-3", 3);
	assert_int_equal(staged(&p->s, "h"), 2);
	assert_int_equal(change(p, GALLERY_REPLACE, 4, NULL), 0);
	assert_int_equal(verify(&p->s, "g", "subject-4", 4, &score), BM_ENOREFERENCE);
	assert_int_equal(change(p, GALLERY_DELETE_SUBJECT, 5, NULL), 0);
	assert_int_equal(staged(&p->s, "g"), SUBJECTS - 1 - 3);
	assert_int_equal(change(p, GALLERY_ROTATE, 0, NULL), BM_ESTAGED);
	test_maintain(&p->s);
	test_check(&p->s, 0);
}

/* While somebody looks at a picture, the reference may get another one. */
static void test_of_a_former_picture(void **state)
{
	struct pair *p = *state;

	for (unsigned n = 0; n < 3; n++)
		assert_int_equal(change(p, GALLERY_PUT, n, NULL), 0);
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	assert_int_equal(change(p, GALLERY_REPLACE, 0, NULL), 0);
	assert_int_equal(stage_row(p, 0, 1), BM_ENOENCOUNTER);
	assert_int_equal(stage_row(p, 0, 4), 0);
	assert_int_equal(change(p, GALLERY_DELETE_SUBJECT, 1, NULL), 0);
	assert_int_equal(change(p, GALLERY_PUT, 1, NULL), 0);
	assert_int_equal(stage_row(p, 1, 2), BM_ENOENCOUNTER);
	assert_int_equal(stage_row(p, 1, 5), 0);
	assert_int_equal(stage_row(p, 2, 3), 0);
}

/* Which pack is whose first one differs between nodes, and an empty store has no other sign. */
static void test_in_an_empty_store(void **state)
{
	struct pair *p = *state;
	struct gallery_change c = {.kind = GALLERY_DROP, .gallery = "g"};
	struct gallery_snapshot *snapshot;
	struct gallery_info info, other;
	struct gallery_outcome outcome;
	struct test_store follower;

	assert_int_equal(test_apply(&p->s, &c, &outcome), 0);
	test_store_copy(&p->s, &follower, MAP);
	test_store_close(&follower);
	follower.pack = p->other;
	test_store_open(&follower, MAP);
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	test_catch_up(&p->s, &follower);
	c.kind = GALLERY_CREATE;
	assert_int_equal(test_apply(&follower, &c, &outcome), BM_ENOPACK);
	gallery_store_set_staged(follower.store, &p->s.pack);
	test_create_gallery(&follower, "new");
	assert_int_equal(gallery_snapshot_open(follower.store, &snapshot), 0);
	assert_int_equal(gallery_find(snapshot, "new", &info), 0);
	assert_true(gallery_staged(snapshot, &info, &other));
	assert_memory_equal(info.digest, p->s.pack.digest, PACK_SHA256_LEN);
	assert_memory_equal(other.digest, p->other.digest, PACK_SHA256_LEN);
	gallery_snapshot_close(snapshot);
	test_catch_up(&follower, &p->s);
	test_store_deinit(&follower);
}

static uint64_t entries(struct test_store *s, enum db_table table)
{
	struct db_txn txn;
	uint64_t n;

	assert_int_equal(db_begin_read(s->db, &txn), 0);
	n = db_count(&txn, table);
	db_abort(&txn);
	return n;
}

static void test_dropped(void **state)
{
	struct pair *p = *state;
	struct gallery_snapshot *snapshot;
	struct gallery_models models;
	uint64_t segments, tail;

	for (unsigned n = 0; n < SUBJECTS; n++)
		assert_int_equal(change(p, GALLERY_PUT, n, NULL), 0);
	test_maintain(&p->s);
	segments = entries(&p->s, DB_SEGMENTS);
	tail = entries(&p->s, DB_TAIL);
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	for (unsigned n = 0; n < SUBJECTS; n++)
		assert_int_equal(change(p, GALLERY_STAGE, n, NULL), 0);
	test_maintain(&p->s);
	assert_true(entries(&p->s, DB_SEGMENTS) > segments);
	assert_int_equal(model(p, GALLERY_ROLL_BACK), BM_ENOTSERVES);
	assert_int_equal(model(p, GALLERY_CUT_OVER), 0);
	assert_int_equal(model(p, GALLERY_CUT_OVER), BM_ESERVES);
	/* What decides is not dropped. */
	assert_int_equal(model(p, GALLERY_DROP_MODEL), BM_ESERVES);
	assert_int_equal(staged(&p->s, "g"), SUBJECTS);
	assert_int_equal(model(p, GALLERY_ROLL_BACK), 0);
	assert_int_equal(model(p, GALLERY_DROP_MODEL), 0);
	assert_int_equal(gallery_snapshot_open(p->s.store, &snapshot), 0);
	assert_int_equal(gallery_models(snapshot, &models), 0);
	gallery_snapshot_close(snapshot);
	assert_int_equal(models.state, GALLERY_ONE_MODEL);
	test_maintain(&p->s);
	assert_int_equal(entries(&p->s, DB_SEGMENTS), segments);
	assert_int_equal(entries(&p->s, DB_TAIL), tail);
	test_check(&p->s, 0);
	/* Another one begins with nothing, whatever the encounters had of the last. */
	p->other.digest[0]++;
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	assert_int_equal(staged(&p->s, "g"), 0);
	assert_int_equal(change(p, GALLERY_STAGE, 7, NULL), 0);
	assert_matches(&p->s, "g", "subject-7", 7);
	test_check(&p->s, 0);
}

/* An encounter that has lost its staged template, which is still there. */
static void test_lost_is_found(void **state)
{
	struct pair *p = *state;
	struct subject subject;
	struct db_each each;
	struct db_txn txn;

	stage_all(p);
	assert_int_equal(change(p, GALLERY_DELETE_SUBJECT, SUBJECTS - 1, NULL), 0);
	assert_int_equal(db_begin_write(p->s.db, &txn), 0);
	db_each_open_all(&txn, DB_SUBJECTS, &each);
	assert_true(db_each_next(&each));
	assert_int_equal(subject_read(&txn, 1, each.key.data + 4, &subject), 0);
	db_each_close(&each);
	assert_true(subject.encounters[0].other_row);
	subject.encounters[0].other_row = subject.encounters[0].other_set = 0;
	assert_int_equal(subject_write(p->s.store, &txn, 1, &subject, NULL), 0);
	assert_int_equal(db_commit(&txn), 0);
	test_check(&p->s, 1);
}

static void test_followed(void **state)
{
	struct pair *p = *state;
	struct test_store follower;

	test_store_copy(&p->s, &follower, MAP);
	stage_all(p);
	test_create_gallery(&p->s, "h");
	assert_int_equal(change(p, GALLERY_REVISE, 1, NULL), 0);
	assert_int_equal(change(p, GALLERY_MOVE, 2, "moved"), 0);
	assert_int_equal(change(p, GALLERY_DELETE_SUBJECT, 3, NULL), 0);
	assert_int_equal(change(p, GALLERY_DELETE_SUBJECT, 0, NULL), 0);
	/* It has no pack of the second model, and keeps its templates all the same. */
	test_catch_up(&p->s, &follower);
	test_maintain(&follower);
	assert_int_equal(staged(&follower, "g"), staged(&p->s, "g"));
	gallery_store_set_staged(follower.store, &p->other);
	assert_matches(&follower, "g", "subject-1", 1);
	assert_matches(&follower, "h", "moved", 2);
	test_check(&follower, 0);
	assert_int_equal(model(p, GALLERY_CUT_OVER), 0);
	assert_int_equal(model(p, GALLERY_ROLL_BACK), 0);
	assert_int_equal(model(p, GALLERY_DROP_MODEL), 0);
	test_catch_up(&p->s, &follower);
	test_maintain(&follower);
	test_check(&follower, 0);
	test_store_deinit(&follower);
}

static void test_from_kept_pictures(void **state)
{
	struct pair *p = *state;
	struct gallery_place_in_images place = {0};
	struct gallery_snapshot *snapshot;
	struct gallery_unstaged next;
	struct gallery_outcome outcome;
	struct gallery_change keep = {.kind = GALLERY_KEEP_IMAGE,
				      .gallery = "g",
				      .encounter = {.id = "e"},
				      .image = bytes_of_text("picture"),
				      .now_ms = 1};
	char subject[32];
	struct arena arena;
	unsigned n = 0;
	int error;

	for (unsigned i = 0; i < 6; i++) {
		assert_int_equal(change(p, GALLERY_PUT, i, NULL), 0);
		snprintf(subject, sizeof(subject), "subject-%u", i);
		keep.subject = subject;
		if (i % 2)
			assert_int_equal(test_apply(&p->s, &keep, &outcome), 0);
	}
	assert_int_equal(model(p, GALLERY_STAGE_MODEL), 0);
	assert_int_equal(change(p, GALLERY_STAGE, 3, NULL), 0);
	arena_init(&arena, 1 << 20);
	assert_int_equal(gallery_snapshot_open(p->s.store, &snapshot), 0);
	while (!(error = gallery_next_unstaged(snapshot, &place, &arena, &next))) {
		assert_int_equal(next.picture.len, 7);
		assert_true((!strcmp(next.subject, "subject-1") && next.row == 2) ||
			    (!strcmp(next.subject, "subject-5") && next.row == 6));
		n++;
	}
	gallery_snapshot_close(snapshot);
	assert_int_equal(error, BM_ENOIMAGE);
	assert_int_equal(n, 2);
	for (unsigned i = 0; i < 6; i++)
		assert_int_equal(change(p, GALLERY_STAGE, i, NULL), i == 3 ? BM_EEXISTS : 0);
	/* Where all have one, no picture is looked at. */
	place.len = 0;
	assert_int_equal(gallery_snapshot_open(p->s.store, &snapshot), 0);
	assert_int_equal(gallery_next_unstaged(snapshot, &place, &arena, &next), BM_ENOIMAGE);
	assert_int_equal(place.len, 0);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

#define TEST(function) STORE_TEST(function, init)

int main(void)
{
	const struct CMUnitTest tests[] = {
		TEST(test_beside_the_first),
		TEST(test_with_their_encounters),
		TEST(test_of_a_former_picture),
		TEST(test_in_an_empty_store),
		TEST(test_dropped),
		TEST(test_followed),
		TEST(test_lost_is_found),
		TEST(test_from_kept_pictures),
		TEST(test_sum_of_rows),
	};

	if (score_init(NULL))
		return 1;
	return cmocka_run_group_tests_name("staged", tests, NULL, NULL);
}
