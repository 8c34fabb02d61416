/* Whether a face looks live, by the networks of a pack. */
#ifndef FACE_LIVENESS_H
#define FACE_LIVENESS_H

#include <opencv2/core.hpp>

#include "face.h"
#include "feed.h"

/* How many times the face's box fits into the picture's width or height, whichever is less. */
float liveness_room(const cv::Mat &picture, const face_found &face);

/*
 * 0 looks presented, 1 looks live: the probability that belongs to the mean of the networks' log
 * odds. networks has one for each of the pack's. Throws.
 */
float liveness_measure(struct network *const *networks, const struct pack &pack,
		       const cv::Mat &picture, const face_found &face);

#endif
