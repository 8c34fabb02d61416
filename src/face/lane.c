#include "lane.h"

#include <math.h>

/* A gate opens only for the widest face. One with this share of its width may be as near. */
#define LANE_RIVAL 0.9f
/* A face has jumped if its intersection over union with its place is less than this. */
#define LANE_OVERLAP 0.4f
/* From one frame to the next, the width of a face changes by less than this factor. */
#define LANE_GROWTH 1.25f
/* The eyes are about a third of a box's longer side apart, and never more than this share. */
#define LANE_WIDEST_EYES 0.5f

bool face_lane_has(const struct face_lane *lane, const struct face_box *face)
{
	const struct face_box *zone = &lane->zone;
	const float x = face->x + face->width / 2, y = face->y + face->height / 2;

	return face->width >= lane->min_width &&
	       (zone->width <= 0 || (x >= zone->x && x <= zone->x + zone->width && y >= zone->y &&
				     y <= zone->y + zone->height));
}

bool face_lane_is_tiny(const struct face_box *face)
{
	return LANE_WIDEST_EYES * fmaxf(face->width, face->height) < FACE_MIN_EYES;
}

static bool face_lane_is_small_step(const struct face_box *from, const struct face_box *to)
{
	return face_box_overlap(from, to) >= LANE_OVERLAP &&
	       to->width < LANE_GROWTH * from->width && from->width < LANE_GROWTH * to->width;
}

/* A gate may ignore faces outside the zone, and may compare heights or areas instead of widths. */
static bool face_lane_is_behind(const struct face_lane *lane, const struct face_box *faces,
				size_t n, const struct face_box *face)
{
	for (const struct face_box *other = faces; other < faces + n; other++) {
		if (face_lane_has(lane, other) && face->width < LANE_RIVAL * other->width &&
		    face->height < other->height)
			return true;
	}
	return false;
}

const struct face_place *face_lane_follow(const struct face_lane *lane, const struct face_box *face)
{
	const struct face_place *found = NULL;

	for (size_t i = 0; i < lane->n_places; i++) {
		if (face_box_overlap(&lane->places[i].box, face) <= 0)
			continue;
		if (found)
			return NULL;
		found = &lane->places[i];
	}
	return found && face_lane_is_small_step(&found->box, face) ? found : NULL;
}

uint32_t face_lane_find_place(const struct face_lane *lane, const struct face_box *faces, size_t n,
			      size_t at)
{
	const struct face_box *face = &faces[at];
	const struct face_place *place = face_lane_follow(lane, face);

	if (!place || !place->is_settled || !face_lane_is_behind(lane, faces, n, face))
		return 0;
	for (const struct face_box *other = faces; other < faces + n; other++) {
		if (other != face &&
		    (face_box_overlap(other, face) > 0 || face_box_overlap(other, &place->box) > 0))
			return 0;
	}
	return (uint32_t)(place - lane->places) + 1;
}
