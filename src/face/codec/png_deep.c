/*
 * PNG of 16 bits a sample. The library's simplified calls keep only the high byte, and misplace the
 * rows of an interlaced file.
 */
#include <math.h>
#include <png.h>
#include <stdlib.h>
#include <string.h>

#include "decoders.h"
#include "depth.h"

#define PNG_DEEP_PIXEL 8 /* bytes: blue, green, red, alpha */
#define PNG_DEEP_GAMMA 2.2

/* On the heap: what longjmp leaves in registers must not matter. */
struct png_deep {
	struct bytes rest; /* of the file */
	struct picture *out;
	png_structp png;
	png_infop info;
	uint8_t *row;
	struct depth depth;
	unsigned bits, alpha_bits;
	uint8_t shades[UINT16_MAX + 1];
};

static void png_deep_read(png_structp png, png_bytep to, size_t len)
{
	struct png_deep *deep = png_get_io_ptr(png);

	if (len > deep->rest.len)
		png_error(png, "the file ends");
	memcpy(to, deep->rest.data, len);
	deep->rest = (struct bytes){deep->rest.data + len, deep->rest.len - len};
}

static __attribute__((noreturn)) void png_deep_on_error(png_structp png, png_const_charp text)
{
	(void)text;
	png_longjmp(png, 1);
}

static void png_deep_on_warning(png_structp png, png_const_charp text)
{
	(void)png;
	(void)text;
}

/* A file without gAMA has the usual gamma. */
static void png_deep_make_shades(struct png_deep *deep)
{
	double gamma = 0, power = 1;

	if (png_get_gAMA(deep->png, deep->info, &gamma) && gamma > 0 &&
	    fabs(gamma * PNG_DEEP_GAMMA - 1) > 0.05)
		power = 1 / (gamma * PNG_DEEP_GAMMA);
	for (unsigned i = 0; i <= UINT16_MAX; i++) {
		const double share = depth_widen((uint16_t)i, deep->bits) / (double)UINT16_MAX;

		deep->shades[i] = (uint8_t)lround(255 * pow(share, power));
	}
}

static void png_deep_put_pixel(struct png_deep *deep, const uint8_t *from, uint8_t *to)
{
	const uint16_t alpha = (uint16_t)(from[6] << 8 | from[7]);

	depth_count_alpha(&deep->depth, alpha);
	for (size_t c = 0; c < 3; c++) {
		const uint16_t sample = (uint16_t)(from[2 * c] << 8 | from[2 * c + 1]);

		if (alpha)
			depth_count(&deep->depth, sample);
		to[c] = picture_blend_white(deep->shades[sample],
					    (uint8_t)(depth_widen(alpha, deep->alpha_bits) >> 8));
	}
}

/* The library returns the rows of an interlaced file as seven small pictures. */
static void png_deep_read_pass(struct png_deep *deep, bool interlaced, int pass)
{
	const struct picture *out = deep->out;
	const size_t left = interlaced ? (size_t)PNG_PASS_START_COL(pass) : 0;
	const size_t top = interlaced ? (size_t)PNG_PASS_START_ROW(pass) : 0;
	const size_t right = interlaced ? (size_t)PNG_PASS_COL_OFFSET(pass) : 1;
	const size_t down = interlaced ? (size_t)PNG_PASS_ROW_OFFSET(pass) : 1;

	for (size_t y = top; y < out->height; y += down) {
		const uint8_t *from = deep->row;

		png_read_row(deep->png, deep->row, NULL);
		for (size_t x = left; x < out->width; x += right, from += PNG_DEEP_PIXEL)
			png_deep_put_pixel(deep, from, out->pixels + 3 * (y * out->width + x));
	}
}

static int png_deep_read_rows(struct png_deep *deep)
{
	bool interlaced;

	if (setjmp(png_jmpbuf(deep->png)))
		return BM_EIMGCORRUPT;
	png_set_read_fn(deep->png, deep, png_deep_read);
	png_set_benign_errors(deep->png, 1);
	png_read_info(deep->png, deep->info);
	png_deep_make_shades(deep);
	png_set_expand(deep->png);
	png_set_gray_to_rgb(deep->png);
	png_set_bgr(deep->png);
	png_set_add_alpha(deep->png, UINT16_MAX, PNG_FILLER_AFTER);
	png_read_update_info(deep->png, deep->info);
	if (png_get_rowbytes(deep->png, deep->info) != (size_t)deep->out->width * PNG_DEEP_PIXEL)
		return BM_EIMGCORRUPT;
	interlaced = png_get_interlace_type(deep->png, deep->info) != PNG_INTERLACE_NONE;
	for (int pass = 0; pass < (interlaced ? PNG_INTERLACE_ADAM7_PASSES : 1); pass++)
		png_deep_read_pass(deep, interlaced, pass);
	return 0;
}

static int png_deep_read_file(struct png_deep *deep, struct bytes file)
{
	int error;

	deep->rest = file;
	deep->png = png_create_read_struct(PNG_LIBPNG_VER_STRING, NULL, png_deep_on_error,
					   png_deep_on_warning);
	deep->info = deep->png ? png_create_info_struct(deep->png) : NULL;
	error = deep->info ? png_deep_read_rows(deep) : BM_ENOMEM;
	png_destroy_read_struct(&deep->png, &deep->info, NULL);
	return error;
}

int png_deep_decode(struct bytes file, struct picture *out)
{
	const size_t row_len = (size_t)out->width * PNG_DEEP_PIXEL;
	struct png_deep *deep = calloc(1, sizeof(*deep) + row_len);
	int error;

	if (!deep)
		return BM_ENOMEM;
	deep->out = out;
	deep->row = (uint8_t *)(deep + 1);
	deep->bits = deep->alpha_bits = DEPTH_FULL;
	error = png_deep_read_file(deep, file);
	/* Reading again needs less memory than keeping the samples. */
	if (!error && depth_bits(&deep->depth) < DEPTH_FULL) {
		deep->bits = depth_bits(&deep->depth);
		deep->alpha_bits = depth_alpha_bits(&deep->depth);
		error = png_deep_read_file(deep, file);
	}
	bytes_wipe(deep->row, row_len);
	free(deep);
	return error;
}
