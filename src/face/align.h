/*
 * Alignment: the similarity transform that lays five landmarks on those of the
 * 112x112 ArcFace template.
 */
#ifndef FACE_ALIGN_H
#define FACE_ALIGN_H

#include <stdbool.h>

#include "face.h"

#define ALIGN_SIDE 112
/* Two looks at the landmarks of an upright, whole face disagree by less. */
#define ALIGN_MAX_DOUBT 3.5

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The least-squares rotation, scale and shift (Umeyama 1991, without mirroring)
 * from picture to template: x' = m[0][0] x + m[0][1] y + m[0][2], and y' likewise with m[1].
 * BM_EINVAL when the points coincide.
 */
int align_find_transform(const struct face_point from[5], double m[2][3]) BM_MUST_CHECK;
/* The same for other points than those of the template. */
int align_fit(const struct face_point from[5], const struct face_point to[5],
	      double m[2][3]) BM_MUST_CHECK;

/*
 * How far two looks at the points of one face are apart, in pixels of the template, where
 * the eyes are 35 apart: the root of the mean square. HUGE_VAL where b says nothing.
 */
double align_compare_points(const struct face_point a[5], const struct face_point b[5]);

/*
 * Whether a picture of this size shows the face from temple to temple, and from above the
 * brows to the chin. This goes by the place of the eyes alone, since points that are outside
 * are guessed into the picture.
 */
bool align_is_whole(const struct face_point landmarks[5], float width, float height);
/* Whether it also shows what is around the face: all but a tenth of the template at each side. */
bool align_is_inside(const struct face_point landmarks[5], float width, float height);

#ifdef __cplusplus
}
#endif

#endif
