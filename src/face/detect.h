/* Boxes of faces, by the detector that the pack names. */
#ifndef FACE_DETECT_H
#define FACE_DETECT_H

#include <opencv2/core.hpp>
#include <vector>

#include "face.h"
#include "network.h"

/*
 * The faces of a BGR picture, largest first, at most FACE_MAX_FACES, in its
 * pixels. The landmarks are set where the detector gives them. Throws.
 */
std::vector<face_found> detect_faces(struct network *network, const struct pack &pack,
				     const cv::Mat &picture);
/* The same in tiles of twice the model's input, for faces too small to be found in the whole. */
std::vector<face_found> detect_small_faces(struct network *network, const struct pack &pack,
					   const cv::Mat &picture);
/* The same with a border around the picture, for faces that fill it. */
std::vector<face_found> detect_large_faces(struct network *network, const struct pack &pack,
					   const cv::Mat &picture);

#endif
