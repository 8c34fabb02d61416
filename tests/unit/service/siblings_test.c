/* A camera among its siblings: when it differs, and when it does not. */
#include "service/matching/cameras/siblings.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>

#define GATES     20
#define MEAN      60
#define DEVIATION 20

struct hall {
	struct camera_record records[GATES];
	struct camera_verdict verdict; /* of the first gate */
	unsigned short seed[3];
};

/* Evenly spread, with this mean and DEVIATION. */
static void pass(struct hall *hall, size_t gate, unsigned pictures, float mean)
{
	float values[CAMERA_MEASURES];

	while (pictures--) {
		for (int i = 0; i < CAMERA_MEASURES; i++)
			values[i] =
				mean + DEVIATION * sqrtf(12) * (float)(erand48(hall->seed) - 0.5);
		camera_count(&hall->records[gate], values);
	}
}

static struct hall sound_hall(void)
{
	struct hall hall = {.seed = {1, 2, 3}};

	for (size_t i = 0; i < GATES; i++)
		pass(&hall, i, CAMERA_BLOCKS * CAMERA_BLOCK, MEAN);
	return hall;
}

static bool differs(struct hall *hall, size_t n, enum camera_measure measure)
{
	const struct camera_record *siblings[GATES - 1];

	for (size_t i = 0; i < n; i++)
		siblings[i] = &hall->records[i + 1];
	camera_judge(&hall->records[0], siblings, n, measure, &hall->verdict);
	return hall->verdict.differs;
}

static void three_blocks_begin_and_end_it(void **state)
{
	struct hall hall = sound_hall();

	(void)state;
	for (int block = 1; block <= 3; block++) {
		pass(&hall, 0, CAMERA_BLOCK, MEAN - 1.5f * DEVIATION);
		assert_int_equal(differs(&hall, GATES - 1, CAMERA_LIGHT), block == 3);
	}
	assert_float_equal(hall.verdict.value, MEAN - 1.5f * DEVIATION, 6);
	assert_float_equal(hall.verdict.siblings, MEAN, 2);
	for (int block = 1; block <= 3; block++) {
		pass(&hall, 0, CAMERA_BLOCK, MEAN);
		assert_int_equal(differs(&hall, GATES - 1, CAMERA_LIGHT), block < 3);
	}
}

static void only_worse_counts(void **state)
{
	struct hall hall = sound_hall();

	(void)state;
	pass(&hall, 0, CAMERA_BLOCKS * CAMERA_BLOCK, MEAN + 3 * DEVIATION);
	assert_false(differs(&hall, GATES - 1, CAMERA_SHARPNESS));
	assert_true(differs(&hall, GATES - 1, CAMERA_TILT));
	assert_true(differs(&hall, CAMERA_LEAST_SIBLINGS, CAMERA_REFERRALS));
	assert_false(differs(&hall, CAMERA_LEAST_SIBLINGS - 1, CAMERA_REFERRALS));
}

static void what_is_not_measured_is_not_judged(void **state)
{
	const float values[CAMERA_MEASURES] = {NAN, NAN, NAN, NAN, NAN, NAN};
	struct hall hall = sound_hall();

	(void)state;
	for (int i = 0; i < CAMERA_BLOCKS * CAMERA_BLOCK; i++)
		camera_count(&hall.records[0], values);
	assert_false(differs(&hall, GATES - 1, CAMERA_LIGHT));
}

static void a_dusk_for_all_is_no_fault(void **state)
{
	struct hall hall = sound_hall();

	(void)state;
	for (int block = 0; block < 500; block++) {
		for (size_t i = 0; i < GATES; i++)
			pass(&hall, i, CAMERA_BLOCK, block % 50 < 25 ? MEAN : MEAN - 2 * DEVIATION);
		assert_false(differs(&hall, GATES - 1, CAMERA_LIGHT));
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(three_blocks_begin_and_end_it),
		cmocka_unit_test(only_worse_counts),
		cmocka_unit_test(what_is_not_measured_is_not_judged),
		cmocka_unit_test(a_dusk_for_all_is_no_fault),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
