/* A door's rules, with played clocks: whom it opens for, how old a frame is, and what it sends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <turbojpeg.h>

#include "base/clock.h"
#include "cli/lane/doorway.h"
#include "cli/lane/frame_clock.h"
#include "cli/lane/latch.h"
#include "cli/lane/y4m.h"

#define MS     CLOCK_NS_PER_MS
#define WIDTH  192
#define HEIGHT 128

static void see(struct latch *latch, uint64_t near, bool by_place, uint64_t far)
{
	Biomatch__V1__Box boxes[] = {{.width = 60}, {.width = 100}};
	Biomatch__V1__Sighting faces[] = {
		{.passage = far, .box = &boxes[0]},
		{.passage = near, .box = &boxes[1], .by_place = by_place}};
	Biomatch__V1__Sighting *list[] = {&faces[0], &faces[1]};
	const Biomatch__V1__WalkFrame frame = {.n_faces = 2, .faces = list};

	latch_see(latch, &frame, latch->captured_ns + MS);
}

static void hear(struct latch *latch, uint64_t passage, uint64_t replaces, bool goes_on)
{
	char subject[] = "ada";
	Biomatch__V1__Candidate known = {.subject_id = subject};
	Biomatch__V1__NextStep next = {.step = goes_on ? BIOMATCH__V1__STEP__STEP_GO_ON
						       : BIOMATCH__V1__STEP__STEP_CALL_OFFICER};

	latch_hear(latch, &(Biomatch__V1__Passage){.passage = passage,
						   .replaces = replaces,
						   .known = &known,
						   .next = &next});
}

static bool opens(struct latch *latch, uint64_t near, bool by_place, uint64_t far)
{
	struct latch_passage *passage;

	see(latch, near, by_place, far);
	passage = latch_due(latch);
	if (passage)
		passage->has_opened = true;
	return passage;
}

static void opens_once_for_the_nearest(void **state)
{
	struct latch latch = {0};

	(void)state;
	hear(&latch, 1, 0, true);
	assert_false(opens(&latch, 2, false, 1));
	hear(&latch, 2, 0, false);
	assert_false(opens(&latch, 2, false, 1));
	assert_false(opens(&latch, 1, true, 2));
	/* The nearer face is outside the zone. */
	assert_true(opens(&latch, 0, false, 1));
	assert_false(opens(&latch, 1, false, 0));
	hear(&latch, 3, 1, true);
	hear(&latch, 4, 3, true);
	assert_false(opens(&latch, 4, false, 0));
	hear(&latch, 5, 2, true);
	hear(&latch, 6, 5, true);
	assert_false(opens(&latch, 5, false, 0));
	/* A person who waits in view is remembered, however many pass. */
	for (uint64_t i = 7; i < 1000; i++) {
		hear(&latch, i, 0, true);
		assert_true(opens(&latch, i, false, 6));
	}
	assert_true(opens(&latch, 6, false, 0));
}

/* Returns -1 if the age is unknown. */
static int64_t age_ms(struct frame_clock *clock, int64_t stamp_ms, int64_t now_ms)
{
	int64_t captured_ns;

	return frame_clock_convert(clock, stamp_ms * MS, now_ms * MS, &captured_ns)
		       ? now_ms - captured_ns / MS
		       : -1;
}

static void a_backlog_shows_as_age(void **state)
{
	struct frame_clock clock = {0};
	int64_t at = 0;

	(void)state;
	/* ffmpeg begins three seconds late, and catches up at twice the speed. */
	for (; at < 6000; at += 100)
		assert_int_equal(age_ms(&clock, at, 3000 + at / 2), -1);
	for (; at < 7000; at += 100)
		(void)age_ms(&clock, at, at);
	/* A day with jitter, and a camera whose clock loses nine seconds. */
	for (; at < CLOCK_DAY_MS; at += 1000)
		assert_in_range(age_ms(&clock, at - at / 10000, at + at % 7 * 20), 0, 130);
	/* The network stalls for five seconds. */
	for (int64_t i = 0; i < 4900; i += 100)
		assert_in_range(age_ms(&clock, at - at / 10000 + i, at + 5000), 4990 - i, 5010 - i);
	/* The camera's clock is set forward. */
	assert_int_equal(age_ms(&clock, 2 * at, at + 6000), -1);
	assert_int_equal(age_ms(&clock, 2 * at + 600, at + 6600), 0);
}

struct scene {
	struct doorway doorway;
	struct y4m frame;
	unsigned random;
	int64_t at_ns;
	bool is_jpeg;
};

/* The next frame: a noisy wall, and a figure that has come so many pixels from the left. */
static bool is_sent(struct scene *s, int come)
{
	uint8_t *pixel = s->frame.planes;

	memset(pixel, 128, s->frame.len);
	for (int y = 0; y < HEIGHT; y++) {
		for (int x = 0; x < WIDTH; x++)
			*pixel++ = (uint8_t)(100 + rand_r(&s->random) % 41 -
					     (x < come && y > 60 ? 40 : 0));
	}
	s->at_ns += 100 * MS;
	if (s->is_jpeg)
		return doorway_wants_jpeg(&s->doorway, y4m_compress(&s->frame, SIZE_MAX), s->at_ns);
	return doorway_wants(&s->doorway, &(struct doorway_luma){s->frame.planes, WIDTH, HEIGHT, 1},
			     s->at_ns);
}

static unsigned count_sent(struct scene *s, int frames, int from, int step)
{
	unsigned sent = 0;

	for (int i = 0; i < frames; i++)
		sent += is_sent(s, from + i * step);
	return sent;
}

static void an_empty_doorway_sends_little(void **state)
{
	static const Biomatch__V1__Box right = {.x = 112, .width = 80, .height = HEIGHT};

	(void)state;
	for (int is_jpeg = 0; is_jpeg < 2; is_jpeg++) {
		struct scene s = {.doorway.is_empty = true, .at_ns = 1000 * MS, .is_jpeg = is_jpeg};

		assert_int_equal(y4m_init(&s.frame, "YUV4MPEG2 W192 H128"), 0);
		assert_int_equal(count_sent(&s, 110, 0, 0), 3);
		/* Somebody creeps in, and then stands still while the service sees the face. */
		assert_true(count_sent(&s, 8, 0, 1));
		assert_int_equal(count_sent(&s, 30, 8, 1), 30);
		s.doorway.is_empty = false;
		assert_int_equal(count_sent(&s, 20, 38, 0), 20);
		s.doorway.is_empty = true;
		assert_int_equal(count_sent(&s, 10, 38, 0), 0);
		assert_true(is_sent(&s, 60));
		s.doorway.area = &right;
		(void)count_sent(&s, 10, 60, 0);
		assert_int_equal(count_sent(&s, 10, 60, 5), 0);
		assert_true(doorway_wants_jpeg(&s.doorway, (struct bytes){s.frame.planes, 99},
					       s.at_ns));
		doorway_deinit(&s.doorway);
		y4m_deinit(&s.frame);
	}
}

/* Returns the brightness in the JPEG of a plain frame. */
static uint8_t compressed(const char *header, uint8_t luma)
{
	tjhandle decoder = tjInitDecompress();
	uint8_t grey[16 * 16];
	struct y4m frame;
	struct bytes jpeg;

	assert_int_equal(y4m_init(&frame, header), 0);
	memset(frame.planes, luma, frame.len);
	jpeg = y4m_compress(&frame, SIZE_MAX);
	assert_int_equal(
		tjDecompress2(decoder, jpeg.data, jpeg.len, grey, 16, 16, 16, TJPF_GRAY, 0), 0);
	assert_int_equal(y4m_compress(&frame, 10).len, 0);
	tjDestroy(decoder);
	y4m_deinit(&frame);
	return grey[0];
}

static void video_keeps_its_brightness(void **state)
{
	struct y4m frame;

	(void)state;
	assert_int_equal(compressed("YUV4MPEG2 W16 H16", 235), 255);
	assert_int_equal(compressed("YUV4MPEG2 W16 H16 XCOLORRANGE=FULL", 235), 235);
	assert_int_equal(y4m_init(&frame, "YUV4MPEG2 W16 H99998"), BM_EINVAL);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(opens_once_for_the_nearest),
		cmocka_unit_test(a_backlog_shows_as_age),
		cmocka_unit_test(an_empty_doorway_sends_little),
		cmocka_unit_test(video_keeps_its_brightness),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
