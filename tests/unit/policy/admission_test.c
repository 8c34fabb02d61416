/* The rules of galleries. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "changes.h"
#include "policy/galleries.h"
#include "policy/members.h"

#define PURPOSE(name, more)                                                                        \
	"  - {name: " name ", legal_basis: l, classes: [c], pictures: files, " more "}\n"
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
		"a: {target_fmr: 0.001, duplicate_check: always, retention: 1d},"
		"b: {target_fmr: 0.1, duplicate_check: on_request, retention: 3d}",
		IMPORT ASKS("enrol, compare",
			    "faces_differ: store, duplicate_check: new_subjects, retention: 2d"));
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
	assert_true(strict.stores_other_face);
	assert_false(import.stores_other_face ||
		     rules(policy, "import", "unnamed").stores_other_face);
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
				     "{standing: x}, e: {standing: f}, g: {standing: a}",
				     IMPORT LAX);
	size_t at = 0;

	(void)state;
	assert_string_equal(policy_next_sharing(policy, "d", &at), "d");
	assert_string_equal(policy_next_sharing(policy, "d", &at), "b");
	assert_string_equal(policy_next_sharing(policy, "d", &at), "x");
	assert_null(policy_next_sharing(policy, "d", &at));
	/* The others alone, of a standing that is not the first in any order. */
	at = 1;
	assert_string_equal(policy_next_sharing(policy, "b", &at), "d");
	assert_string_equal(policy_next_sharing(policy, "b", &at), "x");
	assert_null(policy_next_sharing(policy, "b", &at));
	at = 0;
	assert_string_equal(policy_next_sharing(policy, "a", &at), "a");
	assert_string_equal(policy_next_sharing(policy, "a", &at), "g");
	assert_null(policy_next_sharing(policy, "a", &at));
	/* A gallery without an entry has the standing of its own name, too. */
	at = 0;
	assert_string_equal(policy_next_sharing(policy, "e", &at), "e");
	assert_string_equal(policy_next_sharing(policy, "e", &at), "f");
	assert_null(policy_next_sharing(policy, "e", &at));
	at = 0;
	assert_string_equal(policy_next_sharing(policy, "f", &at), "f");
	assert_string_equal(policy_next_sharing(policy, "f", &at), "e");
	assert_null(policy_next_sharing(policy, "f", &at));
	policy_close(policy);
}

static void test_mistakes_are_named(void **state)
{
	static const char *const cases[][2] = {
		{"a: {standing: 'x y'}", "standing"},
		{"a: {standing: ''}", "standing"},
		{"a: {standing: [x]}", "a gallery may have"},
		{"a: {keep_image: true}", "a gallery has no option"},
		{"a: {faces_differ: store}", "a gallery has no option"},
		{"a: {duplicate_check: true}", "new_subjects"},
		{"a: {erase_rank: 100}", "from 1 to 99"},
		{"a: {standing: x, reserve_ids: 0s}", "from 1s"},
		{"a: {new_documents: ask}", "true or false"},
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
}

static void check_change(const char *before, const char *after, const char *expected)
{
	struct policy *from = load(before, IMPORT), *to = load(after, IMPORT);
	char *changes = changes_between(from, to);

	assert_string_equal(changes, expected);
	free(changes);
	policy_close(from);
	policy_close(to);
}

static void test_an_approver_sees_every_change(void **state)
{
	(void)state;
	check_change("a: {retention: 1d}", "a: {retention: 24h}", "");
	check_change("", "a: {standing: x}", "gallery a: standing x, was the gallery's name\n");
	check_change(
		"a: {standing: x, erase_rank: 3, reserve_ids: 2d}", "a: {standing: x}",
		"gallery a: erasure under a finding from rank any, was 3 (option erase_rank)\n"
		"gallery a: merged ids reserved for no time, was 2 days (option reserve_ids)\n");
	check_change(
		"", "a: {new_documents: true}",
		"gallery a: officers accept new documents yes, was no (option new_documents)\n");
	check_change("a: {target_fmr: 0.001}", "a: {target_fmr: 0.01}",
		     "newly doubtful: gallery a: FMR 0.01 (one stranger in 100), was 0.001 (one "
		     "stranger in 1000); target_fmr is a share, so this is 1 %\n");
	check_change("b: {standing: x, duplicate_check: always, retention: 2d}", "",
		     "gallery b: standing the gallery's name, was x\n"
		     "gallery b: duplicate check on_request, was always (option duplicate_check)\n"
		     "gallery b: retention for ever, was 2 days\n");
}

/* Beside desk work, only that work needs a person, and machines may search. */
static void test_desk_work_needs_no_further_person(void **state)
{
	static const char *const operations[] = {
		"cases",  "image",  "propose_policy", "approve_policy", "admin", "export",
		"delete", "update", "hold",           "calibrate",      NULL};
	char text[512];

	(void)state;
	for (const char *const *operation = operations; *operation; operation++) {
		struct policy *policy;

		snprintf(text, sizeof(text),
			 ASKS("identify, %s", "identify_for: duplicates, officers: authenticated"),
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
		cmocka_unit_test(test_desk_work_needs_no_further_person),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
