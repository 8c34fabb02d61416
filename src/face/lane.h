/*
 * Chooses the faces of a lane's frame that need the networks. The daemon says where the camera's
 * last frame had faces, and which of them have no open question. A face stays unread only if it
 * clearly continues such a place, and is clearly not the nearest. The worker learns no template.
 *
 * Thread: any. Errors: none. The structs are flat, since they cross the process boundary.
 */
#ifndef FACE_LANE_H
#define FACE_LANE_H

#include <math.h>
#include <stdbool.h>

#include "face.h"

#ifdef __cplusplus
extern "C" {
#endif

/* A rectangle, in pixels of the picture after EXIF orientation. */
struct face_box {
	float x, y, width, height;
};

struct face_place {
	struct face_box box;
	uint32_t is_settled; /* not 0 if the person there has no open question */
};

/* With all zeros, every face that is large enough is read. */
struct face_lane {
	struct face_box zone;   /* holds the middles of the lane's faces; a width of 0 means all */
	float min_width;        /* a narrower face is outside the zone, too */
	uint32_t wanted_of_one; /* FACE_* flags that are added if the zone has only one face */
	uint32_t wanted_of_new; /* FACE_* flags that are added for a face that continues no place */
	float least_liveness; /* a face with a lower score gets its quality, which may excuse it */
	uint32_t n_places;
	struct face_place places[FACE_MAX_EACH];
};

static inline struct face_box face_box_of(const struct face_found *face)
{
	const struct face_box box = {face->x, face->y, face->width, face->height};

	return box;
}

/* Returns the intersection over union: 1 for the same box, and 0 for two that do not touch. */
static inline float face_box_overlap(const struct face_box *a, const struct face_box *b)
{
	const float width = fminf(a->x + a->width, b->x + b->width) - fmaxf(a->x, b->x);
	const float height = fminf(a->y + a->height, b->y + b->height) - fmaxf(a->y, b->y);
	const float both = width * height;

	return width > 0 && height > 0 ? both / (a->width * a->height + b->width * b->height - both)
				       : 0;
}

/* Returns whether a face is in the lane's zone. */
bool face_lane_has(const struct face_lane *lane, const struct face_box *face);
/* Returns whether the eyes in this box must be closer than FACE_MIN_EYES. */
bool face_lane_is_tiny(const struct face_box *face);
/* Returns the place that a face clearly continues, or NULL if the face may be a newcomer's. */
const struct face_place *face_lane_follow(const struct face_lane *lane,
					  const struct face_box *face);
/*
 * Returns the number, from 1, of the settled place that faces[at] continues. Returns 0 if there is
 * any doubt, so that the face has to be read.
 */
uint32_t face_lane_find_place(const struct face_lane *lane, const struct face_box *faces, size_t n,
			      size_t at);

#ifdef __cplusplus
}
#endif

#endif
