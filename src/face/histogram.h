/* How bright the pixels of a part of a grey picture are. */
#ifndef FACE_HISTOGRAM_H
#define FACE_HISTOGRAM_H

#include <cmath>
#include <opencv2/core.hpp>

/* Shares by brightness of the pixels that a mask selects. It must select some. */
struct histogram {
	double share[256] = {};

	histogram(const cv::Mat &picture, const cv::Mat &mask)
	{
		int counts[256] = {};

		for (int y = 0; y < picture.rows; y++) {
			const uint8_t *grey = picture.ptr(y), *selected = mask.ptr(y);

			for (int x = 0; x < picture.cols; x++) {
				if (selected[x])
					counts[grey[x]]++;
			}
		}
		const double n = std::max(1, cv::countNonZero(mask));
		for (int i = 0; i < 256; i++)
			share[i] = counts[i] / n;
	}
	/* The brightness that this share of the pixels stays below. */
	double quantile(double below) const
	{
		double sum = 0;

		for (int i = 0; i < 256; i++) {
			if (sum + share[i] > below)
				return i + (below - sum) / share[i];
			sum += share[i];
		}
		return 256;
	}
	double at_least(int brightness) const
	{
		double sum = 0;

		for (int i = brightness; i < 256; i++)
			sum += share[i];
		return sum;
	}
	/* Bits. */
	double entropy() const
	{
		double sum = 0;

		for (double p : share)
			sum -= p > 0 ? p * std::log2(p) : 0;
		return sum;
	}
};

#endif
