/* Planted verifications: their counts, their rates, and intervals that count people. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <string.h>

#include "match/accuracy/rates.h"

/* The point of 1e-4. */
#define POINT 9
/* Square of 1.95996 / 1.99834, the deviates of a normal and of Student's distribution. */
#define FREEDOM 0.96195

static void test_targets(void **state)
{
	(void)state;
	assert_float_equal(rates_target(0), 0.1, 1e-15);
	assert_float_equal(rates_target(2), 0.02, 1e-15);
	assert_float_equal(rates_target(POINT), 1e-4, 1e-15);
	assert_float_equal(rates_target(RATES_POINTS - 1), 2e-7, 1e-15);
}

/* 6,400 people, each once, 100 in each group; in half of the groups one of them is not matched. */
static void test_people_who_come_once(void **state)
{
	static struct rates_cell cell;
	struct rates_figure f;

	(void)state;
	memset(&cell, 0, sizeof(cell));
	for (uint64_t person = 0; person < 6400; person++) {
		bool missed = person < RATES_GROUPS && person % 2;

		rates_count(&cell, RATES_GENUINE, person, missed ? POINT : RATES_POINTS, !missed,
			    1);
	}
	rates_fnmr(&cell, POINT, &f);
	assert_float_equal(f.trials, 6400, 0);
	assert_float_equal(f.errors, 32, 0);
	assert_float_equal(f.rate.rate, 0.005, 1e-12);
	/* Groups have none or one: their scatter is 64 * 0.5^2, and 32 trials would scatter so. */
	assert_float_equal(f.rate.low, accuracy_share(32 * FREEDOM, 6400 * FREEDOM).low, 1e-6);
	assert_float_equal(f.rate.high, accuracy_share(32 * FREEDOM, 6400 * FREEDOM).high, 1e-6);
	rates_fnmr(&cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.errors, 32, 0);
	/* The next laxer target is reached by all. */
	rates_fnmr(&cell, POINT - 1, &f);
	assert_float_equal(f.errors, 0, 0);
	assert_float_equal(f.rate.low, 0, 0);
	assert_float_equal(f.rate.high, accuracy_share(0, 6400).high, 1e-9);
}

/* The same number of verifications, by 64 people: the two who are never matched are two. */
static void test_people_who_come_often(void **state)
{
	static struct rates_cell cell;
	const double rate = 2.0 / 64, variance = 64.0 / 63 * 2 * (1 - rate) / (64 * 64);
	struct rates_figure f;
	double n;

	(void)state;
	memset(&cell, 0, sizeof(cell));
	for (uint64_t i = 0; i < 6400; i++) {
		bool missed = i % 64 < 2;

		rates_count(&cell, RATES_GENUINE, i % 64, missed ? 0 : RATES_POINTS, !missed, 1);
	}
	rates_fnmr(&cell, POINT, &f);
	n = rate * (1 - rate) / variance * FREEDOM;
	assert_float_equal(f.rate.rate, rate, 1e-12);
	assert_true(n > 59 && n < 64);
	assert_float_equal(f.rate.low, accuracy_share(rate * n, n).low, 1e-5);
	assert_float_equal(f.rate.high, accuracy_share(rate * n, n).high, 1e-5);
	assert_true(f.rate.high > 4 * accuracy_share(200, 6400).high - 3 * rate);
}

/* One person alone says as much as one person, however often they come. */
static void test_one_person(void **state)
{
	static struct rates_cell cell;
	struct rates_figure f;

	(void)state;
	memset(&cell, 0, sizeof(cell));
	rates_count(&cell, RATES_GENUINE, 7, RATES_POINTS, true, 40);
	rates_fnmr(&cell, POINT, &f);
	assert_float_equal(f.trials, 40, 0);
	assert_float_equal(f.people, 1, 1e-9);
	assert_float_equal(f.rate.high, accuracy_share(0, 1).high, 1e-9);
	/* Nor do their errors say how often others have some. */
	rates_count(&cell, RATES_GENUINE, 7, 0, false, 40);
	rates_fnmr(&cell, POINT, &f);
	assert_float_equal(f.rate.rate, 0.5, 0);
	assert_float_equal(f.rate.low, accuracy_share(0.5, 1).low, 1e-9);
	assert_float_equal(f.rate.high, accuracy_share(0.5, 1).high, 1e-9);
	/* Two who are each always right or always wrong are hardly more. */
	rates_count(&cell, RATES_GENUINE, 7, 0, false, -40);
	rates_count(&cell, RATES_GENUINE, 8, 0, false, 40);
	rates_fnmr(&cell, POINT, &f);
	assert_true(f.rate.low < 0.1);
	assert_true(f.rate.high > 0.9);
}

/* One reference that matches every stranger is one reference, although all probes differ. */
static void test_a_reference_that_matches_all(void **state)
{
	static struct rates_cell cell;
	struct rates_figure f;

	(void)state;
	memset(&cell, 0, sizeof(cell));
	for (uint64_t i = 0; i < 6400; i++) {
		bool matched = i / 64 == 0;

		/* Each group of references meets each group of probes; that of 0 matches all. */
		rates_count(&cell, RATES_STRANGERS, i % 64, matched ? RATES_POINTS : 0, matched, 1);
		rates_count(&cell, RATES_REFERENCES, i / 64 % 64, matched ? RATES_POINTS : 0,
			    matched, 1);
	}
	rates_fmr(&cell, POINT, &f);
	assert_float_equal(f.errors, 64, 0);
	assert_float_equal(f.rate.rate, 0.01, 1e-12);
	assert_true(f.rate.high > 0.05);
	assert_true(accuracy_share(64, 6400).high < 0.013);
}

/* One false match among 1,300 comparisons of 94 people. A stricter target has none. */
static void test_intervals_of_neighbours_agree(void **state)
{
	static struct rates_cell cell;
	struct rates_figure before, f;

	(void)state;
	for (uint64_t i = 0; i < 1300; i++) {
		rates_count(&cell, RATES_STRANGERS, i % 94, i ? 0 : POINT, false, 1);
		rates_count(&cell, RATES_REFERENCES, i / 14, i ? 0 : POINT, false, 1);
	}
	rates_fmr(&cell, 0, &before);
	assert_float_equal(before.errors, 1, 0);
	for (size_t point = 1; point <= RATES_AS_DECIDED; point++, before = f) {
		rates_fmr(&cell, point, &f);
		assert_true(f.rate.high <= before.rate.high && f.rate.low <= before.rate.low);
		assert_true(f.rate.low <= f.rate.rate && f.rate.rate <= f.rate.high);
	}
	assert_float_equal(f.errors, 0, 0);
	assert_true(f.rate.high < 0.01);
}

/* A number from 0 to 1. */
static double uniform(uint64_t *seed)
{
	*seed = *seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (double)(*seed >> 11) / (double)(UINT64_C(1) << 53);
}

/*
 * Months of 400 people who come one to ten times. One in ten is missed half of the time: who takes
 * visits for people is too sure.
 */
static void count_held(int people, unsigned months, unsigned *held, unsigned *naive)
{
	const double truth = 0.1 * 0.5 + 0.9 * 0.01;
	static struct rates_cell cell;
	uint64_t seed = 1;

	for (unsigned m = 0; m < months; m++) {
		struct accuracy_rate plain;
		struct rates_figure f;

		memset(&cell, 0, sizeof(cell));
		for (int person = 0; person < people; person++) {
			uint64_t who = (uint64_t)(uniform(&seed) * 1e15);
			double misses = uniform(&seed) < 0.1 ? 0.5 : 0.01;

			for (int visits = 1 + (int)(10 * uniform(&seed)); visits; visits--)
				rates_count(&cell, RATES_GENUINE, who, 0, uniform(&seed) >= misses,
					    1);
		}
		rates_fnmr(&cell, RATES_AS_DECIDED, &f);
		plain = accuracy_share(f.errors, f.trials);
		*held += f.rate.low <= truth && truth <= f.rate.high;
		*naive += plain.low <= truth && truth <= plain.high;
	}
}

static void test_intervals_hold_the_truth(void **state)
{
	static const int people[] = {10, 50, 400, 3000};

	(void)state;
	for (size_t i = 0; i < sizeof(people) / sizeof(people[0]); i++) {
		unsigned held = 0, naive = 0, months = 400;

		count_held(people[i], months, &held, &naive);
		print_message("%d people: of %u intervals %u hold the truth, of plain ones %u\n",
			      people[i], months, held, naive);
		assert_true(held >= months * 90 / 100);
		assert_true(naive < months * 85 / 100);
	}
}

static void test_sums_and_corrections(void **state)
{
	static struct rates_cell here, there, sum;
	uint8_t packed[RATES_PACKED_MAX];
	struct rates_figure f;
	size_t len;

	(void)state;
	memset(&here, 0, sizeof(here));
	memset(&there, 0, sizeof(there));
	memset(&sum, 0, sizeof(sum));
	rates_count(&here, RATES_GENUINE, 1, 3, false, 1);
	rates_count(&here, RATES_GENUINE, 2, RATES_POINTS, true, 300);
	here.totals[RATES_MATCH] = 300;
	/* Another daemon has the officer who finds that the first was somebody else. */
	rates_count(&there, RATES_GENUINE, 1, 3, false, -1);
	there.totals[RATES_DIFFERENT] = 1;
	len = rates_pack(&there, packed);
	assert_true(len < 32);
	assert_int_equal(rates_unpack((struct bytes){packed, len}, &sum), 0);
	assert_memory_equal(&sum, &there, sizeof(sum));
	for (size_t cut = 0; cut < len; cut++)
		assert_int_equal(rates_unpack((struct bytes){packed, cut}, &sum), BM_EPROTO);
	there.allowed = 0.5;
	here.allowed = 0.25;
	rates_add(&there, &here);
	assert_float_equal(there.allowed, 0.75, 0);
	rates_fnmr(&there, POINT, &f);
	assert_float_equal(f.trials, 300, 0);
	assert_float_equal(f.errors, 0, 0);
	assert_int_equal(there.totals[RATES_MATCH], 300);
	for (size_t i = 0; i < RATES_COUNTS; i++)
		((int32_t *)(void *)&sum)[i] = INT32_MIN;
	assert_int_equal(rates_pack(&sum, packed), RATES_PACKED_MAX);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_targets),
		cmocka_unit_test(test_people_who_come_once),
		cmocka_unit_test(test_people_who_come_often),
		cmocka_unit_test(test_one_person),
		cmocka_unit_test(test_a_reference_that_matches_all),
		cmocka_unit_test(test_intervals_of_neighbours_agree),
		cmocka_unit_test(test_intervals_hold_the_truth),
		cmocka_unit_test(test_sums_and_corrections),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
