/* The pixels of a picture at one size. They are in memory, or are decoded when they are needed. */
#ifndef FACE_CANVAS_H
#define FACE_CANVAS_H

#include <opencv2/core.hpp>

#include "face/codec/picture.h"

/* The decoded area of a canvas. It grows as the stages look further around a face. */
struct canvas_parts {
	picture_source *source = nullptr;
	unsigned halvings = 0;
	int budget = 0; /* pixels; beyond them it is cheaper to decode the whole picture once */
	cv::Rect area;
	cv::Mat kept;

	void decode(const cv::Rect_<uint32_t> &part, const cv::Mat &to) const;
	void replace(const cv::Rect &wanted);
	void grow(const cv::Rect &all);
	void fetch(const cv::Rect &wanted, const cv::Rect &bounds);
};

/* Copies share their pixels. Every function throws. */
struct canvas {
	int cols = 0, rows = 0;
	/* If pixels are decoded on demand: the overview, and its size as a share of this one. */
	cv::Mat overview;
	double overview_scale = 0;
	bool is_exact = false; /* no crop may be made from the overview */

	canvas() = default;
	explicit canvas(const cv::Mat &all);
	/* The file of an overview, halved this many times. Both references must outlive it. */
	canvas(const struct picture &decoded, unsigned halvings, canvas_parts &room);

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
	cv::Mat pixels;
	canvas_parts *parts = nullptr;
};

#endif
