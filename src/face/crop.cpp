#include "crop.h"

#include <algorithm>
#include <cmath>
#include <new>
#include <opencv2/imgproc.hpp>
#include <vector>

#include "area.h"
#include "cubic.h"

namespace
{
/* Bilinear sampling looks at two pixels either way: below a half it skips some. */
constexpr double SHRINK_BELOW = 0.5;
/* No interpolation reads pixels that are further from a point. */
constexpr int FILTER_REACH = 4;
/* With this many of its pixels along a new one, an overview yields nearly the same means. */
constexpr double OVERVIEW_ENOUGH = 2;

/* What a transform shows of a picture, with a pixel of the result around it. */
cv::Rect find_shown(const canvas &picture, const cv::Size &size, const cv::Matx23d &by)
{
	std::vector<cv::Point2d> corners = {{-1.5, -1.5},
					    {size.width + 0.5, -1.5},
					    {-1.5, size.height + 0.5},
					    {size.width + 0.5, size.height + 0.5}};
	double left = picture.cols, top = picture.rows, right = 0, bottom = 0;
	cv::Matx23d back;

	cv::invertAffineTransform(by, back);
	cv::transform(corners, corners, back);
	for (const cv::Point2d &corner : corners) {
		left = std::min(left, std::max(corner.x, 0.0));
		top = std::min(top, std::max(corner.y, 0.0));
		right = std::max(right, std::min(corner.x, picture.cols + 0.0));
		bottom = std::max(bottom, std::min(corner.y, picture.rows + 0.0));
	}
	return {cv::Point(cvFloor(left), cvFloor(top)), cv::Point(cvCeil(right), cvCeil(bottom))};
}

/* Returns the pixels that a transform reads. The transform then starts from them. */
cv::Mat crop_fetch(const canvas &picture, const cv::Size &size, cv::Matx23d &by)
{
	if (picture.is_decoded())
		return picture.whole();
	const cv::Rect box =
		(find_shown(picture, size, by) - cv::Point(FILTER_REACH, FILTER_REACH) +
		 cv::Size(2 * FILTER_REACH, 2 * FILTER_REACH)) &
		picture.bounds();

	for (int i = 0; i < 2; i++)
		by(i, 2) += by(i, 0) * box.x + by(i, 1) * box.y;
	return picture(box);
}

area_picture crop_describe(const cv::Mat &of)
{
	return {of.data, of.step, static_cast<size_t>(of.cols), static_cast<size_t>(of.rows)};
}

/*
 * What a transform shows of a picture, shrunk first where the transform would
 * skip pixels: what falls between them would come out as detail that no face has.
 * The transform then starts from the part. Only crop_wide names a scene.
 */
cv::Mat shrink(const canvas &picture, const cv::Size &size, cv::Matx23d &by,
	       const cv::Rect *scene = nullptr)
{
	double scale = std::hypot(by(0, 0), by(1, 0));
	cv::Rect box;
	cv::Mat part;

	if (scale < SHRINK_BELOW)
		box = find_shown(picture, size, by) & (scene ? *scene : picture.bounds());
	if (box.empty())
		return crop_fetch(picture, size, by);
	const cv::Size small(std::max(1, cvRound(box.width * scale)),
			     std::max(1, cvRound(box.height * scale)));
	if (scene)
		crop_shrink_wide(picture, box, part, small);
	else
		crop_shrink(picture(box), part, small);
	/* Pixels of the picture for one of the part; pixel centres stay where they are. */
	double x = static_cast<double>(box.width) / part.cols;
	double y = static_cast<double>(box.height) / part.rows;
	for (int i = 0; i < 2; i++) {
		by(i, 2) += by(i, 0) * (box.x + x / 2 - 0.5) + by(i, 1) * (box.y + y / 2 - 0.5);
		by(i, 0) *= x;
		by(i, 1) *= y;
	}
	return part;
}
} // namespace

void crop_shrink(const cv::Mat &picture, cv::Mat &to, const cv::Size &size)
{
	/* One side may grow all the same. */
	if (size.width > picture.cols || size.height > picture.rows) {
		cv::resize(picture, to, size, 0, 0, cv::INTER_AREA);
		return;
	}
	to.create(size, CV_8UC3);
	const area_picture from = crop_describe(picture), into = crop_describe(to);
	if (area_shrink(&from, &into))
		throw std::bad_alloc();
}

void crop_shrink_wide(const canvas &picture, const cv::Rect &area, cv::Mat &to,
		      const cv::Size &size)
{
	const double by = picture.overview_scale;
	const cv::Rect2d window =
		cv::Rect2d(area.x * by, area.y * by, area.width * by, area.height * by) &
		cv::Rect2d(0, 0, picture.overview.cols, picture.overview.rows);

	if (picture.is_exact || window.width < OVERVIEW_ENOUGH * size.width ||
	    window.height < OVERVIEW_ENOUGH * size.height) {
		crop_shrink(picture(area), to, size);
		return;
	}
	to.create(size, CV_8UC3);
	const int left = cvFloor(window.x);
	const area_picture from =
		crop_describe(picture.overview.colRange(left, cvCeil(window.br().x)));
	const area_picture into = crop_describe(to);
	if (area_shrink_window(&from, {window.x - left, window.y, window.width, window.height},
			       &into))
		throw std::bad_alloc();
}

cv::Mat crop_halve(const cv::Mat &picture)
{
	cv::Mat half(std::max(1, picture.rows / 2), std::max(1, picture.cols / 2), CV_8UC3);
	const area_picture from = crop_describe(picture), into = crop_describe(half);

	if (picture.rows < 2 || picture.cols < 2)
		crop_shrink(picture, half, half.size());
	else
		area_halve(&from, &into);
	return half;
}

cv::Mat crop_part(const canvas &picture, cv::Matx23d by, const cv::Size &size, int border)
{
	cv::Mat from = shrink(picture, size, by), part;

	cv::warpAffine(from, part, by, size, cv::INTER_LINEAR, border);
	return part;
}

cv::Mat crop_wide(const canvas &picture, const cv::Rect &scene, cv::Matx23d by,
		  const cv::Size &size)
{
	cv::Mat from = shrink(picture, size, by, &scene), part;

	cv::warpAffine(from, part, by, size, cv::INTER_LINEAR, cv::BORDER_REPLICATE);
	return part;
}

/* Rows begin at the left edge, because OpenCV's rounding of a position depends on its column. */
cv::Mat crop_window(const canvas &picture, cv::Matx23d by, const cv::Size &size,
		    const cv::Rect &window)
{
	const cv::Mat from = shrink(picture, size, by);
	cv::Mat part(size, CV_8UC3, cv::Scalar::all(0));
	cv::Mat rows = part(cv::Rect(0, window.y, window.br().x, window.height));

	by(1, 2) -= window.y;
	cv::warpAffine(from, rows, by, rows.size(), cv::INTER_LINEAR, cv::BORDER_REPLICATE);
	return part;
}

cv::Mat crop_part_on(const canvas &picture, cv::Matx23d by, const cv::Size &size, int filter,
		     int border, const cv::Scalar &ground)
{
	cv::Mat from = shrink(picture, size, by), part;

	if (filter != cv::INTER_CUBIC || from.empty()) {
		cv::warpAffine(from, part, by, size, filter, border, ground);
		return part;
	}
	part.create(size, CV_8UC3);
	const area_picture source = crop_describe(from), into = crop_describe(part);
	const cv::Vec4b colour = ground;
	cv::Matx23d back;

	cv::invertAffineTransform(by, back);
	cubic_warp(&source, back.val, border == cv::BORDER_CONSTANT ? colour.val : nullptr, &into);
	return part;
}
