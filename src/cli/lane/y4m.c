#include "y4m.h"

#include <stdlib.h>
#include <string.h>

/* Returns 0 for a side that is missing, odd or too long. */
static uint32_t y4m_side(const char *header, const char *tag)
{
	const char *at = strstr(header, tag);
	const long side = at ? strtol(at + strlen(tag), NULL, 10) : 0;

	return side > 0 && side <= VIDEO_SIDE_MAX && side % 2 == 0 ? (uint32_t)side : 0;
}

/* Reads " A16:11". A stream that announces nothing has " A0:0". */
static float y4m_pixel_shape(const char *header)
{
	const char *at = strstr(header, " A");
	char *end = NULL;
	const long width = at ? strtol(at + strlen(" A"), &end, 10) : 0;
	const long height = width > 0 && *end == ':' ? strtol(end + 1, NULL, 10) : 0;

	return height > 0 ? (float)width / (float)height : 1;
}

int y4m_init(struct y4m *frame, const char *header)
{
	const uint32_t width = y4m_side(header, " W"), height = y4m_side(header, " H");
	const enum video_work work =
		strstr(header, " XCOLORRANGE=FULL") ? VIDEO_COMPRESS_FULL : VIDEO_COMPRESS;

	*frame = (struct y4m){
		.order = {work, width, height, width * height * 3 / 2, y4m_pixel_shape(header)}};
	if (!frame->order.len)
		return BM_EINVAL;
	frame->planes = malloc(frame->order.len);
	return frame->planes ? 0 : BM_ENOMEM;
}

void y4m_deinit(struct y4m *frame)
{
	free(frame->planes);
}
