#include "view.h"

#include <algorithm>
#include <opencv2/imgproc.hpp>
#include <xxhash.h>

#include "crop.h"

namespace
{
/* A change elsewhere in the picture moves the landmarks a little, but rarely to another cell. */
constexpr int CELL = 32;

face_point turn_point(const face_point &p, float width, float height, int quarters)
{
	switch (quarters & 3) {
	case 1:
		return {height - p.y, p.x};
	case 2:
		return {width - p.x, height - p.y};
	case 3:
		return {p.y, width - p.x};
	default:
		return p;
	}
}

/* The cells of a grid that the landmarks span, as far as they are in the picture. */
cv::Rect find_cells(const view &at, const face_found &face)
{
	const auto side = static_cast<float>(CELL * at.scale);
	cv::Rect cells;

	for (const face_point &point : face.landmarks)
		cells |= cv::Rect(CELL * cvFloor(point.x / side), CELL * cvFloor(point.y / side),
				  CELL, CELL);
	return cells & at.picture.bounds();
}
} // namespace

std::vector<view> view_sizes(const cv::Mat &original, int scale)
{
	std::vector<view> sizes = {{canvas(original), scale, 0}};

	while (std::max(sizes.back().picture.cols, sizes.back().picture.rows) > VIEW_LONGEST)
		sizes.push_back({canvas(crop_halve(sizes.back().picture.whole())),
				 2 * sizes.back().scale, 0});
	return sizes;
}

std::vector<view> view_sizes(const struct picture &picture, std::vector<canvas_parts> &parts)
{
	const cv::Mat pixels(static_cast<int>(picture.height), static_cast<int>(picture.width),
			     CV_8UC3, picture.pixels);

	if (!picture.source)
		return view_sizes(pixels, picture_scale(&picture));
	/* The decoder may round a size up, and views round it down. */
	const cv::Rect_<uint32_t> whole(
		0, 0, picture_side(&picture, picture.full_width, picture.halvings),
		picture_side(&picture, picture.full_height, picture.halvings));
	std::vector<view> sizes = view_sizes(pixels(cv::Rect(whole)), picture_scale(&picture));
	const unsigned finest = picture_count_finest(&picture);

	parts.resize(picture.halvings);
	for (unsigned i = picture.halvings; i-- > finest;)
		sizes.insert(sizes.begin(), {canvas(picture, i, parts[i]), 1 << i, 0});
	return sizes;
}

view view_turn(const view &from, int quarters)
{
	static const int codes[4] = {0, cv::ROTATE_90_CLOCKWISE, cv::ROTATE_180,
				     cv::ROTATE_90_COUNTERCLOCKWISE};
	cv::Mat turned;

	if (!(quarters & 3))
		return from;
	cv::rotate(from.picture.whole(), turned, codes[quarters & 3]);
	return {canvas(turned), from.scale, (from.turned + quarters) & 3};
}

face_found view_map(const view &from, const face_found &face, const view &to)
{
	auto width = static_cast<float>(from.picture.cols);
	auto height = static_cast<float>(from.picture.rows);
	float by = static_cast<float>(from.scale) / static_cast<float>(to.scale);
	int quarters = (to.turned - from.turned) & 3;
	face_found out = face;
	face_point corners[2] = {{face.x, face.y}, {face.x + face.width, face.y + face.height}};

	for (face_point &corner : corners)
		corner = turn_point(corner, width, height, quarters);
	out.x = std::min(corners[0].x, corners[1].x) * by;
	out.y = std::min(corners[0].y, corners[1].y) * by;
	out.width = std::abs(corners[0].x - corners[1].x) * by;
	out.height = std::abs(corners[0].y - corners[1].y) * by;
	for (face_point &point : out.landmarks) {
		/* Landmarks are counted from pixel centres, boxes from edges. */
		point = turn_point({point.x + 0.5f, point.y + 0.5f}, width, height, quarters);
		point = {point.x * by - 0.5f, point.y * by - 0.5f};
	}
	return out;
}

uint64_t view_checksum(const std::vector<view> &sizes, const face_found *face)
{
	const cv::Rect cells = face ? find_cells(sizes[0], *face) : cv::Rect();
	const auto decoded = std::find_if(sizes.begin(), sizes.end(),
					  [](const view &at) { return at.picture.is_decoded(); });
	const cv::Mat part = cells.empty() ? decoded->picture.whole() : sizes[0].picture(cells);
	uint64_t sum = 0;

	for (int y = 0; y < part.rows; y++)
		sum = XXH3_64bits_withSeed(part.ptr(y),
					   part.elemSize() * static_cast<size_t>(part.cols), sum);
	return sum;
}
