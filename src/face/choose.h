/* Whose face: which of several in a picture is meant, and what speaks against using it. */
#ifndef FACE_CHOOSE_H
#define FACE_CHOOSE_H

#include <stdbool.h>

#include "face.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * Puts the main face first: the one with the largest area, counted for less the further it is
 * from the middle of the picture. The others stay in their order.
 */
void choose_main_face(struct face_found *faces, size_t n, float width, float height);

/*
 * Whether a further face may be the one that is meant. Where the picture has to be of one person
 * alone, that is any face that is large enough and clear of the edges.
 */
bool choose_is_rival(const struct face_report *report, const struct face_found *face, bool alone);
/* 0 where the first face of the report can be used, else BM_E* of what speaks against it. */
int choose_check(const struct face_report *report, bool has_rival);

#ifdef __cplusplus
}
#endif

#endif
