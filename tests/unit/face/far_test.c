/* Small faces in a camera's frames: that they are found, and how often the networks run for that.
 */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "face/network.h"
#include "opened.h"
#include "pixels.h"

/* The shipped policies accept faces from this many pixels between the eyes. */
#define LEAST_EYES 27

static struct person {
	struct pixels pixels;
	struct face_report alone;
} ada, bea;

static const struct {
	int width, height;
} frames[] = {{1920, 1080}, {1080, 1920}, {3840, 2160}};
enum { WIDE, UPRIGHT, LARGE, FRAMES };

static unsigned detector_runs, landmark_runs;

__typeof__(network_run) __real_network_run, __wrap_network_run;

int __wrap_network_run(struct network *network, const uint8_t *samples, size_t pitch,
		       const char *const *names, size_t n, struct network_output *out)
{
	detector_runs += network_model(network) == &pack->detector;
	landmark_runs += network_model(network) == &pack->landmarks;
	return __real_network_run(network, samples, pitch, names, n, out);
}

/* Frees the pixels. */
static struct face_report look(struct pixels pixels, unsigned wanted)
{
	struct encoded file =
		encode_jpeg(pixels.p, pixels.width, pixels.height, TJPF_BGR, TJSAMP_420, 0);
	struct face_report report;

	detector_runs = landmark_runs = 0;
	assert_int_equal(face_engine_run(engine, file.data, file.len, wanted, &report), 0);
	free(file.data);
	free(pixels.p);
	return report;
}

static struct person read_person(const char *path)
{
	return (struct person){read_pixels(path), look(read_pixels(path), 0)};
}

static int group_setup(void **state)
{
	engine_setup(state);
	ada = read_person("build/samples/people/ada/02.jpg");
	bea = read_person("build/samples/people/bea/01.jpg");
	return 0;
}

static int group_teardown(void **state)
{
	free(ada.pixels.p);
	free(bea.pixels.p);
	return engine_teardown(state);
}

static struct pixels make_frame(int kind)
{
	return make_wall(frames[kind].width, frames[kind].height);
}

/* The place is in per cent of the frame. */
static struct pixels add(struct pixels scene, const struct person *who, int eyes, int x, int y)
{
	put_pixels(&scene, &who->pixels, scene.width * x / 100, scene.height * y / 100,
		   eyes / (double)who->alone.faces[0].eye_distance);
	return scene;
}

static void expect_ada(struct pixels scene)
{
	const struct face_report report = look(scene, 0);

	assert_int_equal(report.finding, 0);
	assert_int_equal(report.n_faces, 1);
	assert_true(score_dot(report.embedding, ada.alone.embedding, report.dim) > 0.8f);
}

static void test_far_face_needs_no_tiles(void **state)
{
	static const int eyes[FRAMES] = {40, 52, 80};

	(void)state;
	for (int kind = 0; kind < FRAMES; kind++) {
		expect_ada(add(make_frame(kind), &ada, eyes[kind], 50, 50));
		assert_in_range(detector_runs, 1, 2);
		assert_int_equal(landmark_runs, 2);
	}
}

/* The runs are four ways up and two tiles. */
static void test_empty_frame(void **state)
{
	(void)state;
	assert_int_equal(look(make_frame(WIDE), 0).finding, BM_ENOFACE);
	assert_int_equal(detector_runs, 6);
}

/* The tiles meet in the middle. */
static void test_smallest_face_is_found(void **state)
{
	(void)state;
	for (int kind = 0; kind < FRAMES; kind++) {
		for (int place = 8; place < 100; place += 42)
			expect_ada(add(make_frame(kind), &ada, LEAST_EYES, place, place));
	}
}

static void test_rival_of_a_far_face_is_seen(void **state)
{
	(void)state;
	for (int kind = 0; kind < FRAMES; kind++) {
		for (int eyes = LEAST_EYES; eyes < 60; eyes += 10) {
			const struct pixels scene = add(make_frame(kind), &ada, eyes, 20, 50);
			const struct face_report report =
				look(add(scene, &bea, eyes * 9 / 10, 80, 50), 0);

			assert_int_equal(report.n_faces, 2);
			/* In 4K, the first look draws such small boxes too roughly to weigh them.
			 */
			if (kind != LARGE)
				assert_int_equal(report.finding, BM_EMANYFACES);
		}
	}
}

/* These are more than one close look has room for. */
static void test_every_small_face_is_listed(void **state)
{
	struct pixels scene = make_frame(LARGE);

	(void)state;
	for (int i = 0; i < 20; i++)
		add(scene, &ada, 22, 10 + i % 5 * 20, 15 + i / 5 * 23);
	assert_int_equal(look(scene, FACE_SMALL_ONES | FACE_NO_COPIES).n_faces, 20);
}

static void test_background_is_judged_on_request(void **state)
{
	struct quality with =
		look(add(make_frame(WIDE), &ada, 90, 50, 50), FACE_QUALITY | FACE_BACKGROUND)
			.quality;
	const struct quality without =
		look(add(make_frame(WIDE), &ada, 90, 50, 50), FACE_QUALITY).quality;

	(void)state;
	assert_true(with.value[QUALITY_BACKGROUND_UNIFORMITY] <= QUALITY_MAX);
	with.value[QUALITY_BACKGROUND_UNIFORMITY] = QUALITY_UNKNOWN;
	assert_memory_equal(&with, &without, sizeof(with));
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_far_face_needs_no_tiles),
		cmocka_unit_test(test_empty_frame),
		cmocka_unit_test(test_smallest_face_is_found),
		cmocka_unit_test(test_rival_of_a_far_face_is_seen),
		cmocka_unit_test(test_every_small_face_is_listed),
		cmocka_unit_test(test_background_is_judged_on_request),
	};

	return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
