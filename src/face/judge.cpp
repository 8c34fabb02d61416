#include "judge.h"

#include <algorithm>
#include <cmath>
#include <complex>
#include <opencv2/imgproc.hpp>

#include "align.h"
#include "background.h"
#include "crop.h"
#include "geometry.h"
#include "histogram.h"

/*
 * Each measure is a number with a physical meaning, mapped to 0..100 by a straight
 * line between the value that is of no use and the value with which nothing is
 * wrong. docs/decisions.md says where these come from and what they cannot tell.
 */
namespace
{
/* Pixels for one of the ArcFace template, and template units of border on each side. */
constexpr double ZOOM = 2;
constexpr double BORDER = 8;
constexpr int SIDE = 256; /* (112 + 2 * BORDER) * ZOOM */
/* The brightness of light skin over that of white, in the same light. */
constexpr double SKIN_OVER_WHITE = 0.85;
/* Skin in ordinary light has at least so much more Cr than Cb. */
constexpr double LEAST_WARMTH = 12;

uint8_t ramp(double value, double useless, double perfect)
{
	double share = (value - useless) / (perfect - useless);

	return static_cast<uint8_t>(std::lround(QUALITY_MAX * std::clamp(share, 0.0, 1.0)));
}

/* The face turned upright at a fixed size, and where its skin is. */
struct portrait {
	cv::Mat grey, colour; /* colour is YCrCb */
	cv::Mat skin;         /* mask: brow to chin, cheek to cheek */
	cv::Mat eyes;         /* mask */
};

cv::Rect patch(double left, double top, double right, double bottom)
{
	return {cv::Point(cvRound((left + BORDER) * ZOOM), cvRound((top + BORDER) * ZOOM)),
		cv::Point(cvRound((right + BORDER) * ZOOM), cvRound((bottom + BORDER) * ZOOM))};
}

/* The skin, and as much around it as the blur of `sharpness` reads. */
cv::Rect around_skin()
{
	return {56, 78, 145, 173};
}

/* Only the window is valid. */
cv::Mat take_colours(const canvas &picture, const cv::Matx23d &by, const cv::Rect &window)
{
	cv::Matx23d zoomed = by * ZOOM;

	/* Of a pixel's centre: template unit -8 is the left edge. */
	zoomed(0, 2) += (BORDER + 0.5) * ZOOM - 0.5;
	zoomed(1, 2) += (BORDER + 0.5) * ZOOM - 0.5;
	cv::Mat part = crop_window(picture, zoomed, cv::Size(SIDE, SIDE), window);
	cv::cvtColor(part(window), part(window), cv::COLOR_BGR2YCrCb);
	return part;
}

cv::Mat mask_eyes(const face_found &found, const cv::Matx23d &by)
{
	cv::Mat eyes = cv::Mat::zeros(SIDE, SIDE, CV_8U);

	for (int i = 0; i < 2; i++) {
		cv::Vec2d at = by * cv::Vec3d(static_cast<double>(found.landmarks[i].x),
					      static_cast<double>(found.landmarks[i].y), 1);

		cv::rectangle(eyes, patch(at[0] - 7, at[1] - 2.5, at[0] + 7, at[1] + 2.5),
			      cv::Scalar(255), cv::FILLED);
	}
	return eyes;
}

portrait take_portrait(const canvas &picture, const face_found &found, const cv::Matx23d &by)
{
	portrait out;

	out.eyes = mask_eyes(found, by);
	out.colour = take_colours(picture, by, around_skin() | cv::boundingRect(out.eyes));
	cv::extractChannel(out.colour, out.grey, 0);
	out.skin = cv::Mat::zeros(SIDE, SIDE, CV_8U);
	cv::ellipse(out.skin, cv::RotatedRect(cv::Point2f(128, 164), cv::Size2f(132, 160), 0),
		    cv::Scalar(255), cv::FILLED);
	return out;
}

/*
 * The rotation, scale and shift that lay the eyes alone on those of the template: where
 * a mouth is covered, its points are a guess. As complex numbers, t = factor p + shift.
 */
cv::Matx23d by_eyes(const face_found &face)
{
	const std::complex<double> to_left(38.3, 51.7), to_right(73.5, 51.5);
	auto point = [&](int i) {
		return std::complex<double>(static_cast<double>(face.landmarks[i].x),
					    static_cast<double>(face.landmarks[i].y));
	};
	std::complex<double> factor = (to_right - to_left) / (point(1) - point(0));
	std::complex<double> shift = to_left - factor * point(0);

	return {factor.real(), -factor.imag(), shift.real(),
		factor.imag(), factor.real(),  shift.imag()};
}

/*
 * The share of differences between neighbours that another blur takes away (Crete
 * et al., "The blur effect", 2007): the sharper a picture, the more.
 */
double blurred_away(const cv::Mat &grey, const cv::Mat &skin, bool across)
{
	cv::Mat blurred, before, after, lost;
	cv::Size window(across ? 9 : 1, across ? 1 : 9);
	const cv::Rect first(0, 0, grey.cols - across, grey.rows - !across);
	const cv::Rect second = first + cv::Point(across, !across);

	cv::blur(grey, blurred, window);
	cv::absdiff(grey(first), grey(second), before);
	cv::bitwise_and(before, skin(first), before);
	cv::absdiff(blurred(first), blurred(second), after);
	cv::subtract(before, after, lost);

	double all = cv::sum(before)[0];
	return all > 0 ? cv::sum(lost)[0] / all : 0;
}

double sharpness(const portrait &face)
{
	const cv::Mat grey = face.grey(around_skin()), skin = face.skin(around_skin());

	return std::min(blurred_away(grey, skin, true), blurred_away(grey, skin, false));
}

/* The darker cheek over the brighter one. */
double evenness(const portrait &face)
{
	double left = cv::mean(face.grey(patch(28, 60, 46, 84)))[0] + 1;
	double right = cv::mean(face.grey(patch(66, 60, 84, 84)))[0] + 1;

	return std::min(left, right) / std::max(left, right);
}

/* Skin of every tone has more red than blue; grey has neither, a cast shifts them. */
double warmth(const portrait &face)
{
	cv::Scalar mean = cv::mean(face.colour(around_skin()), face.skin(around_skin()));

	return (mean[1] - mean[2]) / 2;
}

/* The colour of some areas together, by the median of each channel. */
cv::Vec3d median_colour(const cv::Mat &face, std::initializer_list<cv::Rect> areas)
{
	int counts[3][256] = {}, n = 0;
	cv::Vec3i median;

	for (const cv::Rect &area : areas) {
		for (const cv::Vec3b &pixel : cv::Mat3b(face(area))) {
			for (int channel = 0; channel < 3; channel++)
				counts[channel][pixel[channel]]++;
		}
		n += area.area();
	}
	for (int channel = 0; channel < 3; channel++) {
		for (int seen = counts[channel][0]; seen <= n / 2;)
			seen += counts[channel][++median[channel]];
	}
	return median;
}

/*
 * The skin of both cheeks between two heights. If they have far less red over blue than the skin
 * between the brows, a mask covers them, and that skin is returned.
 */
cv::Vec3d skin_colour(const cv::Mat &face, double top, double bottom)
{
	const cv::Vec3d cheeks =
		median_colour(face, {patch(28, top, 46, bottom), patch(66, top, 84, bottom)});
	const cv::Vec3d brows = median_colour(face, {patch(49, 34, 63, 46)});
	const double warm = brows[1] - brows[2];

	return warm >= LEAST_WARMTH && cheeks[1] - cheeks[2] < warm / 2 ? brows : cheeks;
}

/* The share of an area that has the colour of the cheeks, or may be lips: redder and darker. */
double bare(const cv::Mat &face, const cv::Vec3d &cheek, const cv::Rect &area, bool with_lips)
{
	int n = 0;

	for (int y = area.y; y < area.y + area.height; y++) {
		for (int x = area.x; x < area.x + area.width; x++) {
			cv::Vec3d p = face.at<cv::Vec3b>(y, x);
			double light = p[0] / std::max(cheek[0], 1.0);
			double red = p[1] - cheek[1], blue = p[2] - cheek[2];

			if (red * red + blue * blue < 14 * 14 && light > 0.45 && light < 1.6)
				n++;
			else if (with_lips && red > 0 && std::abs(blue) < 18 && light > 0.25 &&
				 light < 1.5)
				n++;
		}
	}
	return static_cast<double>(n) / area.area();
}

/* Beside cheeks that glasses do not reach, and beside what a mask leaves of them. */
void judge_cover(const canvas &picture, const face_found &found, uint8_t *value)
{
	/* The window holds every patch that is read. */
	const cv::Mat face = take_colours(picture, by_eyes(found), patch(26, 34, 85, 108));
	cv::Vec3d below = skin_colour(face, 66, 80), above = skin_colour(face, 57, 66);
	double left = bare(face, below, patch(26, 44, 50, 62), false);
	double right = bare(face, below, patch(61, 44, 85, 62), false);
	double mouth = bare(face, above, patch(38, 84, 74, 108), true);

	value[QUALITY_EYES_VISIBLE] = ramp(std::min(left, right), 0.05, 0.25);
	value[QUALITY_MOUTH_VISIBLE] = ramp(mouth, 0, 0.5);
}

uint8_t turned(float degrees)
{
	double c = std::max(0.0, std::cos(static_cast<double>(degrees) * CV_PI / 180));

	return static_cast<uint8_t>(std::lround(QUALITY_MAX * c * c));
}

/* Whether the points can be those of a face: they come from a network. */
bool plausible(const canvas &picture, const face_found &face, const geometry_head &head)
{
	auto width = static_cast<float>(picture.cols), height = static_cast<float>(picture.rows);

	return head.scale * GEOMETRY_EYES_MM >= 4 && face.eye_distance >= 2 &&
	       std::all_of(face.landmarks, face.landmarks + 5, [&](const face_point &p) {
		       return p.x > -width && p.x < 2 * width && p.y > -height && p.y < 2 * height;
	       });
}

void judge_place(const canvas &picture, const geometry_head &head, uint8_t *value)
{
	double x = static_cast<double>(head.eyes.x), y = static_cast<double>(head.eyes.y);
	double half = head.scale * GEOMETRY_WIDTH_MM / 2;
	double share = head.scale * GEOMETRY_LENGTH_MM / picture.rows;
	double across = std::abs(x / picture.cols - 0.5), down = y / picture.rows;

	value[QUALITY_HEAD_SIZE] = share < 0.75 ? ramp(share, 0, 0.6) : ramp(share, 1.5, 0.9);
	value[QUALITY_HEAD_POSITION] = std::min(
		ramp(across, 0.5, 0.05), down < 0.4 ? ramp(down, 0, 0.3) : ramp(down, 1, 0.5));
	value[QUALITY_MARGIN_LEFT] = ramp(x / half, 0.4, 1);
	value[QUALITY_MARGIN_RIGHT] = ramp((picture.cols - x) / half, 0.4, 1);
	value[QUALITY_MARGIN_ABOVE] = ramp(y / (head.scale * GEOMETRY_LENGTH_MM / 2), 0.2, 1);
	value[QUALITY_MARGIN_BELOW] =
		ramp((picture.rows - y) / (head.scale * GEOMETRY_CHIN_MM), 0.6, 1);
}

/* The brightest twentieth of both eyes: their whites, which are alike whatever the skin. */
double eye_whites(const portrait &face)
{
	const cv::Rect box = cv::boundingRect(face.eyes);

	return box.empty() ? 0 : histogram(face.grey(box), face.eyes(box)).quantile(0.95);
}

/*
 * How bright light skin would be in this picture. Dark skin says little about the light, so the
 * brightest of three witnesses counts: the skin, the whites of the eyes, and the surroundings,
 * taken for white. These add a third at most, so that a face against the light stays dark.
 */
double exposure(double skin, double eyes, double surroundings)
{
	const double face = std::max(skin, eyes);

	return std::clamp(SKIN_OVER_WHITE * surroundings, face, face * 4 / 3);
}

void judge_light(const portrait &face, double eyes, double surroundings, uint8_t *value)
{
	const histogram light(face.grey(around_skin()), face.skin(around_skin()));
	const double skin = light.quantile(0.95), level = exposure(skin, eyes, surroundings);
	/* In the same light, darker skin has fewer levels and less colour, by this factor. */
	const double darker = level / skin;

	value[QUALITY_SHARPNESS] = ramp(sharpness(face), 0.1, 0.6);
	value[QUALITY_UNDER_EXPOSURE] = ramp(level, 30, 130);
	value[QUALITY_OVER_EXPOSURE] = ramp(light.at_least(250), 0.5, 0.005);
	value[QUALITY_DYNAMIC_RANGE] = ramp(light.entropy() + std::log2(darker), 3.5, 7);
	value[QUALITY_ILLUMINATION_UNIFORMITY] = ramp(evenness(face), 0.2, 0.8);
	value[QUALITY_NATURAL_COLOUR] = ramp(warmth(face) * darker, 1, 8);
}
} // namespace

void judge_face(const canvas &picture, double step, const face_found &face,
		const face_point *points, unsigned wanted, struct quality &quality,
		struct face_pose &pose)
{
	uint8_t *value = quality.value;
	geometry_head head;
	double by[2][3];

	std::fill_n(value, QUALITY_COMPONENTS, static_cast<uint8_t>(QUALITY_UNKNOWN));
	geometry_find_head(face.landmarks, &head);
	if (!plausible(picture, face, head) || align_find_transform(face.landmarks, by))
		return;

	const cv::Matx23d aligned(&by[0][0]);
	const portrait shown = take_portrait(picture, face, aligned);
	const background behind = background_measure(picture, head, wanted & FACE_BACKGROUND);

	geometry_find_pose(face.landmarks, &pose);
	value[QUALITY_INTER_EYE_DISTANCE] = ramp(static_cast<double>(face.eye_distance), 0, 90);
	value[QUALITY_POSE_YAW] = turned(pose.yaw);
	value[QUALITY_POSE_ROLL] = turned(pose.roll);
	judge_place(picture, head, value);
	judge_light(shown, eye_whites(shown), behind.brightest, value);
	judge_cover(picture, face, value);
	if (points)
		value[QUALITY_MOUTH_CLOSED] =
			ramp(geometry_mouth_opening(points, &head), 0.3, 0.05);
	if (behind.clutter >= 0)
		value[QUALITY_BACKGROUND_UNIFORMITY] = ramp(behind.clutter, 16, 1.5);
	if (step > 0)
		value[QUALITY_COMPRESSION] = ramp(std::log2(step), 8, 3.5);
	value[QUALITY_OVERALL] = quality_overall(&quality);
}
