/* A door's rules, with played clocks: whom it opens for, how old a frame is, and what it sends. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "cli/lane/doorway.h"
#include "cli/lane/frame_clock.h"
#include "cli/lane/latch.h"
#include "cli/lane/sight.h"
#include "cli/lane/visits.h"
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
	assert_in_range(lround(100 * frame_clock_speed(&clock, 6000 * MS, 6000 * MS)), 199, 201);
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

static void fast_timestamps_are_learnt(void **state)
{
	static const int64_t percents[] = {104, 120, 150, 200};

	(void)state;
	for (size_t i = 0; i < sizeof(percents) / sizeof(*percents); i++) {
		const int64_t percent = percents[i], learnt = 15000 + 600000 / (percent - 100);
		struct frame_clock clock = {0};
		int64_t at = 100;

		for (; at < learnt; at += 100)
			(void)age_ms(&clock, at * percent / 100, at + at % 7 * 10);
		for (; at < 3600000; at += 100)
			assert_in_range(age_ms(&clock, at * percent / 100, at + at % 7 * 10), 0,
					70);
		/* After a stall of ten seconds, the frames catch up steadily. */
		for (int64_t late = 10000; late > 0; late -= 20, at += 100)
			assert_true(age_ms(&clock, at * percent / 100, at + late) >= late - 400);
		/* The next connection knows the speed. Its link is a tenth too slow. */
		frame_clock_connect(&clock, at * MS);
		assert_int_equal(age_ms(&clock, 0, at), -1);
		for (int64_t t = 600; t < 60000; t += 100)
			assert_in_range(age_ms(&clock, t * percent / 100, at + t + t / 10), t / 11,
					t / 9);
	}
}

static void a_first_backlog_is_no_speed(void **state)
{
	(void)state;
	/* The camera has kept five seconds, and ffmpeg's start adds to them. */
	for (int64_t start = 100; start < 30000; start += 7000) {
		struct frame_clock clock = {0};
		int64_t at = 0;

		for (; at / 5 < start + 5000; at += 100)
			assert_int_equal(age_ms(&clock, at + at / 5, start + at), -1);
		for (at += 1000; at < 300000; at += 100)
			assert_true(age_ms(&clock, at + start + 5000, start + at) <= 0);
		assert_int_equal(age_ms(&clock, at + start + 5000, start + at + 2000), 2000);
	}
}

static void blindness_is_reported(void **state)
{
	struct sight sight = {.lock = PTHREAD_MUTEX_INITIALIZER};
	char why[SIGHT_TEXT_MAX];

	(void)state;
	assert_int_equal(sight_check(&sight, 59000 * MS), SIGHT_NO_NEWS);
	assert_int_equal(sight_check(&sight, 60000 * MS), SIGHT_BLIND);
	assert_int_equal(sight_check(&sight, 61000 * MS), SIGHT_NO_NEWS);
	/* The camera fails while its last frame is at the service. */
	sight_note_trouble(&sight, "gone", 70001 * MS);
	sight_note_frame(&sight, 70000 * MS);
	assert_int_equal(sight_check(&sight, 71000 * MS), SIGHT_AGAIN);
	assert_int_equal(sight_check(&sight, 129000 * MS), SIGHT_NO_NEWS);
	assert_int_equal(sight_check(&sight, 130000 * MS), SIGHT_BLIND);
	assert_int_equal(sight_check(&sight, 730000 * MS), SIGHT_BLIND);
	assert_true(sight_has_trouble(&sight, why));
	assert_string_equal(why, "gone");
	sight_note_frame(&sight, 731000 * MS);
	assert_false(sight_has_trouble(&sight, why));
}

struct journal {
	struct visits visits;
	struct visit last;
	unsigned lines;
	int64_t now_ns;
};

static void write_line(void *ctx, const struct visit *visit)
{
	struct journal *j = ctx;

	j->last = *visit;
	j->lines++;
}

/* Shows moving frames with n faces. The first one is the farther one. */
static void show(struct journal *j, int frames, size_t n, uint64_t far, uint64_t near)
{
	Biomatch__V1__Box boxes[] = {{.width = 30}, {.width = 100}};
	Biomatch__V1__Sighting faces[] = {{.passage = far, .box = &boxes[0]},
					  {.passage = near, .box = &boxes[1]}};
	Biomatch__V1__Sighting *list[] = {&faces[0], &faces[1]};
	const Biomatch__V1__WalkFrame frame = {.n_faces = n, .faces = list};

	for (int i = 0; i < frames; i++) {
		j->now_ns += 100 * MS;
		visits_see(&j->visits, &frame, true, j->now_ns);
		visits_check(&j->visits, j->now_ns);
	}
}

static void answer(struct journal *j, uint64_t passage, uint64_t replaces, bool goes_on)
{
	Biomatch__V1__NextStep next = {.step = goes_on ? BIOMATCH__V1__STEP__STEP_GO_ON
						       : BIOMATCH__V1__STEP__STEP_CALL_OFFICER};
	const Biomatch__V1__Passage said = {
		.passage = passage,
		.replaces = replaces,
		.next = &next,
		.reason = BIOMATCH__V1__REASON__REASON_LIVENESS_NOT_JUDGED};

	visits_hear(&j->visits, &said, j->now_ns);
}

/* Everybody leaves. words is NULL if that must leave no line. */
static void expect_line(struct journal *j, const char *words)
{
	for (int i = 0; i < 20; i++)
		visits_check(&j->visits, j->now_ns += 1000 * MS);
	assert_int_equal(j->lines, words != NULL);
	assert_true(!words || strstr(j->last.why, words));
	j->lines = 0;
}

static void each_shut_visit_has_one_line(void **state)
{
	struct doorway doorway = {0};
	struct journal j = {.visits = {.doorway = &doorway, .report = write_line, .ctx = &j},
			    .now_ns = 9000 * MS};

	(void)state;
	show(&j, 300, 1, 0, 0);
	assert_int_equal(j.lines, 1);
	expect_line(&j, "too small, at 30 pixels");
	show(&j, 5, 0, 0, 0);
	expect_line(&j, NULL);
	show(&j, 30, 0, 0, 0);
	expect_line(&j, "no upright face");
	show(&j, 5, 1, 1, 0);
	show(&j, 40, 0, 0, 0);
	answer(&j, 1, 0, true);
	expect_line(&j, "too late");
	show(&j, 5, 2, 2, 3);
	answer(&j, 2, 0, true);
	visits_note(&j.visits, 3, NULL);
	expect_line(&j, "not the nearest");
	/* A face comes from afar and is refused. Its second passage is refused, too, or opens. */
	for (uint64_t first = 4; first <= 6; first += 2) {
		show(&j, 20, 1, 0, 0);
		show(&j, 5, 1, first, 0);
		answer(&j, first, 0, false);
		show(&j, 35, 1, first + 1, 0);
		answer(&j, first + 1, first, first == 6);
		visits_note(&j.visits, 7, NULL);
		expect_line(&j, first == 6 ? NULL : "night mode");
	}
	for (uint64_t passage = 8; passage < 1008; passage++)
		show(&j, 1, 1, passage, 0);
	visits_end(&j.visits);
	assert_int_equal(j.lines, 1000);
}

struct scene {
	struct doorway doorway;
	struct y4m frame;
	unsigned random;
	int64_t at_ns;
	bool is_jpeg;
};

/* The means of blocks, as biomatch-video returns them for a JPEG. */
static bool is_sent_shrunk(struct scene *s)
{
	uint8_t means[HEIGHT / 8][WIDTH / 8];

	for (int y = 0; y < HEIGHT; y += 8) {
		for (int x = 0; x < WIDTH; x += 8) {
			unsigned sum = 32;

			for (int i = 0; i < 64; i++)
				sum += s->frame.planes[(y + i / 8) * WIDTH + x + i % 8];
			means[y / 8][x / 8] = (uint8_t)(sum / 64);
		}
	}
	return doorway_wants(&s->doorway,
			     &(struct doorway_luma){(uint8_t *)means, WIDTH / 8, HEIGHT / 8, 8},
			     s->at_ns);
}

/* The next frame: a noisy wall, and a figure that has come so many pixels from the left. */
static bool is_sent(struct scene *s, int come)
{
	uint8_t *pixel = s->frame.planes;

	for (int y = 0; y < HEIGHT; y++) {
		for (int x = 0; x < WIDTH; x++)
			*pixel++ = (uint8_t)(100 + rand_r(&s->random) % 41 -
					     (x < come && y > 60 ? 40 : 0));
	}
	s->at_ns += 100 * MS;
	if (s->is_jpeg)
		return is_sent_shrunk(s);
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

		assert_int_equal(y4m_init(&s.frame, "YUV4MPEG2 W16 H99998"), BM_EINVAL);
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
		doorway_deinit(&s.doorway);
		y4m_deinit(&s.frame);
	}
}

static void the_header_gives_the_range(void **state)
{
	struct y4m frame;

	(void)state;
	assert_int_equal(y4m_init(&frame, "YUV4MPEG2 W16 H16"), 0);
	assert_int_equal(frame.order.work, VIDEO_COMPRESS);
	y4m_deinit(&frame);
	assert_int_equal(y4m_init(&frame, "YUV4MPEG2 W16 H16 XCOLORRANGE=FULL"), 0);
	assert_int_equal(frame.order.work, VIDEO_COMPRESS_FULL);
	y4m_deinit(&frame);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(opens_once_for_the_nearest),
		cmocka_unit_test(a_backlog_shows_as_age),
		cmocka_unit_test(an_empty_doorway_sends_little),
		cmocka_unit_test(the_header_gives_the_range),
		cmocka_unit_test(fast_timestamps_are_learnt),
		cmocka_unit_test(a_first_backlog_is_no_speed),
		cmocka_unit_test(blindness_is_reported),
		cmocka_unit_test(each_shut_visit_has_one_line),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
