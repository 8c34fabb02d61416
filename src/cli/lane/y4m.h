/* A decoded frame as ffmpeg writes it: YUV4MPEG2, in planar 4:2:0. Thread: one at a time. */
#ifndef CLI_LANE_Y4M_H
#define CLI_LANE_Y4M_H

#include <stdbool.h>

#include "base/bytes.h"
#include "biomatch/error.h"

struct y4m {
	int width, height;
	bool has_full_range;
	uint8_t *planes, *jpeg;
	size_t len; /* of the planes */
};

/* Reads the stream's first line. BM_EINVAL, BM_ENOMEM. Call y4m_deinit after an error, too. */
int y4m_init(struct y4m *frame, const char *header) BM_MUST_CHECK;
void y4m_deinit(struct y4m *frame);
/* Overwrites the planes. Returns a JPEG that the frame owns, or no bytes if none fits the room. */
struct bytes y4m_compress(struct y4m *frame, size_t room);

#endif
