/*
 * A lane: the state of one Walk stream, and what its calls know of it. Each frame is a call, and so
 * is each search of a passage. They pass the stages, queues and policy like any other.
 */
#ifndef SERVICE_WALK_LANE_H
#define SERVICE_WALK_LANE_H

#include "passages.h"
#include "service/core/timers.h"

#define WALK_CAMERA_MAX 32
/* Of one frame, and of those that are unanswered. */
#define WALK_FRAME_BYTES  ((size_t)2 << 20)
#define WALK_WINDOW       16
#define WALK_WINDOW_BYTES ((size_t)4000000)

struct lane {
	struct timer timer; /* first; holds the stream while it is set */
	struct service_call *stream;
	uint64_t taken; /* frames; the transport's thread */

	pthread_mutex_t lock; /* what follows; all zeros is a lock that is open */
	bool timer_is_set;
	bool stopped;    /* no more frames will come */
	unsigned frames; /* unanswered */
	size_t bytes;    /* of them */
	char cameras[WALK_MAX_CAMERAS][WALK_CAMERA_MAX + 1];
	size_t n_cameras;
	struct passages passages;
};

/* The context of such a call's sink. It holds the stream. */
struct errand {
	struct errand *next;
	struct lane *lane;
	struct service_call *call;
	/* Of a frame. */
	uint64_t number;
	size_t bytes;
	/* Of a search. Until that has ended, the passage stays, with its number and its terms. */
	struct passage *passage;
	bool is_last;
	bool is_put_off;                    /* see passage_put_off_search */
	struct passage_evidence evidence[]; /* one, as it was when the search began */
};

static inline struct errand *errand_of(const struct service_call *call)
{
	return call->client.sink.ctx;
}

/* frame.c: its response is a WalkFrame. */
extern const struct rpc walk_frame_rpc;
/* Checks what both kinds of calls have in their WalkRequest, and asks policy. */
int walk_allow(struct service_call *call, struct search *search) BM_MUST_CHECK;
/* NULL when memory is out. */
Biomatch__V1__Box *walk_box(struct service_call *call, const struct face_found *face);

/* passage_search.c: its response is a Passage, without a decision if another search is to follow.
 */
extern const struct rpc walk_search_rpc;

#endif
