/* Files as cameras write them: odd JPEG, few bits in 16, oblong pixels, cut-outs, raw files. */
#include <setjmp.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>
#include <stdlib.h>
#include <string.h>

#include "drawn_scene.h"
#include "face/codec/heif_boxes.h"

#define TILE 48 /* does not divide the width */

static void expect_error(struct encoded file, int error)
{
	struct picture picture;

	assert_int_equal(decode(file, &picture), error);
}

/* Decodes and frees a file, and frees what it should show. */
static void expect_pixels(struct encoded file, struct pixels wanted, double most)
{
	struct picture picture;
	double difference;

	assert_int_equal(decode(file, &picture), 0);
	difference = differ(&wanted, &picture);
	if (difference > most)
		fail_msg("differs by %.2f", difference);
	picture_deinit(&picture);
	free(wanted.p);
}

static void test_jpeg_by_its_rows(void **state)
{
	static const uint8_t zeros[5000];
	struct encoded file = encode_scene_jpeg(0);

	(void)state;
	find_bytes(file, "\xff\xda", 2)[12] = 0; /* the last coefficient of the scan */
	expect_scene(file, 2);
	for (int i = 0; i < 2; i++) {
		const int flags = i ? TJFLAG_PROGRESSIVE : 0;
		struct encoded whole = encode_scene_jpeg(flags);
		struct picture picture;

		/* Also between two scans, where every row is there but coarse. */
		for (size_t len = 4; len < whole.len; len++) {
			assert_int_equal(picture_decode((struct bytes){whole.data, len}, &picture),
					 len < whole.len - 2 ? BM_EIMGTRUNC : 0);
			picture_deinit(&picture);
		}
		whole.len -= 2;
		expect_scene(whole, 2);
		file = encode_scene_jpeg(flags);
		file.len -= 100;
		insert_bytes(&file, file.len, zeros, sizeof(zeros));
		expect_error(file, BM_EIMGTRUNC);
	}
}

/* The scene in one or three colours and an optional alpha, which hides the left half. */
struct deep {
	unsigned colours, channels, bits;
	uint16_t samples[WIDTH * HEIGHT * 4];
};

/* Returns what it should be shown as. */
static struct pixels make_deep(unsigned channels, unsigned bits, struct deep *out)
{
	struct pixels scene = make_scene();
	const unsigned most = (1u << bits) - 1;
	uint16_t *to = out->samples;

	*out = (struct deep){.colours = channels < 3 ? 1 : 3, .channels = channels, .bits = bits};
	for (size_t i = 0; i < WIDTH * HEIGHT; i++) {
		uint8_t *bgr = scene.p + 3 * i;
		const bool hidden = channels > out->colours && i % WIDTH < WIDTH / 2;

		if (out->colours == 1)
			bgr[0] = bgr[2] = bgr[1];
		for (unsigned c = 0; c < out->colours; c++)
			*to++ = (uint16_t)((bgr[2 - c] * most + 127) / 255);
		if (channels > out->colours)
			*to++ = hidden ? 0 : UINT16_MAX;
		if (hidden)
			memset(bgr, 255, 3);
	}
	return scene;
}

static struct encoded encode_deep_png(const struct deep *deep, bool interlaced)
{
	static const int types[] = {PNG_COLOR_TYPE_GRAY, PNG_COLOR_TYPE_GA, PNG_COLOR_TYPE_RGB,
				    PNG_COLOR_TYPE_RGBA};
	png_structp png = png_create_write_struct(PNG_LIBPNG_VER_STRING, NULL, NULL, NULL);
	png_infop info = png_create_info_struct(png);
	const int fd = photo_open();
	FILE *out = fdopen(dup(fd), "w");

	png_init_io(png, out);
	png_set_IHDR(png, info, WIDTH, HEIGHT, 16, types[deep->channels - 1], interlaced, 0, 0);
	png_write_info(png, info);
	png_set_swap(png);
	for (int passes = png_set_interlace_handling(png); passes; passes--) {
		for (size_t y = 0; y < HEIGHT; y++)
			png_write_row(
				png, (png_const_bytep)(deep->samples + y * WIDTH * deep->channels));
	}
	png_write_end(png, info);
	png_destroy_write_struct(&png, &info);
	assert_int_equal(fclose(out), 0);
	return photo_read(fd);
}

static void write_deep_tile(TIFF *tiff, const struct deep *deep, unsigned left, int plane)
{
	const unsigned n = plane < 0 ? deep->channels : 1, first = plane < 0 ? 0 : (unsigned)plane;
	uint16_t tile[TILE * TILE * 4] = {0};

	for (unsigned y = 0; y < HEIGHT; y++) {
		for (unsigned x = left; x < WIDTH && x < left + TILE; x++)
			memcpy(tile + (y * TILE + x - left) * n,
			       deep->samples + (y * WIDTH + x) * deep->channels + first, 2 * n);
	}
	assert_true(TIFFWriteTile(tiff, tile, left, 0, 0, (uint16_t)first) > 0);
}

enum deep_layout { IN_STRIPS, IN_TILES, IN_PLANES };

static struct encoded encode_deep_tiff(struct deep *deep, enum deep_layout layout)
{
	const int fd = photo_open();
	TIFF *tiff = TIFFFdOpen(dup(fd), "", layout == IN_TILES ? "w8" : "w"); /* BigTIFF */
	const uint16_t alpha = EXTRASAMPLE_UNASSALPHA;

	TIFFSetField(tiff, TIFFTAG_IMAGEWIDTH, WIDTH);
	TIFFSetField(tiff, TIFFTAG_IMAGELENGTH, HEIGHT);
	TIFFSetField(tiff, TIFFTAG_BITSPERSAMPLE, 16);
	TIFFSetField(tiff, TIFFTAG_SAMPLESPERPIXEL, deep->channels);
	TIFFSetField(tiff, TIFFTAG_COMPRESSION, COMPRESSION_LZW);
	TIFFSetField(tiff, TIFFTAG_PLANARCONFIG,
		     layout == IN_PLANES ? PLANARCONFIG_SEPARATE : PLANARCONFIG_CONTIG);
	TIFFSetField(tiff, TIFFTAG_PHOTOMETRIC,
		     deep->colours == 1 ? PHOTOMETRIC_MINISBLACK : PHOTOMETRIC_RGB);
	if (deep->channels > deep->colours)
		TIFFSetField(tiff, TIFFTAG_EXTRASAMPLES, 1, &alpha);
	if (layout == IN_STRIPS) {
		TIFFSetField(tiff, TIFFTAG_ROWSPERSTRIP, 10);
		for (uint32_t y = 0; y < HEIGHT; y++)
			assert_int_equal(
				TIFFWriteScanline(tiff, deep->samples + y * WIDTH * deep->channels,
						  y, 0),
				1);
	} else {
		TIFFSetField(tiff, TIFFTAG_TILEWIDTH, TILE);
		TIFFSetField(tiff, TIFFTAG_TILELENGTH, TILE);
		for (int plane = 0; plane < (layout == IN_PLANES ? (int)deep->channels : 1);
		     plane++) {
			for (unsigned left = 0; left < WIDTH; left += TILE)
				write_deep_tile(tiff, deep, left, layout == IN_PLANES ? plane : -1);
		}
	}
	TIFFClose(tiff);
	return photo_read(fd);
}

static struct encoded encode_deep_jp2(const struct deep *deep)
{
	const opj_image_cmptparm_t each = {.dx = 1, .dy = 1, .w = WIDTH, .h = HEIGHT, .prec = 16};
	opj_image_cmptparm_t parms[] = {each, each, each};
	opj_image_t *image = opj_image_create(
		deep->channels, parms, deep->colours == 1 ? OPJ_CLRSPC_GRAY : OPJ_CLRSPC_SRGB);

	image->x1 = WIDTH;
	image->y1 = HEIGHT;
	for (size_t i = 0; i < WIDTH * HEIGHT * deep->channels; i++)
		image->comps[i % deep->channels].data[i / deep->channels] = deep->samples[i];
	return encode_jp2_image(image, false, OPJ_CODEC_JP2);
}

static void test_bits_in_sixteen(void **state)
{
	static struct deep deep;

	(void)state;
	for (unsigned i = 0; i < 16; i++) {
		const unsigned channels = 1 + i % 4, bits = 10 + i / 4 * 2;

		for (int how = 0; how < 6; how++) {
			const struct pixels wanted = make_deep(channels, bits, &deep);

			if (channels == deep.colours)
				deep.samples[0] = UINT16_MAX; /* a hot pixel */
			if (how < 2)
				expect_pixels(encode_deep_png(&deep, how), wanted, 1);
			else if (how < 5 && channels != 2)
				expect_pixels(encode_deep_tiff(&deep, (enum deep_layout)(how - 2)),
					      wanted, 1);
			else if (channels % 2)
				expect_pixels(encode_deep_jp2(&deep), wanted, 1);
			else
				free(wanted.p);
		}
	}
}

static struct pixels make_narrow_scene(void)
{
	struct pixels scene = make_scene(), narrow = make_pixels(WIDTH / 2, HEIGHT);

	for (int i = 0; i < WIDTH / 2 * HEIGHT; i++)
		memcpy(narrow.p + 3 * i, scene.p + 6 * i, 3);
	free(scene.p);
	return narrow;
}

/* Puts a box at the end of the JPEG 2000 header. */
static void add_jp2_box(struct encoded *file, const char *box, size_t len)
{
	uint8_t *header = find_bytes(*file, "jp2h", 4) - 4;
	const uint32_t before = bytes_get_be32(header);

	bytes_put_be32(header, before + (uint32_t)len);
	insert_bytes(file, (size_t)(header - file->data) + before, box, len);
}

/* Each file has 100 pixels to the unit across, and 200 down. */
static void test_oblong_pixels(void **state)
{
	static const char resolution[] = "\0\0\0\x1ares \0\0\0\x12resc\0\x14\0\1\0\x64\0\1\1\0";
	char exif[] =
		"\xff\xe1\0\x3e"
		"Exif\0\0MM\0*\0\0\0\x08\0\2\1\x1a\0\5\0\0\0\1\0\0\0\x26\1\x1b\0\5\0\0\0\1\0\0\0"
		"\x2e\0\0\0\0\0\0\0\x64\0\0\0\1\0\0\0\xc8\0\0\0\1";
	const struct encoded in_exif = {(uint8_t *)exif + 4, sizeof(exif) - 5};
	struct pixels narrow = make_narrow_scene();
	struct encoded file;

	(void)state;
	for (int how = 0; how < 3; how++) {
		file = encode_jpeg(narrow.p, narrow.width, narrow.height, TJPF_BGR, TJSAMP_444, 0);
		if (how < 2)
			memcpy(find_bytes(file, "JFIF", 4) + 7,
			       how ? "\1\0\x64\0\xc8" : "\0\0\1\0\2", 5);
		else
			insert_bytes(&file, 20, exif, sizeof(exif) - 1);
		expect_scene(file, 3);
	}
	file = encode_png(narrow.p, narrow.width, narrow.height, PNG_FORMAT_BGR);
	add_chunk(&file, "pHYs", "\0\0\0\x64\0\0\0\xc8\1", 9);
	expect_scene(file, 1);
	file = encode_bmp(&narrow, 24, false);
	memcpy(file.data + 38, "\x64\0\0\0\xc8\0\0\0", 8);
	expect_scene(file, 1);
	file = encode_gif(&narrow, false);
	file.data[12] = 2 * 64 - 15;
	expect_scene(file, 14);
	file = encode_jp2(&narrow, 3, 8, OPJ_CODEC_JP2);
	add_jp2_box(&file, resolution, sizeof(resolution) - 1);
	expect_scene(file, 1);
	expect_scene(encode_webp(&narrow, 0, &in_exif), 1);
	/* The picture's size in place of a ratio. */
	file = encode_scene_jpeg(0);
	memcpy(find_bytes(file, "JFIF", 4) + 7, (uint8_t[]){0, 0, WIDTH, 0, HEIGHT}, 5);
	expect_scene(file, 2);
	/* The size of a photograph before it was scaled, 4655 by 3102, as dots per inch. */
	file = encode_scene_jpeg(0);
	memcpy(find_bytes(file, "JFIF", 4) + 7, "\1\x12\x2f\x0c\x1e", 5);
	expect_scene(file, 2);
	free(narrow.p);
}

/* Debian 12's libheif writes no such property. The second item has pixels of 2 to 1. */
static void test_oblong_pixels_of_heif(void **state)
{
	uint8_t boxes[] =
		"\0\0\0\x5ameta\0\0\0\0"
		"\0\0\0\x0epitm\0\0\0\0\0\2"
		"\0\0\0\x40iprp\0\0\0\x21ipco\0\0\0\x10pasp\0\0\0\2\0\0\0\1\0\0\0\x09irot\0"
		"\0\0\0\x17ipma\0\0\0\0\0\0\0\1\0\2\2\1\x82\0\0";
	const struct encoded file = {boxes, sizeof(boxes) - 1};

	(void)state;
	assert_true(heif_boxes_aspect((struct bytes){file.data, file.len}) == 0.5);
	find_bytes(file, "irot", 4)[4] = 3;
	assert_true(heif_boxes_aspect((struct bytes){file.data, file.len}) == 2);
	find_bytes(file, "pitm", 4)[9] = 1;
	assert_true(heif_boxes_aspect((struct bytes){file.data, file.len}) == 0);
}

static struct encoded encode_cut_out(const struct deep *deep, bool avif)
{
	struct heif_context *context = heif_context_alloc();
	struct heif_writer writer = {1, photo_write};
	struct heif_encoder *encoder;
	struct heif_image *image;
	struct encoded file;
	uint8_t *pixels;
	int stride;

	heif_works(heif_context_get_encoder_for_format(
		context, avif ? heif_compression_AV1 : heif_compression_HEVC, &encoder));
	heif_works(heif_encoder_set_lossy_quality(encoder, 95));
	heif_works(heif_image_create(WIDTH, HEIGHT, heif_colorspace_RGB,
				     heif_chroma_interleaved_RGBA, &image));
	heif_works(heif_image_add_plane(image, heif_channel_interleaved, WIDTH, HEIGHT, 8));
	pixels = heif_image_get_plane(image, heif_channel_interleaved, &stride);
	for (int i = 0; i < HEIGHT * WIDTH * 4; i++)
		pixels[i / (WIDTH * 4) * stride + i % (WIDTH * 4)] = (uint8_t)deep->samples[i];
	heif_works(heif_context_encode_image(context, image, encoder, NULL, NULL));
	heif_works(heif_context_write(context, &writer, &file));
	heif_image_release(image);
	heif_encoder_release(encoder);
	heif_context_free(context);
	return file;
}

static void test_transparent_heif(void **state)
{
	static struct deep deep;

	(void)state;
	for (int avif = 0; avif < 2; avif++) {
		const struct pixels wanted = make_deep(4, 8, &deep);

		expect_pixels(encode_cut_out(&deep, avif), wanted, 5);
	}
}

/* A thumbnail that says how the picture is turned, and below it a preview and the picture. */
static struct encoded encode_raw(uint32_t thumbnail_kind, uint32_t picture_kind)
{
	struct pixels scene = make_scene(), stored = store_pixels(&scene, 6),
		      wall = make_wall(40, 40);
	const int fd = photo_open();
	TIFF *tiff = TIFFFdOpen(dup(fd), "", "w");
	const uint64_t offsets[2] = {0};
	struct encoded file;

	TIFFSetField(tiff, TIFFTAG_SUBFILETYPE, thumbnail_kind);
	TIFFSetField(tiff, TIFFTAG_SUBIFD, 2, offsets);
	write_tiff_image(tiff, &wall, COMPRESSION_NONE, 6);
	TIFFSetField(tiff, TIFFTAG_SUBFILETYPE, FILETYPE_REDUCEDIMAGE);
	write_tiff_image(tiff, &wall, COMPRESSION_NONE, 6);
	TIFFSetField(tiff, TIFFTAG_SUBFILETYPE, picture_kind);
	write_tiff_image(tiff, &stored, COMPRESSION_PACKBITS, 2);
	TIFFClose(tiff);
	file = photo_read(fd);
	/* The picture's orientation becomes a tag that nobody knows. */
	find_bytes(file, "\x12\1\3\0\1\0\0\0\2\0", 10)[0] = 0x13;
	free(scene.p);
	free(stored.p);
	free(wall.p);
	return file;
}

static void test_picture_below_a_thumbnail(void **state)
{
	(void)state;
	for (uint32_t kind = 0; kind <= FILETYPE_REDUCEDIMAGE; kind++) {
		struct encoded file = encode_raw(kind, 0);
		uint8_t *packing = find_bytes(file, "\3\1\3\0\1\0\0\0\5\x80", 10);

		expect_scene(encode_raw(kind, 0), 0);
		/* The next entry says that the picture is a sensor's mosaic. */
		assert_int_equal(packing[12], 6);
		memcpy(packing + 20, "\x23\x80", 2);
		expect_error(file, BM_EIMGFORMAT);
	}
	expect_error(encode_raw(FILETYPE_REDUCEDIMAGE, FILETYPE_REDUCEDIMAGE), BM_EIMGFORMAT);
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_jpeg_by_its_rows),
		cmocka_unit_test(test_bits_in_sixteen),
		cmocka_unit_test(test_oblong_pixels),
		cmocka_unit_test(test_oblong_pixels_of_heif),
		cmocka_unit_test(test_transparent_heif),
		cmocka_unit_test(test_picture_below_a_thumbnail),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
