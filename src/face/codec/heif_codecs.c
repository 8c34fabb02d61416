#include "heif_codecs.h"

#include <dav1d/dav1d.h>
#include <libde265/de265.h>
#include <libheif/heif.h>
#include <libheif/heif_plugin.h>
#include <pthread.h>
#include <string.h>

#include "base/bytes.h"
#include "face/face.h"

/* Above that of every decoder libheif brings. */
#define PRIORITY 1000

/* A decoded picture, whichever decoder it is from. */
struct planes {
	int width, height, depth;
	enum heif_chroma chroma; /* both decoders number them alike */
	const uint8_t *data[3];
	ptrdiff_t stride[3];
	int primaries, transfer, matrix;
	bool full_range;
};

static const struct heif_error ok = {heif_error_Ok, heif_suberror_Unspecified, "Success"};
static const struct heif_error no_memory = {heif_error_Memory_allocation_error,
					    heif_suberror_Unspecified, "out of memory"};
static const struct heif_error damaged = {heif_error_Invalid_input, heif_suberror_Unspecified,
					  "cannot be decoded"};

static struct heif_error set_colours(struct heif_image *image, const struct planes *planes)
{
	struct heif_color_profile_nclx *colours = heif_nclx_color_profile_alloc();

	if (!colours)
		return no_memory;
	/* What is not known stays unspecified. */
	(void)heif_nclx_color_profile_set_color_primaries(colours, (uint16_t)planes->primaries);
	(void)heif_nclx_color_profile_set_transfer_characteristics(colours,
								   (uint16_t)planes->transfer);
	(void)heif_nclx_color_profile_set_matrix_coefficients(colours, (uint16_t)planes->matrix);
	colours->full_range_flag = planes->full_range;
	(void)heif_image_set_nclx_color_profile(image, colours);
	heif_nclx_color_profile_free(colours);
	return ok;
}

static struct heif_error copy_plane(struct heif_image *image, const struct planes *planes, int c)
{
	static const enum heif_channel channels[] = {heif_channel_Y, heif_channel_Cb,
						     heif_channel_Cr};
	bool narrow = c && planes->chroma != heif_chroma_444;
	bool low = c && planes->chroma == heif_chroma_420;
	int width = narrow ? (planes->width + 1) / 2 : planes->width;
	int height = low ? (planes->height + 1) / 2 : planes->height, stride;
	size_t len = (size_t)width * (planes->depth > 8 ? 2 : 1);
	struct heif_error error =
		heif_image_add_plane(image, channels[c], width, height, planes->depth);
	uint8_t *to;

	if (error.code != heif_error_Ok)
		return error;
	to = heif_image_get_plane(image, channels[c], &stride);
	for (int y = 0; y < height; y++)
		memcpy(to + (ptrdiff_t)y * stride, planes->data[c] + y * planes->stride[c], len);
	return ok;
}

static struct heif_error make_image(const struct planes *planes, struct heif_image **out)
{
	bool grey = planes->chroma == heif_chroma_monochrome;
	struct heif_error error = heif_image_create(
		planes->width, planes->height,
		grey ? heif_colorspace_monochrome : heif_colorspace_YCbCr, planes->chroma, out);

	if (error.code != heif_error_Ok)
		return error;
	error = set_colours(*out, planes);
	for (int c = 0; error.code == heif_error_Ok && c < (grey ? 1 : 3); c++)
		error = copy_plane(*out, planes, c);
	if (error.code != heif_error_Ok) {
		heif_image_release(*out);
		*out = NULL;
	}
	return error;
}

/* HEVC by libde265 */

static int hevc_get_buffer(de265_decoder_context *decoder, struct de265_image_spec *spec,
			   struct de265_image *image, void *user)
{
	if ((uint64_t)spec->width * (uint64_t)spec->height > FACE_MAX_PHOTO_PIXELS)
		return 0;
	return de265_get_default_image_allocation_functions()->get_buffer(decoder, spec, image,
									  user);
}

static struct heif_error hevc_open(void **out)
{
	struct de265_image_allocation allocation = *de265_get_default_image_allocation_functions();
	de265_decoder_context *decoder = de265_new_decoder();

	if (!decoder)
		return no_memory;
	allocation.get_buffer = hevc_get_buffer;
	de265_set_image_allocation_functions(decoder, &allocation, NULL);
	de265_set_parameter_bool(decoder, DE265_DECODER_PARAM_SUPPRESS_FAULTY_PICTURES, 1);
	*out = decoder;
	return ok;
}

static void hevc_close(void *decoder)
{
	(void)de265_free_decoder(decoder);
}

/* Units with their lengths before them. */
static struct heif_error hevc_push(void *decoder, const void *data, size_t len)
{
	const uint8_t *at = data;

	for (uint32_t unit; len; at += unit, len -= unit) {
		if (len < 4)
			return damaged;
		unit = bytes_get_be32(at);
		at += 4;
		len -= 4;
		if (unit > len || de265_push_NAL(decoder, at, (int)unit, 0, NULL) != DE265_OK)
			return damaged;
	}
	return ok;
}

static struct heif_error hevc_make_image(const struct de265_image *from, struct heif_image **out)
{
	struct planes planes = {
		.width = de265_get_image_width(from, 0),
		.height = de265_get_image_height(from, 0),
		.depth = de265_get_bits_per_pixel(from, 0),
		.chroma = (enum heif_chroma)de265_get_chroma_format(from),
		.primaries = de265_get_image_colour_primaries(from),
		.transfer = de265_get_image_transfer_characteristics(from),
		.matrix = de265_get_image_matrix_coefficients(from),
		.full_range = de265_get_image_full_range_flag(from),
	};

	for (int c = 0; c < (planes.chroma == heif_chroma_monochrome ? 1 : 3); c++) {
		int stride;

		if (de265_get_bits_per_pixel(from, c) != planes.depth)
			return damaged;
		planes.data[c] = de265_get_image_plane(from, c, &stride);
		planes.stride[c] = stride;
	}
	return make_image(&planes, out);
}

static struct heif_error hevc_read(void *decoder, struct heif_image **out)
{
	const struct de265_image *image = NULL;
	int more = 1;

	*out = NULL;
	(void)de265_flush_data(decoder);
	while (!image && more && de265_decode(decoder, &more) == DE265_OK)
		image = de265_get_next_picture(decoder);
	return image ? hevc_make_image(image, out) : damaged;
}

static const char *hevc_name(void)
{
	return "HEVC in one thread";
}

static int hevc_supports(enum heif_compression_format format)
{
	return format == heif_compression_HEVC ? PRIORITY : 0;
}

static void hevc_init(void)
{
	(void)de265_init();
}

/* AV1 by dav1d */

static struct heif_error av1_open(void **out)
{
	Dav1dContext *decoder;
	Dav1dSettings settings;

	dav1d_default_settings(&settings);
	settings.n_threads = 1;
	settings.max_frame_delay = 1;
	settings.all_layers = 0;
	settings.frame_size_limit = FACE_MAX_PHOTO_PIXELS;
	settings.logger.callback = NULL;
	if (dav1d_open(&decoder, &settings))
		return no_memory;
	*out = decoder;
	return ok;
}

static void av1_close(void *decoder)
{
	Dav1dContext *context = decoder;

	dav1d_close(&context);
}

static struct heif_error av1_push(void *decoder, const void *data, size_t len)
{
	Dav1dData input = {0};
	uint8_t *to;
	int rc;

	if (!len)
		return damaged;
	to = dav1d_data_create(&input, len);
	if (!to)
		return no_memory;
	memcpy(to, data, len);
	/* A picture is one unit, which the decoder takes whole. */
	rc = dav1d_send_data(decoder, &input);
	if (input.sz)
		dav1d_data_unref(&input);
	return rc ? damaged : ok;
}

static struct heif_error av1_read(void *decoder, struct heif_image **out)
{
	struct heif_error error;
	Dav1dPicture from = {0};
	struct planes planes;

	*out = NULL;
	if (dav1d_get_picture(decoder, &from))
		return damaged;
	planes = (struct planes){
		.width = from.p.w,
		.height = from.p.h,
		.depth = from.p.bpc,
		.chroma = (enum heif_chroma)from.p.layout,
		.data = {from.data[0], from.data[1], from.data[2]},
		.stride = {from.stride[0], from.stride[1], from.stride[1]},
		.primaries = (int)from.seq_hdr->pri,
		.transfer = (int)from.seq_hdr->trc,
		.matrix = (int)from.seq_hdr->mtrx,
		.full_range = from.seq_hdr->color_range,
	};
	error = make_image(&planes, out);
	dav1d_picture_unref(&from);
	return error;
}

static const char *av1_name(void)
{
	return "AV1 in one thread";
}

static int av1_supports(enum heif_compression_format format)
{
	return format == heif_compression_AV1 ? PRIORITY : 0;
}

/* From 1.21 on, libheif uses only decoders with its calls for sequences. A picture is one frame. */
#if LIBHEIF_NUMERIC_VERSION >= 0x01150000
#define SEQUENCE_CALLS(codec)                                                                      \
	static int codec##_supports2(const heif_decoder_plugin_compressed_format_description *of)  \
	{                                                                                          \
		return codec##_supports(of->format);                                               \
	}                                                                                          \
	static struct heif_error codec##_open2(void **out,                                         \
					       const heif_decoder_plugin_options *options)         \
	{                                                                                          \
		(void)options;                                                                     \
		return codec##_open(out);                                                          \
	}                                                                                          \
	static struct heif_error codec##_push2(void *decoder, const void *data, size_t len,        \
					       uintptr_t frame)                                    \
	{                                                                                          \
		(void)frame;                                                                       \
		return codec##_push(decoder, data, len);                                           \
	}                                                                                          \
	static struct heif_error codec##_read2(void *decoder, struct heif_image **out,             \
					       uintptr_t *frame,                                   \
					       const heif_security_limits *limits)                 \
	{                                                                                          \
		(void)limits;                                                                      \
		if (frame)                                                                         \
			*frame = 0;                                                                \
		return codec##_read(decoder, out);                                                 \
	}
SEQUENCE_CALLS(hevc)
SEQUENCE_CALLS(av1)

/* Reading a picture does that. */
static struct heif_error heif_codecs_flush(void *decoder)
{
	(void)decoder;
	return ok;
}

#define PLUGIN_VERSION(codec)                                                                      \
	.plugin_api_version = 5, .does_support_format2 = codec##_supports2,                        \
	.new_decoder2 = codec##_open2, .push_data2 = codec##_push2,                                \
	.flush_data = heif_codecs_flush, .decode_next_image2 = codec##_read2
#else
#define PLUGIN_VERSION(codec) .plugin_api_version = 3
#endif

/* What libheif asks of a decoder; the functions of each begin with its name. */
#define PLUGIN(codec, init)                                                                        \
	{                                                                                          \
		PLUGIN_VERSION(codec), .get_plugin_name = codec##_name, .init_plugin = (init),     \
				       .does_support_format = codec##_supports,                    \
				       .new_decoder = codec##_open, .free_decoder = codec##_close, \
				       .push_data = codec##_push, .decode_image = codec##_read,    \
				       .id_name = #codec "_one_thread",                            \
	}

static void register_once(void)
{
	static const struct heif_decoder_plugin hevc = PLUGIN(hevc, hevc_init);
	static const struct heif_decoder_plugin av1 = PLUGIN(av1, NULL);

	/* With its first context libheif looks for plugins, which the sandbox would not allow. */
	heif_context_free(heif_context_alloc());
	(void)heif_register_decoder_plugin(&hevc);
	(void)heif_register_decoder_plugin(&av1);
}

void heif_codecs_register(void)
{
	static pthread_once_t once = PTHREAD_ONCE_INIT;

	(void)pthread_once(&once, register_once);
}
