/* Shrinking, where each new pixel is the mean of the area that it covers. */
#ifndef FACE_AREA_H
#define FACE_AREA_H

#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#ifdef __cplusplus
extern "C" {
#endif

/* Pixels of three bytes; pitch is the number of bytes from one row to the next. */
struct area_picture {
	uint8_t *pixels;
	size_t pitch, width, height;
};

/* A rectangle inside a picture. Its edges may lie inside pixels. */
struct area_window {
	double x, y, width, height;
};

/*
 * Fills to, which is at most as wide and as high as from. The result is that of OpenCV's
 * INTER_AREA, up to rounding. BM_ENOMEM.
 */
int area_shrink(const struct area_picture *from, const struct area_picture *to) BM_MUST_CHECK;
/* The same for a window, which is at least as wide and as high as to. */
int area_shrink_window(const struct area_picture *from, struct area_window window,
		       const struct area_picture *to) BM_MUST_CHECK;
/* Fills to, which is at most half as wide and as high as from, with the means of four pixels. */
void area_halve(const struct area_picture *from, const struct area_picture *to);

#ifdef __cplusplus
}
#endif

#endif
