#include <libheif/heif.h>
#include <stdlib.h>
#include <string.h>

#include "decoders.h"
#include "face/face.h"
#include "heif_boxes.h"
#include "heif_codecs.h"

/*
 * A picture of tiles says its size twice, and the library keeps memory for the second without
 * showing it: up to the square of the longest side, so that is limited.
 */
#define MAX_SIDE 16384
/* The largest block that pictures are coded in: a coded side is rounded up to whole ones. */
#define BLOCK 128

static int heif_error_of(struct heif_error error)
{
	if (error.code == heif_error_Ok)
		return 0;
	if (error.code == heif_error_Unsupported_filetype ||
	    error.code == heif_error_Unsupported_feature)
		return BM_EIMGFORMAT;
	if (error.code != heif_error_Memory_allocation_error)
		return BM_EIMGCORRUPT;
	return error.subcode == heif_suberror_Security_limit_exceeded ? BM_EIMGSIZE : BM_ENOMEM;
}

/* The mean of each square of four pixels; an odd last row or column counts twice. */
static void heif_copy_halved(const uint8_t *pixels, size_t stride, struct picture *out)
{
	uint8_t *bgr = out->pixels;

	for (size_t y = 0; y < out->full_height; y += 2) {
		const size_t down = y + 1 < out->full_height ? stride : 0;

		for (size_t x = 0; x < out->full_width; x += 2) {
			const size_t right = x + 1 < out->full_width ? 3 : 0;
			const uint8_t *rgb = pixels + y * stride + 3 * x;

			for (size_t c = 3; c--;)
				*bgr++ = (uint8_t)((rgb[c] + rgb[c + right] + rgb[c + down] +
						    rgb[c + down + right] + 2) /
						   4);
		}
	}
}

static int heif_copy(const struct heif_image *from, struct picture *out)
{
	int width = heif_image_get_width(from, heif_channel_interleaved), stride;
	int height = heif_image_get_height(from, heif_channel_interleaved), error;
	const uint8_t *pixels =
		heif_image_get_plane_readonly(from, heif_channel_interleaved, &stride);

	if (!pixels || width <= 0 || height <= 0)
		return BM_EIMGCORRUPT;
	error = picture_init_photo(out, (uint32_t)width, (uint32_t)height, FACE_MAX_PHOTO_PIXELS);
	if (!error && out->full_width) {
		heif_copy_halved(pixels, (size_t)stride, out);
		return 0;
	}
	for (int y = 0; !error && y < height; y++) {
		const uint8_t *rgb = pixels + (ptrdiff_t)y * stride;
		uint8_t *bgr = out->pixels + (size_t)3 * out->width * (size_t)y;

		for (int x = 0; x < width; x++, rgb += 3, bgr += 3) {
			bgr[0] = rgb[2];
			bgr[1] = rgb[1];
			bgr[2] = rgb[0];
		}
	}
	return error;
}

/* Shows a transparent picture on white. Each row then begins with its pixels of three bytes. */
static void heif_flatten(struct heif_image *image, bool premultiplied)
{
	const int width = heif_image_get_width(image, heif_channel_interleaved);
	const int height = heif_image_get_height(image, heif_channel_interleaved);
	int stride;
	uint8_t *pixels = heif_image_get_plane(image, heif_channel_interleaved, &stride);

	for (ptrdiff_t y = 0; pixels && y < height; y++) {
		for (ptrdiff_t x = 0; x < width; x++) {
			uint8_t rgba[4], *rgb = pixels + y * stride + 3 * x;

			memcpy(rgba, pixels + y * stride + 4 * x, sizeof(rgba));
			if (premultiplied)
				picture_put_on_white(rgba, rgb);
			for (size_t c = 0; !premultiplied && c < 3; c++)
				rgb[c] = picture_blend_white(rgba[c], rgba[3]);
		}
	}
}

/* Turned, mirrored and cut as its properties say. */
static int heif_read(const struct heif_image_handle *handle, struct picture *out)
{
	struct heif_decoding_options *options = heif_decoding_options_alloc();
	const enum heif_chroma chroma = heif_image_handle_has_alpha_channel(handle)
						? heif_chroma_interleaved_RGBA
						: heif_chroma_interleaved_RGB;
	struct heif_image *image = NULL;
	int error;

	if (!options)
		return BM_ENOMEM;
	options->convert_hdr_to_8bit = 1;
	options->strict_decoding = 1;
	error = heif_error_of(
		heif_decode_image(handle, &image, heif_colorspace_RGB, chroma, options));
	heif_decoding_options_free(options);
	if (!error && heif_image_get_chroma_format(image) == heif_chroma_interleaved_RGBA)
		heif_flatten(image, heif_image_handle_is_premultiplied_alpha(handle));
	if (!error)
		error = heif_copy(image, out);
	heif_image_release(image);
	return error;
}

static int heif_check_size(const struct heif_image_handle *handle, struct heif_context *context)
{
	int width = heif_image_handle_get_ispe_width(handle);
	int height = heif_image_handle_get_ispe_height(handle);

	if (width <= 0 || height <= 0)
		return BM_EIMGCORRUPT;
	if (width > MAX_SIDE || height > MAX_SIDE ||
	    (uint64_t)width * (uint64_t)height > FACE_MAX_PHOTO_PIXELS)
		return BM_EIMGSIZE;
	if ((unsigned)width < FACE_MIN_SIDE || (unsigned)height < FACE_MIN_SIDE)
		return BM_EIMGSMALL;
	heif_context_set_maximum_image_size_limit(context,
						  (width > height ? width : height) + BLOCK);
	return 0;
}

static int heif_read_first(struct heif_context *context, struct bytes file, struct picture *out)
{
	struct heif_image_handle *handle = NULL;
	int error;

	heif_context_set_max_decoding_threads(context, 0);
	heif_context_set_maximum_image_size_limit(context, MAX_SIDE);
	error = heif_error_of(
		heif_context_read_from_memory_without_copy(context, file.data, file.len, NULL));
	if (!error)
		error = heif_error_of(heif_context_get_primary_image_handle(context, &handle));
	if (!error)
		error = heif_check_size(handle, context);
	if (!error)
		error = heif_read(handle, out);
	heif_image_handle_release(handle);
	return error;
}

static int heif_read_copy(struct bytes file, struct picture *out)
{
	uint8_t *copy = malloc(file.len);
	struct heif_context *context;
	int error;

	if (!copy)
		return BM_ENOMEM;
	memcpy(copy, file.data, file.len);
	heif_boxes_unlink_extras(copy, file.len);
	context = heif_context_alloc();
	error = context ? heif_read_first(context, (struct bytes){copy, file.len}, out) : BM_ENOMEM;
	heif_context_free(context);
	bytes_discard(copy, file.len);
	return error;
}

int heif_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	int error;

	view->aspect = heif_boxes_aspect(file);
	heif_codecs_register();
	error = heif_read_copy(file, out);
	if (error != BM_EIMGCORRUPT && error != BM_EIMGFORMAT)
		return error;
	if (!heif_boxes_are_whole(file))
		return BM_EIMGTRUNC;
	return heif_boxes_are_sequence(file) ? BM_EIMGFORMAT : error;
}
