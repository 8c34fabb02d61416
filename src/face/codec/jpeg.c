/* Decodes JPEG pictures. */
#include <math.h>
#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <jerror.h>
#include <jpeglib.h>

#include "decoders.h"

/*
 * A progressive file can hold thousands of scans, each a pass over the whole
 * picture; honest encoders make about ten.
 */
#define MAX_SCANS 64
/* Bytes before a marker that some cameras leave; more is data that lost its place, or padding. */
#define MAX_EXTRANEOUS 64
/* Dots per inch; a scan of a portrait has no more. */
#define MAX_DENSITY 1200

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

static void read_rows(struct reader *r, struct picture *out)
{
	jpeg_start_decompress(&r->jpeg);
	while (r->jpeg.output_scanline < r->jpeg.output_height) {
		uint8_t *row = out->pixels + (size_t)3 * out->width * r->jpeg.output_scanline;
		JSAMPROW into = r->cmyk ? r->cmyk : row;

		if (jpeg_read_scanlines(&r->jpeg, &into, 1) != 1)
			jpeg_fail((j_common_ptr)&r->jpeg, BM_EIMGCORRUPT);
		if (r->cmyk)
			convert_cmyk(r, row);
	}
	/* Whatever follows the last row changes no pixel, and is not read. */
	if (r->ended && !jpeg_is_whole(&r->jpeg))
		jpeg_fail((j_common_ptr)&r->jpeg, BM_EIMGTRUNC);
	out->jpeg_step = mean_step(&r->jpeg);
}

static void read_all(struct reader *r, struct picture *out, struct picture_view *view)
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
	jpeg_read_view(jpeg, view);
	r->error = picture_init_photo(out, jpeg->image_width, jpeg->image_height);
	if (r->error)
		return;
	jpeg->scale_num = 1;
	jpeg->scale_denom = (unsigned)picture_scale(out);
	jpeg->out_color_space = JCS_EXT_BGR;
	if (jpeg->num_components == 4) {
		jpeg->out_color_space = JCS_CMYK;
		r->cmyk = malloc((size_t)4 * jpeg->image_width);
		if (!r->cmyk)
			jpeg_fail((j_common_ptr)jpeg, BM_ENOMEM);
	}
	read_rows(r, out);
}

int jpeg_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	struct reader *r = calloc(1, sizeof(*r));
	int error;

	if (!r)
		return BM_ENOMEM;
	r->file = jpeg_trim_zeros(file);
	r->jpeg.err = jpeg_std_error(&r->errors);
	r->jpeg.client_data = r;
	r->errors.error_exit = on_error;
	r->errors.emit_message = on_message;
	r->progress.progress_monitor = on_progress;
	if (!setjmp(r->failed))
		read_all(r, out, view);
	jpeg_destroy_decompress(&r->jpeg);
	free(r->cmyk);
	error = r->error;
	free(r);
	return error;
}
