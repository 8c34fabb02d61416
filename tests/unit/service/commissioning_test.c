/* The ring of scores, the proposed threshold, and the cameras that need attention. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "face/pack/pack.h"
#include "service/matching/commissioning/drift.h"

#define GATES 82

static void test_a_person_has_one_place(void **state)
{
	struct score_ring ring = {0}, stored = {0};

	(void)state;
	for (uint32_t person = 0; person < 60; person++)
		score_ring_add(&ring, person, (float)person);
	for (int again = 0; again < 100; again++)
		score_ring_add(&ring, 20, -1);
	assert_int_equal(ring.n, 50);
	assert_true(ring.odds[0] == 10 && ring.odds[48] == 59 && ring.odds[49] == -1);
	for (int again = 0; again < 2; again++)
		score_ring_merge(&stored, &ring, 3);
	assert_int_equal(stored.n, 3);
	assert_true(stored.odds[0] == 58);
}

/* Proposes from 31 people who are spread evenly around 5, and from some attacks. */
static float propose(float step, size_t attacks, float attack, double bpcer)
{
	float odds[SCORE_RING_LEN];
	size_t n = 0;

	while (n < attacks)
		odds[n++] = attack;
	for (int i = 15; i >= -15; i--)
		odds[n++] = 5 + step * (float)i;
	return proposal_threshold(odds, n, bpcer, -1);
}

static void test_median_spread_and_target(void **state)
{
	(void)state;
	assert_float_equal(propose(0, 0, 0, 0.01), 1, 0.001);
	assert_float_equal(propose(0.125f, 0, 0, 0.01), (5 - 3 * 1.4826), 0.001);
	assert_float_equal(propose(0, 0, 0, 0.2), (5 - 4 * 0.8416 / 2.3263), 0.001);
	assert_float_equal(propose(0, 0, 0, 0.001), (5 - 4 * 3.0902 / 2.3263), 0.001);
}

static void test_only_a_low_median_goes_below_the_default(void **state)
{
	float dim[] = {0, 2, 4};

	(void)state;
	assert_float_equal(propose(0.25f, 0, 0, 0.01), -1, 0.001);
	assert_float_equal(proposal_threshold(dim, 3, 0.01, -1), -2, 0.001);
}

static void test_a_few_attacks_do_not_move_it(void **state)
{
	(void)state;
	assert_true(propose(0.125f, 5, -0.9f, 0.01) == propose(0.125f, 0, 0, 0.01));
	assert_true(propose(0.125f, 10, -12, 0.01) == propose(0.125f, 0, 0, 0.01));
	assert_float_equal(propose(0.05f, 5, 2, 0.01), propose(0.05f, 0, 0, 0.01), 0.2);
}

/* Judges an endpoint whose last 64 captures have met the threshold 0.5. */
static const char *judge(struct overview_endpoint *one, float median, unsigned referred,
			 float threshold)
{
	struct recent_captures captures;

	for (unsigned i = 0; i < SCORES_CAPTURES; i++) {
		captures.thresholds[i] = 0.5f;
		captures.is_below[i] = i < referred;
	}
	one->row.median = proposal_score(median);
	one->row.drift = (char *)"";
	drift_judge(one, &captures, threshold);
	return one->row.drift;
}

static void test_drift_in_both_directions(void **state)
{
	Biomatch__V1__LearntThreshold accepted = {.threshold = 0.5f, .median = proposal_score(4)};
	struct overview_endpoint one = {
		.row = {.accepted = &accepted, .people = 50, .target = 0.01}, .has_item = true};

	(void)state;
	assert_string_equal(judge(&one, 2, 10, 0.5f), "");
	assert_string_equal(judge(&one, 4, 16, 0.5f), "more");
	assert_string_equal(judge(&one, 4, 16, 0.1f), "");
	assert_string_equal(judge(&one, 0.5f, 0, 0.5f), "more");
	assert_string_equal(judge(&one, 7.5f, 0, 0.5f), "fewer");
	accepted.median = 0;
	assert_string_equal(judge(&one, 0, 0, 0.5f), "");
	for (size_t i = 0; i < SCORE_RING_LEN; i++)
		one.odds[i] = 8;
	assert_string_equal(judge(&one, 8, 0, 0.5f), "fewer");
}

static void expect_dim(struct overview_endpoint *all, int expected)
{
	assert_int_equal(drift_find_dim(all, GATES + 1), 0);
	for (int i = 0; i <= GATES; i++)
		assert_int_equal(all[i].row.is_dim, i == expected);
}

/* The last endpoint has low scores, too, but is of another class. */
static void test_one_dim_camera_of_82(void **state)
{
	static struct overview_endpoint all[GATES + 1];

	(void)state;
	for (int i = 0; i <= GATES; i++) {
		all[i].row.endpoint = (char *)(i < GATES ? "hall/gate/1" : "hall/gates/1");
		all[i].row.people = 30;
		judge(&all[i], i < GATES ? (float)(2 + i % 5) : -1, 1, 0.5f);
	}
	expect_dim(all, -1);
	judge(&all[40], -0.4f, 0, 0.5f);
	expect_dim(all, 40);
	all[40].row.people = 2;
	expect_dim(all, -1);
	judge(&all[40], -0.4f, 40, 0.5f);
	expect_dim(all, 40);
	for (int i = 0; i < GATES; i++)
		judge(&all[i], 0, 40, 0.5f);
	expect_dim(all, -1);
}

/* Returns the threshold of cameras in an estate, if an earlier version has accepted these three. */
static float inherit(const char *estate, const char *purpose, const char *cameras)
{
	static const char *const names[][2] = {
		{"out", "hall/gate"}, {"in", "hall/gate"}, {"out", "hall/gate:old"}};
	Biomatch__V1__LearntThreshold accepted[] = {
		{.threshold = 0.5f}, {.threshold = 0.6f}, {.threshold = 0.1f}};
	char text[1024], message[POLICY_MESSAGE_LEN];
	Biomatch__V1__CameraGroup stored[3];
	const Biomatch__V1__CameraGroup *found;
	struct group_threshold list[3];
	struct policy *policy;

	for (size_t i = 0; i < 3; i++) {
		stored[i] = (Biomatch__V1__CameraGroup){.purpose = (char *)names[i][0],
							.cameras = (char *)names[i][1],
							.endpoints = 10,
							.accepted = &accepted[i]};
		list[i] = (struct group_threshold){i < 2 ? &list[i + 1] : NULL, &stored[i]};
	}
	snprintf(text, sizeof(text),
		 "version: test\ndeployment: example\nestate: [%s]\npurposes: [{name: out, "
		 "legal_basis: test, classes: [gate], operations: [audit], priority: bulk}]\n",
		 estate);
	if (policy_parse(bytes_of_text(text), &(struct pack){0}, &policy, message))
		fail_msg("%s", message);
	found = thresholds_inherit(&(struct thresholds){.policy = policy, .groups = list}, purpose,
				   cameras);
	policy_close(policy);
	return found ? found->accepted->threshold : 0;
}

#define PLAIN(n)   "{site: hall, class: gate, count: " #n "}, "
#define OLD        "{site: hall, class: gate, first: 11, count: 10, camera: old}"
#define NEW(first) ", {site: hall, class: gate, first: " #first ", count: 2, camera: new}"
#define SUPPLIED   "{supplier: acme, groups: [" PLAIN(10) OLD "]}"

static void test_a_group_keeps_its_threshold(void **state)
{
	(void)state;
	assert_true(inherit(PLAIN(10) OLD, "out", "hall/gate") == 0.5f);
	assert_true(inherit(PLAIN(10) OLD, "transit", "hall/gate") == 0.6f);
	assert_true(inherit(PLAIN(10) OLD NEW(21), "out", "hall/gate:new") == 0);
	assert_true(inherit(PLAIN(8) OLD NEW(9), "out", "hall/gate:new") == 0.5f);
	assert_true(inherit(SUPPLIED, "out", "hall/gate/acme") == 0.5f);
	assert_true(inherit(SUPPLIED, "out", "hall/gate/acme:old") == 0.1f);
	assert_true(inherit(SUPPLIED, "out", "hall/gates") == 0);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_person_has_one_place),
		cmocka_unit_test(test_median_spread_and_target),
		cmocka_unit_test(test_only_a_low_median_goes_below_the_default),
		cmocka_unit_test(test_a_few_attacks_do_not_move_it),
		cmocka_unit_test(test_drift_in_both_directions),
		cmocka_unit_test(test_one_dim_camera_of_82),
		cmocka_unit_test(test_a_group_keeps_its_threshold),
	};

	return cmocka_run_group_tests_name("commissioning", tests, NULL, NULL);
}
