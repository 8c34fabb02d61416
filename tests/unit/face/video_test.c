/* A door's frames, compressed and shrunk again. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "face/codec/video.h"

static uint8_t planes[2048 * 1536 * 3 / 2], jpeg[VIDEO_ANSWER_MAX], shrunk[VIDEO_ANSWER_MAX];

static struct video_order round_trip(enum video_work work, uint32_t width, uint32_t height)
{
	const struct video_order frame = {work, width, height, width * height * 3 / 2, 0};
	const uint32_t len = video_convert(frame, planes, jpeg).len;

	return video_convert((struct video_order){.work = VIDEO_SHRINK, .len = len}, jpeg, shrunk);
}

static void video_keeps_its_brightness(void **state)
{
	(void)state;
	memset(planes, 235, sizeof(planes));
	assert_int_equal(round_trip(VIDEO_COMPRESS_FULL, 18, 16).len, 3 * 2);
	assert_int_equal(shrunk[5], 235);
	assert_int_equal(round_trip(VIDEO_COMPRESS, 18, 16).width, 18);
	assert_int_equal(shrunk[5], 255);
}

static void noise_gets_a_lower_quality_and_is_no_jpeg(void **state)
{
	const struct video_order order = {.work = VIDEO_SHRINK, .len = 99};
	unsigned seed = 1;

	(void)state;
	for (size_t i = 0; i < sizeof(planes); i++)
		planes[i] = (uint8_t)rand_r(&seed);
	assert_int_equal(round_trip(VIDEO_COMPRESS_FULL, 2048, 1536).height, 1536);
	assert_int_equal(video_convert(order, planes, shrunk).len, 0);
}

/* The bright quarter has to stay the lower right one. */
static void squeezed_frames_get_square_pixels(void **state)
{
	static const struct {
		float shape;
		uint32_t width, height;
	} cases[] = {{1.5f, 96, 32}, {0.5f, 64, 64}, {1, 64, 32}, {1000, 64, 32}};

	(void)state;
	for (size_t i = 0; i < 2 * sizeof(cases) / sizeof(*cases); i++) {
		struct video_order order = {VIDEO_COMPRESS_FULL, 64, 32, 64 * 32 * 3 / 2, 0};

		memset(planes, 128, order.len);
		for (size_t y = 16; y < 32; y++)
			memset(planes + y * 64 + 32, 255, 32);
		if (i % 2) {
			order = video_convert(order, planes, jpeg);
			order.work = VIDEO_RECOMPRESS;
			memcpy(planes, jpeg, order.len);
		}
		order.pixel_shape = cases[i / 2].shape;
		order = video_convert(order, planes, jpeg);
		order.work = VIDEO_SHRINK;
		order = video_convert(order, jpeg, shrunk);
		assert_int_equal(order.width, cases[i / 2].width);
		assert_int_equal(order.height, cases[i / 2].height);
		for (size_t at = 0, row = VIDEO_SHRUNK(order.width); at < order.len; at++) {
			const bool is_bright = at >= order.len / 2 && at % row >= row / 2;

			assert_in_range(shrunk[at], is_bright ? 245 : 120, is_bright ? 255 : 136);
		}
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(video_keeps_its_brightness),
		cmocka_unit_test(squeezed_frames_get_square_pixels),
		cmocka_unit_test(noise_gets_a_lower_quality_and_is_no_jpeg),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
