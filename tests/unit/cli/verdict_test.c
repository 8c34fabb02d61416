/* The verdict of `evaluate`, on planted counts. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "cli/evaluate/verdict.h"

/* The first people of a list are its one group. */
#define MEMBERS 60

static const struct policy_purpose purpose = {.target_fmr = 0.0005};
static struct group groups[COLUMN_GROUPS];
static struct evaluation e;

static void count(unsigned a, unsigned b, bool matches, int32_t n)
{
	struct rates_cell *cells[] = {&e.all->rates, &groups->of->rates};

	for (int i = 0; i < (a < MEMBERS && b < MEMBERS ? 2 : 1); i++) {
		rates_count(cells[i], RATES_STRANGERS, bytes_checksum(&a, sizeof(a)), 0, matches,
			    n);
		rates_count(cells[i], RATES_REFERENCES, bytes_checksum(&b, sizeof(b)), 0, matches,
			    n);
	}
}

static void cross(unsigned people)
{
	memset(&e, 0, sizeof(e));
	memset(groups, 0, sizeof(groups));
	strcpy(groups->of->funnel.name, "7 to 10");
	e.sides->purpose = &purpose;
	e.columns[e.n_columns++] = (struct column){.heading = "age", .groups = groups, .n = 1};
	for (unsigned a = 0; a < people; a++) {
		for (unsigned b = 0; b < people; b++)
			count(a, b, false, a != b);
	}
}

/* Each added row meets everybody, and matches one stranger. */
static void test_a_false_match_never_improves_it(void **state)
{
	unsigned seen = 0;

	(void)state;
	for (unsigned people = 12; people < 260; people += 20) {
		enum verdict_level before = VERDICT_HOLDS;

		cross(people);
		for (unsigned i = 0; i < 30; i++) {
			const enum verdict_level level = verdict_of_side(&e, 0).level;
			const unsigned a = people - 1 - (i < 15 ? i * 7 % people : 0);

			assert_true(level >= before);
			before = level;
			seen |= 1u << level;
			for (unsigned b = 0; b < people; b++)
				count(a, b, b == (a + 1 + i % (people - 1)) % people, a != b);
		}
	}
	assert_int_equal(seen, 7);
}

static void test_it_names_groups_although_all_rows_hold(void **state)
{
	struct verdict verdict;

	(void)state;
	cross(400);
	for (unsigned i = 0; i < 20; i++) {
		count(i, i + 20, true, 1);
		verdict = verdict_of_side(&e, 0);
		assert_int_equal(verdict.level == VERDICT_HOLDS, i == 0);
		assert_int_equal(!strstr(verdict.text, "7 to 10"), i == 0);
	}
	assert_true(counts_strangers(e.all).rate.high < purpose.target_fmr);
	assert_int_equal(verdict.level, VERDICT_MISSED);
	assert_string_equal(verdict.text, "Strangers match more often than the target allows "
					  "within age \"7 to 10\" (11.2 times the target).");
	while (e.columns->n < COLUMN_GROUPS)
		groups[e.columns->n++] = groups[0];
	verdict = verdict_of_side(&e, 0);
	assert_non_null(strstr(verdict.text, "target), and 30 more."));
}

static uint64_t needed_after(unsigned people)
{
	const struct rates_figure seen = counts_strangers(e.all);

	assert_int_equal(verdict_of_side(&e, 0).level, VERDICT_OPEN);
	return verdict_count_needed(&seen, people, purpose.target_fmr);
}

static void test_the_people_needed_settle_the_verdict(void **state)
{
	const struct rates_figure at_target = {.rate.rate = purpose.target_fmr};

	(void)state;
	for (unsigned people = 2; people < 90; people += 11) {
		unsigned needed;

		cross(people);
		needed = (unsigned)needed_after(people);
		assert_in_range(needed, people + 1, 400);
		cross(needed);
		assert_int_equal(verdict_of_side(&e, 0).level, VERDICT_HOLDS);
	}
	assert_int_equal(verdict_count_needed(&at_target, 0, purpose.target_fmr), 0);
}

/* As many pairs match as one among 24 people would make. */
static void cross_with_twins(unsigned people)
{
	cross(people);
	for (unsigned pair = 0; pair < people * (people - 1) / (24 * 23); pair++) {
		const unsigned a = pair % people, b = (a + 1 + pair / people) % people;

		for (int side = 0; side < 2; side++) {
			count(side ? a : b, side ? b : a, false, -1);
			count(side ? a : b, side ? b : a, true, 1);
		}
	}
}

static void test_the_people_needed_settle_a_high_rate(void **state)
{
	unsigned needed;

	(void)state;
	cross_with_twins(24);
	needed = (unsigned)needed_after(24);
	assert_in_range(needed, 25, 2000);
	cross_with_twins(needed);
	assert_int_equal(verdict_of_side(&e, 0).level, VERDICT_MISSED);
}

static void test_an_impostor_of_the_second_run_comes_first(void **state)
{
	struct summary summary;

	(void)state;
	cross(400);
	e.n_sides = 1;
	e.all[0].impostors = 3;
	summary_make(&e, &summary);
	assert_int_equal(summary.level, VERDICT_HOLDS);
	e.sides[e.n_sides++].purpose = &purpose;
	e.all[1] = e.all[0];
	e.all[1].impostors_through = 1;
	summary_make(&e, &summary);
	assert_int_equal(summary.level, VERDICT_MISSED);
	assert_string_equal(summary.lines[0], "Second run: 1 of 3 known impostors got through.");
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_a_false_match_never_improves_it),
		cmocka_unit_test(test_it_names_groups_although_all_rows_hold),
		cmocka_unit_test(test_the_people_needed_settle_the_verdict),
		cmocka_unit_test(test_the_people_needed_settle_a_high_rate),
		cmocka_unit_test(test_an_impostor_of_the_second_run_comes_first),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
