#include "canvas.h"

#include <new>

/* It keeps the last part, because several stages look at nearly the same area. */
struct canvas::decoder {
	picture_source *source;
	unsigned halvings;
	int budget; /* pixels; beyond them it is cheaper to decode the whole picture once */
	cv::Rect area;
	cv::Mat kept;

	void decode(const cv::Rect &wanted)
	{
		const cv::Rect_<uint32_t> part = wanted;

		area = {};
		kept.release();
		kept.create(wanted.size(), CV_8UC3);
		const int error = picture_decode_part(
			source, {halvings, part.x, part.y, part.width, part.height}, kept.data);
		if (error == BM_ENOMEM)
			throw std::bad_alloc();
		CV_Assert(!error);
		area = wanted;
		budget -= wanted.area();
	}
};

canvas::canvas(const cv::Mat &all) : cols(all.cols), rows(all.rows), pixels(all)
{
}

canvas::canvas(const struct picture &decoded, unsigned halvings)
    : cols(static_cast<int>(decoded.full_width >> halvings)),
      rows(static_cast<int>(decoded.full_height >> halvings)),
      overview(static_cast<int>(decoded.height), static_cast<int>(decoded.width), CV_8UC3,
	       decoded.pixels),
      overview_scale(1.0 / (1 << (decoded.halvings - halvings))),
      parts(std::make_shared<decoder>(decoder{decoded.source, halvings, cols * rows, {}, {}}))
{
}

cv::Mat canvas::operator()(const cv::Rect &area) const
{
	/* Pixels around a part, which the next stage may need. */
	constexpr int SPARE = 32;

	if (!parts)
		return pixels(area);
	if ((area & parts->area) != area) {
		const cv::Rect grown =
			(area - cv::Point(SPARE, SPARE) + cv::Size(2 * SPARE, 2 * SPARE)) &
			bounds();

		parts->decode(grown.area() < parts->budget ? grown : bounds());
	}
	return parts->kept(area - parts->area.tl());
}
