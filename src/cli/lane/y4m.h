/* A decoded frame as ffmpeg writes it: YUV4MPEG2, in planar 4:2:0. Thread: one at a time. */
#ifndef CLI_LANE_Y4M_H
#define CLI_LANE_Y4M_H

#include "base/video_order.h"
#include "biomatch/error.h"

struct y4m {
	struct video_order order; /* that compresses it */
	uint8_t *planes;
};

/* Reads the stream's first line. BM_EINVAL, BM_ENOMEM. Call y4m_deinit after an error, too. */
int y4m_init(struct y4m *frame, const char *header) BM_MUST_CHECK;
void y4m_deinit(struct y4m *frame);

#endif
