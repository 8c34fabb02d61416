/* The head of a picture's main face, upright and without bystanders. */
#ifndef FACE_PORTRAIT_H
#define FACE_PORTRAIT_H

#include <vector>

#include "engine.h"

/*
 * The faces are in pixels of the picture, the main one first. Returns no pixels if its landmarks
 * coincide. Throws.
 */
cv::Mat portrait_draw(struct face_engine *engine, const canvas &picture,
		      const std::vector<face_found> &faces);

#endif
