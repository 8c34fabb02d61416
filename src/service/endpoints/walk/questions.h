/*
 * In a lane, work follows the open questions. Before a frame is read, the worker learns which
 * places are settled, and face/lane.h leaves distant faces there unread. Like passages.h, this
 * knows no calls and no locks.
 */
#ifndef SERVICE_WALK_QUESTIONS_H
#define SERVICE_WALK_QUESTIONS_H

#include "face/lane.h"
#include "passages.h"

struct questions {
	struct face_lane lane;
	uint64_t passages[FACE_MAX_EACH]; /* the number of each place's passage */
};

/* Lists the places in the camera's latest frame. The new frame needs no faces yet. */
void questions_list(const struct passages *passages, const struct sightings *frame,
		    int64_t captured_ms, struct questions *out);
/*
 * Returns whether the unread faces have to be read after all. If a face matches a person who was
 * taken to be elsewhere, the two have changed places or look alike, and only both templates can
 * show which. An unread face's passage may also have ended meanwhile.
 */
bool questions_are_reopened(const struct passages *passages, const struct sightings *frame);

#endif
