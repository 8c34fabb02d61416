/* The pixels of a picture at one size. They are in memory, or are decoded when they are needed. */
#ifndef FACE_CANVAS_H
#define FACE_CANVAS_H

#include <memory>
#include <opencv2/core.hpp>

#include "face/codec/picture.h"

/* Copies share their pixels. Every function throws. */
struct canvas {
	int cols = 0, rows = 0;
	/* If pixels are decoded on demand: the overview, and its size as a share of this one. */
	cv::Mat overview;
	double overview_scale = 0;

	canvas() = default;
	explicit canvas(const cv::Mat &all);
	/* The file of an overview, halved this many times. The overview must outlive the canvas. */
	canvas(const struct picture &decoded, unsigned halvings);

	cv::Rect bounds() const
	{
		return {0, 0, cols, rows};
	}
	bool is_decoded() const
	{
		return !parts;
	}
	/* Returns a rectangle that is inside the picture, and not empty. */
	cv::Mat operator()(const cv::Rect &area) const;
	cv::Mat whole() const
	{
		return (*this)(bounds());
	}

      private:
	struct decoder;
	cv::Mat pixels;
	std::shared_ptr<decoder> parts;
};

#endif
