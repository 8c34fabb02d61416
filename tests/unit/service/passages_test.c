/* Passages with drawn faces and a clock of the test's own. */
#include "service/endpoints/walk/questions.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>

#include "base/clock.h"

#define SECOND  CLOCK_NS_PER_SEC
#define COVERED (-1)
#define UNREAD  (-2) /* at the place of the first passage */

static const struct pack pack = {.dim = PACK_MAX_DIM};
static const struct passage_terms terms = {
	.gallery = "people", .pack = &pack, .searches = 3, .within_ns = 3 * SECOND, .link = 0.5f};

struct lane {
	struct passages passages;
	uint64_t frames;
	int64_t now_ns;
};

static int setup(void **state)
{
	*state = calloc(1, sizeof(struct lane));
	return !*state;
}

static int teardown(void **state)
{
	struct lane *lane = *state;

	for (struct passage *passage = lane->passages.first; passage; passage = passage->next)
		passage->state = PASSAGE_ANSWERED;
	passages_tidy(&lane->passages, lane->now_ns, true);
	assert_int_equal(lane->passages.n, 0);
	free(lane);
	return 0;
}

/* A frame with one person, who is an axis, at a place. NULL where there is no room. */
static struct passage *see(struct lane *lane, int person, float x)
{
	static const uint8_t hash[AUDIT_HASH_LEN];
	struct sighting face = {
		.at = {.frame = ++lane->frames,
		       .captured_ms = lane->now_ns / CLOCK_NS_PER_MS,
		       .face = {.x = x, .width = 100, .height = 100}},
		.has_template = person >= 0,
		.continues = person == UNREAD,
		.finding = person == COVERED ? BM_EUNRECOGNISABLE : 0,
	};
	const struct sightings frame = {.terms = &terms,
					.hash = hash,
					.number = lane->frames,
					.arrived_ns = lane->now_ns,
					.faces = &face,
					.n = 1};

	if (person == UNREAD)
		face.finding = BM_EFACESMALL;
	if (person >= 0)
		face.likeness.embedding[person] = 1;
	return passages_see(&lane->passages, &frame) ? NULL : face.passage;
}

static void a_covered_face_carries_a_passage_for_a_second(void **state)
{
	struct lane *lane = *state;
	struct passage *known = see(lane, 1, 0);

	for (int i = 1; i <= 2; i++) {
		lane->now_ns += SECOND / 2;
		assert_ptr_equal(see(lane, COVERED, 40 * (float)i), known);
	}
	lane->now_ns += SECOND / 2;
	assert_ptr_not_equal(see(lane, COVERED, 80), known);
	assert_int_equal(known->evidence.faces, 1);
}

static void searches_wait_for_more_faces(void **state)
{
	struct lane *lane = *state;
	struct passage *passage;
	bool is_last;

	for (int faces = 1; faces <= 9; faces++) {
		const bool is_due = passage_is_due(passage = see(lane, 1, 0), 0, false, &is_last);

		assert_int_equal(is_due, faces == 1 || faces == 3 || faces == 9);
		assert_int_equal(is_due && is_last, faces == 9);
		passage->searches += is_due;
	}
	passage = see(lane, COVERED, 500);
	assert_false(passage_is_due(passage, terms.within_ns - 1, false, &is_last));
	assert_true(passage_is_due(passage, terms.within_ns, false, &is_last) && is_last);
}

/* After a miss, and after a search that was put off, the last one waits for a good picture. */
static void an_early_search_leaves_the_last(void **state)
{
	static float weights[1];
	static const struct pack judging = {
		.dim = PACK_MAX_DIM, .recognisability = {.weights = weights, .certain = 0.9f}};
	struct lane *lane = *state;
	struct passage_evidence evidence;
	bool is_last;

	for (int is_put_off = 0; is_put_off < 2; is_put_off++) {
		struct passage *passage = see(lane, is_put_off, 0);

		passage->terms.searches = 2;
		passage->terms.pack = &judging;
		assert_true(passage_is_due(passage, 0, false, &is_last) && !is_last);
		passage_begin_search(passage, &evidence);
		if (is_put_off)
			passage_put_off_search(passage);
		passage_end_search(passage, false, 0, 0);
		passage->evidence.faces = 3;
		passage->weight = 3;
		assert_false(passage_is_due(passage, 0, false, &is_last));
		assert_true(passage_is_due(passage, terms.within_ns, false, &is_last) && is_last);
		passage->evidence.likeness.recognisability = 1;
		assert_true(passage_is_due(passage, 0, false, &is_last) && is_last);
		passage_begin_search(passage, &evidence);
		assert_int_equal(evidence.searches, is_put_off ? 1 : 2);
	}
}

static void a_name_returns_only_with_its_face(void **state)
{
	struct lane *lane = *state;
	struct passage *first = see(lane, 1, 0);

	assert_int_equal(passages_name(&lane->passages, first, "ada", 0), 0);
	first->state = PASSAGE_ANSWERED;
	lane->now_ns = 30 * SECOND;
	passages_tidy(&lane->passages, lane->now_ns, false);
	assert_int_equal(passages_name(&lane->passages, see(lane, 2, 0), "ada", lane->now_ns),
			 BM_EOTHERFITS);
	assert_int_equal(passages_name(&lane->passages, see(lane, 1, 0), "ada", lane->now_ns), 0);
}

/* Person 1 is at 0, and person 2, who looks the same, at 500. Returns the doubt about the first. */
static int see_twins(struct lane *lane, bool first, bool second, struct passage **out)
{
	static const uint8_t hash[AUDIT_HASH_LEN];
	struct sighting faces[2] = {0};
	struct sightings frame = {
		.terms = &terms, .hash = hash, .arrived_ns = lane->now_ns, .faces = faces};

	lane->frames++;
	for (int twin = !first; twin <= second; twin++, frame.n++) {
		faces[frame.n].at = (struct glimpse){
			.frame = lane->frames,
			.face = {.x = 500 * (float)twin, .width = 100, .height = 100}};
		faces[frame.n].has_template = true;
		faces[frame.n].likeness.embedding[0] = 0.8f;
		faces[frame.n].likeness.embedding[1 + twin] = 0.6f;
	}
	assert_int_equal(passages_see(&lane->passages, &frame), 0);
	*out = faces[0].passage;
	return faces[0].doubt;
}

static void a_double_of_a_named_person_never_gets_the_name(void **state)
{
	struct lane *lane = *state;
	struct passage *ann, *seen;

	assert_int_equal(see_twins(lane, true, false, &ann), 0);
	assert_int_equal(passages_name(&lane->passages, ann, "ann", 0), 0);
	ann->state = PASSAGE_ANSWERED;
	assert_int_equal(see_twins(lane, true, true, &seen), BM_EOTHERFITS);
	lane->passages.first->state = PASSAGE_ANSWERED;
	for (int frame = 1; frame <= WALK_ALONE_FRAMES; frame++)
		assert_int_equal(!see_twins(lane, true, false, &seen), frame == WALK_ALONE_FRAMES);
	assert_ptr_equal(seen, ann);
	for (int frame = 0; frame < 10; frame++) {
		lane->now_ns += SECOND / 2;
		see_twins(lane, false, true, &seen);
		assert_ptr_not_equal(seen, ann);
		assert_int_equal(passages_name(&lane->passages, seen, "ann", lane->now_ns),
				 BM_EOTHERFITS);
	}
}

/* Returns whether the next frame may leave the only person unread. */
static bool is_settled(const struct lane *lane, int64_t after_ms)
{
	const struct sightings frame = {.terms = &terms, .arrived_ns = lane->now_ns};
	struct questions questions = {0};

	questions_list(&lane->passages, &frame, lane->now_ns / CLOCK_NS_PER_MS + after_ms,
		       &questions);
	assert_int_equal(questions.lane.n_places, 1);
	return questions.lane.places[0].is_settled;
}

/* Names person 1, who is then followed unread for 0.9 seconds. */
static struct passage *follow_unread(struct lane *lane)
{
	struct passage *ann = see(lane, 1, 0);

	assert_false(is_settled(lane, 0));
	assert_int_equal(passages_name(&lane->passages, ann, "ann", 0), 0);
	ann->state = PASSAGE_ANSWERED;
	assert_false(is_settled(lane, 600));
	for (lane->now_ns = SECOND / 10; lane->now_ns < SECOND; lane->now_ns += SECOND / 10) {
		assert_true(is_settled(lane, 0));
		assert_ptr_equal(see(lane, UNREAD, 0), ann);
	}
	assert_false(is_settled(lane, 0));
	assert_int_equal(ann->evidence.faces, 1);
	return ann;
}

static void a_poor_frame_after_unread_ones_is_no_gap(void **state)
{
	struct lane *lane = *state;
	const struct passage *ann = follow_unread(lane);

	assert_ptr_equal(see(lane, COVERED, 0), ann);
	assert_false(is_settled(lane, 0));
	lane->now_ns += SECOND / 10;
	assert_ptr_equal(see(lane, 1, 0), ann);
	/* The camera's clock stands from here on. */
	for (int frame = 0; is_settled(lane, 0); frame++)
		assert_true(see(lane, UNREAD, 0) && frame < 30);
}

static void an_unread_person_may_be_hidden_for_a_second(void **state)
{
	struct lane *lane = *state;
	const struct passage *ann = follow_unread(lane);

	see(lane, 2, 500);
	lane->now_ns += 8 * SECOND / 10;
	assert_ptr_equal(see(lane, 1, 200), ann);
	see(lane, UNREAD, 200);
	see(lane, 2, 500);
	lane->now_ns += 11 * SECOND / 10;
	assert_ptr_not_equal(see(lane, 1, 200), ann);
}

static void unread_frames_of_a_stranger_bridge_no_gap(void **state)
{
	struct lane *lane = *state;
	const struct passage *ann = follow_unread(lane);

	assert_ptr_not_equal(see(lane, 2, 0), ann);
	lane->now_ns += SECOND / 10;
	assert_ptr_not_equal(see(lane, 1, 500), ann);
}

static void a_face_that_matches_an_unread_person_reopens_the_question(void **state)
{
	static const uint8_t hash[AUDIT_HASH_LEN];
	struct lane *lane = *state;
	struct sighting faces[2] = {
		{.continues = follow_unread(lane)->number, .finding = BM_EFACESMALL},
		{.has_template = true}};
	const struct sightings frame = {.terms = &terms, .hash = hash, .faces = faces, .n = 2};

	assert_false(questions_are_reopened(&lane->passages, &frame));
	faces[1].likeness.embedding[1] = 1;
	assert_true(questions_are_reopened(&lane->passages, &frame));
	/* Even without a second look, that face does not get the name. */
	assert_int_equal(passages_see(&lane->passages, &frame), 0);
	assert_int_equal(faces[1].doubt, BM_EOTHERFITS);
}

static void narrow_liveness_is_an_open_question(void **state)
{
	struct lane *lane = *state;
	struct passage *ann = follow_unread(lane);

	assert_ptr_equal(see(lane, 1, 0), ann);
	ann->terms.live_faces = 3;
	ann->evidence.liveness = (struct liveness){.frames = 3, .score = 0.95f, .threshold = 0.5f};
	assert_true(is_settled(lane, 0));
	ann->evidence.liveness.score = 0.7f;
	assert_false(is_settled(lane, 0));
}

static void a_lane_is_bounded(void **state)
{
	struct lane *lane = *state;

	for (int person = 0; person < WALK_MAX_PASSAGES; person++)
		assert_non_null(see(lane, person, 0));
	assert_null(see(lane, WALK_MAX_PASSAGES, 0));
	assert_non_null(see(lane, 0, 0));
	/* Beside 4 MiB of frames, that leaves a lane below 8 MB. */
	assert_in_range(WALK_MAX_PASSAGES * sizeof(struct passage), 1, 3000000);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup_teardown(a_covered_face_carries_a_passage_for_a_second,
						setup, teardown),
		cmocka_unit_test_setup_teardown(searches_wait_for_more_faces, setup, teardown),
		cmocka_unit_test_setup_teardown(an_early_search_leaves_the_last, setup, teardown),
		cmocka_unit_test_setup_teardown(a_name_returns_only_with_its_face, setup, teardown),
		cmocka_unit_test_setup_teardown(a_double_of_a_named_person_never_gets_the_name,
						setup, teardown),
		cmocka_unit_test_setup_teardown(a_poor_frame_after_unread_ones_is_no_gap, setup,
						teardown),
		cmocka_unit_test_setup_teardown(unread_frames_of_a_stranger_bridge_no_gap, setup,
						teardown),
		cmocka_unit_test_setup_teardown(
			a_face_that_matches_an_unread_person_reopens_the_question, setup, teardown),
		cmocka_unit_test_setup_teardown(narrow_liveness_is_an_open_question, setup,
						teardown),
		cmocka_unit_test_setup_teardown(an_unread_person_may_be_hidden_for_a_second, setup,
						teardown),
		cmocka_unit_test_setup_teardown(a_lane_is_bounded, setup, teardown),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
