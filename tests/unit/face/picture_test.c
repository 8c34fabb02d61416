/* Files as people have them: what they decode to, to the pixel. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "drawn_scene.h"
#include "face/codec/heif_boxes.h"
#include "face/face.h"
#include "photos.h"

/* The scene as a camera held this way stores it, in PNG. */
static struct encoded encode_turned(int orientation)
{
	struct pixels scene = make_scene(), stored = store_pixels(&scene, orientation);
	struct encoded file = encode_png(stored.p, stored.width, stored.height, PNG_FORMAT_BGR);

	free(scene.p);
	free(stored.p);
	return file;
}

/* A directory whose entry is a byte, a short or a long; intro puts "Exif" before it. */
static size_t make_exif(int orientation, int type, bool big, bool intro, uint8_t *out)
{
	size_t at = intro ? 6 : 0;

	memcpy(out, "Exif\0", 6);
	make_tiff(orientation, big, out + at);
	out[at + (big ? 13 : 12)] = (uint8_t)type;
	memset(out + at + 18, 0, 4);
	out[at + 18 + (big && type == 3 ? 1 : big && type == 4 ? 3 : 0)] = (uint8_t)orientation;
	return at + TIFF_LEN;
}

static void test_orientation_types(void **state)
{
	static const int types[] = {1, 3, 4};

	(void)state;
	for (int i = 0; i < 3 * 2 * 2 * 8; i++) {
		struct encoded file = encode_turned(i % 8 + 1);
		uint8_t exif[6 + TIFF_LEN];

		add_chunk(&file, "eXIf", exif,
			  make_exif(i % 8 + 1, types[i / 32], i & 8, i & 16, exif));
		expect_scene(file, 0);
	}
}

/* As ImageMagick and others wrote it before there was eXIf. */
static void test_orientation_in_raw_profile(void **state)
{
	static const char *const names[] = {"Raw profile type exif", "Raw profile type APP1"};

	(void)state;
	for (int i = 0; i < 4; i++) {
		struct encoded file = encode_turned(6);
		uint8_t exif[6 + TIFF_LEN], chunk[256] = {0};
		size_t len = make_exif(6, 3, true, true, exif), head = strlen(names[i % 2]) + 1;
		char text[128];
		int n = snprintf(text, sizeof(text), "\nexif\n%8zu\n", len);
		uLongf packed = sizeof(chunk) - head - 1;

		for (size_t j = 0; j < len; j++)
			n += snprintf(text + n, sizeof(text) - (size_t)n, "%02x%s", exif[j],
				      j == 20 ? "\n" : "");
		memcpy(chunk, names[i % 2], head);
		if (i < 2) {
			memcpy(chunk + head, text, (size_t)n);
			add_chunk(&file, "tEXt", chunk, head + (size_t)n);
		} else {
			assert_int_equal(
				compress(chunk + head + 1, &packed, (uint8_t *)text, (uLong)n),
				Z_OK);
			add_chunk(&file, "zTXt", chunk, head + 1 + packed);
		}
		expect_scene(file, 0);
	}
}

/* Sixteen bits that say nothing of their gamma, as scanners write them. */
static void test_deep_png(void **state)
{
	struct pixels scene = make_scene();
	uint16_t deep[WIDTH * HEIGHT * 3];
	struct encoded file;
	size_t at = 33;

	(void)state;
	for (size_t i = 0; i < WIDTH * HEIGHT; i++) {
		for (size_t c = 0; c < 3; c++)
			deep[3 * i + c] = (uint16_t)(scene.p[3 * i + 2 - c] * 257);
	}
	file = encode_png(deep, WIDTH, HEIGHT, PNG_FORMAT_LINEAR_RGB);
	/* The library says that they are linear; nobody else does. */
	while (memcmp(file.data + at + 4, "IDAT", 4) != 0)
		at += 12 + bytes_get_be32(file.data + at);
	memmove(file.data + 33, file.data + at, file.len - at);
	file.len -= at - 33;
	expect_scene(file, 0.01);
	free(scene.p);
}

static void test_padded_jpeg(void **state)
{
	static const uint8_t zeros[5000];
	struct picture picture;

	(void)state;
	for (int progressive = 0; progressive < 2; progressive++) {
		int flags = progressive ? TJFLAG_PROGRESSIVE : 0;
		struct encoded file = encode_scene_jpeg(flags);
		uint8_t noise[5000];

		insert_bytes(&file, file.len - 2, zeros, sizeof(zeros));
		expect_scene(file, 2);
		/* The rest of a camera's buffer, behind the last row. */
		for (size_t i = 0; i < sizeof(noise); i++)
			noise[i] = (uint8_t)(i % 251);
		file = encode_scene_jpeg(flags);
		insert_bytes(&file, file.len - 2, noise, sizeof(noise));
		expect_scene(file, 2);
		/* Anywhere else, it may be what some pixels were. */
		file = encode_scene_jpeg(flags);
		insert_bytes(&file, (size_t)(find_bytes(file, "\xff\xda", 2) - file.data), noise,
			     sizeof(noise));
		assert_int_equal(decode(file, &picture), BM_EIMGCORRUPT);
	}
}

/* The marker that ends the codestream is missing, or half of it; nothing else may be. */
static void test_jp2_without_end(void **state)
{
	struct pixels scene = make_scene();
	struct picture picture;

	(void)state;
	for (int boxed = 0; boxed < 2; boxed++) {
		for (size_t cut = 1; cut < 12; cut++) {
			struct encoded file =
				encode_jp2(&scene, 3, 8, boxed ? OPJ_CODEC_JP2 : OPJ_CODEC_J2K);

			file.len -= cut;
			if (cut <= 2)
				expect_scene(file, 0);
			else
				assert_int_equal(decode(file, &picture), BM_EIMGTRUNC);
		}
	}
	free(scene.p);
}

/* ITU-R BT.601, full range: 0 is brightness, 1 and 2 are blue and red less that. */
static int ycc_of(const uint8_t *bgr, unsigned component)
{
	double y = 0.299 * bgr[2] + 0.587 * bgr[1] + 0.114 * bgr[0];

	if (!component)
		return (int)(y + 0.5);
	return (int)(128.5 + (component == 1 ? (bgr[0] - y) / 1.772 : (bgr[2] - y) / 1.402));
}

/* Coarser second and third components are colour differences, whether a box says so or not. */
static void test_subsampled_jp2(void **state)
{
	struct pixels scene = make_scene();
	opj_image_cmptparm_t parms[3];
	opj_image_t *image;

	(void)state;
	for (unsigned c = 0; c < 3; c++) {
		unsigned by = c ? 2 : 1;

		parms[c] = (opj_image_cmptparm_t){
			.dx = by, .dy = by, .w = WIDTH / by, .h = HEIGHT / by, .prec = 8};
	}
	image = opj_image_create(3, parms, OPJ_CLRSPC_UNSPECIFIED);
	image->x1 = WIDTH;
	image->y1 = HEIGHT;
	for (unsigned c = 0; c < 3; c++) {
		int by = c ? 2 : 1, *data = image->comps[c].data;

		for (int y = 0; y < HEIGHT; y += by) {
			for (int x = 0; x < WIDTH; x += by)
				*data++ = ycc_of(pixel_at(&scene, x, y), c);
		}
	}
	expect_scene(encode_jp2_image(image, false, OPJ_CODEC_J2K), 3);
	free(scene.p);
}

/* One orientation in EXIF, as its own bytes. */
static struct encoded exif_of(int orientation, uint8_t bytes[6 + TIFF_LEN])
{
	return (struct encoded){bytes, make_exif(orientation, 3, true, true, bytes)};
}

static void test_webp(void **state)
{
	struct pixels scene = make_scene();

	(void)state;
	expect_scene(encode_webp(&scene, 0, NULL), 0);
	expect_scene(encode_webp(&scene, 95, NULL), 4);
	for (int i = 1; i <= 8; i++) {
		struct pixels stored = store_pixels(&scene, i);
		uint8_t bytes[6 + TIFF_LEN];
		struct encoded exif = exif_of(i, bytes);

		expect_scene(encode_webp(&stored, 0, &exif), 0);
		free(stored.p);
	}
	free(scene.p);
}

static void test_tiff(void **state)
{
	static const int packings[] = {COMPRESSION_NONE, COMPRESSION_LZW, COMPRESSION_ADOBE_DEFLATE,
				       COMPRESSION_PACKBITS, COMPRESSION_JPEG};
	struct pixels scene = make_scene();

	(void)state;
	for (size_t i = 0; i < sizeof(packings) / sizeof(packings[0]); i++)
		expect_scene(encode_tiff(&scene, packings[i], 1),
			     packings[i] == COMPRESSION_JPEG ? 4 : 0);
	for (int i = 1; i <= 8; i++) {
		struct pixels stored = store_pixels(&scene, i);

		expect_scene(encode_tiff(&stored, COMPRESSION_LZW, i), 0);
		free(stored.p);
	}
	free(scene.p);
}

static void test_bmp_and_gif(void **state)
{
	struct pixels scene = make_scene();

	(void)state;
	for (int i = 0; i < 2; i++) {
		expect_scene(encode_bmp(&scene, 24, i), 0);
		expect_scene(encode_bmp(&scene, 32, i), 0);
		expect_scene(encode_gif(&scene, i), 14);
	}
	free(scene.p);
}

/* Turned by the container; EXIF says so, too, as telephones have it, and must not count again. */
static void test_heif(void **state)
{
	struct pixels scene = make_scene();

	(void)state;
	for (int i = 0; i < 16; i++) {
		int orientation = i % 8 + 1;
		struct pixels stored = store_pixels(&scene, orientation);
		uint8_t bytes[6 + TIFF_LEN];
		struct encoded exif = exif_of(orientation, bytes);

		expect_scene(encode_heif(&stored, i / 8, orientation, &exif), 5);
		free(stored.p);
	}
	free(scene.p);
}

/* A thumbnail comes first. The picture has half the columns, stored upright or lying. */
static void test_tiff_fields(void **state)
{
	struct pixels scene = make_scene(), narrow = make_pixels(WIDTH / 2, HEIGHT);
	struct pixels thumbnail = make_wall(40, 40);

	(void)state;
	for (int i = 0; i < WIDTH / 2 * HEIGHT; i++)
		memcpy(narrow.p + 3 * i, scene.p + 6 * i, 3);
	for (int orientation = 1; orientation <= 8; orientation++) {
		const bool lying = orientation >= 5;
		struct pixels stored = store_pixels(&narrow, orientation);
		int fd = photo_open();
		TIFF *tiff = TIFFFdOpen(dup(fd), "", "w");

		TIFFSetField(tiff, TIFFTAG_SUBFILETYPE, FILETYPE_REDUCEDIMAGE);
		write_tiff_image(tiff, &thumbnail, COMPRESSION_NONE, 3);
		TIFFSetField(tiff, TIFFTAG_XRESOLUTION, lying ? 200.0 : 100.0);
		TIFFSetField(tiff, TIFFTAG_YRESOLUTION, lying ? 100.0 : 200.0);
		write_tiff_image(tiff, &stored, COMPRESSION_LZW, orientation);
		TIFFClose(tiff);
		expect_scene(photo_read(fd), 1);
		free(stored.p);
	}
	free(thumbnail.p);
	free(narrow.p);
	free(scene.p);
}

/* Returns a valid file of 64 by 64 black pixels, in one tile with this side. */
static struct encoded encode_one_tile(uint32_t side)
{
	const size_t len = (size_t)side * side / 64;
	uint8_t *runs = calloc(1, len);
	int fd = photo_open();
	TIFF *tiff = TIFFFdOpen(dup(fd), "", "w");

	assert_non_null(runs);
	for (size_t i = 0; i < len; i += 2)
		runs[i] = 0x81; /* repeats the next byte 128 times */
	TIFFSetField(tiff, TIFFTAG_IMAGEWIDTH, 64);
	TIFFSetField(tiff, TIFFTAG_IMAGELENGTH, 64);
	TIFFSetField(tiff, TIFFTAG_BITSPERSAMPLE, 8);
	TIFFSetField(tiff, TIFFTAG_PHOTOMETRIC, PHOTOMETRIC_MINISBLACK);
	TIFFSetField(tiff, TIFFTAG_COMPRESSION, COMPRESSION_PACKBITS);
	TIFFSetField(tiff, TIFFTAG_TILEWIDTH, side);
	TIFFSetField(tiff, TIFFTAG_TILELENGTH, side);
	assert_int_equal(TIFFWriteRawTile(tiff, 0, runs, (tmsize_t)len), len);
	TIFFClose(tiff);
	free(runs);
	return photo_read(fd);
}

static void test_tiff_tiles_are_limited(void **state)
{
	struct picture picture;

	(void)state;
	assert_int_equal(decode(encode_one_tile(256), &picture), 0);
	picture_deinit(&picture);
	assert_int_equal(decode(encode_one_tile(18048), &picture), BM_EIMGCORRUPT);
}

/* The scene with a gain map and Exif data that each belong to two items, as iOS 18 writes them. */
#define GAIN_MAP "tests/fuzz/corpus/heif/gain-map"

static void test_heif_with_gain_map(void **state)
{
	struct pixels scene = make_scene();
	struct picture picture, top;

	(void)state;
	assert_int_equal(decode(read_encoded(GAIN_MAP), &picture), 0);
	assert_int_equal(picture.height, WIDTH); /* with black rows below */
	top = picture;
	top.height = HEIGHT;
	assert_true(differ(&scene, &top) < 5);
	picture_deinit(&picture);
	free(scene.p);
}

/* However the file is cut or changed, only the types of its two such references are rewritten. */
static void test_heif_boxes(void **state)
{
	struct encoded file = read_encoded(GAIN_MAP);
	unsigned seed = 1;

	(void)state;
	for (int i = 0; i < 5000; i++) {
		size_t len = 1 + (size_t)rand_r(&seed) % file.len, at = (size_t)rand_r(&seed) % len;
		uint8_t *copy = malloc(len);
		unsigned changed = 0;

		assert_non_null(copy);
		memcpy(copy, file.data, len);
		copy[at] = (uint8_t)(rand_r(&seed) % (i % 2 ? 256 : 2));
		heif_boxes_unlink_extras(copy, len);
		for (size_t j = 0; j < len; j++)
			changed += j != at && copy[j] != file.data[j];
		assert_in_range(changed, 0, 8);
		free(copy);
	}
	free(file.data);
}

/* A variant that is not supported is not reported as damaged. */
static void test_unsupported_variants(void **state)
{
	static const char *const sequences[] = {"msf1", "hevc", "avis"};
	struct pixels scene = make_scene();
	struct encoded file = encode_tiff(&scene, COMPRESSION_NONE, 1);
	struct picture picture;

	(void)state;
	find_bytes(file, "\3\1\3\0\1\0\0\0", 8)[8] = COMPRESSION_CCITTFAX4;
	assert_int_equal(decode(file, &picture), BM_EIMGFORMAT);
	file = encode_scene_jpeg(0);
	find_bytes(file, "\xff\xc0", 2)[4] = 12; /* bits */
	assert_int_equal(decode(file, &picture), BM_EIMGFORMAT);
	file = encode_bmp(&scene, 24, false);
	file.data[30] = 1; /* run lengths */
	assert_int_equal(decode(file, &picture), BM_EIMGFORMAT);
	for (size_t i = 0; i < 3; i++) {
		uint8_t boxes[] = "\0\0\0\24ftyp....\0\0\0\0heic\0\0\0\10moov";

		memcpy(boxes + 8, sequences[i], 4);
		assert_int_equal(picture_decode((struct bytes){boxes, sizeof(boxes) - 1}, &picture),
				 BM_EIMGFORMAT);
	}
	free(scene.p);
}

#define NEW_KINDS 8

static struct encoded encode_new_kind(const struct pixels *from, int kind)
{
	switch (kind) {
	case 0:
		return encode_webp(from, 95, NULL);
	case 1:
		return encode_webp(from, 0, NULL);
	case 2:
		return encode_heif(from, false, 1, NULL);
	case 3:
		return encode_heif(from, true, 1, NULL);
	case 4:
		return encode_tiff(from, COMPRESSION_NONE, 1);
	case 5:
		return encode_tiff(from, COMPRESSION_ADOBE_DEFLATE, 1);
	case 6:
		return encode_bmp(from, 24, false);
	default:
		return encode_gif(from, false);
	}
}

static void test_truncated(void **state)
{
	static const size_t percents[] = {0, 10, 50, 90};
	struct pixels scene = make_scene();
	struct picture picture;

	(void)state;
	for (int kind = 0; kind < NEW_KINDS; kind++) {
		for (int i = 0; i < 4; i++) {
			struct encoded file = encode_new_kind(&scene, kind);
			int error;

			/* Less than this shows no format. */
			file.len = 12 + (file.len - 12) * percents[i] / 100;
			error = decode(file, &picture);
			if (error != BM_EIMGTRUNC)
				fail_msg("kind %d cut at %zu %%: %s", kind, percents[i],
					 bm_error_reason(error));
		}
	}
	free(scene.p);
}

/* Whatever is hit, there is an answer that a picture may have, and nothing is left behind. */
static void test_damaged(void **state)
{
	struct pixels scene = make_scene();

	(void)state;
	for (int kind = 0; kind < NEW_KINDS; kind++) {
		struct encoded whole = encode_new_kind(&scene, kind);

		for (size_t at = 12; at < whole.len; at += whole.len / 50 + 1) {
			struct encoded file = {malloc(whole.len), whole.len};
			struct picture picture;
			int error;

			assert_non_null(file.data);
			memcpy(file.data, whole.data, whole.len);
			file.data[at] ^= 0x5a;
			error = decode(file, &picture);
			assert_true(!error == !!picture.pixels);
			assert_true(!error || error == BM_ENOMEM ||
				    (error <= BM_EIMGFORMAT && error >= BM_EIMGSMALL));
			picture_deinit(&picture);
		}
		free(whole.data);
	}
	free(scene.p);
}

/* The sides of a picture are somewhere in its header. */
static void claim_sides(struct encoded *file, bool big, size_t bytes, uint32_t side)
{
	for (size_t at = 4; at + 8 < file->len && at < 1000; at++) {
		uint8_t *p = file->data + at;
		uint32_t width = big ? bytes_get_be32(p) : bytes == 4 ? p[0] + 256u * p[1] : p[0];

		if (width != WIDTH)
			continue;
		for (size_t i = 0; i < bytes; i++)
			p[i] = (uint8_t)(side >> 8 * (big ? bytes - 1 - i : i));
	}
}

static void test_too_large(void **state)
{
	struct pixels scene = make_scene(), thin = make_pixels(31, 100);
	struct picture picture;

	(void)state;
	for (int kind = 0; kind < NEW_KINDS; kind++)
		assert_int_equal(decode(encode_new_kind(&thin, kind), &picture), BM_EIMGSMALL);
	for (int avif = 0; avif < 2; avif++) {
		struct encoded file = encode_heif(&scene, avif, 1, NULL);

		claim_sides(&file, true, 4, 2000000);
		assert_int_equal(decode(file, &picture), BM_EIMGSIZE);
	}
	free(scene.p);
	free(thin.p);
}

/* Two letters make no BMP. */
static void test_no_picture(void **state)
{
	static const char text[] = "BMW is a make of cars and motorcycles.";
	struct picture picture;

	(void)state;
	assert_int_equal(
		picture_decode((struct bytes){(const uint8_t *)text, sizeof(text)}, &picture),
		BM_EIMGFORMAT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_orientation_types),
		cmocka_unit_test(test_orientation_in_raw_profile),
		cmocka_unit_test(test_deep_png),
		cmocka_unit_test(test_padded_jpeg),
		cmocka_unit_test(test_jp2_without_end),
		cmocka_unit_test(test_subsampled_jp2),
		cmocka_unit_test(test_webp),
		cmocka_unit_test(test_tiff),
		cmocka_unit_test(test_bmp_and_gif),
		cmocka_unit_test(test_heif),
		cmocka_unit_test(test_tiff_fields),
		cmocka_unit_test(test_tiff_tiles_are_limited),
		cmocka_unit_test(test_heif_with_gain_map),
		cmocka_unit_test(test_heif_boxes),
		cmocka_unit_test(test_unsupported_variants),
		cmocka_unit_test(test_truncated),
		cmocka_unit_test(test_damaged),
		cmocka_unit_test(test_too_large),
		cmocka_unit_test(test_no_picture),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
