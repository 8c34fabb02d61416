/* The components of OFIQ on a real face: each follows what is done to the picture, by how much. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "opened.h"
#include "pixels.h"

#define PERSON "build/samples/people/fay/01.jpg"

static struct pixels person;
static struct face_report plain;

static void look(const struct pixels *p, struct face_report *report)
{
	struct encoded file = encode_bmp(p, 24, true);

	assert_int_equal(
		face_engine_run(engine, file.data, file.len, FACE_QUALITY | FACE_OFIQ, report), 0);
	free(file.data);
	assert_int_equal(report->measured, FACE_QUALITY | FACE_OFIQ);
}

static int group_setup(void **state)
{
	engine_setup(state);
	person = read_pixels(PERSON);
	look(&person, &plain);
	return 0;
}

static int group_teardown(void **state)
{
	free(person.p);
	return engine_teardown(state);
}

/* The person's picture with every byte changed. */
static struct pixels change_pixels(uint8_t (*change)(uint8_t))
{
	struct pixels out = make_pixels(person.width, person.height);

	for (size_t i = 0; i < 3 * (size_t)out.width * (size_t)out.height; i++)
		out.p[i] = change(person.p[i]);
	return out;
}

static uint8_t darken(uint8_t byte)
{
	return byte / 2;
}

static uint8_t flatten(uint8_t byte)
{
	return byte & 0xC0;
}

static double of(const struct face_report *report, enum ofiq_component component)
{
	return (double)report->ofiq[component];
}

static void test_what_is_assessed(void **state)
{
	(void)state;
	for (int i = 0; i < OFIQ_COMPONENTS; i++) {
		switch (i) {
		case OFIQ_UNIFIED_QUALITY_SCORE:
		case OFIQ_BACKGROUND_UNIFORMITY:
		case OFIQ_UNDER_EXPOSURE:
		case OFIQ_OVER_EXPOSURE:
		case OFIQ_SHARPNESS:
		case OFIQ_COMPRESSION:
		case OFIQ_EYES_OPEN:
		case OFIQ_EYES_VISIBLE:
		case OFIQ_MOUTH_OCCLUSION:
		case OFIQ_FACE_OCCLUSION:
		case OFIQ_POSE_PITCH:
		case OFIQ_EXPRESSION:
		case OFIQ_HEAD_COVERINGS:
			assert_true(isnan(plain.ofiq[i]));
			break;
		default:
			assert_true(isfinite(plain.ofiq[i]));
			break;
		}
	}
	assert_true(of(&plain, OFIQ_SINGLE_FACE) == 0);
}

/* Cut at a side, the picture loses that much of one distance and keeps the others. */
static void test_distances(void **state)
{
	const double eyes =
		of(&plain, OFIQ_INTER_EYE_DISTANCE) * cos((double)plain.pose.yaw * M_PI / 180);
	const int cut = (int)(eyes / 4);
	struct pixels less = cut_pixels(&person, cut, 0, person.width - cut, person.height);
	struct face_report report;

	(void)state;
	look(&less, &report);
	free(less.p);
	/* The points wander by a few hundredths of the eyes' distance. */
	assert_true(fabs(of(&plain, OFIQ_CROP_LEFT) - of(&report, OFIQ_CROP_LEFT) - 0.25) < 0.1);
	assert_true(fabs(of(&plain, OFIQ_CROP_RIGHT) - of(&report, OFIQ_CROP_RIGHT)) < 0.1);
	assert_true(fabs(of(&plain, OFIQ_HEAD_SIZE) - of(&report, OFIQ_HEAD_SIZE)) < 0.02);
	/* Of the picture's height the two margins and the head account for all. */
	assert_true(fabs((of(&plain, OFIQ_MARGIN_ABOVE) + of(&plain, OFIQ_MARGIN_BELOW)) *
				 of(&plain, OFIQ_HEAD_SIZE) -
			 1) < 1e-3);
	assert_true(fabs(eyes / (double)plain.faces[0].eye_distance - 1) < 0.1);
}

static void test_light(void **state)
{
	struct pixels dark = change_pixels(darken);
	struct pixels flat = change_pixels(flatten);
	struct face_report darker, flatter;

	(void)state;
	look(&dark, &darker);
	look(&flat, &flatter);
	free(dark.p);
	free(flat.p);
	/* Half of a value of sRGB is a fifth to a quarter of the light. */
	assert_in_range(
		lround(100 * of(&darker, OFIQ_LUMINANCE_MEAN) / of(&plain, OFIQ_LUMINANCE_MEAN)),
		17, 27);
	assert_true(of(&darker, OFIQ_LUMINANCE_VARIANCE) < of(&plain, OFIQ_LUMINANCE_VARIANCE) / 8);
	/* Four values in each of three channels: six bits at most. */
	assert_true(of(&flatter, OFIQ_DYNAMIC_RANGE) < 6);
	assert_true(of(&flatter, OFIQ_DYNAMIC_RANGE) < of(&plain, OFIQ_DYNAMIC_RANGE) - 1);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_what_is_assessed),
		cmocka_unit_test(test_distances),
		cmocka_unit_test(test_light),
	};

	return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
