#include "liveness.h"

#include <algorithm>
#include <cmath>
#include <opencv2/imgproc.hpp>
#include <stdexcept>
#include <vector>

#include "crop.h"
#include "padding.h"

namespace
{
/*
 * The light of each channel is estimated by this norm of its samples ("shades of grey", Finlayson
 * and Trezzi 2004), and is brought to this level.
 */
constexpr double LIGHT_NORM = 3, LIGHT_LEVEL = 150;
/* A sample from here on may be clipped, so its pixel has another tint than the others. */
constexpr int CLIPPED = 245;
/* Colour is measured at this size, at which the fringes of compression cancel out. */
constexpr int COLOUR_SIDE = 20;

cv::Rect2d find_box(const face_found &face, enum pack_cut cut)
{
	const cv::Rect2d box =
		cv::Rect2f(face.x, face.y, std::max(face.width, 1.0f), std::max(face.height, 1.0f));

	if (cut == PACK_CUT_BOX)
		return box;
	return {box.x + (box.width - box.height) / 2, box.y, box.height, box.height};
}

double find_room(const cv::Rect &scene, const cv::Rect2d &box)
{
	return std::min(scene.width / box.width, scene.height / box.height);
}

/*
 * The box grown about its middle, less where the scene is too small for it, and
 * moved into the scene: the model was taught with nothing painted in.
 */
cv::Rect2d find_surroundings(const cv::Rect &scene, const cv::Rect2d &box, double margin)
{
	const cv::Size2d size = box.size() * std::min(margin, find_room(scene, box));
	const double x = box.x + (box.width - size.width) / 2;
	const double y = box.y + (box.height - size.height) / 2;

	return {std::max<double>(std::min(x, scene.br().x - size.width), scene.x),
		std::max<double>(std::min(y, scene.br().y - size.height), scene.y), size.width,
		size.height};
}

cv::Mat cut_surroundings(const canvas &picture, const cv::Rect &scene, const cv::Rect2d &box,
			 const struct pack_liveness &how)
{
	const cv::Size size(static_cast<int>(how.model.width), static_cast<int>(how.model.height));
	const cv::Rect2d area = find_surroundings(scene, box, static_cast<double>(how.margin));
	const double sx = size.width / area.width, sy = size.height / area.height;
	/* Pixel centres stay pixel centres. */
	const cv::Matx23d by(sx, 0, (0.5 - area.x) * sx - 0.5, 0, sy, (0.5 - area.y) * sy - 0.5);

	return crop_wide(picture, scene, by, size);
}

/* Networks of one size get the same pixels if the picture has no room for either margin. */
bool cuts_alike(const struct pack_liveness &a, const struct pack_liveness &b, double room)
{
	return a.model.width == b.model.width && a.model.height == b.model.height &&
	       room <= static_cast<double>(std::min(a.margin, b.margin));
}

/* Cuts a part for each network, and returns the widest's index. It is first, so that it is decoded
 * once. */
size_t cut_all(const canvas &picture, const cv::Rect &scene, const cv::Rect2d &box,
	       const struct pack &pack, cv::Mat *parts)
{
	const struct pack_liveness *how = pack.liveness;
	size_t widest = 0;

	for (size_t i = 1; i < pack.n_liveness; i++) {
		if (how[i].margin > how[widest].margin)
			widest = i;
	}
	parts[widest] = cut_surroundings(picture, scene, box, how[widest]);
	for (size_t i = 0; i < pack.n_liveness; i++) {
		if (i != widest)
			parts[i] = cuts_alike(how[i], how[widest], find_room(scene, box))
					   ? parts[widest].clone()
					   : cut_surroundings(picture, scene, box, how[i]);
	}
	return widest;
}

/* Returns a table of each channel's samples times its gain. */
cv::Mat tabulate_gains(const cv::Scalar &gains)
{
	cv::Mat table(1, UINT8_MAX + 1, CV_8UC3);

	for (int i = 0; i < table.cols; i++)
		table.at<cv::Vec3b>(i) = cv::Vec3b::all(static_cast<uint8_t>(i));
	cv::multiply(table, gains, table);
	return table;
}

/* Returns the factor for each channel that makes the light white, and of the usual strength. */
cv::Scalar find_gains(const cv::Mat &part, cv::InputArray mask)
{
	cv::Mat powers;

	part.convertTo(powers, CV_32F);
	cv::pow(powers, LIGHT_NORM, powers);
	cv::Scalar gains = cv::mean(powers, mask);
	for (int i = 0; i < 3; i++)
		gains[i] = LIGHT_LEVEL / std::max(std::pow(gains[i], 1 / LIGHT_NORM), 1.0);
	return gains;
}

/* Returns the value that a tenth of the values reach, or 0 if there are none. */
double find_top_tenth(std::vector<double> &values)
{
	const auto at = values.begin() + static_cast<ptrdiff_t>(values.size() * 9 / 10);

	std::nth_element(values.begin(), at, values.end());
	return values.empty() ? 0 : *at;
}

/*
 * A tinted picture is grey once its light is made white. Returns how far from grey a tenth of the
 * pixels then are, in the cut that shows an area, or in the face's box if that has more colour.
 */
double measure_colour(const cv::Mat &cut, const cv::Rect2d &area, const cv::Rect2d &box)
{
	std::vector<double> all, face;
	cv::Mat part, unclipped;

	cv::inRange(cut, cv::Scalar::all(0), cv::Scalar::all(CLIPPED - 1), unclipped);
	cv::resize(cut, part, {COLOUR_SIDE, COLOUR_SIDE}, 0, 0, cv::INTER_AREA);
	cv::resize(unclipped, unclipped, part.size(), 0, 0, cv::INTER_AREA);
	unclipped = unclipped == UINT8_MAX;
	const cv::Scalar gains = find_gains(part, unclipped);
	for (int y = 0; y < part.rows; y++) {
		for (int x = 0; x < part.cols; x++) {
			const cv::Scalar pixel = gains.mul(cv::Scalar(part.at<cv::Vec3b>(y, x)));

			if (!unclipped.at<uint8_t>(y, x))
				continue;
			all.push_back(
				cv::norm(cv::Point2d(pixel[0] - pixel[1], pixel[2] - pixel[1])));
			if (box.contains({area.x + x * area.width / part.cols,
					  area.y + y * area.height / part.rows}))
				face.push_back(all.back());
		}
	}
	return std::max(find_top_tenth(all), find_top_tenth(face));
}

/* The log odds that softmax gives one output against all others. */
double find_log_odds(const network_output &logits, size_t live)
{
	double largest = -HUGE_VAL, sum = 0;

	if (logits.len < 2 || live >= logits.len)
		throw std::runtime_error(
			"a liveness network has too few outputs; check \"live\" in the manifest");
	for (size_t i = 0; i < logits.len; i++) {
		if (i != live)
			largest = std::max(largest, static_cast<double>(logits.data[i]));
	}
	for (size_t i = 0; i < logits.len; i++) {
		if (i != live)
			sum += std::exp(static_cast<double>(logits.data[i]) - largest);
	}
	return static_cast<double>(logits.data[live]) - largest - std::log(sum);
}
} // namespace

void liveness_measure(struct network *const *networks, const struct pack &pack, const view &at,
		      double jpeg_step, const face_found &face, struct face_report &report)
{
	const cv::Rect scene = padding_find_scene(at, jpeg_step);
	const cv::Rect2d box = find_box(face, pack.liveness_cut);
	cv::Mat parts[PACK_MAX_LIVENESS];
	const size_t widest = cut_all(at.picture, scene, box, pack, parts);
	double sum = 0;

	const cv::Mat gains = tabulate_gains(find_gains(parts[widest], cv::noArray()));
	const cv::Rect2d area =
		find_surroundings(scene, box, static_cast<double>(pack.liveness[widest].margin));
	report.colour = static_cast<float>(measure_colour(parts[widest], area, box));
	std::copy_n(pack.liveness_id, PACK_LIVENESS_ID_LEN, report.liveness_id);
	report.is_padded = scene != at.picture.bounds();
	report.room = static_cast<float>(find_room(scene, box));
	if (!networks)
		return;
	for (size_t i = 0; i < pack.n_liveness; i++) {
		const struct pack_liveness &how = pack.liveness[i];

		if (pack.liveness_light == PACK_LIGHT_BALANCED)
			cv::LUT(parts[i], gains, parts[i]);
		sum += find_log_odds(feed(networks[i], how.model, parts[i], {nullptr})[0],
				     how.live);
	}
	report.liveness =
		static_cast<float>(1 / (1 + std::exp(-sum / static_cast<double>(pack.n_liveness))));
}
