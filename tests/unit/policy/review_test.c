/* The review finds slips in the shipped policies, and holds no ordinary change up. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "policy/option.h"
#include "policy/review.h"

#define HONGKONG   "config/hongkong.yaml"
#define EXAMPLE    "config/policy.yaml"
#define UNATTENDED "    pictures: unattended\n"
#define LO_WU      "lo-wu, class: echannel-departure, count: 82"

struct edit {
	const char *old, *new, *said;
};

static char message[POLICY_MESSAGE_LEN];
static char created[] = " arrivals visitors drivers residents ";

static bool has_gallery(void *names, const char *name)
{
	char word[80];

	snprintf(word, sizeof(word), " %s ", name);
	return strstr(names, word);
}

static const struct policy_facts facts = {has_gallery, created, true};

static struct policy *shipped(const char *path)
{
	struct policy *policy = NULL;

	if (policy_open(path, NULL, &policy, message))
		fail_msg("%s", message);
	return policy;
}

/* Replaces the first place behind the comments at the head. */
static struct policy *edited(const struct policy *policy, const char *old, const char *new)
{
	const char *text = strstr(policy_yaml(policy), "\nversion:"), *at;
	struct policy *next = NULL;
	char *changed;

	assert_non_null(text);
	at = strstr(text, old);
	assert_non_null(at);
	assert_true(asprintf(&changed, "%.*s%s%s", (int)(at - text), text, new, at + strlen(old)) >
		    0);
	if (policy_parse(bytes_of_text(changed), NULL, &next, message))
		fail_msg("%s: %s", new, message);
	free(changed);
	return next;
}

static void expect(const struct policy *policy, const struct policy *former, bool is_new,
		   const char *said)
{
	struct policy_review review;

	assert_int_equal(policy_review(policy, former, &facts, &review), 0);
	if ((review.new_doubts > 0) != is_new || !strstr(review.text, said))
		fail_msg("expected %s, not %s", said, review.text);
	assert_int_equal(strncmp(review.text, "newly", 5) == 0, is_new);
	free(review.text);
}

static void expect_each(const char *path, const struct edit *edits, bool is_new)
{
	struct policy *former = shipped(path);

	for (; edits->old; edits++) {
		struct policy *policy = edited(former, edits->old, edits->new);

		expect(policy, former, is_new, edits->said);
		policy_close(policy);
	}
	policy_close(former);
}

static const struct edit lasting[] = {
	{"retention: 180d,", "retention: 6 minutes,",
	 "gallery arrivals: retention 6 minutes, was 180 days"},
	{"\n    retention: 180d", "\n    retention: 180s",
	 "arrival: retention 3 minutes, was 180 days"},
	{"\npurposes:", "\nkeep_audit: 2h\npurposes:", "keep_audit 2 hours, was not stated"},
	{"  target_fmr: 0.0005", "  target_fmr: 0.05", "departure: FMR 0.05 (one stranger in 20)"},
	{"target_fmr: 0.0001,", "target_fmr: 0.01,",
	 "gallery visitors: FMR 0.01 (one stranger in 100)"},
	{"refer_fmr: 0.001", "refer_fmr: 0.1", "this is 10 %"},
	{"target_fpir: 0.01", "target_fpir: 0.5", "one stranger in 2)"},
	{UNATTENDED, UNATTENDED "    pad_bpcer: 0.1\n", "one capture in 10)"},
	{" bpcer: 0.01", " bpcer: 0.5", "bpcer is a share"},
	{"[arrivals]", "[arrival]", "arrival does not exist; 376 gates use this purpose"},
	{"{gallery: visitors", "{gallery: visitor", "visitor does not exist"},
	{"  arrivals: {", "  arrival: {", "gallery arrivals: loses all its rules"},
	{0},
};

static void test_slips_are_new_doubts(void **state)
{
	static const struct edit changes[] = {
		{"name: departure", "name: leaving", "refused; 376 gates use this purpose"},
		{"name: standby", "name: follower", "doubtful: standby: removed"},
		{"[arrivals]", "[drivers]", "another name replaces arrivals"},
		{"standing: travel-documents,", "standing: travel,", "replaces travel-documents"},
		{"retention: 180d,", "retention: 18d,", "10 times as long"},
		{"reserve_ids: 10y", "reserve_ids: 2h", "reserved for 2 hours, was 3650 days"},
		{"refer_for: 7d}", "refer_for: 3h}", "refer_for was 56 times as long"},
		{"keep: 30d,", "keep: 12h,", "keep was 60 times as long"},
		{"target_fpir: 0.01", "target_fpir: 0.1", "10 times as high"},
		{"deployment: hongkong", "deployment: honkong", "certificates are refused"},
		{LO_WU, "lowu, class: echannel-departure, count: 82", "certificates are refused"},
		{0},
	};
	static const struct edit without_estate[] = {
		{"[echannel-departure]", "[echanel-departure]", "replaces echannel-departure"},
		{"name: border-departure", "name: leaving", "border-departure: removed"},
		{"list_retention: 2d", "list_retention: 2h", "2 hours, was 2 days"},
		{0},
	};

	(void)state;
	expect_each(HONGKONG, lasting, true);
	expect_each(HONGKONG, changes, true);
	expect_each(EXAMPLE, without_estate, true);
}

static void test_a_doubt_in_force_is_named_and_holds_nothing_up(void **state)
{
	struct policy *good = shipped(HONGKONG);

	(void)state;
	for (const struct edit *slip = lasting; slip->old; slip++) {
		struct policy *bad = edited(good, slip->old, slip->new);
		struct policy *retired = edited(bad, LO_WU, LO_WU ", retired: [3]");

		expect(bad, NULL, false, "doubtful: ");
		expect(retired, bad, false, "doubtful: ");
		expect(good, bad, false, ", was ");
		policy_close(retired);
		policy_close(bad);
	}
	policy_close(good);
}

static void test_rights_are_taken_away_at_once(void **state)
{
	static const struct edit changes[] = {
		{LO_WU, LO_WU ", retired: [3, 999]", "999 is not among"},
		{LO_WU, LO_WU ", until: 2001-01-01", "until 2001-01-01"},
		{LO_WU, "lo-wu, class: echannel-departure, count: 81",
		 "1 gate loses departure: lo-wu echannel-departure 82\n"},
		{"[admin, read, delete]", "[admin]", "operations admin, was"},
		{"[residents, visitors, drivers]", "[drivers]", "galleries drivers, was"},
		{"galleries: [\"*\"]", "galleries: [drivers]", "galleries drivers, was *"},
		{"retention: 180d,", "retention: 90d,", "90 days, was 180 days"},
		{"  target_fmr: 0.0005", "  target_fmr: 0.001", "one stranger in 1000"},
		{0},
	};

	(void)state;
	expect_each(HONGKONG, changes, false);
}

static void test_the_review_counts_endpoints(void **state)
{
	static const struct edit changes[] = {
		{LO_WU, "lo-wu, class: echannel-departure, count: 8",
		 "74 gates lose departure: lo-wu echannel-departure 9 to 82\n"},
		{LO_WU, LO_WU ", retired: [7, 9, 11, 13, 15]", "departure 13, and others\n"},
		{LO_WU, LO_WU ", from: 2999-01-01", "82 gates lose departure"},
		{LO_WU, LO_WU ", until: 2999-01-01", "(until 2999-01-01): lo-wu"},
		{LO_WU, LO_WU ", judges_liveness: true", "(judges_liveness): lo-wu"},
		{"classes: [backup]", "classes: [backup, echannel-departure]",
		 "376 gates gain backup"},
		{0},
	};

	(void)state;
	expect_each(HONGKONG, changes, false);
}

#define PURPOSE(more)                                                                              \
	"\npurposes:\n  - {name: p, legal_basis: l, classes: [echannel-departure], operations: "   \
	"[verify], target_fmr: 0.001, " more "}\n"

static void test_warnings_hold_nothing_up(void **state)
{
	static const struct edit changes[] = {
		{UNATTENDED, UNATTENDED "    pad: off\n",
		 "warning: departure: liveness is off (option pad)"},
		{UNATTENDED, UNATTENDED "    pad: record\n",
		 "detection record, was refer (option pad)"},
		{UNATTENDED, UNATTENDED "    pad: record\n", "liveness is only recorded"},
		{UNATTENDED, "    pictures: attended\n",
		 "liveness, the limit on attempts, the referral after a finding; 376 gates"},
		{"\npurposes:\n", PURPOSE("galleries: [drivers], pictures: unattended, pad: off"),
		 "p: liveness is off (option pad), unlike under departure"},
		{"\npurposes:\n", PURPOSE("galleries: [drivers], pictures: files"),
		 "p: `pictures` takes guards away that departure had: liveness"},
		{"\npurposes:\n", PURPOSE("galleries: [arrivals], pictures: unattended"),
		 "warning: departure: calls without a purpose become ambiguous, and fail; class "
		 "echannel-departure has the operation verify under p and departure; 376 gates"},
		{"[arrivals]", "[arrivals, drivers]", "calls without a gallery become ambiguous"},
		{0},
	};
	struct policy *former = shipped(HONGKONG);
	struct policy *apart = edited(former, "\npurposes:\n",
				      PURPOSE("galleries: [drivers], pictures: unattended"));
	struct policy_review review;

	(void)state;
	expect_each(HONGKONG, changes, false);
	assert_int_equal(policy_review(apart, former, &facts, &review), 0);
	assert_int_equal(review.warnings + review.doubts, 0);
	free(review.text);
	policy_close(apart);
	policy_close(former);
}

static void test_a_removed_purpose_waits_only_for_several_gates(void **state)
{
	struct policy *doors = shipped("config/doors.yaml");
	struct policy *more =
		edited(doors, "\npurposes:\n",
		       "\npurposes:\n  - {name: p, legal_basis: l, classes: [door], operations: "
		       "[verify], galleries: [people], pictures: unattended, target_fmr: 0.001}\n");
	struct policy *one =
		edited(doors, "door, count: 5", "door, count: 5, retired: [1, 2, 3, 4]");

	(void)state;
	expect(doors, more, true, "5 gates use this purpose");
	expect(one, more, false, "p: removed; 1 gate uses this purpose");
	policy_close(one);
	policy_close(more);
	policy_close(doors);
}

static void test_shipped_policies_raise_no_doubt(void **state)
{
	static char none[] = "", trial[] = " trial ", people[] = " people ",
		    residents[] = " residents ";
	static const struct {
		const char *path;
		char *stores[4];
		size_t warnings; /* of a looser search_fmr, which the policy states */
	} policies[] = {
		{HONGKONG, {none, trial, created}, 0},
		{EXAMPLE, {none, trial, created}, 0},
		{"config/doors.yaml", {none, people}, 0},
		{"config/cards.yaml", {none, residents}, 0},
		{"src/tools/try/policy.yaml", {none, trial}, 1},
	};
	struct policy_review review;

	(void)state;
	for (size_t i = 0; i < sizeof(policies) / sizeof(*policies); i++) {
		struct policy *policy = shipped(policies[i].path);

		for (char *const *names = policies[i].stores; *names; names++) {
			const struct policy_facts store = {has_gallery, *names, **names != '\0'};

			assert_int_equal(policy_review(policy, NULL, &store, &review), 0);
			if (review.doubts + review.obstacles ||
			    review.warnings != policies[i].warnings)
				fail_msg("%s", review.text);
			free(review.text);
		}
		policy_close(policy);
	}
}

static void test_every_option_of_a_gallery_is_reviewed(void **state)
{
	struct policy *former = shipped(HONGKONG);
	struct policy *policy = edited(former, "  arrivals: {",
				       "  arrivals: {pattern: a+, case: lower, ignore: _, "
				       "duplicate_check: always}\n  other: {");
	char said[128];

	(void)state;
	for (const struct policy_option *o = policy_gallery_options; o->key; o++) {
		snprintf(said, sizeof(said), "gallery arrivals: %s ", o->words);
		expect(policy, former, false, said);
	}
	policy_close(policy);
	policy_close(former);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_slips_are_new_doubts),
		cmocka_unit_test(test_a_doubt_in_force_is_named_and_holds_nothing_up),
		cmocka_unit_test(test_rights_are_taken_away_at_once),
		cmocka_unit_test(test_the_review_counts_endpoints),
		cmocka_unit_test(test_warnings_hold_nothing_up),
		cmocka_unit_test(test_a_removed_purpose_waits_only_for_several_gates),
		cmocka_unit_test(test_shipped_policies_raise_no_doubt),
		cmocka_unit_test(test_every_option_of_a_gallery_is_reviewed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
