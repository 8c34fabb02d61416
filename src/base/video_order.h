/*
 * What a door and its sandboxed program biomatch-video say to each other. Each message is this
 * header and then `len` bytes. The program begins with a text that is empty if it has entered its
 * sandbox, and then answers each order. An answer without bytes means that the frame is unusable.
 */
#ifndef BASE_VIDEO_ORDER_H
#define BASE_VIDEO_ORDER_H

#include <stdint.h>

/* The longest side of a frame, in pixels. */
#define VIDEO_SIDE_MAX 8192
/* The most bytes of an answer, which is also the limit of Walk. */
#define VIDEO_ANSWER_MAX (UINT32_C(2) << 20)
/* At this scale a JPEG decoder needs only the mean of each block. */
#define VIDEO_SCALE 8
/* The samples along a side of a shrunk frame. */
#define VIDEO_SHRUNK(side) (((size_t)(side) + VIDEO_SCALE - 1) / VIDEO_SCALE)

enum video_work {
	VIDEO_SHRINK,        /* from JPEG to its luma plane, at VIDEO_SCALE */
	VIDEO_COMPRESS,      /* from planar 4:2:0 to JPEG */
	VIDEO_COMPRESS_FULL, /* the same, if the planes use all values from 0 to 255 */
	VIDEO_RECOMPRESS,    /* from JPEG to JPEG, for pixel_shape */
};

struct video_order {
	uint32_t work;
	uint32_t width, height; /* of the whole frame */
	uint32_t len;
	/* A pixel's width over its height, or 0. Compression stretches the pixels to squares. */
	float pixel_shape;
};

#endif
