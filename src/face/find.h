/*
 * Finds the faces of a picture, chooses the main one and locates its points: upright, and in a view
 * with pixels enough. sizes are those of view_sizes. Every function throws.
 */
#ifndef FACE_FIND_H
#define FACE_FIND_H

#include <vector>

#include "engine.h"
#include "geometry.h"
#include "view.h"

/* What was found in a view of the picture. */
struct sight {
	view at;
	std::vector<face_found> faces;      /* the main face first */
	face_found first;                   /* the main face at first look */
	face_point points[GEOMETRY_POINTS]; /* of that, where the pack has them */
	double doubt; /* by which two looks at its landmarks disagree; HUGE_VAL without a face */
	bool may_be_filled = true; /* by a face that only find_large_face would find */
};

/* Fills in the report's faces. wanted has the FACE_* rules. */
sight find_faces(struct face_engine *engine, const std::vector<view> &sizes, unsigned wanted,
		 struct face_report *report);
/*
 * A detector misses a face that fills the picture, or draws its box badly. A face that it finds
 * with a border replaces what was found, if it is upright and whole beyond doubt. Returns whether
 * it did.
 */
bool find_large_face(struct face_engine *engine, const std::vector<view> &sizes, sight &found,
		     struct face_report *report);
/* Returns the boxes of the area's faces in the smallest view, the largest first. */
std::vector<face_found> find_each_face(struct face_engine *engine, const std::vector<view> &sizes);
/* Looks at one of these as if it were the only one, and fills in the report's face. */
sight find_points_of_one(struct face_engine *engine, const std::vector<view> &sizes,
			 const face_found &face, struct face_report *report);
/*
 * Looks at the main face by the detector's box, then by the points found there. The second look
 * is the steadier for upright, whole faces; the first depends less on what covers a face, so
 * quality is judged by it.
 */
void find_points_twice(struct face_engine *engine, sight &in);

#endif
