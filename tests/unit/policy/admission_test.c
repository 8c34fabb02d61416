/* The rules of galleries, and the warnings about guards that an operation ignores. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "policy/galleries.h"
#include "policy/members.h"
#include "policy/review.h"

#define PURPOSE(name, more)                                                                        \
	"  - {name: " name ", legal_basis: l, classes: [c], priority: lane, " more "}\n"
#define SEARCH "target_fpir: 0.1, gallery_size: 9, max_candidates: 2"
#define IMPORT PURPOSE("import", "operations: [enrol], galleries: [a]")
#define ASKS(operations, more)                                                                     \
	PURPOSE("p", "galleries: [a], target_fmr: 0.01, " SEARCH ", operations: [" operations      \
		     "], " more)

static const struct pack pack = {.calibration = {{0.1, 0.1f}, {0.000001, 0.4f}},
				 .calibration_len = 2};
static char message[POLICY_MESSAGE_LEN];

static int parse(const char *galleries, const char *purposes, struct policy **out)
{
	char text[2048];

	snprintf(text, sizeof(text), "version: v\ndeployment: d\ngalleries: {%s}\npurposes:\n%s",
		 galleries, purposes);
	return policy_parse(bytes_of_text(text), &pack, out, message);
}

static struct policy *load(const char *galleries, const char *purposes)
{
	struct policy *policy = NULL;

	if (parse(galleries, purposes, &policy))
		fail_msg("%s", message);
	return policy;
}

static struct policy_purpose rules(const struct policy *policy, const char *purpose,
				   const char *gallery)
{
	return policy_admission(policy, policy_find(policy, purpose), gallery);
}

static void test_the_stricter_rule_holds(void **state)
{
	struct policy *policy = load(
		"a: {target_fmr: 0.001, faces_differ: refer, duplicate_check: always, retention: "
		"1d},"
		"b: {target_fmr: 0.1, faces_differ: store, duplicate_check: on_request, retention: "
		"3d}",
		IMPORT ASKS("enrol, compare",
			    "faces_differ: refer, duplicate_check: new_subjects, retention: 2d"));
	const struct policy_purpose strict = rules(policy, "p", "a"), lax = rules(policy, "p", "b");
	const struct policy_purpose import = rules(policy, "import", "a");

	(void)state;
	assert_true(strict.target_fmr == 0.001 && lax.target_fmr == 0.01);
	assert_int_equal(strict.duplicate_check, POLICY_CHECK_ALWAYS);
	assert_int_equal(lax.duplicate_check, POLICY_CHECK_NEW_SUBJECTS);
	assert_int_equal(import.duplicate_check, POLICY_CHECK_ON_REQUEST);
	assert_int_equal(strict.retention_ms, CLOCK_DAY_MS);
	assert_int_equal(lax.retention_ms, 2 * CLOCK_DAY_MS);
	assert_int_equal(import.retention_ms, CLOCK_DAY_MS);
	assert_true(lax.refers_other_face && import.refers_other_face);
	assert_false(rules(policy, "import", "unnamed").refers_other_face);
	policy_close(policy);
}

#define LAX    PURPOSE("lax", "operations: [verify], galleries: [a, b], target_fmr: 0.01")
#define STRICT PURPOSE("strict", "operations: [verify], galleries: [a], target_fmr: 0.0001")

static void test_an_unstated_rate_is_that_of_verify(void **state)
{
	struct policy *policy = load("", IMPORT STRICT LAX);

	(void)state;
	assert_true(rules(policy, "import", "a").target_fmr == 0.0001);
	assert_true(rules(policy, "import", "b").target_fmr == 0.01);
	assert_true(rules(policy, "import", "c").target_fmr == 0.001);
	policy_close(policy);
}

static void test_galleries_share_a_standing(void **state)
{
	struct policy *policy = load("a: {case: upper}, b: {standing: x}, c: {standing: y}, d: "
				     "{standing: x}, e: {case: lower}",
				     IMPORT LAX);
	size_t at = 0;

	(void)state;
	assert_string_equal(policy_next_sharing(policy, "d", &at), "d");
	assert_string_equal(policy_next_sharing(policy, "d", &at), "b");
	assert_null(policy_next_sharing(policy, "d", &at));
	at = 0;
	assert_string_equal(policy_next_sharing(policy, "a", &at), "a");
	assert_null(policy_next_sharing(policy, "a", &at));
	assert_null(policy_standing(policy, NULL));
	assert_true(policy_find(policy, "lax")->has_standing);
	assert_false(policy_find(policy, "import")->has_standing);
	assert_false(rules(policy, "lax", "a").has_standing);
	policy_close(policy);
}

static void test_mistakes_are_named(void **state)
{
	static const char *const cases[][2] = {
		{"a: {standing: 'x y'}", "standing"},
		{"a: {standing: ''}", "standing"},
		{"a: {standing: [x]}", "a gallery may have"},
		{"a: {keep_image: true}", "a gallery may have"},
		{"a: {faces_differ: ask}", "store or refer"},
		{"a: {duplicate_check: true}", "new_subjects"},
		{"a: {erase_rank: 100}", "from 1 to 99"},
		{"a: {standing: x, reserve_ids: 0s}", "from 1s"},
		{"a: {findings_about: face}", "needs a standing"},
		{"a: {standing: x, findings_about: faces}", "id or face"},
		{"a: {reserve_ids: 1d}", "needs a standing"},
		{"a: {new_documents: true}", "needs a standing"},
		{"a: {standing: x, wrong_pictures: ask}", "true or false"},
		{"a: {retention: 0s}", "retention"},
		{"a: {target_fmr: 0.5}", "target_fmr"},
		{"a: {target_fmr: 0.000002}", "raise it above 4e-06"},
	};
	struct policy *policy;

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(*cases); i++) {
		assert_int_equal(parse(cases[i][0], IMPORT, &policy), BM_ECONF);
		if (!strstr(message, "policy:3") || !strstr(message, cases[i][1]))
			fail_msg("%s: %s", cases[i][0], message);
	}
	assert_int_equal(parse("", ASKS("enrol, verify", "enrols: matched"), &policy), BM_ECONF);
	assert_non_null(strstr(message, "needs the operation compare"));
}

static void check_change(const char *before, const char *after, const char *expected)
{
	struct policy *from = load(before, IMPORT), *to = load(after, IMPORT);
	struct policy_review review;

	assert_int_equal(policy_review(to, from, NULL, &review), 0);
	assert_string_equal(review.text, expected);
	free(review.text);
	policy_close(from);
	policy_close(to);
}

static void test_an_approver_sees_every_change(void **state)
{
	(void)state;
	check_change("a: {retention: 1d}", "a: {retention: 24h, faces_differ: store}", "");
	check_change("a: {standing: x, findings_about: id}",
		     "a: {standing: x, findings_about: face}",
		     "gallery a: findings at gates are about the face, was id (option "
		     "findings_about)\n");
	check_change("", "a: {standing: x}", "gallery a: standing x, was none\n");
	check_change(
		"a: {standing: x, erase_rank: 3, reserve_ids: 2d}", "a: {standing: x}",
		"gallery a: erasure under a finding from rank any, was 3 (option erase_rank)\n"
		"gallery a: merged ids reserved for no time, was 2 days (option reserve_ids)\n");
	check_change("a: {standing: x, wrong_pictures: true}",
		     "a: {standing: x, new_documents: true}",
		     "gallery a: officers accept new documents yes, was no (option new_documents)\n"
		     "gallery a: officers set wrong pictures aside no, was yes (option "
		     "wrong_pictures)\n");
	check_change("a: {target_fmr: 0.001}", "a: {target_fmr: 0.01}",
		     "newly doubtful: gallery a: FMR 0.01 (one stranger in 100), was 0.001 (one "
		     "stranger in 1000); target_fmr is a share, so this is 1 %\n");
	check_change(
		"b: {standing: x, faces_differ: refer, duplicate_check: always, retention: 2d}", "",
		"gallery b: standing none, was x\n"
		"gallery b: another person's face store, was refer (option faces_differ)\n"
		"gallery b: duplicate check on_request, was always (option duplicate_check)\n"
		"gallery b: retention for ever, was 2 days\n");
}

static void collect(void *out, const char *found, const char *fix)
{
	(void)fix;
	fputs(found + strlen("purpose p: "), out);
}

static void check_ignored(const char *purposes, const char *expected)
{
	struct policy *policy = load("", purposes);
	char text[512] = "";
	FILE *out = fmemopen(text, sizeof(text), "w");

	policy_review_guards(policy, &(struct policy_adviser){collect, out});
	fclose(out);
	assert_string_equal(text, expected);
	policy_close(policy);
}

static void test_ignored_guards_are_named(void **state)
{
	(void)state;
	check_ignored(ASKS("compare, enrol, identify", "min_age: 7"),
		      "`min_age` does not apply to identify, enrol");
	check_ignored(ASKS("compare, enrol, identify", "min_age: 7, enrols: matched"), "");
	check_ignored(ASKS("walk", "one_face: true"), "`one_face` does not apply to walk");
	check_ignored(ASKS("walk", "one_face: false"), "");
	check_ignored(ASKS("walk", "one_face: false") "estate: [{site: s, class: c, count: 1, "
						      "region: {left: 0.5}}]",
		      "`region` does not apply to walk");
	check_ignored(ASKS("verify, identify", "attempts: {limit: 1, window: 1m}"),
		      "`attempts` does not apply to identify");
	check_ignored(
		ASKS("verify, walk", "attempts: {limit: 1, window: 1m, operations: [verify]}"), "");
	check_ignored(ASKS("identify, image", "officers: authenticated"),
		      "`officers` does not apply to identify");
	check_ignored(ASKS("identify, read", "officers: authenticated"), "");
}

/* Released versions accept the option only beside one of these, and let machines search there. */
static void test_released_purposes_need_no_further_person(void **state)
{
	static const char *const operations[] = {
		"cases",  "image",  "propose_policy", "approve_policy", "admin", "export",
		"delete", "update", "hold",           "calibrate",      NULL};
	char text[512];

	(void)state;
	for (const char *const *operation = operations; *operation; operation++) {
		struct policy *policy;

		snprintf(text, sizeof(text), ASKS("identify, %s", "officers: authenticated"),
			 *operation);
		policy = load("", text);
		assert_false(policy_is_personal(policy_find(policy, "p")));
		policy_close(policy);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_the_stricter_rule_holds),
		cmocka_unit_test(test_an_unstated_rate_is_that_of_verify),
		cmocka_unit_test(test_galleries_share_a_standing),
		cmocka_unit_test(test_mistakes_are_named),
		cmocka_unit_test(test_an_approver_sees_every_change),
		cmocka_unit_test(test_ignored_guards_are_named),
		cmocka_unit_test(test_released_purposes_need_no_further_person),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
