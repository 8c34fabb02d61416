/* The bars with which a camera's driver fills a picture up to another shape. */
#ifndef FACE_PADDING_H
#define FACE_PADDING_H

#include "view.h"

/*
 * Returns the part of a view that the camera has seen, which is never empty. A bar has one colour
 * along a whole side, and ends at a sharp, straight edge. So a bezel, which has the sensor's noise,
 * belongs to the scene, and so does a white wall, which ends at a person's outline. jpeg_step is
 * that of struct picture. Throws.
 */
cv::Rect padding_find_scene(const view &at, double jpeg_step);

#endif
