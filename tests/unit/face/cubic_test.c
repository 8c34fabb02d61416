/* The cubic filter against its definition, inside a picture and beyond its edges. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>

#include "face/cubic.h"

enum { WIDTH = 37, HEIGHT = 29, NEW_WIDTH = 150, NEW_HEIGHT = 120 };

/* Keys, "Cubic convolution interpolation for digital image processing", 1981. */
static double weigh(double distance)
{
	const double a = -0.75, s = fabs(distance);

	return s < 1 ? ((a + 2) * s - (a + 3)) * s * s + 1 : a * (((s - 5) * s + 8) * s - 4);
}

static double interpolate(const uint8_t *pixels, const uint8_t *ground, double x, double y,
			  int channel)
{
	double sum = 0;

	for (int v = (int)floor(y) - 1; v <= (int)floor(y) + 2; v++) {
		for (int u = (int)floor(x) - 1; u <= (int)floor(x) + 2; u++) {
			const int column = (int)fmin(fmax(u, 0), WIDTH - 1),
				  row = (int)fmin(fmax(v, 0), HEIGHT - 1);
			const uint8_t *pixel = ground && (column != u || row != v)
						       ? ground
						       : pixels + 3 * (row * WIDTH + column);

			sum += weigh(x - u) * weigh(y - v) * pixel[channel];
		}
	}
	return fmin(fmax(sum, 0), 255);
}

static void expect_definition(const uint8_t *ground)
{
	/* In steps of 1/32, to which the filter rounds. */
	static const double back[6] = {11 / 32.0, -3 / 32.0, -2, 3 / 32.0, 11 / 32.0, -12};
	static uint8_t pixels[3 * WIDTH * HEIGHT], warped[3 * NEW_WIDTH * NEW_HEIGHT];
	unsigned seed = 1;

	for (size_t i = 0; i < sizeof(pixels); i++)
		pixels[i] = (uint8_t)(rand_r(&seed) >> 8);
	cubic_warp(&(struct area_picture){pixels, 3 * WIDTH, WIDTH, HEIGHT}, back, ground,
		   &(struct area_picture){warped, 3 * NEW_WIDTH, NEW_WIDTH, NEW_HEIGHT});
	for (int i = 0; i < (int)sizeof(warped); i++) {
		const int x = i / 3 % NEW_WIDTH, y = i / 3 / NEW_WIDTH;
		const double wanted =
			interpolate(pixels, ground, back[0] * x + back[1] * y + back[2],
				    back[3] * x + back[4] * y + back[5], i % 3);

		assert_true(fabs(warped[i] - wanted) < 0.51);
	}
}

static void test_on_a_ground(void **state)
{
	(void)state;
	expect_definition((const uint8_t[]){10, 128, 240});
}

static void test_with_repeated_edges(void **state)
{
	(void)state;
	expect_definition(NULL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_on_a_ground),
		cmocka_unit_test(test_with_repeated_edges),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
