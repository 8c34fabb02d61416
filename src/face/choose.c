#include "choose.h"

#include <math.h>

#include "align.h"

/* How quickly a face counts for less toward the edge, in halves of the picture's longer side. */
#define REACH 0.7
/* A face of twice the weight is the main one. This leaves room for another detector's boxes. */
#define OUTWEIGHS 1.5

struct choose_area choose_find_area(const struct face_report *report, struct face_region region)
{
	const float width = (float)report->width, height = (float)report->height;

	if (region.right <= region.left)
		return (struct choose_area){0, 0, width, height, true};
	return (struct choose_area){region.left * width, region.top * height,
				    (region.right - region.left) * width,
				    (region.bottom - region.top) * height, false};
}

double choose_weigh(const struct choose_area *area, const struct face_found *face)
{
	const float x = face->x - area->x + (face->width - area->width) / 2;
	const float y = face->y - area->y + (face->height - area->height) / 2;
	const double reach = REACH * (double)fmaxf(area->width, area->height) / 2;

	if (!area->is_whole && (fabsf(x) > area->width / 2 || fabsf(y) > area->height / 2))
		return 0;
	return (double)(face->width * face->height) *
	       exp(-(double)(x * x + y * y) / (2 * reach * reach));
}

bool choose_is_rival(const struct face_report *report, const struct choose_area *area,
		     const struct face_found *face, unsigned wanted)
{
	const struct choose_area whole = choose_find_area(report, (struct face_region){0});
	const struct face_found *first = &report->faces[0];

	if (wanted & FACE_ALONE && face->eye_distance >= FACE_MIN_EYES &&
	    align_is_inside(face->landmarks, whole.width, whole.height))
		return true;
	if (wanted & FACE_STORED &&
	    choose_weigh(&whole, face) >= OUTWEIGHS * choose_weigh(&whole, first))
		return true;
	return choose_weigh(area, face) >= CHOOSE_RIVAL * choose_weigh(area, first);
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
