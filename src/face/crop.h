/* Parts of a picture, at another size and the right way up. */
#ifndef FACE_CROP_H
#define FACE_CROP_H

#include "canvas.h"

/*
 * What a transform from picture to part shows. Where the part has fewer pixels,
 * each is a mean of those it stands for. border is OpenCV's, for what lies
 * outside the picture. Throws.
 */
cv::Mat crop_part(const canvas &picture, cv::Matx23d by, const cv::Size &size, int border);
/* The same for a head's surroundings, by crop_shrink_wide. It stays in the scene. Throws. */
cv::Mat crop_wide(const canvas &picture, const cv::Rect &scene, cv::Matx23d by,
		  const cv::Size &size);
/* As crop_part, with a replicated border. Pixels outside the window may be left black. Throws. */
cv::Mat crop_window(const canvas &picture, cv::Matx23d by, const cv::Size &size,
		    const cv::Rect &window);
/* As crop_part, with one of OpenCV's interpolations. A constant border has this colour. Throws. */
cv::Mat crop_part_on(const canvas &picture, cv::Matx23d by, const cv::Size &size, int filter,
		     int border, const cv::Scalar &ground);

/*
 * At another size, each pixel a mean of those it stands for. Fills to, which may be part of another
 * picture of that size. Throws.
 */
void crop_shrink(const cv::Mat &picture, cv::Mat &to, const cv::Size &size);
/* The same for a wide area. It is not decoded if the overview has pixels enough. Throws. */
void crop_shrink_wide(const canvas &picture, const cv::Rect &area, cv::Mat &to,
		      const cv::Size &size);
/* At half the size. An odd row or column is left out, so that pixels stay whole. Throws. */
cv::Mat crop_halve(const cv::Mat &picture);

#endif
