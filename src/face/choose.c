#include "choose.h"

#include <math.h>

#include "align.h"

/* How quickly a face counts for less toward the edge, in halves of the picture's longer side. */
#define REACH 0.7
/* A second face that counts for this share of the first may be the one that is meant. */
#define RIVAL 0.5

static double weight(const struct face_found *face, float width, float height)
{
	double half = (double)fmaxf(width, height) / 2;
	double x = (double)(face->x + (face->width - width) / 2) / half;
	double y = (double)(face->y + (face->height - height) / 2) / half;

	return (double)(face->width * face->height) * exp(-(x * x + y * y) / (2 * REACH * REACH));
}

void choose_main_face(struct face_found *faces, size_t n, float width, float height)
{
	size_t main = 0;
	struct face_found found;

	for (size_t i = 1; i < n; i++) {
		if (weight(&faces[i], width, height) > weight(&faces[main], width, height))
			main = i;
	}
	if (!main)
		return;
	found = faces[main];
	for (size_t i = main; i > 0; i--)
		faces[i] = faces[i - 1];
	faces[0] = found;
}

bool choose_is_rival(const struct face_report *report, const struct face_found *face, bool alone)
{
	float width = (float)report->width, height = (float)report->height;

	if (alone && face->eye_distance >= FACE_MIN_EYES &&
	    align_is_inside(face->landmarks, width, height))
		return true;
	return weight(face, width, height) >= RIVAL * weight(&report->faces[0], width, height);
}

/*
 * Whether the detector's box ends where the picture does. By itself that is no fault: a
 * face may just fit.
 */
static bool reaches_edge(const struct face_report *report, const struct face_found *face)
{
	const float near = 0.1f;

	return face->x < near * face->width || face->y < near * face->height ||
	       face->x + (1 + near) * face->width > (float)report->width ||
	       face->y + (1 + near) * face->height > (float)report->height;
}

int choose_check(const struct face_report *report, bool has_rival)
{
	const struct face_found *face = &report->faces[0];

	if (!report->n_faces)
		return BM_ENOFACE;
	if (has_rival)
		return BM_EMANYFACES;
	if ((double)report->doubt > ALIGN_MAX_DOUBT && reaches_edge(report, face))
		return BM_EFACECUT;
	if (!align_is_whole(face->landmarks, (float)report->width, (float)report->height))
		return BM_EFACECUT;
	return face->eye_distance < FACE_MIN_EYES ? BM_EFACESMALL : 0;
}
