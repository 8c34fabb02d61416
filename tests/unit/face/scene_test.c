/* Pictures as they come: turned, cut off, of odd shapes, with somebody else in them. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "face/codec/picture.h"
#include "face/lane.h"
#include "opened.h"
#include "pixels.h"

#define ADA "build/samples/people/ada/02.jpg"
#define BEA "build/samples/people/bea/01.jpg"

static struct pixels ada, bea;
static struct face_report reference; /* of ada alone */

/* Looks at pixels and frees them. */
static struct face_report look(struct pixels pixels, unsigned wanted)
{
	struct encoded file =
		encode_jpeg(pixels.p, pixels.width, pixels.height, TJPF_BGR, TJSAMP_444, 0);
	struct face_report report;

	assert_int_equal(face_engine_run(engine, file.data, file.len, wanted, &report), 0);
	free(file.data);
	free(pixels.p);
	return report;
}

static float likeness(const struct face_report *report)
{
	return score_dot(report->embedding, reference.embedding, reference.dim);
}

static int group_setup(void **state)
{
	engine_setup(state);
	ada = read_pixels(ADA);
	bea = read_pixels(BEA);
	reference = look(cut_pixels(&ada, 0, 0, ada.width, ada.height), 0);
	assert_int_equal(reference.finding, 0);
	return 0;
}

static int group_teardown(void **state)
{
	free(ada.p);
	free(bea.p);
	return engine_teardown(state);
}

/* The picture is used the right way up, and its face reported where it was sent. */
static void test_turned(void **state)
{
	/* As cameras store it (EXIF), but without saying so; what has to be undone. */
	static const struct {
		int orientation;
		uint32_t turned;
	} ways[] = {{6, 90}, {3, 180}, {8, 270}};

	(void)state;
	assert_int_equal(reference.turned, 0);
	for (size_t i = 0; i < 3; i++) {
		struct face_report report =
			look(store_pixels(&ada, ways[i].orientation), FACE_QUALITY);
		const struct face_found *face = &report.faces[0];

		assert_int_equal(report.finding, 0);
		assert_int_equal(report.turned, ways[i].turned);
		assert_true(likeness(&report) > 0.97f);
		assert_true(report.quality.value[QUALITY_POSE_ROLL] > 80);
		for (int p = 0; p < 5; p++) {
			assert_true(face->landmarks[p].x > face->x &&
				    face->landmarks[p].x < face->x + face->width);
			assert_true(face->landmarks[p].y > face->y &&
				    face->landmarks[p].y < face->y + face->height);
		}
		if (ways[i].turned == 180)
			assert_true(face->landmarks[0].y > face->landmarks[3].y &&
				    face->landmarks[0].x > face->landmarks[1].x);
	}
}

/* Without its end marker, the same file is decoded whole. */
static void expect_as_if_decoded_whole(struct pixels scene, int orientation, bool is_exact)
{
	const unsigned wanted = FACE_QUALITY | FACE_BACKGROUND | FACE_LIVENESS | FACE_OFIQ;
	struct pixels stored = store_pixels(&scene, orientation);
	struct encoded file =
		encode_jpeg(stored.p, stored.width, stored.height, TJPF_BGR, TJSAMP_420, 0);
	struct face_report parts, whole;

	add_exif_to_jpeg(&file, orientation, false);
	assert_int_equal(face_engine_run(engine, file.data, file.len, wanted, &parts), 0);
	assert_int_equal(face_engine_run(engine, file.data, file.len - 2, wanted, &whole), 0);
	assert_int_equal(parts.finding, 0);
	assert_int_equal(parts.width, scene.width);
	assert_int_equal(parts.turned, whole.turned);
	assert_true(score_dot(parts.embedding, whole.embedding, whole.dim) >
		    (is_exact ? 0.99999f : 0.99f));
	assert_true(!is_exact || parts.pixels == whole.pixels);
	assert_float_equal(parts.faces[0].landmarks[2].x, whole.faces[0].landmarks[2].x, 2);
	assert_float_equal(parts.liveness, whole.liveness, orientation == 1 ? 0.1 : 1e-6);
	for (int i = 0; i < QUALITY_COMPONENTS; i++)
		assert_true(abs(parts.quality.value[i] - whole.quality.value[i]) <= 5);
	free(file.data);
	free(stored.p);
	free(scene.p);
}

static void test_large_frame_is_decoded_in_parts(void **state)
{
	(void)state;
	for (int eyes = 45; eyes <= 180; eyes *= 2) {
		const double by = eyes / (double)reference.faces[0].eye_distance;
		struct pixels scene = make_wall(2561, 1919);

		put_pixels(&scene, &ada, eyes == 90 ? 250 : 1200, 900, by);
		if (eyes == 90)
			expect_as_if_decoded_whole(store_pixels(&scene, 6), 1, false);
		expect_as_if_decoded_whole(cut_pixels(&scene, 0, 400, 1921, 1081), 1, true);
		expect_as_if_decoded_whole(cut_pixels(&scene, 0, 0, 2561, 1919), 6, true);
		expect_as_if_decoded_whole(cut_pixels(&scene, 0, 0, 2558, 1919), 2 + eyes / 30,
					   true);
		expect_as_if_decoded_whole(scene, 1, false);
	}
}

static struct pixels make_scene(int width, int height, double eyes)
{
	struct pixels scene = make_wall(width, height);

	put_pixels(&scene, &ada, width / 2, height / 2,
		   eyes / (double)reference.faces[0].eye_distance);
	return scene;
}

/* The first two scenes have eyes near the distance at which a crop begins to shrink. */
static void test_turned_file_is_decoded_in_parts(void **state)
{
	(void)state;
	expect_as_if_decoded_whole(make_scene(3024, 4032, 143), 2, false);
	expect_as_if_decoded_whole(make_scene(1543, 2049, 64), 5, false);
	expect_as_if_decoded_whole(make_scene(1202, 1802, 143), 7, true);
}

/* Returns the mean difference of two JPEG files of one size, and frees the second. */
static double differ_drawn(const struct picture *first, struct picture second)
{
	const size_t n = (size_t)3 * first->width * first->height;
	double sum = 0;

	assert_int_equal(second.width, first->width);
	assert_int_equal(second.height, first->height);
	for (size_t i = 0; i < n; i++)
		sum += abs(first->pixels[i] - second.pixels[i]);
	picture_deinit(&second);
	return sum / (double)n;
}

static struct picture draw_file(struct encoded file, const struct face_drawing *drawing)
{
	static uint8_t jpeg[FACE_DISPLAY_BYTES];
	struct picture drawn;
	size_t len;

	assert_int_equal(face_engine_draw(engine, file.data, file.len, drawing, jpeg, &len), 0);
	assert_int_equal(picture_decode((struct bytes){jpeg, len}, &drawn), 0);
	return drawn;
}

/* All that the engine makes of a file. */
struct results {
	struct face_report report, each[FACE_MAX_EACH + 1];
	struct picture portrait, card;
};

static void read_stored(const struct pixels *scene, int orientation, struct results *out)
{
	struct pixels stored = store_pixels(scene, orientation);
	struct encoded file =
		encode_jpeg(stored.p, stored.width, stored.height, TJPF_BGR, TJSAMP_420, 0);
	struct face_drawing drawing = {
		.kind = FACE_DRAW_PORTRAIT, .n_faces = 1, .cut = {{800, 1100}, 900, 3, 60}};

	add_exif_to_jpeg(&file, orientation, false);
	assert_int_equal(face_engine_run_each(engine, file.data, file.len, 0,
					      (struct face_region){0}, &(struct face_lane){0},
					      out->each),
			 0);
	assert_int_equal(face_engine_run(engine, file.data, file.len,
					 FACE_QUALITY | FACE_LIVENESS | FACE_HOLD, &out->report),
			 0);
	assert_int_equal(out->report.finding, 0);
	drawing.faces[0] = out->report.faces[0];
	out->portrait = draw_file(file, &drawing);
	drawing.kind = FACE_DRAW_CUT;
	out->card = draw_file(file, &drawing);
	free(file.data);
	free(stored.p);
}

static void expect_same_face(const struct face_report *turned, const struct face_report *upright)
{
	const struct face_found *face = turned->faces, *wanted = upright->faces;

	assert_int_equal(turned->width, upright->width);
	assert_int_equal(turned->height, upright->height);
	assert_int_equal(turned->turned, 0);
	assert_float_equal(face->x, wanted->x, 4);
	assert_float_equal(face->y, wanted->y, 4);
	for (int i = 0; i < 5; i++) {
		assert_float_equal(face->landmarks[i].x, wanted->landmarks[i].x, 2);
		assert_float_equal(face->landmarks[i].y, wanted->landmarks[i].y, 2);
	}
	assert_true(score_dot(turned->embedding, upright->embedding, upright->dim) > 0.99f);
}

/* The sides are odd, and black bars begin at neither of the two grids. */
static void test_every_orientation_is_as_upright(void **state)
{
	static struct results upright, turned;
	struct pixels wall = make_wall(1403, 2111), scene;

	(void)state;
	/* An even wall would be taken for a second layer of bars. */
	for (int y = 0; y < wall.height; y++) {
		for (int x = 0; x < wall.width; x++)
			memset(pixel_at(&wall, x, y), 100 + x / 30 + y / 40, 3);
	}
	put_pixels(&wall, &ada, 700, 1100, 170 / (double)reference.faces[0].eye_distance);
	scene = cut_pixels(&wall, -101, 0, 1607, 2111);
	read_stored(&scene, 1, &upright);
	assert_int_equal(upright.report.is_padded, !!pack->n_liveness);
	for (int orientation = 2; orientation <= 8; orientation++) {
		read_stored(&scene, orientation, &turned);
		expect_same_face(&turned.report, &upright.report);
		expect_same_face(turned.each, upright.each);
		assert_float_equal(turned.report.liveness, upright.report.liveness, 0.1);
		assert_int_equal(turned.report.is_padded, upright.report.is_padded);
		assert_float_equal(turned.report.room, upright.report.room, 0.05);
		for (int i = 0; i < QUALITY_COMPONENTS; i++)
			assert_true(abs(turned.report.quality.value[i] -
					upright.report.quality.value[i]) <= 5);
		assert_true(differ_drawn(&upright.portrait, turned.portrait) < 2.5);
		assert_true(differ_drawn(&upright.card, turned.card) < 2.5);
	}
	picture_deinit(&upright.portrait);
	picture_deinit(&upright.card);
	free(scene.p);
	free(wall.p);
}

/* Chin, forehead and each side outside. */
static void test_incomplete(void **state)
{
	const struct face_found *face = &reference.faces[0];
	const struct face_point *eye = face->landmarks, *mouth = eye + 3;
	int brow = (int)eye[0].y - 5, chin = (int)mouth[0].y + 3;
	int left = (int)eye[0].x, right = (int)eye[1].x;
	struct face_report report;

	(void)state;
	report = look(cut_pixels(&ada, 0, 0, ada.width, chin), 0);
	assert_int_equal(report.finding, BM_EFACECUT);
	report = look(cut_pixels(&ada, 0, brow, ada.width, ada.height - brow), 0);
	assert_int_equal(report.finding, BM_EFACECUT);
	report = look(cut_pixels(&ada, left, 0, ada.width - left, ada.height), 0);
	assert_int_equal(report.finding, BM_EFACECUT);
	report = look(cut_pixels(&ada, 0, 0, right, ada.height), 0);
	assert_int_equal(report.finding, BM_EFACECUT);
}

/* From temple to temple, and from the forehead to the chin. */
static void test_filling_the_picture(void **state)
{
	const struct face_found *face = &reference.faces[0];
	const float eyes = face->eye_distance;
	const struct face_point *eye = face->landmarks;
	const int left = (int)(eye[0].x - 0.6f * eyes), top = (int)(eye[0].y - 0.8f * eyes);
	struct face_report report =
		look(cut_pixels(&ada, left, top, (int)(2.3f * eyes), (int)(2.8f * eyes)), 0);

	(void)state;
	assert_int_equal(report.finding, 0);
	assert_true(likeness(&report) > 0.8f);
	assert_float_equal(report.faces[0].landmarks[0].x, (eye[0].x - (float)left), 8);
	assert_float_equal(report.faces[0].landmarks[0].y, (eye[0].y - (float)top), 8);
}

static void test_shapes(void **state)
{
	static const struct {
		int width, height;
		double face; /* its width */
	} frames[] = {{4000, 800, 440}, {1000, 3000, 440}, {3840, 2160, 100}, {3840, 2160, 400}};

	(void)state;
	for (size_t i = 0; i < sizeof(frames) / sizeof(frames[0]); i++) {
		struct pixels scene = make_wall(frames[i].width, frames[i].height);
		double by = frames[i].face / (double)reference.faces[0].width;
		struct face_report report;

		put_pixels(&scene, &ada, scene.width / 2, scene.height / 2, by);
		report = look(scene, 0);
		assert_int_equal(report.finding, 0);
		assert_int_equal(report.n_faces, 1);
		assert_int_equal(report.width, frames[i].width);
		assert_in_range((int)report.faces[0].width, (int)(frames[i].face * 0.75),
				(int)(frames[i].face * 1.3));
		assert_true(likeness(&report) > 0.9f);
	}
}

/* Ada in the middle, bea beside her. */
static struct pixels two_people(double her_size)
{
	struct pixels scene = make_wall(3 * ada.width, 2 * ada.height);

	put_pixels(&scene, &bea, ada.width * 5 / 2, ada.height, her_size);
	put_pixels(&scene, &ada, ada.width * 5 / 4, ada.height, 1);
	return scene;
}

static void test_company(void **state)
{
	struct face_report report = look(two_people(0.5), 0);

	(void)state;
	assert_int_equal(report.finding, 0);
	assert_int_equal(report.n_faces, 2);
	assert_true(likeness(&report) > 0.9f);
	report = look(two_people(0.5), FACE_ALONE);
	assert_int_equal(report.finding, BM_EMANYFACES);
	report = look(two_people(1.2), 0);
	assert_int_equal(report.finding, BM_EMANYFACES);
}

/* Somebody smaller at the edge does not spoil a picture that has to be of one person. */
static void test_company_at_the_edge(void **state)
{
	struct pixels scene = two_people(0.5);
	struct face_report report = look(cut_pixels(&scene, 0, 0, scene.width, scene.height), 0);
	const struct face_found other = report.faces[1];
	const int right = (int)(other.landmarks[1].x + 0.55f * other.eye_distance);

	(void)state;
	report = look(cut_pixels(&scene, 0, 0, right, scene.height), FACE_ALONE);
	free(scene.p);
	assert_int_equal(report.n_faces, 2);
	assert_int_equal(report.finding, 0);
}

/* A data page with its small grey second portrait, or a sheet with two prints. */
static struct pixels repeat_ada(bool is_page)
{
	struct pixels scene = make_wall(3 * ada.width, 2 * ada.height);
	struct pixels copy = shrink_pixels(&ada, is_page ? 2 : 1);

	for (int i = 0; is_page && i < copy.width * copy.height; i++)
		memset(copy.p + 3 * i, 70 + copy.p[3 * i + 1] * 160 / 255, 3);
	put_pixels(&scene, &ada, ada.width, ada.height / 2, 1);
	put_pixels(&scene, &copy, 2 * ada.width, ada.height / 2, 1);
	free(copy.p);
	return scene;
}

static void test_copies(void **state)
{
	(void)state;
	for (int is_page = 0; is_page < 2; is_page++) {
		struct face_report report = look(repeat_ada(is_page), FACE_ALONE);
		struct pixels scene = repeat_ada(is_page);

		assert_int_equal(report.finding, 0);
		assert_int_equal(report.n_faces, 2);
		assert_true(likeness(&report) > 0.9f);
		report = look(repeat_ada(is_page), FACE_ALONE | FACE_NO_COPIES);
		assert_int_equal(report.finding, BM_EMANYFACES);
		put_pixels(&scene, &bea, ada.width, ada.height * 3 / 2, 0.6);
		assert_int_equal(look(scene, FACE_ALONE).finding, BM_EMANYFACES);
	}
}

/* A passport of somebody who is deep in a crowd, as children are. */
static void test_copies_in_a_crowd(void **state)
{
	static const float everybody[] = {1, 0, 0};
	const struct pack kept = *pack;

	(void)state;
	pack->crowds[0] = (struct pack_crowd){.weights = everybody, .n_axes = 1, .margin = 0.3f};
	pack->n_crowds = pack->n_axes = 1;
	assert_int_equal(look(repeat_ada(false), FACE_ALONE).finding, 0);
	*pack = kept;
}

/* The face is reported in pixels of the file, which is stored lying as telephones do. */
static void expect_large_photograph(int width, int height)
{
	const int by = 4, left = 4000, top = 3000;
	struct pixels lying = store_pixels(&ada, 6);
	uint8_t *grey = calloc((size_t)width, (size_t)height);
	const struct face_found *small = &reference.faces[0];
	struct face_report report;
	struct encoded file;

	assert_non_null(grey);
	for (int y = 0; y < by * lying.height; y++) {
		for (int x = 0; x < by * lying.width; x++)
			grey[(top + y) * width + left + x] = pixel_at(&lying, x / by, y / by)[1];
	}
	file = encode_jpeg(grey, width, height, TJPF_GRAY, TJSAMP_GRAY, 0);
	add_exif_to_jpeg(&file, 6, true);
	assert_int_equal(face_engine_run(engine, file.data, file.len, FACE_QUALITY, &report), 0);
	assert_int_equal(report.finding, 0);
	assert_int_equal(report.width, height);
	assert_int_equal(report.height, width);
	assert_float_equal(report.faces[0].landmarks[0].y, (4000 + 4 * small->landmarks[0].y), 30);
	assert_float_equal(report.faces[0].eye_distance, (4 * small->eye_distance), 30);
	assert_true(likeness(&report) > 0.8f);
	free(file.data);
	free(grey);
	free(lying.p);
}

static void test_108_megapixels(void **state)
{
	(void)state;
	expect_large_photograph(12001, 9000);
}

static void test_200_megapixels(void **state)
{
	(void)state;
	expect_large_photograph(16320, 12240);
}

/* Only the header says so, and nothing else may be read. */
static void test_200_megapixels_in_several_scans(void **state)
{
	struct encoded file =
		encode_jpeg(ada.p, ada.width, ada.height, TJPF_BGR, TJSAMP_420, TJFLAG_PROGRESSIVE);
	uint8_t *frame = memmem(file.data, file.len, "\xff\xc2\0\x11", 4);
	struct face_report report;

	(void)state;
	assert_non_null(frame);
	bytes_put_be32(frame + 5, 12240u << 16 | 16320u);
	assert_int_equal(face_engine_run(engine, file.data, file.len, 0, &report), BM_EIMGSIZE);
	free(file.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_turned),
		cmocka_unit_test(test_large_frame_is_decoded_in_parts),
		cmocka_unit_test(test_turned_file_is_decoded_in_parts),
		cmocka_unit_test(test_incomplete),
		cmocka_unit_test(test_shapes),
		cmocka_unit_test(test_company),
		cmocka_unit_test(test_copies),
		cmocka_unit_test(test_copies_in_a_crowd),
		cmocka_unit_test(test_108_megapixels),
		cmocka_unit_test(test_200_megapixels),
		cmocka_unit_test(test_200_megapixels_in_several_scans),
		cmocka_unit_test(test_every_orientation_is_as_upright),
		cmocka_unit_test(test_filling_the_picture),
		cmocka_unit_test(test_company_at_the_edge),
	};

	return cmocka_run_group_tests(tests, group_setup, group_teardown);
}
