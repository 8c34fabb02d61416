/* Parts of a picture, at another size and the right way up. */
#ifndef FACE_CROP_H
#define FACE_CROP_H

#include <opencv2/core.hpp>

/*
 * What a transform from picture to part shows. Where the part has fewer pixels,
 * each is a mean of those it stands for. border is OpenCV's, for what lies
 * outside the picture. Throws.
 */
cv::Mat crop_part(const cv::Mat &picture, cv::Matx23d by, const cv::Size &size, int border);
/* The same with one of OpenCV's interpolations, on a ground of one colour. Throws. */
cv::Mat crop_part_on(const cv::Mat &picture, cv::Matx23d by, const cv::Size &size, int filter,
		     const cv::Scalar &ground);

/*
 * At another size, each pixel a mean of those it stands for. Fills to, which may be part of another
 * picture of that size. Throws.
 */
void crop_shrink(const cv::Mat &picture, cv::Mat &to, const cv::Size &size);

#endif
