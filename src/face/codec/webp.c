#include <stdlib.h>
#include <webp/decode.h>
#include <webp/demux.h>

#include "decoders.h"

static int webp_error(VP8StatusCode status)
{
	switch (status) {
	case VP8_STATUS_OK:
		return 0;
	case VP8_STATUS_OUT_OF_MEMORY:
		return BM_ENOMEM;
	case VP8_STATUS_SUSPENDED:
	case VP8_STATUS_NOT_ENOUGH_DATA:
		return BM_EIMGTRUNC;
	default:
		return BM_EIMGCORRUPT;
	}
}

static int webp_read(const WebPData *data, WebPDecoderConfig *config, WEBP_CSP_MODE mode,
		     uint8_t *pixels, int channels)
{
	size_t stride = (size_t)config->input.width * (size_t)channels;

	config->output.colorspace = mode;
	config->output.is_external_memory = 1;
	config->output.u.RGBA.rgba = pixels;
	config->output.u.RGBA.stride = (int)stride;
	config->output.u.RGBA.size = stride * (size_t)config->input.height;
	return webp_error(WebPDecode(data->bytes, data->size, config));
}

static int webp_read_transparent(const WebPData *data, WebPDecoderConfig *config,
				 struct picture *out)
{
	size_t n = (size_t)out->width * out->height;
	uint8_t *pixels = malloc(n * 4);
	int error;

	if (!pixels)
		return BM_ENOMEM;
	error = webp_read(data, config, MODE_bgrA, pixels, 4);
	for (size_t i = 0; !error && i < n; i++)
		picture_put_on_white(pixels + 4 * i, out->pixels + 3 * i);
	bytes_discard(pixels, n * 4);
	return error;
}

/* One picture, of an animation one frame. */
static int webp_read_frame(const WebPData *data, struct picture *out)
{
	WebPDecoderConfig config;
	int error;

	if (!WebPInitDecoderConfig(&config))
		return BM_EINTERNAL;
	error = webp_error(WebPGetFeatures(data->bytes, data->size, &config.input));
	if (!error)
		error = picture_init(out, (uint64_t)config.input.width,
				     (uint64_t)config.input.height);
	if (error)
		return error;
	return config.input.has_alpha ? webp_read_transparent(data, &config, out)
				      : webp_read(data, &config, MODE_BGR, out->pixels, 3);
}

static void webp_read_view(const WebPDemuxer *demuxer, struct picture_view *view)
{
	WebPChunkIterator chunk;

	if (!WebPDemuxGetChunk(demuxer, "EXIF", 1, &chunk))
		return;
	exif_read_view((struct bytes){chunk.chunk.bytes, chunk.chunk.size}, view);
	WebPDemuxReleaseChunkIterator(&chunk);
}

int webp_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	const WebPData data = {file.data, file.len};
	WebPDemuxState state;
	WebPDemuxer *demuxer = WebPDemuxPartial(&data, &state);
	WebPIterator frame;
	int error = BM_EIMGCORRUPT;

	if (state == WEBP_DEMUX_PARSING_HEADER || state == WEBP_DEMUX_PARSED_HEADER) {
		error = BM_EIMGTRUNC;
	} else if (demuxer && WebPDemuxGetFrame(demuxer, 1, &frame)) {
		error = webp_read_frame(&frame.fragment, out);
		WebPDemuxReleaseIterator(&frame);
		webp_read_view(demuxer, view);
	}
	WebPDemuxDelete(demuxer);
	return error;
}
