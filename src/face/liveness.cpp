#include "liveness.h"

#include <algorithm>
#include <cmath>
#include <stdexcept>

#include "crop.h"

namespace
{
/*
 * The box grown about its middle, less where the picture is too small for it, and
 * moved into the picture: the model was taught with nothing painted in.
 */
cv::Rect2d find_surroundings(const cv::Mat &picture, const face_found &face, double margin)
{
	double width = static_cast<double>(face.width), height = static_cast<double>(face.height);
	double scale = std::min({margin, picture.cols / width, picture.rows / height});
	double x = static_cast<double>(face.x) + width * (1 - scale) / 2;
	double y = static_cast<double>(face.y) + height * (1 - scale) / 2;

	return {std::clamp(x, 0.0, std::max(0.0, picture.cols - width * scale)),
		std::clamp(y, 0.0, std::max(0.0, picture.rows - height * scale)), width * scale,
		height * scale};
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

double ask_network(struct network *network, const struct pack_liveness &how, const cv::Mat &picture,
		   const face_found &face)
{
	const cv::Size size(static_cast<int>(how.model.width), static_cast<int>(how.model.height));
	const cv::Rect2d area = find_surroundings(picture, face, static_cast<double>(how.margin));
	const double sx = size.width / area.width, sy = size.height / area.height;
	/* Pixel centres stay pixel centres. */
	const cv::Matx23d by(sx, 0, (0.5 - area.x) * sx - 0.5, 0, sy, (0.5 - area.y) * sy - 0.5);
	const cv::Mat part = crop_part(picture, by, size, cv::BORDER_REPLICATE);

	return find_log_odds(feed(network, how.model, part, {nullptr})[0], how.live);
}
} // namespace

float liveness_room(const cv::Mat &picture, const face_found &face)
{
	return std::min(static_cast<float>(picture.cols) / std::max(face.width, 1.0f),
			static_cast<float>(picture.rows) / std::max(face.height, 1.0f));
}

float liveness_measure(struct network *const *networks, const struct pack &pack,
		       const cv::Mat &picture, const face_found &face)
{
	double sum = 0;

	for (size_t i = 0; i < pack.n_liveness; i++)
		sum += ask_network(networks[i], pack.liveness[i], picture, face);
	return static_cast<float>(1 / (1 + std::exp(-sum / static_cast<double>(pack.n_liveness))));
}
