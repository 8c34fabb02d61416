#include "jpeg_write.h"

#include <setjmp.h>
#include <stdio.h>
#include <stdlib.h>

#include <jerror.h>
#include <jpeglib.h>

/* It is on the heap, so that longjmp cannot lose what a register held. */
struct encoder {
	struct jpeg_compress_struct jpeg;
	struct jpeg_error_mgr errors;
	struct jpeg_destination_mgr to;
	jmp_buf failed;
	int error;
};

static __attribute__((noreturn)) void encoder_fail(struct encoder *encoder, int error)
{
	encoder->error = error;
	longjmp(encoder->failed, 1);
}

static void encoder_on_error(j_common_ptr jpeg)
{
	encoder_fail(jpeg->client_data,
		     jpeg->err->msg_code == JERR_OUT_OF_MEMORY ? BM_ENOMEM : BM_EINTERNAL);
}

static boolean encoder_on_full(j_compress_ptr jpeg)
{
	encoder_fail(jpeg->client_data, BM_EIMGSIZE);
}

/* The caller's buffer needs no opening or closing. */
static void encoder_on_either_end(j_compress_ptr jpeg)
{
	(void)jpeg;
}

static void encoder_compress(j_compress_ptr jpeg, const struct picture *picture, int quality)
{
	jpeg->image_width = picture->width;
	jpeg->image_height = picture->height;
	jpeg->input_components = 3;
	jpeg->in_color_space = JCS_EXT_BGR;
	jpeg_set_defaults(jpeg);
	jpeg_set_quality(jpeg, quality, TRUE);
	jpeg->optimize_coding = TRUE;
	jpeg_start_compress(jpeg, TRUE);
	while (jpeg->next_scanline < picture->height) {
		JSAMPROW row = picture->pixels + (size_t)jpeg->next_scanline * picture->width * 3;

		jpeg_write_scanlines(jpeg, &row, 1);
	}
	jpeg_finish_compress(jpeg);
}

static int encoder_try(struct encoder *encoder, const struct picture *picture, int quality)
{
	encoder->jpeg.err = jpeg_std_error(&encoder->errors);
	encoder->jpeg.client_data = encoder;
	encoder->errors.error_exit = encoder_on_error;
	encoder->to.init_destination = encoder->to.term_destination = encoder_on_either_end;
	encoder->to.empty_output_buffer = encoder_on_full;
	encoder->error = 0;
	if (!setjmp(encoder->failed)) {
		jpeg_create_compress(&encoder->jpeg);
		encoder->jpeg.dest = &encoder->to;
		encoder_compress(&encoder->jpeg, picture, quality);
	}
	jpeg_destroy_compress(&encoder->jpeg);
	return encoder->error;
}

int picture_write_jpeg(const struct picture *picture, size_t limit, uint8_t *jpeg, size_t *len)
{
	static const uint8_t qualities[] = {90, 86, 80, 72, 60, 45, 30, 15, 5};
	struct encoder *encoder = calloc(1, sizeof(*encoder));
	int error = BM_EIMGSIZE;

	if (!encoder)
		return BM_ENOMEM;
	for (size_t i = 0; error == BM_EIMGSIZE && i < sizeof(qualities); i++) {
		encoder->to.next_output_byte = jpeg;
		encoder->to.free_in_buffer = limit;
		error = encoder_try(encoder, picture, qualities[i]);
	}
	*len = error ? 0 : limit - encoder->to.free_in_buffer;
	free(encoder);
	return error;
}
