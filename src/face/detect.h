/* Boxes of faces, by the detector that the pack names. */
#ifndef FACE_DETECT_H
#define FACE_DETECT_H

#include <opencv2/core.hpp>
#include <vector>

#include "face.h"
#include "network.h"
#include "view.h"

/* A BGR picture. Opposite ways up need the same shrunk pixels, so these are kept. */
struct detect_picture {
	cv::Mat pixels;
	mutable cv::Mat shrunk[2];

	explicit detect_picture(const cv::Mat &all) : pixels(all)
	{
	}
};

/* The result of one run of the detector. */
struct detection {
	std::vector<face_found> faces;
	/* Boxes below the pack's confidence. A face that is a little too small leaves one. */
	std::vector<face_found> candidates;
	int quarters; /* by which the picture was turned */
};

/*
 * The faces of a BGR picture, largest first, at most FACE_MAX_FACES, in its
 * pixels. The landmarks are set where the detector gives them. Throws.
 */
std::vector<face_found> detect_faces(struct network *network, const struct pack &pack,
				     const cv::Mat &picture);
/* The same with the candidates, in the picture as it is after this many quarter turns clockwise. */
detection detect_turned(struct network *network, const struct pack &pack,
			const detect_picture &picture, int quarters);
/*
 * Adds smaller faces to those that were detected in the last of at least two views. It looks
 * closely at each candidate. If a face with `eyes` pixels of the file between its eyes might have
 * left none, it collects more in tiles. Boxes are in the last view, and known ones are unchanged.
 */
std::vector<face_found> detect_small_faces(struct network *network, const struct pack &pack,
					   const std::vector<view> &sizes, const detection &known,
					   double eyes);
/* Whether a face is so small in a picture that detect_faces may have missed others of its size. */
bool detect_is_near_limit(const struct pack &pack, const cv::Size &picture, const face_found &face);
/* As detect_faces, with a border around the picture, for faces that fill it. */
std::vector<face_found> detect_large_faces(struct network *network, const struct pack &pack,
					   const cv::Mat &picture);

#endif
