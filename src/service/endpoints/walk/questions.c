/* Which people in a camera's view have an open question, so that their faces have to be read. */
#include "questions.h"

#include <stdlib.h>

/* Every face is read again after this time, or this many frames if the camera's clock stands. */
#define QUESTIONS_REREAD_MS     1000
#define QUESTIONS_REREAD_FRAMES 30
/* After a longer time between two frames, anybody may be at a place. */
#define QUESTIONS_STEP_MS 500
/* A person is clearly live if the odds are this many times those of the threshold. */
#define QUESTIONS_LIVE_ODDS 7

/* A print that has passed narrowly is often caught by its later frames. */
static bool questions_doubt_liveness(const struct passage *passage)
{
	const struct liveness *all = &passage->evidence.liveness;

	return passage->terms.live_faces && all->frames && !all->by_camera &&
	       !passage->evidence.bar &&
	       all->score * (1 - all->threshold) <
		       QUESTIONS_LIVE_ODDS * all->threshold * (1 - all->score);
}

/* Returns whether further faces can change the answer only by being clearly better. */
static bool questions_is_answered(const struct passage *passage, const struct sightings *frame)
{
	return passage->state == PASSAGE_ANSWERED &&
	       passage_is_in_view(passage, frame->arrived_ns) &&
	       passage->terms.pack == frame->terms->pack && !passage->was_unjudged &&
	       passage->evidence.bar != BM_EOTHERFITS && !passage_is_outdated(passage, frame) &&
	       !questions_doubt_liveness(passage);
}

static bool questions_is_tracked(const struct track *track, int64_t captured_ms)
{
	return track->is_certain && track->unread < QUESTIONS_REREAD_FRAMES &&
	       llabs(captured_ms - track->read_ms) < QUESTIONS_REREAD_MS &&
	       llabs(captured_ms - track->place_ms) <= QUESTIONS_STEP_MS;
}

void questions_list(const struct passages *passages, const struct sightings *frame,
		    int64_t captured_ms, struct questions *out)
{
	const uint64_t latest = passages->last_frames[frame->camera];
	struct face_lane *lane = &out->lane;

	lane->n_places = 0;
	for (const struct passage *passage = passages->first;
	     latest && passage && lane->n_places < FACE_MAX_EACH; passage = passage->next) {
		const struct track *track = &passage->tracks[frame->camera];

		if (track->latest_frame != latest || passage->is_replaced)
			continue;
		out->passages[lane->n_places] = passage->number;
		lane->places[lane->n_places++] =
			(struct face_place){.box = track->place,
					    .is_settled = questions_is_answered(passage, frame) &&
							  questions_is_tracked(track, captured_ms)};
	}
}

bool questions_are_reopened(const struct passages *passages, const struct sightings *frame)
{
	for (const struct sighting *face = frame->faces; face < frame->faces + frame->n; face++) {
		const struct passage *passage = passages_find(passages, face->continues);

		if (face->continues &&
		    (!passage || !passage_is_in_view(passage, frame->arrived_ns) ||
		     passage_fits_another(passage, frame, face)))
			return true;
	}
	return false;
}
