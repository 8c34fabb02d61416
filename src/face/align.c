#include "align.h"

#include <math.h>

/* Where ArcFace models are trained to find eyes, nose and mouth corners (insightface). */
static const struct face_point target[5] = {
	{38.2946f, 51.6963f}, {73.5318f, 51.5014f}, {56.0252f, 71.7366f},
	{41.5493f, 92.3655f}, {70.7299f, 92.2041f},
};

/* From the template's edge to the chin, to the forehead above the brows, and to a temple. */
#define CHIN     (ALIGN_SIDE * 0.1f)
#define FOREHEAD 30.0f
#define TEMPLE   26.0f

static void mean_of(const struct face_point p[5], double mean[2])
{
	mean[0] = mean[1] = 0;
	for (int i = 0; i < 5; i++) {
		mean[0] += (double)p[i].x / 5;
		mean[1] += (double)p[i].y / 5;
	}
}

/*
 * In the plane Umeyama's solution needs no decomposition: with centred points as
 * complex numbers p and t, the best factor is sum(conj(p) t) / sum(|p|^2).
 */
int align_fit(const struct face_point from[5], const struct face_point to[5], double m[2][3])
{
	double a[2], b[2], real = 0, imaginary = 0, norm = 0;

	mean_of(from, a);
	mean_of(to, b);
	for (int i = 0; i < 5; i++) {
		double px = (double)from[i].x - a[0], py = (double)from[i].y - a[1];
		double tx = (double)to[i].x - b[0], ty = (double)to[i].y - b[1];

		real += px * tx + py * ty;
		imaginary += px * ty - py * tx;
		norm += px * px + py * py;
	}
	if (!(norm > 1e-6))
		return BM_EINVAL;
	real /= norm;
	imaginary /= norm;
	m[0][0] = m[1][1] = real;
	m[0][1] = -imaginary;
	m[1][0] = imaginary;
	m[0][2] = b[0] - real * a[0] + imaginary * a[1];
	m[1][2] = b[1] - imaginary * a[0] - real * a[1];
	return 0;
}

int align_find_transform(const struct face_point from[5], double m[2][3])
{
	return align_fit(from, target, m);
}

double align_compare_points(const struct face_point a[5], const struct face_point b[5])
{
	double by[2][3], sum = 0;

	if (align_find_transform(b, by))
		return HUGE_VAL;
	for (int i = 0; i < 5; i++) {
		double x = (double)a[i].x - (double)b[i].x, y = (double)a[i].y - (double)b[i].y;

		sum += (x * x + y * y) / 5;
	}
	return sqrt(sum) * hypot(by[0][0], by[1][0]);
}

/* Whether the picture reaches this near to the template's sides, its top and its bottom. */
static bool align_reaches(const struct face_point landmarks[5], float width, float height,
			  float beside, float above, float below)
{
	const float half = ALIGN_SIDE / 2.0f;
	const struct face_point sides[4] = {{half, above},
					    {half, ALIGN_SIDE - below},
					    {beside, half},
					    {ALIGN_SIDE - beside, half}};
	const struct face_point *left = &landmarks[0], *right = &landmarks[1];
	/* The template's axes in the picture: its eyes are level, to a fifth of a pixel. */
	float apart = target[1].x - target[0].x;
	float x = (right->x - left->x) / apart, y = (right->y - left->y) / apart;

	for (int i = 0; i < 4; i++) {
		float across = sides[i].x - target[0].x, down = sides[i].y - target[0].y;
		float u = left->x + x * across - y * down, v = left->y + y * across + x * down;

		if (!(u >= 0 && v >= 0 && u < width && v < height))
			return false;
	}
	return true;
}

bool align_is_inside(const struct face_point landmarks[5], float width, float height)
{
	const float tenth = ALIGN_SIDE * 0.1f;

	return align_reaches(landmarks, width, height, tenth, tenth, tenth);
}

bool align_is_whole(const struct face_point landmarks[5], float width, float height)
{
	return align_reaches(landmarks, width, height, TEMPLE, FOREHEAD, CHIN);
}
