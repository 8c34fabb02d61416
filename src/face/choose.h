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
 * 0 where the first face of the report can be used, else BM_E* of what speaks against it. Where
 * the picture has to be of one person alone, any further face that could be used does.
 */
int choose_check(const struct face_report *report, bool alone);

#ifdef __cplusplus
}
#endif

#endif
