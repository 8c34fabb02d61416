/* The head of a picture's main face, upright: to be stored without bystanders, or for a card. */
#ifndef FACE_PORTRAIT_H
#define FACE_PORTRAIT_H

#include <vector>

#include "engine.h"

/*
 * The faces are in pixels of the file, the main one first. Returns no pixels if there is none, or
 * if its landmarks coincide. Throws.
 */
cv::Mat portrait_draw(struct face_engine *engine, const std::vector<view> &sizes,
		      const std::vector<face_found> &faces);
/* Only cuts, turns and reduces. Throws. */
cv::Mat portrait_draw_cut(const std::vector<view> &sizes, const face_cut &cut);

#endif
