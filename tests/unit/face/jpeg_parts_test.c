/* Our entropy decoder, overviews and parts of JPEG files, against libjpeg alone. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>

#include <cmocka.h>
#include <jpeglib.h>

#include "face/area.h"
#include "face/codec/decoders.h"
#include "face/face.h"
#include "pixels.h"

struct kind {
	int across, down; /* samples of brightness for one of colour */
	int quality;
	unsigned restart; /* MCUs */
	bool is_optimised, is_grey;
};

static const struct kind kinds[] = {
	{2, 2, 88, 0, false, false},  {2, 2, 100, 7, true, false}, {2, 1, 75, 1, false, false},
	{1, 1, 100, 0, false, false}, {1, 2, 30, 16, true, false}, {1, 1, 90, 3, false, true},
	{4, 2, 5, 0, false, false},   {4, 1, 96, 0, true, false},  {2, 2, 90, 0, true, true},
};
#define KINDS (sizeof(kinds) / sizeof(*kinds))
/* The first kinds can have an overview. */
#define COMMON_KINDS 6

static const struct picture_wish smallest = {1, 0};

static uint32_t draw(size_t below)
{
	static unsigned seed = 1;

	return (uint32_t)((size_t)rand_r(&seed) % below);
}

/* The noise grows from none to the most, so that codes of every length occur. */
static void write_rows(struct jpeg_compress_struct *jpeg)
{
	JSAMPROW row = malloc(3 * jpeg->image_width);

	assert_non_null(row);
	jpeg_start_compress(jpeg, TRUE);
	for (unsigned y = 0; y < jpeg->image_height; y++) {
		for (unsigned i = 0; i < 3 * jpeg->image_width; i++)
			row[i] =
				(uint8_t)(i / 3 * (i % 3) + draw(1u << 9 * y / jpeg->image_height));
		assert_int_equal(jpeg_write_scanlines(jpeg, &row, 1), 1);
	}
	jpeg_finish_compress(jpeg);
	free(row);
}

static struct encoded make_file(const struct kind *kind, unsigned width, unsigned height)
{
	struct jpeg_error_mgr errors;
	struct jpeg_compress_struct jpeg = {.err = jpeg_std_error(&errors)};
	struct encoded file = {0};

	jpeg_create_compress(&jpeg);
	jpeg_mem_dest(&jpeg, &file.data, &file.len);
	jpeg.image_width = width;
	jpeg.image_height = height;
	jpeg.input_components = 3;
	jpeg.in_color_space = JCS_RGB;
	jpeg_set_defaults(&jpeg);
	jpeg_set_colorspace(&jpeg, kind->is_grey ? JCS_GRAYSCALE : JCS_YCbCr);
	jpeg_set_quality(&jpeg, kind->quality, TRUE);
	jpeg.comp_info[0].h_samp_factor = kind->across;
	jpeg.comp_info[0].v_samp_factor = kind->down;
	jpeg.restart_interval = kind->restart;
	jpeg.optimize_coding = kind->is_optimised;
	write_rows(&jpeg);
	jpeg_destroy_compress(&jpeg);
	return file;
}

static int decode_plainly(struct bytes file, struct picture *out)
{
	struct picture_view view = {.orientation = 1};

	*out = (struct picture){0};
	return jpeg_decode_plainly(file, out, &view) ?: exif_turn(out, view.orientation);
}

static void expect_part(const struct picture *overview, const struct picture *whole,
			struct picture_part part)
{
	const size_t pitch = 3 * part.width;
	uint8_t *pixels = malloc(pitch * part.height);

	assert_non_null(pixels);
	assert_int_equal(picture_decode_part(overview->source, part, pixels, pitch), 0);
	for (size_t y = 0; y < part.height; y++)
		assert_memory_equal(pixels + y * pitch,
				    whole->pixels + 3 * ((part.y + y) * whole->width + part.x),
				    pitch);
	free(pixels);
}

/* A part begins in every row. */
static void expect_parts(const struct picture *overview, const struct picture *whole)
{
	expect_part(overview, whole,
		    (struct picture_part){whole->halvings, 0, 0, whole->width, whole->height});
	for (uint32_t y = 0; y < whole->height; y++) {
		const uint32_t x = draw(whole->width);

		expect_part(overview, whole,
			    (struct picture_part){whole->halvings, x, y, 1 + draw(whole->width - x),
						  1 + draw(whole->height - y) % 24});
	}
}

static void expect_half(const struct picture *half, const struct picture *whole)
{
	struct pixels means = make_pixels((int)half->width, (int)half->height);

	assert_int_equal(half->width, whole->width / 2);
	assert_int_equal(half->height, whole->height / 2);
	area_halve(&(struct area_picture){whole->pixels, 3 * whole->width, whole->width,
					  whole->height},
		   &(struct area_picture){means.p, 3 * half->width, half->width, half->height});
	assert_memory_equal(half->pixels, means.p, 3 * half->width * half->height);
	free(means.p);
}

static void expect_sizes(struct bytes file)
{
	struct picture sizes[4];

	assert_int_equal(decode_plainly(file, &sizes[0]), 0);
	for (unsigned i = 1; i < 4; i++) {
		assert_int_equal(
			picture_decode_overview(file, (struct picture_wish){sizes[0].width >> i, 0},
						&sizes[i]),
			0);
		assert_int_equal(sizes[i].halvings, i);
	}
	expect_half(&sizes[1], &sizes[0]);
	assert_int_equal(
		picture_decode_part(sizes[1].source,
				    (struct picture_part){1, 0, 0, sizes[1].width, sizes[1].height},
				    sizes[1].pixels, 3 * sizes[1].width),
		0);
	for (unsigned i = 0; i < 4; i++) {
		expect_parts(&sizes[3], &sizes[i]);
		picture_deinit(&sizes[i]);
	}
}

static void test_parts_have_the_pixels_of_the_whole(void **state)
{
	(void)state;
	for (unsigned i = 0; i < COMMON_KINDS; i++) {
		struct encoded file = make_file(&kinds[i], 288 + 3 * i, 256 + 5 * i);

		expect_sizes((struct bytes){file.data, file.len});
		free(file.data);
	}
}

enum outcome { REFUSED, WHOLE, OVERVIEW, OUTCOMES };

static enum outcome expect_as_libjpeg(struct bytes file)
{
	struct picture plain, ours;
	const int error = decode_plainly(file, &plain);
	enum outcome outcome;

	assert_int_equal(picture_decode_overview(file, smallest, &ours), error);
	outcome = error ? REFUSED : ours.source ? OVERVIEW : WHOLE;
	if (outcome == OVERVIEW)
		expect_part(&ours, &plain,
			    (struct picture_part){0, 0, 0, plain.width, plain.height});
	if (outcome == WHOLE)
		assert_memory_equal(ours.pixels, plain.pixels, 3 * plain.width * plain.height);
	picture_deinit(&plain);
	picture_deinit(&ours);
	return outcome;
}

/* The damage is in the Huffman tables or after them. */
static void test_damage_means_what_it_means_to_libjpeg(void **state)
{
	unsigned seen[OUTCOMES] = {0};

	(void)state;
	for (size_t i = 0; i < KINDS; i++) {
		struct encoded file = make_file(&kinds[i], 70, 66);
		size_t first;

		add_exif_to_jpeg(&file, 1 + (int)(5 * i % 8), false);
		first = (size_t)((uint8_t *)memmem(file.data, file.len, "\xff\xc4", 2) - file.data);

		for (size_t n = 0; n < 400; n++) {
			const size_t at = first + draw(file.len - first);
			const uint8_t before = file.data[at];

			seen[expect_as_libjpeg(
				(struct bytes){file.data, n < 8 ? file.len - n : at})]++;
			file.data[at] = n % 8 ? (uint8_t)draw(256) : 0xff;
			seen[expect_as_libjpeg((struct bytes){file.data, file.len})]++;
			file.data[at] = before;
		}
		free(file.data);
	}
	for (int i = 0; i < OUTCOMES; i++)
		assert_true(seen[i] > 100);
}

static void expect_exact(struct bytes file)
{
	struct picture overview, whole;

	assert_int_equal(picture_decode_overview(file, smallest, &overview), 0);
	assert_non_null(overview.source);
	assert_true(overview.is_exact);
	assert_true(overview.jpeg_step > 0);
	assert_int_equal(decode_plainly(file, &whole), 0);
	assert_int_equal(picture_side(&overview, overview.full_width, whole.halvings), whole.width);
	assert_int_equal(picture_side(&overview, overview.full_height, whole.halvings),
			 whole.height);
	expect_half(&overview, &whole);
	if (whole.halvings)
		expect_part(&overview, &whole,
			    (struct picture_part){whole.halvings, whole.width - 99, 1, 99, 70});
	else
		expect_parts(&overview, &whole);
	picture_deinit(&whole);
	picture_deinit(&overview);
}

static void test_parts_of_turned_files(void **state)
{
	(void)state;
	for (unsigned i = 0; i < COMMON_KINDS; i++) {
		for (int orientation = 2; orientation <= 8; orientation++) {
			struct encoded file = make_file(&kinds[i], 256 + i, 264 + i / 2);

			add_exif_to_jpeg(&file, orientation, false);
			expect_exact((struct bytes){file.data, file.len});
			free(file.data);
		}
	}
}

/* Sides below FACE_MIN_SIDE are refused. The larger ones lead through every rest of an MCU. */
static void expect_tiny_file(unsigned width, unsigned height, int orientation)
{
	struct encoded file = make_file(&kinds[draw(KINDS)], width, height);

	add_exif_to_jpeg(&file, orientation, false);
	assert_int_equal(expect_as_libjpeg((struct bytes){file.data, file.len}) == REFUSED,
			 width < FACE_MIN_SIDE);
	expect_as_libjpeg((struct bytes){file.data, file.len - 1 - draw(32)});
	free(file.data);
}

static void test_tiny_turned_files(void **state)
{
	(void)state;
	for (unsigned more = 0; more <= 2 * FACE_MIN_SIDE; more += FACE_MIN_SIDE) {
		for (unsigned n = 0; n < 17 * 17; n++)
			expect_tiny_file(more + 1 + n % 17, more + 1 + n / 17, 1 + (int)draw(8));
	}
}

/* The decoder halves these sides and rounds them up, so that both are odd. */
static void test_overview_of_a_large_file_is_exact(void **state)
{
	struct encoded file = make_file(kinds, 8001, 5005);

	(void)state;
	expect_exact((struct bytes){file.data, file.len});
	add_exif_to_jpeg(&file, 7, false);
	expect_exact((struct bytes){file.data, file.len});
	free(file.data);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_parts_have_the_pixels_of_the_whole),
		cmocka_unit_test(test_damage_means_what_it_means_to_libjpeg),
		cmocka_unit_test(test_parts_of_turned_files),
		cmocka_unit_test(test_overview_of_a_large_file_is_exact),
		cmocka_unit_test(test_tiny_turned_files),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
