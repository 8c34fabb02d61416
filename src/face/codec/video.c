#include "video.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <turbojpeg.h>

#define VIDEO_QUALITY      90
#define VIDEO_QUALITY_STEP 25

_Static_assert(VIDEO_SHRUNK(VIDEO_SIDE_MAX) * VIDEO_SHRUNK(VIDEO_SIDE_MAX) <= VIDEO_ANSWER_MAX,
	       "a shrunk frame fits in an answer");

static struct video_order video_shrink(tjhandle decoder, const uint8_t *jpeg, size_t len,
				       uint8_t *out)
{
	int width = 0, height = 0, subsampling, colours, across, down;

	/* Cameras' frames often cause warnings. After an error, the size stays 0. */
	(void)tjDecompressHeader3(decoder, jpeg, len, &width, &height, &subsampling, &colours);
	if (MIN(width, height) <= 0 || MAX(width, height) > VIDEO_SIDE_MAX)
		return (struct video_order){0};
	across = (int)VIDEO_SHRUNK(width);
	down = (int)VIDEO_SHRUNK(height);
	if (tjDecompress2(decoder, jpeg, len, out, across, across, down, TJPF_GRAY, 0) &&
	    tjGetErrorCode(decoder) != TJERR_WARNING)
		return (struct video_order){0};
	return (struct video_order){VIDEO_SHRINK, (uint32_t)width, (uint32_t)height,
				    (uint32_t)(across * down)};
}

/* Video uses the values from 16 to top, and JPEG those from 0 to 255. */
static void video_stretch(uint8_t *samples, size_t n, int top)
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
		video_stretch(planes, luma, 235);
		video_stretch(planes + luma, frame.len - luma, 240);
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

struct video_order video_convert(struct video_order order, uint8_t *in,
				 uint8_t out[VIDEO_ANSWER_MAX])
{
	tjhandle codec = order.work == VIDEO_SHRINK ? tjInitDecompress() : tjInitCompress();

	if (!codec)
		return (struct video_order){0};
	order = order.work == VIDEO_SHRINK ? video_shrink(codec, in, order.len, out)
					   : video_compress(codec, order, in, out);
	(void)tjDestroy(codec);
	return order;
}
