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
	assert_float_equal(f.rate.low, accuracy_share(32, 6400).low, 1e-6);
	assert_float_equal(f.rate.high, accuracy_share(32, 6400).high, 1e-6);
	rates_fnmr(&cell, RATES_AS_DECIDED, &f);
	assert_float_equal(f.errors, 32, 0);
	/* The next laxer target is reached by all. */
	rates_fnmr(&cell, POINT - 1, &f);
	assert_float_equal(f.errors, 0, 0);
	assert_float_equal(f.rate.low, 0, 0);
	assert_float_equal(f.rate.high, accuracy_share(0, 6400).high, 1e-9);
}

/* Twice the log of the binomial likelihood ratio against a rate, for k of n. */
static double deviance(double k, double n, double rate)
{
	return 2 * (k * log(k / n / rate) + (n - k) * log((1 - k / n) / (1 - rate)));
}

/* The same number of verifications, by 64 people: the two who are never matched are two. */
static void test_people_who_come_often(void **state)
{
	static struct rates_cell cell;
	const double rate = 2.0 / 64, student = 1.99834;
	struct rates_figure f;

	(void)state;
	memset(&cell, 0, sizeof(cell));
	for (uint64_t i = 0; i < 6400; i++) {
		bool missed = i % 64 < 2;

		rates_count(&cell, RATES_GENUINE, i % 64, missed ? 0 : RATES_POINTS, !missed, 1);
	}
	rates_fnmr(&cell, POINT, &f);
	assert_float_equal(f.rate.rate, rate, 1e-12);
	assert_true(f.rate.low < rate);
	assert_float_equal(deviance(2, 64, f.rate.low), (student * student), 1e-3);
	assert_float_equal(deviance(2, 64, f.rate.high), (student * student), 1e-3);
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

static void count_pair(struct rates_cell *cell, uint64_t a, uint64_t b, bool matches, int32_t n)
{
	rates_count(cell, RATES_STRANGERS, a, 0, matches, n);
	rates_count(cell, RATES_REFERENCES, b, 0, matches, n);
}

static void assert_no_better(struct rates_figure *before, const struct rates_figure *after)
{
	assert_true(after->rate.low >= before->rate.low - 1e-10);
	assert_true(after->rate.high >= before->rate.high - 1e-10);
	*before = *after;
}

/* Trials become errors one by one: first those of many people, and then those of one person. */
static void test_an_error_lowers_neither_end(void **state)
{
	static struct rates_cell cell;
	uint64_t seed = 2, who[200];

	(void)state;
	for (unsigned people = 2; people < 200; people += 1 + people / 4) {
		const unsigned scattered = (unsigned)(uniform(&seed) * fmin(people, 20));
		struct rates_figure fmr = {0}, fnmr = {0}, f;

		memset(&cell, 0, sizeof(cell));
		for (unsigned a = 0; a < people; a++)
			who[a] = (uint64_t)(uniform(&seed) * 1e15);
		for (unsigned a = 0; a < people; a++) {
			const int32_t visits = uniform(&seed) < 0.1 ? 400 : 40;

			rates_count(&cell, RATES_GENUINE, who[a], 0, true, visits);
			for (unsigned b = 0; b < people; b++)
				count_pair(&cell, who[a], who[b], false, a == b ? 0 : visits);
		}
		for (unsigned i = 0; i < 40; i++) {
			const unsigned a = i < scattered ? i : 0;
			const unsigned b =
				(a + 1 + (unsigned)(uniform(&seed) * (people - 1))) % people;

			rates_fmr(&cell, RATES_AS_DECIDED, &f);
			assert_no_better(&fmr, &f);
			rates_fnmr(&cell, RATES_AS_DECIDED, &f);
			assert_no_better(&fnmr, &f);
			count_pair(&cell, who[a], who[b], false, -1);
			count_pair(&cell, who[a], who[b], true, 1);
			cell.groups[RATES_GENUINE][who[a] % RATES_GROUPS].accepted--;
		}
	}
}

/* Each person meets the next `others`. Two people match in all their comparisons, or in none. */
struct crowd {
	unsigned people, others;
	int32_t visits;
	bool both_ways;
	double rate;
	double wolf; /* one person in 20 matches this many times as often as the others */
};

static struct rates_figure cross_crowd(const struct crowd *c, uint64_t *seed)
{
	static struct rates_cell cell;
	struct rates_figure f;
	uint64_t who[1000];
	double lure[1000];

	memset(&cell, 0, sizeof(cell));
	for (unsigned a = 0; a < c->people; a++) {
		who[a] = (uint64_t)(uniform(seed) * 1e15);
		lure[a] = (uniform(seed) < 0.05 ? c->wolf : 1) / (0.95 + 0.05 * c->wolf);
	}
	for (unsigned a = 0; a < c->people; a++) {
		for (unsigned step = 1; step <= c->others; step++) {
			const unsigned b = (a + step) % c->people;
			const bool matches = uniform(seed) < c->rate * lure[a] * lure[b];

			count_pair(&cell, who[a], who[b], matches, c->visits);
			if (c->both_ways)
				count_pair(&cell, who[b], who[a], matches, c->visits);
		}
	}
	/* If everybody meets everybody, the counts alone show the repeats, as in a month. */
	if (c->both_ways)
		rates_fmr(&cell, RATES_AS_DECIDED, &f);
	else
		rates_fmr_repeated(&cell, RATES_AS_DECIDED, c->visits, &f);
	return f;
}

static void test_intervals_of_correlated_pairs_hold_the_truth(void **state)
{
	static const struct crowd crowds[] = {
		{11, 5, 50, true, 0.02, 1},     {101, 50, 1, true, 0.0005, 1},
		{101, 50, 3, true, 0.001, 10},  {101, 50, 1, true, 0.01, 10},
		{1000, 8, 1, false, 0.005, 20}, {400, 20, 5, false, 0.0003, 10},
	};
	const unsigned lists = 200;
	uint64_t seed = 3;

	(void)state;
	for (const struct crowd *c = crowds; c < crowds + sizeof(crowds) / sizeof(*c); c++) {
		unsigned held = 0, naive = 0, narrow = 0;

		for (unsigned i = 0; i < lists; i++) {
			const struct rates_figure f = cross_crowd(c, &seed);
			const struct accuracy_rate plain = accuracy_share(f.errors, f.trials);

			held += f.rate.low <= c->rate && c->rate <= f.rate.high;
			naive += plain.low <= c->rate && c->rate <= plain.high;
			narrow += f.rate.high < 10 * c->rate;
		}
		print_message("%u people at %g: of %u intervals %u hold the truth, of plain ones "
			      "%u; %u end below ten times the truth\n",
			      c->people, c->rate, lists, held, naive, narrow);
		assert_true(held >= lists * 92 / 100);
		assert_true(narrow >= lists * 3 / 4);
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
		cmocka_unit_test(test_an_error_lowers_neither_end),
		cmocka_unit_test(test_intervals_of_correlated_pairs_hold_the_truth),
		cmocka_unit_test(test_sums_and_corrections),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
