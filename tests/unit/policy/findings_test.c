/* What the review finds in one policy, and in a change of the words that imply its guards. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "policy/review.h"

#define PURPOSE(name, operations, more)                                                            \
	"  - {name: " name ", legal_basis: l, classes: [" name                                     \
	"], galleries: [g], operations: [" operations "], " more "}\n"
#define STAFF                                                                                      \
	PURPOSE("staff", "admin, delete, history, audit, report, duplicates, calibrate, list",     \
		"target_fpir: 0.01")
#define DOOR(more)  PURPOSE("door", "identify", "target_fpir: 0.01, " more)
#define SAFE_DOOR   "pictures: unattended, identify_for: admission"
#define GATE(more)  PURPOSE("gate", "verify", "target_fmr: 0.001, " more)
#define CLERK(more) PURPOSE("clerk", "enrol", "pictures: files, " more)
#define KIOSK(more)                                                                                \
	PURPOSE("kiosk", "compare, identify, enrol",                                               \
		"target_fmr: 0.001, target_fpir: 0.01, identify_for: duplicates, " more)
#define DESK(more)  PURPOSE("desk", "cases", more)
#define SEEING_DESK DESK("pictures_on_file: true")
#define CASES(more) "pictures: unattended, cases: {open: [refer], keep: 1d, " more "}"
#define SEEN        CASES("keep_image: true")
#define ASKS(operations, more)                                                                     \
	PURPOSE("p", operations, "target_fmr: 0.001, target_fpir: 0.01, " more)
#define ADMITS "pictures: files, identify_for: admission, "

/* A policy's purposes, and a part of its only finding. NULL is for none. */
struct row {
	const char *purposes, *found;
};

static struct policy *load(const char *purposes, const struct pack *pack)
{
	static char message[POLICY_MESSAGE_LEN];
	struct policy *policy = NULL;
	char text[2048];

	snprintf(text, sizeof(text), "version: v\ndeployment: d\npurposes:\n%s", purposes);
	if (policy_parse(bytes_of_text(text), pack, &policy, message))
		fail_msg("%s%s", purposes, message);
	return policy;
}

static struct policy_review review_of(const char *purposes, const char *former_purposes,
				      const struct pack *pack)
{
	struct policy *policy = load(purposes, pack);
	struct policy *former = former_purposes ? load(former_purposes, pack) : NULL;
	struct policy_review review;

	assert_int_equal(policy_review(policy, former, NULL, &review), 0);
	policy_close(policy);
	if (former)
		policy_close(former);
	return review;
}

static void expect_only(struct policy_review review, const struct row *row, int kind)
{
	struct policy_finding one;
	const bool has_one = policy_review_finding(&review, 0, &one);

	if (row->found ? !has_one || !strstr(one.found, row->found) || (int)one.kind != kind
		       : has_one)
		fail_msg("%sexpected %s, not: %s", row->purposes, row->found ?: "none",
			 review.text);
	assert_true(!has_one || (*one.remedy && !strstr(one.found, one.remedy)));
	if (policy_review_finding(&review, 1, &one))
		fail_msg("%shas further findings: %s", row->purposes, review.text);
	free(review.text);
}

static void expect_rows(const struct row *rows, int kind)
{
	for (; rows->purposes; rows++)
		expect_only(review_of(rows->purposes, NULL, NULL), rows, kind);
}

static void test_defaults_leave_nothing_to_advise(void **state)
{
	static const struct row rows[] = {
		{STAFF DOOR(SAFE_DOOR) CLERK(""), NULL},
		{STAFF GATE("pictures: unattended") CLERK(""), NULL},
		{STAFF GATE("pictures: attended"), NULL},
		{STAFF GATE("pictures: files"), NULL},
		{STAFF KIOSK("pictures: unattended"), NULL},
		{STAFF ASKS("walk, identify, verify, compare, enrol, update", SAFE_DOOR), NULL},
		{STAFF PURPOSE("p", "verify, cases", "target_fmr: 0.001, pictures: attended"),
		 NULL},
		{STAFF GATE("pictures: files, calibration: pack"), NULL},
		{STAFF DOOR(SAFE_DOOR ", rehearsal: true"), NULL},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_WARNING);
}

static void test_a_risk_that_is_asked_for_is_a_warning(void **state)
{
	static const struct row rows[] = {
		{STAFF GATE("pictures: unattended, pad: off"), "gate is unattended, and checks no"},
		{STAFF GATE("pictures: unattended, pad: record"), "gate only records liveness"},
		{STAFF GATE("pictures: attended, pad: record"), NULL},
		{STAFF GATE("pictures: files, neighbours: off"), "does not correct scores"},
		{STAFF CLERK("faces_differ: store"), "clerk stores a stranger's face"},
		{STAFF DESK("officers: stated"), "under any name and rank"},
		{STAFF DOOR(SAFE_DOOR ", search_fmr: 0.0001"), "by a search at 0.0001"},
		{STAFF DOOR(SAFE_DOOR ", search_fmr: 0.000001"), NULL},
		{STAFF DOOR(SAFE_DOOR ", search_fmr: 0.0001, target_fmr: 0.000004"), NULL},
		{STAFF KIOSK("pictures: attended, duplicate_check: on_request"),
		 "kiosk enrols an applicant whom its search has found"},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_WARNING);
}

#define FIXER(more) PURPOSE("fixer", "update", "pictures: files, " more)
#define RULES(more) "galleries: {g: {" more "}}\n"

static void test_a_risk_without_a_default_is_a_warning(void **state)
{
	static const struct pack small = {.calibration = {{0.1, 0.1f}, {0.00001, 0.4f}},
					  .calibration_len = 2};
	static const struct row beyond = {STAFF DOOR("pictures: files, identify_for: admission"),
					  "where the pack's calibration ends"};
	static const struct row rows[] = {
		{STAFF KIOSK("pictures: attended") FIXER(""), "fixer can give a face a second id"},
		{STAFF KIOSK("pictures: attended") FIXER("") RULES("duplicate_check: new_subjects"),
		 "fixer writes to gallery g without its duplicate check"},
		{STAFF KIOSK("pictures: attended") FIXER("target_fpir: 0.01")
			 RULES("duplicate_check: new_subjects"),
		 NULL},
		{STAFF CLERK("retention: 30d") FIXER(""), "longer than an enrolment may"},
		{STAFF CLERK("retention: 30d") FIXER("") RULES("retention: 30d"), NULL},
		{STAFF CLERK("retention: 30d"), NULL},
		{STAFF SEEING_DESK KIOSK("pictures: attended, keep_image: true, cases: {open: "
					 "[dead_end], keep: 1d, keep_image: true}"),
		 "kiosk opens no case for duplicate, faces_differ"},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_WARNING);
	expect_only(review_of(beyond.purposes, NULL, &small), &beyond, POLICY_FINDING_WARNING);
}

static void test_only_a_stated_guard_is_reported_as_ignored(void **state)
{
	static const struct row rows[] = {
		{STAFF ASKS("compare, enrol, identify", ADMITS "min_age: 7"),
		 "`min_age` does not apply to identify, enrol"},
		{STAFF ASKS("compare, enrol, identify", SAFE_DOOR ", min_age: 7"), NULL},
		{STAFF ASKS("walk", "pictures: files, one_face: true"),
		 "`one_face` does not apply to walk"},
		{STAFF ASKS("walk", "pictures: files, one_face: false"), NULL},
		{STAFF ASKS(
			 "walk",
			 "pictures: files") "estate: [{site: s, class: staff, count: 1}, "
					    "{site: s, class: p, count: 1, region: {left: 0.5}}]",
		 "`region` does not apply to walk"},
		{STAFF ASKS("verify, identify, walk", ADMITS "reference_types: [arrival]"),
		 "`reference_types` does not apply to identify, walk"},
		{STAFF ASKS("verify, identify", ADMITS "attempts: {limit: 1, window: 1m}"), NULL},
		{STAFF ASKS("verify, walk", "pictures: files, attempts: {limit: 1, window: 1m}"),
		 "`attempts` does not apply to walk"},
		{STAFF ASKS("verify, walk",
			    "pictures: unattended, attempts: {limit: 1, window: 1m}"),
		 NULL},
		{STAFF ASKS(
			 "verify, walk",
			 "pictures: files, attempts: {limit: 1, window: 1m, operations: [verify]}"),
		 NULL},
		{STAFF ASKS("identify, image", ADMITS "officers: authenticated"),
		 "`officers` does not apply to identify"},
		{STAFF ASKS("identify, read", ADMITS "officers: authenticated"), NULL},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_WARNING);
}

static void test_blind_or_absent_officers_are_an_obstacle(void **state)
{
	static const struct row rows[] = {
		{STAFF GATE(SEEN) CLERK("keep_image: portrait") SEEING_DESK, NULL},
		{STAFF GATE(CASES("")) SEEING_DESK, "gate without seeing the capture"},
		{STAFF GATE(SEEN) CLERK("") SEEING_DESK, "clerk stores no pictures"},
		{STAFF GATE(SEEN) FIXER("") SEEING_DESK, "fixer stores no pictures"},
		{STAFF GATE(SEEN) DESK(""), "desk may not see the pictures on file"},
		{STAFF GATE(SEEN) DESK("") PURPOSE("senior", "cases, image", ""),
		 "desk may not see the pictures on file"},
		{STAFF GATE(SEEN), "nobody may decide the cases of purpose gate in gallery g"},
		{STAFF GATE(CASES("keep_image: true, min_rank: 3")) SEEING_DESK "ranks: {a: 2}",
		 "need rank 3"},
		{STAFF GATE(CASES("keep_image: true, second_officer: [refer]"))
			 DESK("pictures_on_file: true, senior_rank: 3") "ranks: {a: 2}",
		 "senior enough"},
		{STAFF GATE(SEEN) SEEING_DESK
		 "estate: [{site: s, class: staff, count: 1}, {site: s, class: gate, count: 1}, "
		 "{site: s, class: desk, count: 1, until: 2020-01-01}]",
		 "is in service"},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_OBSTACLE);
}

static void test_operations_that_nobody_has_are_named(void **state)
{
	static const struct row rows[] = {
		{PURPOSE("staff", "admin, audit", ""), NULL},
		{PURPOSE("staff", "read", ""),
		 "no purpose allows admin (to run the service), audit (to read the audit log)"},
		{PURPOSE("staff", "admin, audit", "") CLERK(""),
		 "allows delete (to erase a person)"},
		{PURPOSE("staff", "admin, audit", "") GATE("pictures: unattended, renewals: true"),
		 "allows history (to explain a refusal), report (to see the error rates), "
		 "calibrate "
		 "(to commission cameras), list ("},
		{PURPOSE("staff", "admin, audit", "") GATE("pictures: unattended, rehearsal: true"),
		 NULL},
		{PURPOSE("staff", "admin, audit, delete", "") CLERK("target_fpir: 0.01")
			 RULES("duplicate_check: always"),
		 "allows duplicates ("},
		{0},
	};

	(void)state;
	expect_rows(rows, POLICY_FINDING_WARNING);
}

static void test_a_word_that_takes_guards_away_is_seen(void **state)
{
	static const struct {
		const char *former;
		struct row now;
		const char *change;
	} changes[] = {
		{STAFF KIOSK("pictures: unattended"),
		 {STAFF KIOSK("pictures: files"),
		  "kiosk: `pictures` takes guards away: liveness, fresh captures, the limit on "
		  "attempts, the limit on searches, the match before an enrolment, the duplicate "
		  "check"},
		 "kiosk: pictures files, was unattended"},
		{STAFF GATE("pictures: attended"),
		 {STAFF GATE("pictures: files"), "takes guards away: fresh captures"},
		 "gate: pictures files, was attended"},
		{STAFF GATE("pictures: files"),
		 {STAFF GATE("pictures: unattended"), NULL},
		 "gate: pictures unattended, was files"},
		{STAFF DOOR(SAFE_DOOR),
		 {STAFF DOOR("pictures: unattended, identify_for: duplicates"),
		  "a stranger now goes on"},
		 "door: Identify is for duplicates, was admission"},
		{STAFF DOOR("pictures: unattended, identify_for: duplicates"),
		 {STAFF DOOR(SAFE_DOOR), "a person who is found now goes on"},
		 "door: Identify is for admission, was duplicates"},
		{STAFF, {STAFF DOOR(SAFE_DOOR), NULL}, "door: pictures unattended\n"},
		{STAFF, {STAFF DOOR(SAFE_DOOR), NULL}, "door: Identify is for admission"},
	};

	(void)state;
	for (size_t i = 0; i < sizeof(changes) / sizeof(*changes); i++) {
		const struct policy_review review =
			review_of(changes[i].now.purposes, changes[i].former, NULL);

		if (!strstr(review.text, changes[i].change))
			fail_msg("expected %s, not: %s", changes[i].change, review.text);
		expect_only(review, &changes[i].now, POLICY_FINDING_WARNING);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_defaults_leave_nothing_to_advise),
		cmocka_unit_test(test_a_risk_that_is_asked_for_is_a_warning),
		cmocka_unit_test(test_a_risk_without_a_default_is_a_warning),
		cmocka_unit_test(test_only_a_stated_guard_is_reported_as_ignored),
		cmocka_unit_test(test_blind_or_absent_officers_are_an_obstacle),
		cmocka_unit_test(test_operations_that_nobody_has_are_named),
		cmocka_unit_test(test_a_word_that_takes_guards_away_is_seen),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
