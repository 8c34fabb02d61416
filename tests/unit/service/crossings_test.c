/* One answer for each crossing, and few tries for a print, at 5, 10 and 30 frames a second. */
#include "service/endpoints/walk/passages.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "base/clock.h"

#define SECOND CLOCK_NS_PER_SEC
/* Log odds of liveness. The threshold is 0. */
#define LIVE   3.0f
#define NARROW (-0.5f)
#define CLEAR  (-2.5f)

/* Each look is an axis, so no two match each other. A search names them all "ann". */
enum look { NOBODY, POOR, FAR, NEAR, SISTER };

struct shown {
	enum look look;
	float x, odds;
	bool is_blurred;
};

static const struct pack pack = {.dim = 32};
static const struct shown nobody, poor = {.look = POOR}, far = {.look = FAR, .odds = LIVE},
				  near = {.look = NEAR, .odds = LIVE},
				  narrow = {.look = FAR, .odds = NARROW};

static int rate;
static struct lane {
	struct passage_terms terms;
	struct passages passages;
	uint64_t frames;
	int64_t now_ns;
	unsigned matches, referrals, openings;
	int reason; /* of the last referral */
	bool has_opened[WALK_MAX_PASSAGES];
} lane;

static int setup(void **state)
{
	(void)state;
	lane = (struct lane){.terms = {.pack = &pack,
				       .searches = 3,
				       .live_faces = 3,
				       .within_ns = 3 * SECOND,
				       .link = 0.5f}};
	return 0;
}

static void search(bool closing)
{
	struct passage_evidence evidence;
	bool is_last;

	for (struct passage *one = lane.passages.first; one; one = one->next) {
		int finding;

		if (!passage_is_due(one, lane.now_ns, closing, &is_last))
			continue;
		passage_begin_search(one, &evidence);
		finding = evidence.faces ? evidence.bar : evidence.finding;
		if (!finding)
			finding = passages_name(&lane.passages, one, "ann", lane.now_ns);
		passage_end_search(one, !finding || is_last, 0, lane.now_ns);
		assert_in_range(one->number, 1, WALK_MAX_PASSAGES - 1);
		lane.has_opened[one->number] = lane.has_opened[one->evidence.replaces];
		lane.matches += !finding;
		if (finding && is_last) {
			lane.referrals++;
			lane.reason = finding;
		}
	}
	passages_tidy(&lane.passages, lane.now_ns, closing);
}

static void draw(struct shown shown, struct sighting *face)
{
	face->at = (struct glimpse){.frame = lane.frames,
				    .captured_ms = lane.now_ns / CLOCK_NS_PER_MS,
				    .face = {.x = shown.x, .width = 100, .height = 100}};
	face->has_template = true;
	face->likeness.embedding[shown.look] = 1;
	face->liveness =
		(struct liveness){.result = shown.odds < 0 ? LIVENESS_ATTACK : LIVENESS_LIVE,
				  .score = 1 / (1 + expf(-shown.odds)),
				  .threshold = 0.5f};
	face->is_excused = shown.is_blurred && shown.odds < 0;
	if (shown.look == POOR || face->is_excused)
		face->finding = BM_EUNRECOGNISABLE;
	else if (shown.odds < 0)
		face->finding = BM_EATTACK;
}

/* Returns the doubt about the face at the gate in the last of these frames. */
static int show_both(int frames, struct shown at_gate, struct shown beside)
{
	static const uint8_t hash[AUDIT_HASH_LEN];
	int doubt = 0;

	while (frames--) {
		struct sighting faces[2] = {0};
		const struct sightings frame = {.terms = &lane.terms,
						.hash = hash,
						.number = ++lane.frames,
						.arrived_ns = lane.now_ns,
						.faces = faces,
						.n = beside.look ? 2 : at_gate.look != NOBODY};

		draw(at_gate, &faces[0]);
		draw(beside, &faces[1]);
		assert_int_equal(passages_see(&lane.passages, &frame), 0);
		search(false);
		doubt = faces->doubt;
		if (faces->passage && !doubt && *faces->passage->name) {
			lane.openings += !lane.has_opened[faces->passage->number];
			lane.has_opened[faces->passage->number] = true;
		}
		lane.now_ns += SECOND / rate;
	}
	return doubt;
}

static int show(int frames, struct shown at_gate)
{
	return show_both(frames, at_gate, nobody);
}

static void end_with(unsigned matches, unsigned referrals, unsigned openings)
{
	search(true);
	assert_int_equal(lane.matches, matches);
	assert_int_equal(lane.referrals, referrals);
	assert_int_equal(lane.openings, openings);
}

static void poor_faces_cost_no_answer_and_no_time(void **state)
{
	(void)state;
	show(3 * rate - 1, poor);
	show(3, far);
	end_with(1, 0, 1);
}

static void a_walker_whose_boxes_do_not_overlap_gets_one_answer(void **state)
{
	(void)state;
	show(1, (struct shown){.look = POOR, .x = 200});
	show(1, (struct shown){.look = POOR, .x = 100});
	show(3, far);
	assert_int_equal(show(1, (struct shown){.look = POOR, .x = 100}), BM_EUNRECOGNISABLE);
	end_with(1, 0, 1);
}

static void a_far_face_that_is_searched_late_calls_no_officer(void **state)
{
	(void)state;
	show(1, far);
	show(3, near);
	assert_int_equal(
		passages_name(&lane.passages, passages_find(&lane.passages, 1), "ann", lane.now_ns),
		BM_EUNRECOGNISABLE);
	end_with(1, 1, 1);
}

static void a_late_usable_face_replaces_the_referral(void **state)
{
	(void)state;
	show(4 * rate, poor);
	show(3, far);
	assert_int_equal(lane.passages.first->evidence.replaces, 1);
	end_with(1, 1, 1);
}

static void a_near_face_is_no_rival_of_its_far_one(void **state)
{
	(void)state;
	show(rate, far);
	show(rate, near);
	show(2 * rate, nobody);
	show(rate, near);
	end_with(3, 0, 1);
}

static void a_walker_who_looks_down_is_no_rival_either(void **state)
{
	(void)state;
	show(rate, far);
	show(2 * rate, poor);
	show(rate, near);
	end_with(2, 0, 1);
}

static void a_later_crossing_opens_again(void **state)
{
	(void)state;
	show(rate, far);
	show(4 * rate, nobody);
	show(rate, far);
	end_with(2, 0, 2);
}

static void look_alikes_who_change_places_get_one_name(void **state)
{
	const struct shown sister = {.look = SISTER, .odds = LIVE};

	(void)state;
	show(rate, far);
	show_both(1, sister, (struct shown){.look = FAR, .x = 500, .odds = LIVE});
	show(rate, sister);
	end_with(1, 1, 1);
	assert_int_equal(lane.reason, BM_EOTHERFITS);
}

static void a_look_alike_from_elsewhere_is_no_successor(void **state)
{
	(void)state;
	show(rate, far);
	show(1, (struct shown){.look = SISTER, .x = 500, .odds = LIVE});
	show(rate, (struct shown){.look = SISTER, .odds = LIVE});
	end_with(1, 1, 1);
}

static void a_narrow_miss_waits_for_further_faces(void **state)
{
	(void)state;
	show(rate, narrow);
	show(rate, far);
	end_with(1, 0, 1);
}

static void one_narrow_miss_at_a_glance_bars_nobody(void **state)
{
	(void)state;
	show(1, narrow);
	show(4 * rate, nobody);
	assert_int_equal(lane.reason, BM_ENOROOM);
	show(3, far);
	end_with(1, 1, 1);
}

static void a_named_face_is_doubted_while_its_mean_is_low(void **state)
{
	const struct shown barely = {.look = FAR, .odds = 0.1f};

	(void)state;
	show(3, barely);
	show(3, narrow);
	assert_int_equal(show(1, barely), BM_EATTACK);
	assert_int_equal(show(1, far), 0);
	end_with(1, 0, 1);
}

static void a_clear_attack_gets_no_further_try(void **state)
{
	(void)state;
	show(3, (struct shown){.look = FAR, .odds = CLEAR});
	show(60 * rate, far);
	end_with(0, 1, 0);
}

static void a_held_print_is_barred_when_its_time_is_over(void **state)
{
	(void)state;
	show(3 * rate + 2, narrow);
	show(60 * rate, far);
	show(10 * rate, nobody);
	show(rate, far);
	end_with(0, 2, 0);
	assert_int_equal(lane.reason, BM_EATTACK);
}

static void a_patient_lane_bars_a_held_print_too(void **state)
{
	(void)state;
	lane.terms.within_ns = 600 * SECOND;
	show(3 + WALK_DOUBTED_FACES, narrow);
	show(60 * rate, far);
	end_with(0, 1, 0);
}

static void a_blurred_print_cannot_collect_lucky_frames(void **state)
{
	(void)state;
	while (lane.now_ns < 60 * SECOND) {
		show(4, (struct shown){.look = FAR, .odds = CLEAR, .is_blurred = true});
		show(1, far);
	}
	assert_int_equal(lane.matches, 0);
	/* An honest person who steps into better light is not barred. */
	show(WALK_OWED_FACES, far);
	end_with(1, 1, 1);
}

int main(void)
{
	static const int rates[] = {5, 10, 30};
	const struct CMUnitTest tests[] = {
		cmocka_unit_test_setup(poor_faces_cost_no_answer_and_no_time, setup),
		cmocka_unit_test_setup(a_walker_whose_boxes_do_not_overlap_gets_one_answer, setup),
		cmocka_unit_test_setup(a_far_face_that_is_searched_late_calls_no_officer, setup),
		cmocka_unit_test_setup(a_late_usable_face_replaces_the_referral, setup),
		cmocka_unit_test_setup(a_near_face_is_no_rival_of_its_far_one, setup),
		cmocka_unit_test_setup(a_walker_who_looks_down_is_no_rival_either, setup),
		cmocka_unit_test_setup(a_later_crossing_opens_again, setup),
		cmocka_unit_test_setup(look_alikes_who_change_places_get_one_name, setup),
		cmocka_unit_test_setup(a_look_alike_from_elsewhere_is_no_successor, setup),
		cmocka_unit_test_setup(a_narrow_miss_waits_for_further_faces, setup),
		cmocka_unit_test_setup(one_narrow_miss_at_a_glance_bars_nobody, setup),
		cmocka_unit_test_setup(a_named_face_is_doubted_while_its_mean_is_low, setup),
		cmocka_unit_test_setup(a_clear_attack_gets_no_further_try, setup),
		cmocka_unit_test_setup(a_held_print_is_barred_when_its_time_is_over, setup),
		cmocka_unit_test_setup(a_patient_lane_bars_a_held_print_too, setup),
		cmocka_unit_test_setup(a_blurred_print_cannot_collect_lucky_frames, setup),
	};
	int failed = 0;

	for (size_t i = 0; i < sizeof(rates) / sizeof(*rates); i++) {
		rate = rates[i];
		failed += cmocka_run_group_tests(tests, NULL, NULL);
	}
	return failed;
}
