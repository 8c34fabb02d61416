#include "background.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>
#include <vector>

#include "crop.h"
#include "histogram.h"

/*
 * Lengths are millimetres of an average head, from the middle between the eyes.
 *
 * OpenCV's operators on matrices are not used. They call virtual functions, and
 * UndefinedBehaviorSanitizer needs a pipe to check those, which a sandboxed worker cannot open.
 */
namespace
{
/* The width of the head in the picture that is measured, pixels. */
constexpr double HEAD_PIXELS = 60;
/* With fewer pixels around the head, nothing is judged. */
constexpr int LEAST_PIXELS = 108;
/* The wall is looked for beside the head, at least so far from its middle. */
constexpr double BESIDE = 70;
/* Next to no wall, pixels. */
constexpr double NO_WALL = 0.25;
/* Beyond all that is measured. */
constexpr double FAR = 400;
/* Hair is followed along so many rays, from the first distance to the second. */
constexpr int RAYS = 72;
constexpr double HAIR_FROM = 85, HAIR_TO = 180;
/* Loose strands reach so far beyond its outline. */
constexpr double HAIR_STRANDS = 25;

/* The head and its surroundings, small and grey. */
struct scene {
	cv::Mat grey;
	cv::Point2d eyes;
	double scale; /* pixels a millimetre */

	cv::Point at(double right, double down) const
	{
		return eyes + cv::Point2d(right, down) * scale;
	}
	cv::Mat blank() const
	{
		return cv::Mat(grey.size(), CV_8U, cv::Scalar(0));
	}
	/* The mask of a rectangle, from one corner to the other. */
	cv::Mat box(double x0, double y0, double x1, double y1) const
	{
		cv::Mat mask = blank();

		cv::rectangle(mask, at(x0, y0), at(x1, y1), cv::Scalar(255), cv::FILLED);
		return mask;
	}
};

cv::Mat mask_outside(const cv::Mat &mask)
{
	cv::Mat outside;

	cv::bitwise_not(mask, outside);
	return outside;
}

/* An average head with room for ordinary hair, and all that is below it. */
cv::Mat mask_head(const scene &in)
{
	cv::Mat mask = in.box(-115, 15, 115, FAR);

	cv::ellipse(mask, in.at(0, 15), cv::Size(cvRound(115 * in.scale), cvRound(160 * in.scale)),
		    0, 0, 360, cv::Scalar(255), cv::FILLED);
	return mask;
}

/* The pixels that look more like the hair above the forehead than like the wall. */
cv::Mat mask_like_hair(const scene &in, const cv::Mat &outside)
{
	cv::Mat crown = in.box(-50, -110, 50, -85), unlike;

	if (!cv::countNonZero(crown))
		return crown;

	/* Hair may fill most of the outside. Then the wall is the end that is least like it. */
	const histogram around(in.grey, outside);
	const double hair = histogram(in.grey, crown).quantile(0.5);
	const double dark = around.quantile(0.1), light = around.quantile(0.9);
	const double wall = light - hair > hair - dark ? light : dark;

	cv::absdiff(in.grey, cv::Scalar(hair), unlike);
	cv::compare(unlike, std::abs(wall - hair) * 2 / 3, unlike, cv::CMP_LT);
	return unlike;
}

/*
 * Hair goes on from the head without a gap, so each ray from the eyes ends at the first pixel
 * that is unlike it. A pattern in the hair's colour has gaps, and remains background.
 */
cv::Mat mask_hair(const scene &in, const cv::Mat &like_hair)
{
	const cv::Rect all(cv::Point(0, 0), in.grey.size());
	std::vector<cv::Point> outline;
	cv::Mat mask = in.blank();

	for (int i = 0; i < RAYS; i++) {
		const double x = std::cos(2 * CV_PI * i / RAYS), y = std::sin(2 * CV_PI * i / RAYS);
		int pixels = cvRound(HAIR_FROM * in.scale);
		auto reached = [&] { return in.at(x * pixels / in.scale, y * pixels / in.scale); };

		while (pixels < HAIR_TO * in.scale && all.contains(reached()) &&
		       like_hair.at<uint8_t>(reached()))
			pixels++;
		outline.push_back(reached());
	}
	cv::fillPoly(mask, outline, cv::Scalar(255));
	return mask;
}

/* How surely each pixel is wall, 0 to 1: the further from the hair, the fewer loose strands. */
cv::Mat weigh_wall(const scene &in, const cv::Mat &around)
{
	cv::Mat from_hair, weights;

	cv::distanceTransform(mask_outside(mask_hair(in, mask_like_hair(in, around))), from_hair,
			      cv::DIST_L2, cv::DIST_MASK_3);
	from_hair.convertTo(weights, CV_32F, 1 / (HAIR_STRANDS * in.scale));
	cv::threshold(weights, weights, 1, 0, cv::THRESH_TRUNC);
	cv::pow(weights, 4, weights);
	weights.setTo(0, mask_outside(around));
	return weights.setTo(0, in.box(-BESIDE, -FAR, BESIDE, FAR));
}

/*
 * Each side counts for as much as it has room, however much of that is hair. If a side shows next
 * to no wall, what looked like hair is more likely a room, and all of it counts.
 */
double clutter(const scene &in)
{
	const cv::Mat around = mask_outside(mask_head(in));
	cv::Mat dx, dy, steps, weighted, side;
	double sum = 0;
	int pixels = 0;

	if (cv::countNonZero(around) < LEAST_PIXELS)
		return -1;
	cv::Sobel(in.grey, dx, CV_32F, 1, 0, 3, 0.25);
	cv::Sobel(in.grey, dy, CV_32F, 0, 1, 3, 0.25);
	cv::magnitude(dx, dy, steps);

	const cv::Mat weights = weigh_wall(in, around);
	cv::multiply(steps, weights, weighted);
	for (double edge : {-FAR, FAR}) {
		cv::bitwise_and(around, in.box(0, -FAR, edge, FAR), side);
		const int room = cv::countNonZero(side);
		auto total = [&](const cv::Mat &of) { return room * cv::mean(of, side)[0]; };

		sum += (room * total(weighted) + NO_WALL * total(steps)) /
		       (total(weights) + NO_WALL);
		pixels += room;
	}
	return pixels ? sum / pixels : -1;
}
} // namespace

background background_measure(const canvas &picture, const geometry_head &head, bool with_clutter)
{
	const double shrink = std::min(1.0, HEAD_PIXELS / (head.scale * GEOMETRY_WIDTH_MM));
	const cv::Point2d eyes(static_cast<double>(head.eyes.x), static_cast<double>(head.eyes.y));
	cv::Rect area(cv::Point(eyes + cv::Point2d(-330, -260) * head.scale),
		      cv::Point(eyes + cv::Point2d(330, 70) * head.scale));

	area &= cv::Rect(0, 0, picture.cols, picture.rows);
	if (area.width * shrink < 8 || area.height * shrink < 8)
		return {-1, 0};

	scene in = {cv::Mat(), (eyes - cv::Point2d(area.tl())) * shrink, head.scale * shrink};
	crop_shrink_wide(picture, area, in.grey,
			 cv::Size(cvRound(area.width * shrink), cvRound(area.height * shrink)));
	cv::cvtColor(in.grey, in.grey, cv::COLOR_BGR2GRAY);
	return {with_clutter ? clutter(in) : -1,
		histogram(in.grey, mask_outside(in.blank())).quantile(0.95)};
}
