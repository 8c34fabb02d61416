#include "canvas.h"

#include <algorithm>
#include <new>

void canvas_parts::decode(const cv::Rect_<uint32_t> &part, const cv::Mat &to) const
{
	const int error = picture_decode_part(
		source, {halvings, part.x, part.y, part.width, part.height}, to.data, to.step);

	if (error == BM_ENOMEM)
		throw std::bad_alloc();
	CV_Assert(!error);
}

void canvas_parts::replace(const cv::Rect &wanted)
{
	area = {};
	kept.release();
	kept.create(wanted.size(), CV_8UC3);
	decode(wanted, kept);
	area = wanted;
}

void canvas_parts::grow(const cv::Rect &all)
{
	const cv::Mat larger(all.size(), CV_8UC3);
	const cv::Rect strips[] = {{all.x, all.y, all.width, area.y - all.y},
				   {all.x, area.y, area.x - all.x, area.height},
				   {area.br().x, area.y, all.br().x - area.br().x, area.height},
				   {all.x, area.br().y, all.width, all.br().y - area.br().y}};

	kept.copyTo(larger(area - all.tl()));
	for (const cv::Rect &strip : strips) {
		if (!strip.empty())
			decode(strip, larger(strip - all.tl()));
	}
	kept = larger;
	area = all;
}

void canvas_parts::fetch(const cv::Rect &wanted, const cv::Rect &bounds)
{
	const cv::Rect both = wanted | area;

	if (!area.empty() && both.area() < std::min(budget, wanted.area() + area.area()))
		grow(both);
	else
		replace(wanted.area() < budget ? wanted : bounds);
	budget -= area.area();
}

canvas::canvas(const cv::Mat &all) : cols(all.cols), rows(all.rows), pixels(all)
{
}

canvas::canvas(const struct picture &decoded, unsigned halvings, canvas_parts &room)
    : cols(static_cast<int>(picture_side(&decoded, decoded.full_width, halvings))),
      rows(static_cast<int>(picture_side(&decoded, decoded.full_height, halvings))),
      overview(static_cast<int>(decoded.height), static_cast<int>(decoded.width), CV_8UC3,
	       decoded.pixels),
      overview_scale(1.0 / (1 << (decoded.halvings - halvings))), is_exact(decoded.is_exact),
      parts(&room)
{
	room = {decoded.source, halvings, cols * rows, {}, {}};
}

cv::Mat canvas::operator()(const cv::Rect &area) const
{
	if (!parts)
		return pixels(area);
	if ((area & parts->area) != area) {
		/* The first look at a face is the narrowest, so it gets spare pixels for the next
		 * ones. */
		const int spare = parts->area.empty() ? area.width / 8 : 0;

		parts->fetch((area - cv::Point(spare, spare) + cv::Size(2 * spare, 2 * spare)) &
				     bounds(),
			     bounds());
	}
	return parts->kept(area - parts->area.tl());
}
