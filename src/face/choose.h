/* Whose face: which of several in a picture is meant, and what speaks against using it. */
#ifndef FACE_CHOOSE_H
#define FACE_CHOOSE_H

#include <stdbool.h>

#include "face.h"

/* A second face that counts for this share of the first may be the one that is meant. */
#define CHOOSE_RIVAL 0.5

#ifdef __cplusplus
extern "C" {
#endif

/* The part of a picture in which the main face is chosen, in pixels of the file. */
struct choose_area {
	float x, y, width, height;
	bool is_whole; /* of the picture: a face that is half outside belongs to it, too */
};

struct choose_area choose_find_area(const struct face_report *report, struct face_region region);

/*
 * The main face is the one with the largest weight: its size, counted for less the further it is
 * from the middle of the area. Returns 0 for a face outside the area.
 */
double choose_weigh(const struct choose_area *area, const struct face_found *face);

/* Whether a further face of the report may be the one that is meant. wanted has the FACE_* rules.
 */
bool choose_is_rival(const struct face_report *report, const struct choose_area *area,
		     const struct face_found *face, unsigned wanted);
/* 0 where the first face of the report can be used, else BM_E* of what speaks against it. */
int choose_check(const struct face_report *report, bool has_rival);

#ifdef __cplusplus
}
#endif

#endif
