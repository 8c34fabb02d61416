#include "ofiq.h"

#include <assert.h>
#include <math.h>

/* height (base + sign / (1 + exp((middle - x) / width))): data/ofiq_config.jaxn of OFIQ. */
struct curve {
	double height, base, sign, middle, width;
};

static const struct curve curves[OFIQ_COMPONENTS] = {
	[OFIQ_NATURAL_COLOUR] = {200, 1, -1, 0, 10},
	[OFIQ_MOUTH_CLOSED] = {100, 1, -1, 0.2, 0.06},
	[OFIQ_INTER_EYE_DISTANCE] = {100, 0, 1, 70, 20},
	[OFIQ_HEAD_SIZE] = {200, 1, -1, 0, 0.05},
	[OFIQ_CROP_LEFT] = {100, 0, 1, 0.9, 0.1},
	[OFIQ_CROP_RIGHT] = {100, 0, 1, 0.9, 0.1},
	[OFIQ_MARGIN_ABOVE] = {100, 0, 1, 1.4, 0.1},
	[OFIQ_MARGIN_BELOW] = {100, 0, 1, 1.8, 0.1},
};

static double logistic(double x, double middle, double width)
{
	return 1 / (1 + exp((middle - x) / width));
}

static double follow_curve(const struct curve *c, double x)
{
	return c->height * (c->base + c->sign * logistic(x, c->middle, c->width));
}

static double map_native(enum ofiq_component component, double x)
{
	double upright;

	switch (component) {
	case OFIQ_ILLUMINATION_UNIFORMITY:
		return 100 * pow(x, 0.3);
	case OFIQ_LUMINANCE_MEAN:
		return 100 * logistic(x, 0.2, 0.05) * (1 - logistic(x, 0.8, 0.05));
	case OFIQ_LUMINANCE_VARIANCE:
		return 100 * sin(60 * x / (60 * x + 1) * M_PI);
	case OFIQ_DYNAMIC_RANGE:
		return 12.5 * x;
	case OFIQ_SINGLE_FACE:
		return 100 * (1 - x);
	case OFIQ_HEAD_SIZE:
		return follow_curve(&curves[component], fabs(x - 0.45));
	case OFIQ_POSE_YAW:
	case OFIQ_POSE_ROLL:
		upright = fmax(0, cos(x * M_PI / 180));
		return 100 * upright * upright;
	default:
		assert(curves[component].height > 0);
		return follow_curve(&curves[component], x);
	}
}

const char *ofiq_name(enum ofiq_component component)
{
	static const char *const names[OFIQ_COMPONENTS] = {
#define OFIQ_NAME(symbol, name) name,
		OFIQ_COMPONENTS_LIST(OFIQ_NAME)
#undef OFIQ_NAME
	};

	assert(component < OFIQ_COMPONENTS);
	return names[component];
}

int ofiq_value(enum ofiq_component component, double native)
{
	assert(component < OFIQ_COMPONENTS);
	if (isnan(native))
		return OFIQ_NOT_ASSESSED;
	return (int)lround(fmin(fmax(map_native(component, native), 0), 100));
}
