/*
 * Lengths are in pixels of the ArcFace template (align.h), where the eyes are 35 apart.
 *
 * A detector misses faces that are small, turned away or half hidden. So everything outside an oval
 * around the head is blurred, whatever it shows. Other heads that are found are also painted over,
 * up to the outline of the main face.
 */
#include "portrait.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>

#include "align.h"
#include "detect.h"

namespace
{
/* A rectangle on the template, and its pixels for each of the template's. */
struct window {
	double left, top, width, height, zoom;
};

struct oval {
	double x, y, half_width, half_height;
};

constexpr window PORTRAIT = {-16, -46, 144, 192, 2.5};
/* This window shows the whole of a face that reaches into the portrait. */
constexpr window SURROUNDINGS = {-104, -70, 320, 240, 1};
/* An average head with ears and hair, and its face from cheek to cheek. */
constexpr oval HEAD = {56, 50, 60, 86}, FACE = {56, 56, 43, 68};
/* The share of an oval's radius over which it fades out. */
constexpr double FADE = 0.08;
/* The blur leaves one colour for a square of this side. */
constexpr double BLUR = 16;
/* A bystander needs only this share of the confidence that the pack asks of a face. */
constexpr float SUSPICION = 0.5f;
/* Curls of hair can look like a face below this height, so such a face needs a larger share. */
constexpr float SMALL = 30, SMALL_SUSPICION = 0.65f;
constexpr uint8_t GREY = 128;
/* If pixels are reduced by this factor or more, a bilinear filter keeps the detail that can show.
 */
constexpr double REDUCED = 0.75;

/* `by` maps the file's pixels to the window's. The smallest view with enough pixels is read. */
cv::Mat portrait_cut(const std::vector<view> &sizes, const cv::Matx23d &by, const window &part,
		     int filter, int border = cv::BORDER_CONSTANT)
{
	const cv::Matx23d to = (by - cv::Matx23d(0, 0, part.left, 0, 0, part.top)) * part.zoom;
	const double zoom = std::hypot(to(0, 0), to(1, 0));
	const view *from = &sizes[0];

	for (const view &smaller : sizes) {
		if (smaller.scale * zoom <= 1)
			from = &smaller;
	}
	const double scale = from->scale, shift = (scale - 1) / 2;
	/* Below a half, crop_part_on shrinks the pixels first, and then no longer reduces them. */
	if (scale * zoom >= 0.5 && scale * zoom <= REDUCED)
		filter = cv::INTER_LINEAR;
	return crop_part_on(from->picture,
			    to * cv::Matx33d(scale, 0, shift, 0, scale, shift, 0, 0, 1),
			    {cvRound(part.width * part.zoom), cvRound(part.height * part.zoom)},
			    filter, border, cv::Scalar::all(GREY));
}

/* Returns the head around a detector's box, which may be lying on its side. */
oval portrait_find_head(const face_found &face, const cv::Matx23d &by)
{
	const cv::Rect2d box = cv::Rect2f(face.x, face.y, face.width, face.height);
	const cv::Vec2d middle = by * cv::Vec3d(box.x + box.width / 2, box.y + box.height / 2, 1);
	const double length = std::max(box.width, box.height) * std::hypot(by(0, 0), by(1, 0));

	return {middle[0], middle[1], 0.75 * length, 0.9 * length};
}

/* Returns 0 in the middle of an oval, and 1 on its outline. */
double portrait_radius(const oval &of, double x, double y)
{
	const double across = (x - of.x) / of.half_width, down = (y - of.y) / of.half_height;

	return std::sqrt(across * across + down * down);
}

/* Returns 1 inside an oval, and 0 from a little outside it. */
double portrait_cover(const oval &of, double x, double y)
{
	return std::clamp(1 + (1 - portrait_radius(of, x, y)) / FADE, 0.0, 1.0);
}

/* Returns the known heads, and those that a closer and more suspicious look finds. */
std::vector<oval> portrait_find_heads(struct face_engine *engine, const std::vector<view> &sizes,
				      const cv::Matx23d &by, const std::vector<face_found> &known)
{
	const cv::Matx23d back(1, 0, SURROUNDINGS.left, 0, 1, SURROUNDINGS.top);
	struct pack suspicious = *engine->pack;
	std::vector<oval> heads;

	suspicious.detector_confidence *= SUSPICION;
	const std::vector<face_found> near =
		detect_faces(engine->detector, suspicious,
			     portrait_cut(sizes, by, SURROUNDINGS, cv::INTER_LINEAR));
	heads.reserve(known.size() + near.size());
	for (const face_found &face : known)
		heads.push_back(portrait_find_head(face, by));
	for (const face_found &face : near) {
		if (face.height >= SMALL ||
		    face.confidence >= SMALL_SUSPICION * engine->pack->detector_confidence)
			heads.push_back(portrait_find_head(face, back));
	}
	return heads;
}

/* Whether a head reaches into the portrait, and is not the main one. */
bool portrait_is_bystander(const oval &head, const oval &face)
{
	const cv::Rect2d box(head.x - head.half_width, head.y - head.half_height,
			     2 * head.half_width, 2 * head.half_height);
	const cv::Rect2d shown(PORTRAIT.left, PORTRAIT.top, PORTRAIT.width, PORTRAIT.height);

	return !(box & shown).empty() && portrait_radius(face, head.x, head.y) > 0.7;
}

/* Returns the columns of a row of the portrait that are within a radius of an oval's middle. */
cv::Range portrait_chord(const oval &of, double radius, int row)
{
	const double down = (PORTRAIT.top + row / PORTRAIT.zoom - of.y) / of.half_height;
	const double half = of.half_width * std::sqrt(std::max(0.0, radius * radius - down * down));
	auto column = [](double x) {
		return cvCeil(std::clamp(x - PORTRAIT.left, 0.0, PORTRAIT.width) * PORTRAIT.zoom);
	};

	return {column(of.x - half), column(of.x + half)};
}

/* Mixes other pixels into a part of a row, by the share that a function returns for each place. */
template <typename function>
void portrait_mix(cv::Mat &portrait, const cv::Mat &other, int y, cv::Range columns, function share)
{
	uint8_t *to = portrait.ptr(y);
	const uint8_t *from = other.ptr(y);

	for (int x = columns.start; x < columns.end; x++) {
		const int part = cvRound(256 * share(PORTRAIT.left + x / PORTRAIT.zoom,
						     PORTRAIT.top + y / PORTRAIT.zoom));

		for (int i = 3 * x; i < 3 * x + 3; i++)
			to[i] = static_cast<uint8_t>((to[i] * (256 - part) + from[i] * part + 128) /
						     256);
	}
}

void portrait_paint_over(cv::Mat &portrait, const oval &bystander, const oval &face)
{
	const cv::Mat grey(portrait.size(), CV_8UC3, cv::Scalar::all(GREY));
	auto share = [&](double x, double y) {
		return portrait_cover(bystander, x, y) * (1 - portrait_cover(face, x, y));
	};

	for (int y = 0; y < portrait.rows; y++)
		portrait_mix(portrait, grey, y, portrait_chord(bystander, 1 + FADE, y), share);
}

/* Pixels are mixed only where the oval fades out. */
void portrait_blur_around(cv::Mat &portrait, const oval &head)
{
	auto share = [&](double x, double y) { return 1 - portrait_cover(head, x, y); };
	cv::Mat coarse, blurred;

	crop_shrink(portrait, coarse,
		    {cvRound(PORTRAIT.width / BLUR), cvRound(PORTRAIT.height / BLUR)});
	cv::resize(coarse, blurred, portrait.size(), 0, 0, cv::INTER_LINEAR);
	for (int y = 0; y < portrait.rows; y++) {
		const cv::Range sharp = portrait_chord(head, 1, y),
				fading = portrait_chord(head, 1 + FADE, y);
		const auto *from = blurred.ptr<cv::Vec3b>(y);
		auto *to = portrait.ptr<cv::Vec3b>(y);

		std::copy(from, from + fading.start, to);
		portrait_mix(portrait, blurred, y, {fading.start, sharp.start}, share);
		portrait_mix(portrait, blurred, y, {sharp.end, fading.end}, share);
		std::copy(from + fading.end, from + portrait.cols, to + fading.end);
	}
}
} // namespace

cv::Mat portrait_draw(struct face_engine *engine, const std::vector<view> &sizes,
		      const std::vector<face_found> &faces)
{
	double transform[2][3];

	if (faces.empty() || align_find_transform(faces[0].landmarks, transform))
		return {};
	const cv::Matx23d by(&transform[0][0]);
	const std::vector<oval> heads = portrait_find_heads(engine, sizes, by, faces);
	cv::Mat portrait = portrait_cut(sizes, by, PORTRAIT, cv::INTER_CUBIC);
	oval head = HEAD, face = FACE;

	/* A head that is turned lies to one side of its landmarks, and so does its box. */
	head.x = face.x = std::clamp(heads[0].x, FACE.x - 15, FACE.x + 15);
	for (size_t i = 1; i < heads.size(); i++) {
		if (portrait_is_bystander(heads[i], face))
			portrait_paint_over(portrait, heads[i], face);
	}
	portrait_blur_around(portrait, head);
	return portrait;
}

cv::Mat portrait_draw_cut(const std::vector<view> &sizes, const face_cut &cut)
{
	const cv::Size2d size(FACE_CUT_ACROSS * cut.units, FACE_CUT_DOWN * cut.units);
	/* Both this middle and the window's are counted from pixel centres. */
	const cv::Point2f middle(cut.middle.x - 0.5f, cut.middle.y - 0.5f);
	const cv::Matx23d by =
		cv::getRotationMatrix2D_(middle, static_cast<double>(cut.tilt),
					 size.height / static_cast<double>(cut.height));
	const window part = {static_cast<double>(middle.x) - (size.width - 1) / 2,
			     static_cast<double>(middle.y) - (size.height - 1) / 2, size.width,
			     size.height, 1};

	/* The cut is inside the picture, but the filter reads past its outermost pixels. */
	return portrait_cut(sizes, by, part, cv::INTER_CUBIC, cv::BORDER_REPLICATE);
}
