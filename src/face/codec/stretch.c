#include <math.h>

#include "decoders.h"
#include "face/face.h"

/* Of a pixel's sides. Below the first, it counts as square; above the second, a field is wrong. */
#define STRETCH_MIN_RATIO 1.02
#define STRETCH_MAX_RATIO 4.5

/* One pixel of a row or column of n, whose pixels are step bytes apart, by linear interpolation. */
static void stretch_sample(const uint8_t *line, size_t step, uint32_t n, double at, uint8_t out[3])
{
	const double inside = at < 0 ? 0 : at > n - 1 ? n - 1 : at;
	const uint32_t before = (uint32_t)inside, after = before + 1 < n ? before + 1 : before;
	const unsigned share = (unsigned)(256 * (inside - before));

	for (size_t c = 0; c < 3; c++)
		out[c] = (uint8_t)((line[before * step + c] * (256 - share) +
				    line[after * step + c] * share + 128) /
				   256);
}

static int stretch_side(struct picture *picture, bool vertical, double factor)
{
	const uint32_t n = vertical ? picture->height : picture->width;
	const uint64_t longer = (uint64_t)llround(n * factor);
	const size_t row = (size_t)3 * picture->width;
	struct picture to = {0};
	int error = picture_init(&to, vertical ? picture->width : longer,
				 vertical ? longer : picture->height);

	if (error)
		return error;
	for (size_t y = 0; y < to.height; y++) {
		for (size_t x = 0; x < to.width; x++)
			stretch_sample(picture->pixels + (vertical ? 3 * x : row * y),
				       vertical ? row : 3, n,
				       ((double)(vertical ? y : x) + 0.5) / factor - 0.5,
				       to.pixels + 3 * (y * to.width + x));
	}
	if (picture->full_width) {
		to.full_width = vertical ? picture->full_width : to.width << picture->halvings;
		to.full_height = vertical ? to.height << picture->halvings : picture->full_height;
	}
	to.halvings = picture->halvings;
	to.jpeg_step = picture->jpeg_step;
	picture_deinit(picture);
	*picture = to;
	return 0;
}

static double stretch_ratio(double aspect)
{
	return aspect > 1 || aspect <= 0 ? aspect : 1 / aspect;
}

bool picture_is_stretched(double aspect)
{
	return stretch_ratio(aspect) > STRETCH_MIN_RATIO &&
	       stretch_ratio(aspect) < STRETCH_MAX_RATIO;
}

int picture_make_square(struct picture *picture, double aspect)
{
	const bool vertical = aspect > 1;
	const double ratio = stretch_ratio(aspect);
	const double pixels = (picture->width + 1.0) * (picture->height + 1.0) * ratio;
	const uint64_t most = FACE_MAX_JPEG_PIXELS >> 2 * picture->halvings;

	if (!picture_is_stretched(aspect))
		return 0;
	/* A picture that would become too large is shrunk in the other direction. */
	if (pixels > FACE_MAX_PIXELS || pixels > (double)most)
		return stretch_side(picture, !vertical, 1 / ratio);
	return stretch_side(picture, vertical, ratio);
}
