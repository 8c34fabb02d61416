/*
 * Decodes JPEG pictures, whole or in parts. For a camera's usual files, jpeg_scan.h replaces
 * libjpeg's entropy decoder. The pixels are libjpeg's either way.
 *
 * That needs libjpeg's private header jpegint.h. If the build finds none, it defines
 * WITHOUT_JPEGINT, and libjpeg's own decoder produces the same overviews and parts more slowly.
 */
#include <math.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

/* This declares the interfaces between the modules of libjpeg. */
#ifndef WITHOUT_JPEGINT
#define JPEG_INTERNALS
#endif
#include <jpeglib.h>

#include <jerror.h>

#include "base/priority.h"
#include "decoders.h"
#include "face/area.h"
#include "face/face.h"
#include "jpeg_halve.h"
#include "jpeg_scan.h"

/*
 * A progressive file can hold thousands of scans, each a pass over the whole
 * picture; honest encoders make about ten.
 */
#define MAX_SCANS 64
/* Bytes before a marker that some cameras leave; more is data that lost its place, or padding. */
#define MAX_EXTRANEOUS 64
/* Dots per inch; a scan of a portrait has no more. */
#define MAX_DENSITY 1200
/* libjpeg decodes at an eighth of the size at least. */
#define MAX_HALVINGS 3
/* Colour is interpolated, so a part is decoded with this many more pixels on either side. */
#define PART_MARGIN 8u
/* Rows of an overview that are turned at once. */
#define BAND_ROWS 32u

struct picture_source {
	struct bytes file;
	struct jpeg_scan *scan;
	struct exif_layout layout;
};

/* On the heap: what longjmp leaves in registers must not matter. */
struct reader {
	struct jpeg_decompress_struct jpeg;
	struct jpeg_error_mgr errors;
	struct jpeg_progress_mgr progress;
	jmp_buf failed;
	struct bytes file;
	int error;
	bool ended;    /* the file has; the library then reads an end marker */
	uint8_t *cmyk; /* one row, where the file has four inks */
	bool is_plain; /* libjpeg works alone, or has to in a second try */
	struct jpeg_scan *scan;
	/* The next MCU, and the columns of MCUs that are wanted. */
	size_t row, column, first_column, end_column;
	struct exif_layout layout; /* of the decoded rows */
	struct picture_part pairs; /* the pixels in them that are halved */
	uint16_t *sums;            /* of jpeg_halve_row */
};

static __attribute__((noreturn)) void jpeg_fail(j_common_ptr jpeg, int error)
{
	struct reader *r = jpeg->client_data;

	r->error = error != BM_ENOMEM && r->ended ? BM_EIMGTRUNC : error;
	longjmp(r->failed, 1);
}

static void on_error(j_common_ptr jpeg)
{
	switch (jpeg->err->msg_code) {
	case JERR_OUT_OF_MEMORY:
		jpeg_fail(jpeg, BM_ENOMEM);
	case JERR_BAD_PRECISION:
	case JERR_SOF_UNSUPPORTED:
		jpeg_fail(jpeg, BM_EIMGFORMAT);
	case JERR_INPUT_EOF:
	case JERR_INPUT_EMPTY:
		jpeg_fail(jpeg, BM_EIMGTRUNC);
	default:
		jpeg_fail(jpeg, BM_EIMGCORRUPT);
	}
}

/* Whether the bytes that were skipped before the marker are one value repeated. */
static bool is_padding(const struct jpeg_decompress_struct *jpeg, int skipped)
{
	const struct reader *r = jpeg->client_data;
	const uint8_t *end = jpeg->src->next_input_byte;

	if (skipped <= 0 || end - r->file.data < skipped)
		return false;
	return !memcmp(end - skipped, end - skipped + 1, (size_t)skipped - 1);
}

/*
 * Level -1 is damage; of it, only what leaves every pixel whole is let pass. Data that ends before
 * the last row is a warning of its own.
 */
static void on_message(j_common_ptr jpeg, int level)
{
	if (level >= 0)
		return;
	switch (jpeg->err->msg_code) {
	case JWRN_JPEG_EOF:
		((struct reader *)jpeg->client_data)->ended = true;
		return;
	case JWRN_EXTRANEOUS_DATA:
		if (jpeg->err->msg_parm.i[0] > MAX_EXTRANEOUS &&
		    jpeg->err->msg_parm.i[1] != JPEG_EOI &&
		    !is_padding((j_decompress_ptr)jpeg, jpeg->err->msg_parm.i[0]))
			jpeg_fail(jpeg, BM_EIMGCORRUPT);
		return;
	case JWRN_ADOBE_XFORM:
	case JWRN_JFIF_MAJOR:
	case JWRN_NOT_SEQUENTIAL: /* unused fields of the scan header, as Samsung writes them */
		return;
	default:
		jpeg_fail(jpeg, BM_EIMGCORRUPT);
	}
}

static void on_progress(j_common_ptr jpeg)
{
	if (((j_decompress_ptr)jpeg)->input_scan_number > MAX_SCANS)
		jpeg_fail(jpeg, BM_EIMGCORRUPT);
}

/*
 * Some writers put the picture's size there, and it stays when the picture is scaled or cut. A
 * resolution that is a multiple of the other one is believed, unless both are the size itself.
 */
static bool jpeg_density_is_size(const struct jpeg_decompress_struct *jpeg)
{
	const unsigned x = jpeg->X_density, y = jpeg->Y_density;
	const double shape = (double)jpeg->image_width / jpeg->image_height;

	if (x == jpeg->image_width && y == jpeg->image_height)
		return true;
	if (!x || !y || !(x % y) || !(y % x))
		return false;
	return x > MAX_DENSITY || y > MAX_DENSITY || fabs(x / shape / y - 1) < 0.01;
}

static void jpeg_read_view(const struct jpeg_decompress_struct *jpeg, struct picture_view *view)
{
	/* Writers that know nothing put 1:1 without a unit there. */
	const bool is_unknown = (!jpeg->density_unit && jpeg->X_density == jpeg->Y_density) ||
				jpeg_density_is_size(jpeg);

	if (jpeg->saw_JFIF_marker && !is_unknown)
		view->aspect = picture_aspect(jpeg->X_density, jpeg->Y_density);
	/* Other kinds of data use the same marker. */
	for (jpeg_saved_marker_ptr m = jpeg->marker_list; m; m = m->next)
		exif_read_view((struct bytes){m->data, m->data_length}, view);
}

/* Ink to light; Adobe's files, which are nearly all, store it inverted. */
static void convert_cmyk(const struct reader *r, uint8_t *out)
{
	uint8_t flip = r->jpeg.saw_Adobe_marker ? 0 : 255;

	for (size_t x = 0; x < r->jpeg.output_width; x++) {
		const uint8_t *ink = r->cmyk + 4 * x;
		unsigned black = ink[3] ^ flip;

		for (size_t c = 0; c < 3; c++)
			out[3 * x + c] = (uint8_t)((ink[2 - c] ^ flip) * black / 255);
	}
}

/* How coarsely brightness was rounded: larger means stronger compression. */
static double mean_step(const struct jpeg_decompress_struct *jpeg)
{
	const JQUANT_TBL *table = jpeg->comp_info[0].quant_table;
	double sum = 0;

	for (int i = 0; table && i < DCTSIZE2; i++)
		sum += table->quantval[i];
	return sum / DCTSIZE2;
}

/*
 * Whether a file without its end marker had all its scans. The arithmetic decoder does not report
 * missing data, so that is unknown for it.
 */
static bool jpeg_is_whole(const struct jpeg_decompress_struct *jpeg)
{
	for (int c = 0; c < jpeg->num_components; c++) {
		if (!jpeg->comp_info[c].quant_table)
			return false;
		for (int i = 0; jpeg->progressive_mode && i < DCTSIZE2; i++) {
			if (jpeg->coef_bits[c][i])
				return false;
		}
	}
	return !jpeg->arith_code;
}

/* Zeros in place of the rest of a file would be decoded as rows. Real data may end in a few. */
static struct bytes jpeg_trim_zeros(struct bytes file)
{
	static const uint8_t zeros[3];

	while (file.len > sizeof(zeros) &&
	       !memcmp(file.data + file.len - sizeof(zeros), zeros, sizeof(zeros)))
		file.len--;
	return file;
}

static __attribute__((noreturn)) void jpeg_give_up(struct reader *r)
{
	r->is_plain = true;
	jpeg_fail((j_common_ptr)&r->jpeg, BM_EIMGCORRUPT);
}

#ifdef WITHOUT_JPEGINT
/* The scan is only checked, so that the same files get an overview in every build. */
static void jpeg_check_scan(struct reader *r)
{
	const size_t units = (size_t)r->jpeg.MCUs_per_row * r->jpeg.MCU_rows_in_scan;
	JBLOCKROW blocks[D_MAX_BLOCKS_IN_MCU];
	JBLOCK unused = {0};

	for (size_t i = 0; i < D_MAX_BLOCKS_IN_MCU; i++)
		blocks[i] = &unused;
	for (size_t i = 0; i < units; i++) {
		if (!r->scan || !jpeg_scan_read(r->scan, i, blocks))
			jpeg_give_up(r);
	}
}
#else
/* libjpeg asks for every MCU in turn. In a row that it skips, it passes no blocks. */
static boolean jpeg_on_unit(j_decompress_ptr jpeg, JBLOCKROW *blocks)
{
	struct reader *r = jpeg->client_data;

	if (blocks && r->column >= r->first_column && r->column < r->end_column &&
	    !jpeg_scan_read(r->scan, r->row * jpeg->MCUs_per_row + r->column, blocks))
		jpeg_give_up(r);
	if (++r->column == jpeg->MCUs_per_row) {
		r->column = 0;
		r->row++;
	}
	return TRUE;
}

/* The output begins at column x of the scaled picture. */
static void jpeg_use_scan(struct reader *r, size_t x)
{
	struct jpeg_decompress_struct *jpeg = &r->jpeg;
	const size_t blocks = jpeg->num_components > 1 ? (size_t)jpeg->max_h_samp_factor : 1;
	const size_t unit_width = blocks * DCTSIZE / jpeg->scale_denom;

	if (!r->scan)
		jpeg_give_up(r);
	r->first_column = x / unit_width;
	r->end_column = (x + jpeg->output_width - 1) / unit_width + 1;
	jpeg->entropy->decode_mcu = jpeg_on_unit;
}
#endif

/* In a lossless file, Ss is not 0. */
static bool jpeg_has_usual_scan(struct jpeg_decompress_struct *jpeg)
{
	return !jpeg_has_multiple_scans(jpeg) && !jpeg->arith_code && !jpeg->Ss &&
	       jpeg->num_components < 4;
}

/* With rarer factors, jpeg_crop_scanline of libjpeg-turbo 2.1 can return wrong pixels. */
static bool jpeg_has_common_sampling(const struct jpeg_decompress_struct *jpeg)
{
	for (int c = 0; c < jpeg->num_components; c++) {
		const int most = !c && jpeg->num_components > 1 ? 2 : 1;

		if (jpeg->comp_info[c].h_samp_factor > most ||
		    jpeg->comp_info[c].v_samp_factor > most)
			return false;
	}
	return true;
}

/* Turned files and the largest ones are read exactly. */
static bool jpeg_is_exact(const struct jpeg_decompress_struct *jpeg,
			  const struct picture_view *view)
{
	return view->orientation != 1 || face_count_halvings(jpeg->image_width, jpeg->image_height);
}

/* Returns 0 unless an overview can stand for the picture. */
static unsigned jpeg_count_halvings(const struct jpeg_decompress_struct *jpeg,
				    const struct picture_view *view)
{
	const uint32_t width = jpeg->image_width, height = jpeg->image_height;
	const uint64_t pixels = (uint64_t)width * height;
	const unsigned least = face_count_halvings(width, height);
	unsigned n = least;

	if (picture_is_stretched(picture_view_aspect(view)) || pixels > FACE_MAX_JPEG_PIXELS ||
	    pixels < view->wish.pixels || !view->wish.longest || !jpeg_has_common_sampling(jpeg))
		return 0;
	while (n < MAX_HALVINGS && MAX(width, height) >> n > view->wish.longest &&
	       MIN(width, height) >> n >= 2 * FACE_MIN_SIDE)
		n++;
	if (n == least)
		return 0;
	return jpeg_is_exact(jpeg, view) ? least + 1 : n;
}

static bool jpeg_halves_rows(const struct picture *out)
{
	return out->source && out->halvings == picture_count_finest(out) + 1;
}

static int jpeg_init_picture(struct reader *r, unsigned halvings, struct picture *out)
{
	const uint32_t width = r->jpeg.image_width, height = r->jpeg.image_height;

	if (!halvings)
		return picture_init_photo(out, width, height,
					  jpeg_has_usual_scan(&r->jpeg) ? FACE_MAX_JPEG_PIXELS
									: FACE_MAX_PHOTO_PIXELS);
	*out = (struct picture){.full_width = width,
				.full_height = height,
				.halvings = halvings,
				.source = calloc(1, sizeof(*out->source))};
	if (!out->source)
		return BM_ENOMEM;
	if (jpeg_halves_rows(out))
		return picture_init(out, picture_side(out, width, halvings),
				    picture_side(out, height, halvings));
	return picture_init(out, ((width - 1) >> halvings) + 1, ((height - 1) >> halvings) + 1);
}

static void jpeg_read_row(struct jpeg_decompress_struct *jpeg, JSAMPROW row)
{
	if (jpeg->output_scanline % DCTSIZE == 0)
		priority_poll();
	if (jpeg_read_scanlines(jpeg, &row, 1) != 1)
		jpeg_fail((j_common_ptr)jpeg, BM_EIMGCORRUPT);
}

/* Rows have four bytes a pixel. The address is odd: libjpeg-turbo writes aligned rows past the
 * cache. */
static uint8_t *jpeg_new_rows(struct jpeg_decompress_struct *jpeg, unsigned n)
{
	return jpeg->mem->alloc_sarray((j_common_ptr)jpeg, JPOOL_IMAGE, 4 * n * jpeg->output_width,
				       1)[0] +
	       1;
}

#ifndef WITHOUT_JPEGINT
/* Replaces libjpeg's conversion of colours. Rows are read one at a time, so n is 1. */
static void jpeg_on_colours(j_decompress_ptr jpeg, JSAMPIMAGE in, JDIMENSION row, JSAMPARRAY out,
			    int n)
{
	const struct reader *r = jpeg->client_data;
	const uint8_t *const planes[] = {in[0][row] + r->pairs.x, in[1][row] + r->pairs.x,
					 in[2][row] + r->pairs.x};

	if (n != 1)
		jpeg_fail((j_common_ptr)jpeg, BM_EIMGCORRUPT);
	jpeg_halve_row(planes, jpeg->output_width / 2, r->sums,
		       jpeg->output_scanline % 2 != r->pairs.y ? *out : NULL);
}

/* Lets libjpeg halve the rows, if the file and the processor suit. */
static void jpeg_fuse(struct reader *r)
{
	struct jpeg_decompress_struct *jpeg = &r->jpeg;
	const size_t n = r->pairs.width / 2;

	if (jpeg->jpeg_color_space != JCS_YCbCr || !jpeg_halve_is_usable(n))
		return;
	r->sums = jpeg->mem->alloc_large((j_common_ptr)jpeg, JPOOL_IMAGE,
					 3 * sizeof(*r->sums) * (n + JPEG_HALVE_RUN));
	jpeg->cconvert->color_convert = jpeg_on_colours;
}
#else
#define jpeg_fuse(r) ((void)0)
#endif

/* Makes each row of `to` from a pair of rows. `rows` has room for two. */
static void jpeg_read_pairs(struct reader *r, uint8_t *rows, struct area_picture to)
{
	const struct area_picture pair = {rows + 3 * r->pairs.x, (size_t)4 * r->jpeg.output_width,
					  r->pairs.width, 2};

	for (size_t y = 0; y < to.height; y++) {
		const struct area_picture row = {to.pixels + y * to.pitch, to.pitch, to.width, 1};

		jpeg_read_row(&r->jpeg, r->sums ? row.pixels : rows);
		jpeg_read_row(&r->jpeg, r->sums ? row.pixels : rows + pair.pitch);
		if (!r->sums)
			area_halve(&pair, &row);
	}
}

/* Halves and turns the rows while they are in the cache. Unlike scaled decoding, that is exact. */
static void jpeg_read_halved(struct reader *r, struct picture *out)
{
	const struct exif_layout half = {r->layout.width / 2, r->layout.height / 2,
					 r->layout.orientation};
	struct area_picture band = {out->pixels, (size_t)3 * half.width, half.width, half.height};
	uint8_t *rows = jpeg_new_rows(&r->jpeg, 2);

	r->pairs = exif_find_pairs(r->layout);
	if (r->pairs.y)
		jpeg_read_row(&r->jpeg, rows);
	jpeg_fuse(r);
	if (half.orientation == 1) {
		jpeg_read_pairs(r, rows, band);
	} else {
		band.pixels = jpeg_new_rows(&r->jpeg, BAND_ROWS / 2);
		exif_turn_size(out, half.orientation);
		for (uint32_t y = 0; y < half.height; y += BAND_ROWS) {
			band.height = MIN(BAND_ROWS, half.height - y);
			jpeg_read_pairs(r, rows, band);
			exif_turn_band(half, y, band, out);
		}
	}
	/* An odd last row is checked, too. */
	if (r->jpeg.output_scanline < r->jpeg.output_height)
		jpeg_read_row(&r->jpeg, rows);
}

static void read_rows(struct reader *r, struct picture *out)
{
	while (r->jpeg.output_scanline < r->jpeg.output_height) {
		uint8_t *row = out->pixels + (size_t)3 * out->width * r->jpeg.output_scanline;

		jpeg_read_row(&r->jpeg, r->cmyk ? r->cmyk : row);
		if (r->cmyk)
			convert_cmyk(r, row);
	}
	/* Whatever follows the last row changes no pixel, and is not read. */
	if (r->ended && !jpeg_is_whole(&r->jpeg))
		jpeg_fail((j_common_ptr)&r->jpeg, BM_EIMGTRUNC);
}

static void jpeg_begin(struct reader *r)
{
	struct jpeg_decompress_struct *jpeg = &r->jpeg;

	jpeg_create_decompress(jpeg);
	jpeg->client_data = r;
	jpeg->progress = &r->progress;
	jpeg_save_markers(jpeg, JPEG_APP0 + 1, 0xffff);
	jpeg_mem_src(jpeg, r->file.data, r->file.len);
	if (jpeg_read_header(jpeg, TRUE) != JPEG_HEADER_OK)
		jpeg_fail((j_common_ptr)jpeg, BM_EIMGCORRUPT);
	if (r->ended)
		jpeg_fail((j_common_ptr)jpeg, BM_EIMGTRUNC);
}

static void jpeg_begin_rows(struct reader *r, unsigned halvings)
{
	struct jpeg_decompress_struct *jpeg = &r->jpeg;

	jpeg->scale_num = 1;
	jpeg->scale_denom = 1u << halvings;
	jpeg->out_color_space = JCS_EXT_BGR;
	if (jpeg->num_components == 4) {
		jpeg->out_color_space = JCS_CMYK;
		r->cmyk = malloc((size_t)4 * jpeg->image_width);
		if (!r->cmyk)
			jpeg_fail((j_common_ptr)jpeg, BM_ENOMEM);
	}
	jpeg_start_decompress(jpeg);
}

static void read_all(struct reader *r, struct picture *out, struct picture_view *view)
{
	jpeg_begin(r);
	if (!r->is_plain && !jpeg_has_usual_scan(&r->jpeg))
		jpeg_give_up(r);
	jpeg_read_view(&r->jpeg, view);
	r->error = jpeg_init_picture(r, r->is_plain ? 0 : jpeg_count_halvings(&r->jpeg, view), out);
	if (r->error)
		return;
	out->is_exact = jpeg_is_exact(&r->jpeg, view);
	jpeg_begin_rows(r, out->halvings - jpeg_halves_rows(out));
	r->layout = (struct exif_layout){r->jpeg.output_width, r->jpeg.output_height,
					 view->orientation};
	if (!r->is_plain) {
		r->scan = jpeg_scan_new(&r->jpeg);
#ifdef WITHOUT_JPEGINT
		if (out->source)
			jpeg_check_scan(r);
#else
		jpeg_use_scan(r, 0);
#endif
	}
	if (jpeg_halves_rows(out))
		jpeg_read_halved(r, out);
	else
		read_rows(r, out);
	out->jpeg_step = mean_step(&r->jpeg);
}

static void jpeg_read_part(struct reader *r, const struct picture_part *part, uint8_t *pixels,
			   size_t pitch)
{
	struct jpeg_decompress_struct *jpeg = &r->jpeg;
	JDIMENSION x = part->x - MIN(part->x, PART_MARGIN), width;
	uint8_t *row;

	jpeg_begin(r);
	jpeg_begin_rows(r, part->halvings);
	width = MIN(part->x + part->width + PART_MARGIN, jpeg->output_width) - x;
	jpeg_crop_scanline(jpeg, &x, &width);
#ifndef WITHOUT_JPEGINT
	jpeg_use_scan(r, x);
#endif
	row = jpeg_new_rows(jpeg, 1);
	if (jpeg_skip_scanlines(jpeg, part->y) != part->y)
		jpeg_fail((j_common_ptr)jpeg, BM_EIMGCORRUPT);
	for (size_t y = 0; y < part->height; y++) {
		jpeg_read_row(jpeg, row);
		memcpy(pixels + y * pitch, row + (size_t)3 * (part->x - x),
		       (size_t)3 * part->width);
	}
}

static struct reader *jpeg_new_reader(struct bytes file)
{
	struct reader *r = calloc(1, sizeof(*r));

	if (!r)
		return NULL;
	r->file = jpeg_trim_zeros(file);
	r->jpeg.err = jpeg_std_error(&r->errors);
	r->jpeg.client_data = r;
	r->errors.error_exit = on_error;
	r->errors.emit_message = on_message;
	r->progress.progress_monitor = on_progress;
	return r;
}

/* Returns the reader's error. The scan is not freed. */
static int jpeg_free_reader(struct reader *r)
{
	const int error = r->error;

	jpeg_destroy_decompress(&r->jpeg);
	free(r->cmyk);
	free(r);
	return error;
}

/* Sets *is_plain if the file has to be left to libjpeg. */
static int jpeg_try(struct bytes file, bool *is_plain, struct picture *out,
		    struct picture_view *view)
{
	struct reader *volatile r = jpeg_new_reader(file);

	if (!r)
		return BM_ENOMEM;
	r->is_plain = *is_plain;
	if (!setjmp(r->failed))
		read_all(r, out, view);
	*is_plain = r->is_plain;
	if (out->source)
		*out->source = (struct picture_source){r->file, r->scan, r->layout};
	else
		jpeg_scan_free(r->scan);
	return jpeg_free_reader(r);
}

int jpeg_decode_plainly(struct bytes file, struct picture *out, struct picture_view *view)
{
	return jpeg_try(file, &(bool){true}, out, view);
}

int jpeg_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	bool is_plain = false;
	const int error = jpeg_try(file, &is_plain, out, view);

	if (!is_plain)
		return error;
	picture_deinit(out);
	return jpeg_decode_plainly(file, out, view);
}

static int jpeg_decode_part(struct picture_source *source, struct picture_part part,
			    uint8_t *pixels, size_t pitch)
{
	struct reader *volatile r = jpeg_new_reader(source->file);

	if (!r)
		return BM_ENOMEM;
	r->scan = source->scan;
	if (!setjmp(r->failed))
		jpeg_read_part(r, &part, pixels, pitch);
	return jpeg_free_reader(r);
}

int picture_decode_part(struct picture_source *source, struct picture_part part, uint8_t *pixels,
			size_t pitch)
{
	const struct picture_part stored = exif_find_part(source->layout, part);
	const size_t row = (size_t)3 * stored.width;
	uint8_t *from;
	int error;

	if (source->layout.orientation == 1)
		return jpeg_decode_part(source, part, pixels, pitch);
	from = malloc(row * stored.height);
	error = from ? jpeg_decode_part(source, stored, from, row) : BM_ENOMEM;
	if (!error)
		exif_turn_pixels(from, row, source->layout.orientation,
				 (struct area_picture){pixels, pitch, part.width, part.height});
	free(from);
	return error;
}

void picture_source_free(struct picture_source *source)
{
	if (source)
		jpeg_scan_free(source->scan);
	free(source);
}
