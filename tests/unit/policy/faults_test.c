/* A policy's faults come together, and their advice works. Options with one sensible value have it.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "policy/option.h"
#include "policy/review.h"

#define LINES            64
#define WIDTH            1024
#define HEAD             "version: v\ndeployment: d\npurposes:\n"
#define NAMED(name)      "  - name: " name "\n    legal_basis: x\n    classes: [door]\n"
#define WITH(operations) HEAD NAMED("p") "    operations: [" operations "]\n"
#define GATE             WITH("verify") "    galleries: [g]\n    target_fmr: 0.001\n"
#define SEARCH           WITH("identify") "    galleries: [g]\n"

static const struct pack pack = {
	.model = "test/1",
	.n_liveness = 1,
	.calibration_id = "cal-1",
	.calibration = {{0.01, 0.2f}, {2e-6, 0.5f}},
	.calibration_len = 2,
};

/* A policy in an editor. Lines keep their numbers while it is corrected. */
struct page {
	char lines[LINES][WIDTH], below[LINES][WIDTH];
};

static struct policy *load(const char *text)
{
	char message[POLICY_MESSAGE_LEN];
	struct policy *policy = NULL;

	if (policy_parse(bytes_of_text(text), &pack, &policy, message) ||
	    policy_review(policy, message))
		fail_msg("%s\n%s", text, message);
	return policy;
}

static void follow(struct page *page, const char *fault)
{
	const char *advice = strrchr(fault, ';');
	char verb[8] = "", entry[WIDTH / 2] = "", *to;
	unsigned line = 0;
	int skip = 1, indent;

	if (sscanf(fault, " policy:%u", &line) != 1 || !advice) {
		fail_msg("no advice: %s", fault);
		return;
	}
	(void)!sscanf(advice, "; %*s line %u,%n", &line, &skip);
	assert_true(sscanf(advice + skip, "%7s `%511[^`]", verb, entry) >= 1);
	to = page->lines[line];
	indent = *entry == '-' ? 2 : (int)strspn(to, " -");
	if (!strcmp(verb, "write"))
		sprintf(to + indent, "%s", entry);
	else if (!strcmp(verb, "add"))
		sprintf(strchr(page->below[line], 0), "%*s%s\n", indent, "", entry);
	else if (!strcmp(verb, "remove"))
		*to = '\0';
	else
		fail_msg("no advice: %s", fault);
}

/* Corrects the text once, as the message says, and loads it. Returns the number of faults. */
static unsigned correct(const char *text, char message[POLICY_MESSAGE_LEN])
{
	static struct page page;
	static char result[sizeof(page)];
	char copy[POLICY_MESSAGE_LEN], *rest = copy, *end = result;
	struct policy *policy;
	unsigned n = 0;
	int error = policy_parse(bytes_of_text(text), &pack, &policy, message);

	if (!error) {
		error = policy_review(policy, message);
		policy_close(policy);
	}
	if (!error)
		return 0;
	memset(&page, 0, sizeof(page));
	for (unsigned i = 1; *text; text += strlen(page.lines[i++]) + 1)
		memcpy(page.lines[i], text, strcspn(text, "\n"));
	if (strstr(message, "further faults"))
		fail_msg("%s", message);
	for (strcpy(copy, message); rest; n++)
		follow(&page, strsep(&rest, "\n"));
	for (unsigned i = 1; i < LINES; i++)
		end += sprintf(end, "%s%s%s", page.lines[i], *page.lines[i] ? "\n" : "",
			       page.below[i]);
	policy_close(load(result));
	return n;
}

static void test_advice(void **state)
{
	static const struct {
		unsigned faults;
		const char *said, *text;
	} cases[] = {
		{1,
		 "one stranger in 250, unless you measure the gallery and state calibration: "
		 "extrapolated; write `target_fpir: 0.005`",
		 SEARCH "    target_fpir: 0.001\n    gallery_size: 2000\n"},
		{1, "add `calibration: extrapolated`",
		 SEARCH "    target_fpir: 0.001\n    gallery_size: 9000000\n"},
		{1, "write `target_fpir: 0.01`", SEARCH "    target_fpir: 1%\n"},
		{1, "write `target_fpir: 0.02`", SEARCH "    targt_fpir: 0.02\n"},
		{1, "add `target_fpir: 0.049`", SEARCH "    gallery_size: 20000\n"},
		{3, "write `operations: [verify, read]`", WITH("verfy, read")},
		{1, "write `pad: refer`", GATE "    pad: true\n"},
		{1, "write `one_face: true`", GATE "    one_face: yes\n"},
		{1, "write `max_frames: 5`", GATE "    max_frames: 9\n"},
		{2, "write `galleries: [staff]`", WITH("read") "    galleries: Staff\n"},
		{2, "write `galleries: [a, b]`", WITH("read") "    galleries: [A, B]\n"},
		{1, "write `attempts: {limit: 3, window: 10m}`", GATE "    attempts: {limit: 3}\n"},
		{1, "write `name: p-2`", GATE NAMED("p") "    operations: [audit]\n"},
		{2, "write `g: {case: upper, target_fmr: 8e-06}`",
		 GATE "galleries:\n  g: {case: big, target_fmr: 1e-9}\n"},
		{1, "add `- {site: s, class: door, count: 1}`",
		 GATE "estate:\n  - {site: s, class: c, count: 1}\n"},
		{7, "write `- {site: Lo-Wu, class: door, count: 4}`",
		 GATE "    colour: red\n    retention: 1d\nranks: {Chief: high}\nestate:\n"
		      "  - {site: Lo Wu, class: door, cont: 4}\n  - {site: b, class: "
		      "door}\nopening:\n  max_wait: long\n"},
		{2, "write `- {site: s, class: door, count: 1, first: 3}`",
		 GATE "estate:\n  - {site: s, class: door, count: 2, any_site: true}\n  - {site: "
		      "s, class: door, count: 1}\n"},
		{2, "add `deployment: example`", "version: 1\n"},
	};
	char message[POLICY_MESSAGE_LEN] = "";

	(void)state;
	for (size_t i = 0; i < sizeof(cases) / sizeof(cases[0]); i++) {
		if (correct(cases[i].text, message) != cases[i].faults ||
		    !strstr(message, cases[i].said))
			fail_msg("case %zu: %s", i, message);
	}
}

/* Each option gets wrong values of every shape, and its example, beside several operations. */
static void test_every_option(void **state)
{
	static const char *const bases[] = {WITH("verify"),
					    WITH("compare"),
					    WITH("identify, enrol"),
					    WITH("audit"),
					    WITH("expect, cases, walk"),
					    HEAD "  - name: p\n"};
	char text[WIDTH], message[POLICY_MESSAGE_LEN];
	unsigned faults = 0;

	(void)state;
	for (const struct policy_option *o = policy_options; o->key; o++) {
		const char *values[] = {"x y",    "true",     "1e-11", "[]",       "[x, [y]]",
					"{x: 1}", "[{x: 1}]", "",      o->example, NULL};

		for (size_t i = 0; i < sizeof(bases) / sizeof(bases[0]); i++) {
			for (const char **v = values; *v && !strstr(bases[i], o->key); v++) {
				snprintf(text, sizeof(text), "%s    %s: %s\n", bases[i], o->key,
					 *v);
				faults += correct(text, message);
			}
		}
	}
	assert_true(faults > 1000);
}

static void test_too_many_faults(void **state)
{
	char text[16384] = GATE, message[POLICY_MESSAGE_LEN];
	struct policy *policy;

	(void)state;
	for (int i = 0; i < 500; i++)
		sprintf(strchr(text, 0), "    unknown%d: 1\n", i);
	assert_int_equal(policy_parse(bytes_of_text(text), &pack, &policy, message), BM_ECONF);
	assert_non_null(strstr(message, "`unknown50`"));
	assert_non_null(strstr(message, "`\n  further faults"));
	policy_shorten_faults(message, 200);
	assert_in_range(strlen(message), 100, 199);
	assert_non_null(strstr(message, "`\n  further faults"));
}

static void test_defaults(void **state)
{
	struct policy *policy = load(
		WITH("identify, admin") "    galleries: [g]\n    target_fpir: 0.01\n    pad: "
					"refer\n" NAMED(
						"import") "    operations: [enrol]\n    galleries: "
							  "[g]\n" NAMED("audit") "    operations: "
										 "[audit]\n");
	size_t n;
	const struct policy_purpose *p = policy_purposes(policy, &n);

	(void)state;
	assert_int_equal(p[0].priority, BATCH_LANE);
	assert_int_equal(p[0].max_candidates, 10);
	assert_float_equal(p[0].pad_bpcer, 0.01, 0);
	assert_int_equal(p[1].priority, BATCH_KIOSK);
	/* With candidates, a purpose would count as one that searches. */
	assert_int_equal(p[1].max_candidates, 0);
	assert_float_equal(p[1].pad_bpcer, 0, 0);
	assert_int_equal(p[2].priority, BATCH_BULK);
	policy_close(policy);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_advice),
		cmocka_unit_test(test_every_option),
		cmocka_unit_test(test_too_many_faults),
		cmocka_unit_test(test_defaults),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
