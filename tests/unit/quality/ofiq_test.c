/* Native values and what OFIQ makes of them, from data/tests/expected_results of its sources. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>

#include "face/quality/ofiq.h"

static const struct {
	enum ofiq_component component;
	double native;
	int value;
} published[] = {
	{OFIQ_ILLUMINATION_UNIFORMITY, 0.141003, 56},
	{OFIQ_ILLUMINATION_UNIFORMITY, 0.842057, 95},
	{OFIQ_LUMINANCE_MEAN, 0.296285, 87},
	{OFIQ_LUMINANCE_MEAN, 0.103719, 13},
	{OFIQ_LUMINANCE_VARIANCE, 0.014954, 100},
	{OFIQ_LUMINANCE_VARIANCE, 0.067912, 58},
	{OFIQ_DYNAMIC_RANGE, 6.910499, 86},
	{OFIQ_DYNAMIC_RANGE, 5.558990, 69},
	{OFIQ_NATURAL_COLOUR, 0, 100},
	{OFIQ_NATURAL_COLOUR, 3.350172, 83},
	{OFIQ_NATURAL_COLOUR, 100, 0},
	{OFIQ_SINGLE_FACE, 0, 100},
	{OFIQ_MOUTH_CLOSED, 0.002466, 96},
	{OFIQ_MOUTH_CLOSED, 0.082712, 88},
	{OFIQ_INTER_EYE_DISTANCE, 353.583928, 100},
	{OFIQ_HEAD_SIZE, 0.224851, 2},
	{OFIQ_HEAD_SIZE, 0.257166, 4},
	{OFIQ_CROP_LEFT, 2.560953, 100},
	{OFIQ_CROP_RIGHT, 3.106719, 100},
	{OFIQ_MARGIN_ABOVE, 1.741202, 97},
	{OFIQ_MARGIN_ABOVE, 1.548853, 82},
	{OFIQ_MARGIN_BELOW, 1.725211, 32},
	{OFIQ_MARGIN_BELOW, 2.022937, 90},
	{OFIQ_POSE_YAW, -7.966364, 98},
	{OFIQ_POSE_ROLL, 16.291553, 92},
	{OFIQ_POSE_ROLL, -27.373343, 79},
};

static void test_published(void **state)
{
	(void)state;
	for (size_t i = 0; i < sizeof(published) / sizeof(published[0]); i++) {
		print_message("%s %g\n", ofiq_name(published[i].component), published[i].native);
		assert_int_equal(ofiq_value(published[i].component, published[i].native),
				 published[i].value);
	}
}

static void test_not_assessed(void **state)
{
	(void)state;
	for (int i = 0; i < OFIQ_COMPONENTS; i++)
		assert_int_equal(ofiq_value(i, NAN), OFIQ_NOT_ASSESSED);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_published),
		cmocka_unit_test(test_not_assessed),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
