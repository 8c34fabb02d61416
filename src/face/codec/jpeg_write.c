#include "jpeg_write.h"

#include <setjmp.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>

#include <jerror.h>
#include <jpeglib.h>

/* Huffman tables of its own seldom make a photograph smaller by more than one part in this many. */
#define ENCODER_SAVING 8

/* It is on the heap, so that longjmp cannot lose what a register held. */
struct encoder {
	struct jpeg_compress_struct jpeg;
	struct jpeg_error_mgr errors;
	struct jpeg_destination_mgr to;
	jmp_buf failed;
	int error;
	uint16_t dpi;
	uint8_t *buffer;
	size_t limit;
	size_t len; /* of the whole file, which the buffer holds only if this is below the limit */
};

static void encoder_on_error(j_common_ptr jpeg)
{
	struct encoder *encoder = jpeg->client_data;

	encoder->error = jpeg->err->msg_code == JERR_OUT_OF_MEMORY ? BM_ENOMEM : BM_EINTERNAL;
	longjmp(encoder->failed, 1);
}

static void encoder_on_begin(j_compress_ptr jpeg)
{
	struct encoder *encoder = jpeg->client_data;

	encoder->to.next_output_byte = encoder->buffer;
	encoder->to.free_in_buffer = encoder->limit;
}

/* A file that is too long overwrites its own beginning, and is only measured. */
static boolean encoder_on_full(j_compress_ptr jpeg)
{
	struct encoder *encoder = jpeg->client_data;

	encoder->len += encoder->limit;
	encoder_on_begin(jpeg);
	return TRUE;
}

static void encoder_on_end(j_compress_ptr jpeg)
{
	struct encoder *encoder = jpeg->client_data;

	encoder->len += encoder->limit - encoder->to.free_in_buffer;
}

static void encoder_compress(j_compress_ptr jpeg, const struct picture *picture, int quality,
			     bool optimise)
{
	const struct encoder *encoder = jpeg->client_data;

	jpeg->image_width = picture->width;
	jpeg->image_height = picture->height;
	jpeg->input_components = 3;
	jpeg->in_color_space = JCS_EXT_BGR;
	jpeg_set_defaults(jpeg);
	jpeg_set_quality(jpeg, quality, TRUE);
	jpeg->optimize_coding = optimise;
	if (encoder->dpi) {
		jpeg->density_unit = 1;
		jpeg->X_density = jpeg->Y_density = encoder->dpi;
	}
	jpeg_start_compress(jpeg, TRUE);
	while (jpeg->next_scanline < picture->height) {
		JSAMPROW row = picture->pixels + (size_t)jpeg->next_scanline * picture->width * 3;

		jpeg_write_scanlines(jpeg, &row, 1);
	}
	jpeg_finish_compress(jpeg);
}

static int encoder_try(struct encoder *encoder, const struct picture *picture, int quality,
		       bool optimise)
{
	encoder->jpeg.err = jpeg_std_error(&encoder->errors);
	encoder->jpeg.client_data = encoder;
	encoder->errors.error_exit = encoder_on_error;
	encoder->to.init_destination = encoder_on_begin;
	encoder->to.term_destination = encoder_on_end;
	encoder->to.empty_output_buffer = encoder_on_full;
	encoder->error = 0;
	encoder->len = 0;
	if (!setjmp(encoder->failed)) {
		jpeg_create_compress(&encoder->jpeg);
		encoder->jpeg.dest = &encoder->to;
		encoder_compress(&encoder->jpeg, picture, quality, optimise);
	}
	jpeg_destroy_compress(&encoder->jpeg);
	return !encoder->error && encoder->len >= encoder->limit ? BM_EIMGSIZE : encoder->error;
}

int picture_write_jpeg(const struct picture *picture, uint16_t dpi, size_t limit, uint8_t *jpeg,
		       size_t *len)
{
	static const uint8_t qualities[] = {95, 90, 86, 80, 72, 60, 45, 30, 15, 5};
	struct encoder *encoder = calloc(1, sizeof(*encoder));
	int error = BM_EIMGSIZE;

	if (!encoder)
		return BM_ENOMEM;
	encoder->dpi = dpi;
	encoder->buffer = jpeg;
	encoder->limit = limit;
	/* The standard tables need only one pass, so they are tried first. */
	for (size_t i = dpi ? 0 : 1; error == BM_EIMGSIZE && i < sizeof(qualities); i++) {
		error = encoder_try(encoder, picture, qualities[i], false);
		if (error == BM_EIMGSIZE && (encoder->len - encoder->len / ENCODER_SAVING < limit ||
					     i + 1 == sizeof(qualities)))
			error = encoder_try(encoder, picture, qualities[i], true);
	}
	*len = error ? 0 : encoder->len;
	free(encoder);
	return error;
}
