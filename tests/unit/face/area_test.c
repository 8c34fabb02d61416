/* Shrinking against its definition: the mean over the area that a new pixel covers. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "face/area.h"

/* The share of pixel i, from i to i + 1, that lies between start and end. */
static double covered(size_t i, double start, double end)
{
	return fmax(0, fmin(end, (double)i + 1) - fmax(start, (double)i));
}

static double mean_of(const struct area_picture *from, double left, double top, double width,
		      double height, size_t channel)
{
	double sum = 0;

	for (size_t y = 0; y < from->height; y++) {
		for (size_t x = 0; x < from->width; x++)
			sum += covered(x, left, left + width) * covered(y, top, top + height) *
			       from->pixels[y * from->pitch + 3 * x + channel];
	}
	return sum / (width * height);
}

static struct area_picture make(size_t width, size_t height, size_t spare)
{
	struct area_picture picture = {NULL, 3 * width + spare, width, height};

	picture.pixels = malloc(picture.pitch * height);
	assert_non_null(picture.pixels);
	for (size_t i = 0; i < picture.pitch * height; i++)
		picture.pixels[i] = (uint8_t)(i * i / 7 + i % 251);
	return picture;
}

static void check(size_t width, size_t height, size_t new_width, size_t new_height)
{
	struct area_picture from = make(width, height, 5), to = make(new_width, new_height, 3);
	double x_scale = (double)width / (double)new_width;
	double y_scale = (double)height / (double)new_height;

	assert_int_equal(area_shrink(&from, &to), 0);
	for (size_t y = 0; y < new_height; y++) {
		for (size_t i = 0; i < 3 * new_width; i++) {
			double expected = mean_of(&from, (double)(i / 3) * x_scale,
						  (double)y * y_scale, x_scale, y_scale, i % 3);

			assert_true(fabs(to.pixels[y * to.pitch + i] - expected) < 0.51);
		}
		/* What is beside the picture stays as it was. */
		assert_int_equal(to.pixels[y * to.pitch + 3 * new_width],
				 (uint8_t)((y * to.pitch + 3 * new_width) *
						   (y * to.pitch + 3 * new_width) / 7 +
					   (y * to.pitch + 3 * new_width) % 251));
	}
	free(from.pixels);
	free(to.pixels);
}

static void test_is_the_mean_of_what_it_covers(void **state)
{
	(void)state;
	check(40, 30, 20, 10);
	check(41, 37, 17, 11);
	check(64, 48, 63, 47);
	check(50, 50, 50, 20);
	check(33, 45, 1, 1);
	check(5, 7, 5, 7);
}

static void test_window_has_edges_inside_pixels(void **state)
{
	struct area_picture from = make(40, 30, 0), to = make(6, 5, 0);

	(void)state;
	for (int quarters = 0; quarters < 8; quarters++) {
		const struct area_window in = {quarters / 4.0, 0.5,
					       quarters % 2 ? 36 : 40 - quarters / 4.0, 29.25};
		const double width = in.width / 6, height = in.height / 5;

		assert_int_equal(area_shrink_window(&from, in, &to), 0);
		for (unsigned i = 0; i < 3 * 6 * 5; i++)
			assert_true(fabs(to.pixels[i] - mean_of(&from, in.x + i / 3 % 6 * width,
								in.y + i / 18 * height, width,
								height, i % 3)) < 0.51);
	}
	free(from.pixels);
	free(to.pixels);
}

static void test_halves_round_to_the_nearest(void **state)
{
	(void)state;
	for (size_t width = 2; width < 1200; width += 1 + width / 16) {
		struct area_picture from = make(width, 4, 0), to = make(width / 2, 2, 0);

		area_halve(&from, &to);
		for (size_t y = 0; y < to.height; y++) {
			for (size_t i = 0; i < to.pitch; i++) {
				const uint8_t *a = from.pixels + 2 * y * from.pitch + 2 * i - i % 3,
					      *b = a + from.pitch;

				assert_int_equal(to.pixels[y * to.pitch + i],
						 (a[0] + a[3] + b[0] + b[3] + 2) / 4);
			}
		}
		free(from.pixels);
		free(to.pixels);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_is_the_mean_of_what_it_covers),
		cmocka_unit_test(test_window_has_edges_inside_pixels),
		cmocka_unit_test(test_halves_round_to_the_nearest),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
