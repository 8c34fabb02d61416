/* A picture at several sizes and any side up, made once for everything that looks at it. */
#ifndef FACE_VIEW_H
#define FACE_VIEW_H

#include <vector>

#include "canvas.h"
#include "face.h"

/* The longer side of the smallest view has at most this many pixels. */
constexpr int VIEW_LONGEST = 1000;

/* A picture at one size and one way up. */
struct view {
	canvas picture;
	int scale;  /* pixels of the original, across, for one of these */
	int turned; /* quarter turns clockwise from the original */
};

/*
 * The original, then each half as large as the one before, until the longer side is at
 * most 1,000 pixels. Every pixel is a mean of those it stands for. scale is 2 or 4 if the
 * decoder has reduced the original already, else 1. Throws.
 */
std::vector<view> view_sizes(const cv::Mat &original, int scale);
/* The same for a decoded picture. Views larger than an overview are decoded into parts. */
std::vector<view> view_sizes(const struct picture &picture, std::vector<canvas_parts> &parts);
/* Turned clockwise by so many more quarters. Throws. */
view view_turn(const view &from, int quarters);
/* The same face in another view of the picture. */
face_found view_map(const view &from, const face_found &face, const view &to);
/*
 * A checksum of the pixels from the eyes to the mouth of a face, which is given in pixels of the
 * file. A clock in a corner of the picture does not change it. With nullptr it is of all decoded
 * pixels.
 */
uint64_t view_checksum(const std::vector<view> &sizes, const face_found *face);

#endif
