#include "video.h"

#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <turbojpeg.h>

#define VIDEO_QUALITY      90
#define VIDEO_QUALITY_STEP 25
/* No camera squeezes its picture more than this many times. */
#define VIDEO_STRETCH_MAX 4
#define VIDEO_TAPS        4

_Static_assert(VIDEO_SHRUNK(VIDEO_SIDE_MAX) * VIDEO_SHRUNK(VIDEO_SIDE_MAX) <= VIDEO_ANSWER_MAX,
	       "a shrunk frame fits in an answer");

/* The samples from which one sample of a stretched side is interpolated. */
struct video_taps {
	uint32_t at[VIDEO_TAPS];
	float weight[VIDEO_TAPS];
};

/* Sets the frame's size. Cameras' frames often cause warnings. After an error, the size stays 0. */
static bool video_read_size(tjhandle codec, const uint8_t *jpeg, struct video_order *frame)
{
	int width = 0, height = 0, subsampling, colours;

	(void)tjDecompressHeader3(codec, jpeg, frame->len, &width, &height, &subsampling, &colours);
	frame->width = (uint32_t)width;
	frame->height = (uint32_t)height;
	return MIN(width, height) > 1 && MAX(width, height) <= VIDEO_SIDE_MAX;
}

static bool video_decode(tjhandle codec, const uint8_t *jpeg, size_t len, size_t width,
			 size_t height, int format, uint8_t *out)
{
	return !tjDecompress2(codec, jpeg, len, out, (int)width, 0, (int)height, format, 0) ||
	       tjGetErrorCode(codec) == TJERR_WARNING;
}

static struct video_order video_shrink(tjhandle codec, struct video_order frame,
				       const uint8_t *jpeg, uint8_t *out)
{
	if (!video_read_size(codec, jpeg, &frame) ||
	    !video_decode(codec, jpeg, frame.len, VIDEO_SHRUNK(frame.width),
			  VIDEO_SHRUNK(frame.height), TJPF_GRAY, out))
		return (struct video_order){0};
	frame.len = (uint32_t)(VIDEO_SHRUNK(frame.width) * VIDEO_SHRUNK(frame.height));
	return frame;
}

/* Video uses the values from 16 to top, and JPEG those from 0 to 255. */
static void video_expand_range(uint8_t *samples, size_t n, int top)
{
	uint8_t table[256];

	for (int i = 0; i < 256; i++)
		table[i] = (uint8_t)lround((MIN(MAX(i, 16), top) - 16) * 255.0 / (top - 16));
	for (size_t i = 0; i < n; i++)
		samples[i] = table[samples[i]];
}

static struct video_order video_compress(tjhandle encoder, struct video_order frame,
					 uint8_t *planes, uint8_t *out)
{
	const int width = (int)frame.width, height = (int)frame.height;
	const size_t luma = (size_t)frame.width * frame.height;
	const unsigned long room = tjBufSize(width, height, TJSAMP_420);
	uint8_t *jpeg = malloc(room);

	if (frame.work == VIDEO_COMPRESS) {
		video_expand_range(planes, luma, 235);
		video_expand_range(planes + luma, frame.len - luma, 240);
	}
	frame.len = 0;
	for (int quality = VIDEO_QUALITY; jpeg && !frame.len && quality > 0;
	     quality -= VIDEO_QUALITY_STEP) {
		unsigned long len = room;

		if (tjCompressFromYUV(encoder, planes, width, 1, height, TJSAMP_420, &jpeg, &len,
				      quality, TJFLAG_NOREALLOC) ||
		    len > VIDEO_ANSWER_MAX)
			continue;
		memcpy(out, jpeg, len);
		frame.len = (uint32_t)len;
	}
	free(jpeg);
	return frame;
}

/* Catmull-Rom keeps the sharpness on which quality and liveness depend. */
static void video_find_taps(size_t from, size_t to, struct video_taps *taps)
{
	for (size_t i = 0; i < to; i++) {
		const float middle = ((float)i + 0.5f) * (float)from / (float)to - 0.5f;

		for (int k = 0; k < VIDEO_TAPS; k++) {
			const float at = floorf(middle) + (float)(k - 1), d = fabsf(at - middle);

			taps[i].at[k] = (uint32_t)fminf(fmaxf(at, 0), (float)(from - 1));
			taps[i].weight[k] = d < 1 ? (1.5f * d - 2.5f) * d * d + 1
						  : ((2.5f - 0.5f * d) * d - 4) * d + 2;
		}
	}
}

static uint8_t video_interpolate(const struct video_taps *taps, const uint8_t *line, size_t step)
{
	float sum = 0.5f;

	for (int k = 0; k < VIDEO_TAPS; k++)
		sum += taps->weight[k] * (float)line[taps->at[k] * step];
	return (uint8_t)MIN(MAX((int)sum, 0), 255);
}

/* The two frames differ in one side. */
static void video_stretch(struct video_order from, const uint8_t *in, struct video_order to,
			  uint8_t *out, struct video_taps *taps)
{
	const bool widens = to.width > from.width;

	for (int plane = 0; plane < 3; plane++) {
		const size_t part = plane ? 2 : 1;
		const size_t width = from.width / part, height = from.height / part;
		const size_t across = to.width / part, down = to.height / part;

		video_find_taps(widens ? width : height, widens ? across : down, taps);
		for (size_t y = 0; y < down; y++) {
			for (size_t x = 0; x < across; x++)
				*out++ = widens ? video_interpolate(&taps[x], in + y * width, 1)
						: video_interpolate(&taps[y], in + x, width);
		}
		in += width * height;
	}
}

static uint32_t video_stretch_side(uint32_t side, float times)
{
	if (times <= 1 || times > VIDEO_STRETCH_MAX)
		return side;
	return (uint32_t)fminf(roundf((float)side * times / 2) * 2, VIDEO_SIDE_MAX);
}

static struct video_order video_compress_square(tjhandle codec, struct video_order frame,
						uint8_t *planes, uint8_t *out)
{
	const float shape = frame.pixel_shape > 0 ? frame.pixel_shape : 1;
	struct video_order square = frame, answer = {0};
	struct video_taps *taps;
	uint8_t *stretched;

	square.width = video_stretch_side(frame.width, shape);
	square.height = video_stretch_side(frame.height, 1 / shape);
	square.len = square.width * square.height * 3 / 2;
	if (square.len <= frame.len)
		return video_compress(codec, frame, planes, out);
	taps = calloc(MAX(square.width, square.height), sizeof(*taps));
	stretched = calloc(square.len, 1);
	if (taps && stretched) {
		video_stretch(frame, planes, square, stretched, taps);
		answer = video_compress(codec, square, stretched, out);
	}
	free(stretched);
	free(taps);
	return answer;
}

/* An odd side loses its last pixel, as it does in ffmpeg. */
static struct video_order video_recompress(tjhandle codec, struct video_order frame,
					   const uint8_t *jpeg, uint8_t *out)
{
	struct video_order even = frame, answer = {0};
	uint8_t *rgb, *planes;

	if (!video_read_size(codec, jpeg, &frame))
		return answer;
	even.width = frame.width / 2 * 2;
	even.height = frame.height / 2 * 2;
	even.len = even.width * even.height * 3 / 2;
	rgb = calloc((size_t)frame.width * frame.height, 3);
	planes = malloc(even.len);
	if (rgb && planes &&
	    video_decode(codec, jpeg, frame.len, frame.width, frame.height, TJPF_RGB, rgb) &&
	    !tjEncodeYUV3(codec, rgb, (int)even.width, (int)frame.width * 3, (int)even.height,
			  TJPF_RGB, planes, 1, TJSAMP_420, 0))
		answer = video_compress_square(codec, even, planes, out);
	free(planes);
	free(rgb);
	return answer;
}

struct video_order video_convert(struct video_order order, uint8_t *in,
				 uint8_t out[VIDEO_ANSWER_MAX])
{
	/* This kind of handle both decodes and compresses. */
	tjhandle codec = tjInitTransform();

	if (!codec)
		return (struct video_order){0};
	if (order.work == VIDEO_SHRINK)
		order = video_shrink(codec, order, in, out);
	else if (order.work == VIDEO_RECOMPRESS)
		order = video_recompress(codec, order, in, out);
	else
		order = video_compress_square(codec, order, in, out);
	(void)tjDestroy(codec);
	return order;
}
