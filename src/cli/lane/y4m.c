#include "y4m.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>
#include <turbojpeg.h>

#include "doorway.h"

#define Y4M_QUALITY      90
#define Y4M_QUALITY_STEP 25

/* Returns 0 for a side that is missing, odd or too long. */
static int y4m_side(const char *header, const char *tag)
{
	const char *at = strstr(header, tag);
	const long side = at ? strtol(at + strlen(tag), NULL, 10) : 0;

	return side > 0 && side <= DOORWAY_SIDE_MAX && side % 2 == 0 ? (int)side : 0;
}

int y4m_init(struct y4m *frame, const char *header)
{
	*frame = (struct y4m){.width = y4m_side(header, " W"),
			      .height = y4m_side(header, " H"),
			      .has_full_range = strstr(header, " XCOLORRANGE=FULL")};
	if (!frame->width || !frame->height)
		return BM_EINVAL;
	frame->len = (size_t)frame->width * (size_t)frame->height * 3 / 2;
	frame->planes = malloc(frame->len);
	frame->jpeg = malloc(tjBufSize(frame->width, frame->height, TJSAMP_420));
	return frame->planes && frame->jpeg ? 0 : BM_ENOMEM;
}

void y4m_deinit(struct y4m *frame)
{
	free(frame->planes);
	free(frame->jpeg);
}

/* Video uses the values from 16 to top, and JPEG those from 0 to 255. */
static void y4m_stretch(uint8_t *samples, size_t n, int top)
{
	uint8_t table[256];

	for (int i = 0; i < 256; i++)
		table[i] = (uint8_t)lround((MIN(MAX(i, 16), top) - 16) * 255.0 / (top - 16));
	for (size_t i = 0; i < n; i++)
		samples[i] = table[samples[i]];
}

struct bytes y4m_compress(struct y4m *frame, size_t room)
{
	const size_t luma = (size_t)frame->width * (size_t)frame->height;
	tjhandle encoder = tjInitCompress();
	unsigned long len = 0;

	if (!encoder)
		return (struct bytes){0};
	if (!frame->has_full_range) {
		y4m_stretch(frame->planes, luma, 235);
		y4m_stretch(frame->planes + luma, frame->len - luma, 240);
	}
	for (int quality = Y4M_QUALITY; !len && quality > 0; quality -= Y4M_QUALITY_STEP) {
		len = tjBufSize(frame->width, frame->height, TJSAMP_420);
		if (tjCompressFromYUV(encoder, frame->planes, frame->width, 1, frame->height,
				      TJSAMP_420, &frame->jpeg, &len, quality, TJFLAG_NOREALLOC) ||
		    len > room)
			len = 0;
	}
	(void)tjDestroy(encoder);
	return (struct bytes){frame->jpeg, len};
}
