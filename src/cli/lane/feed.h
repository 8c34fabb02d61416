/* Feeds cameras to Walk, one stream after another. Thread: the main one, once in a process. */
#ifndef CLI_LANE_FEED_H
#define CLI_LANE_FEED_H

#include "camera.h"

/* Gets the answers for a single camera. With a listener, passages are printed only for --json. */
struct feed_listener {
	/* The stream has broken. The next one numbers its passages from 1 again. */
	void (*on_break)(void *ctx);
	void (*on_frame)(void *ctx, const Biomatch__V1__WalkFrame *frame,
			 const struct camera_frame *sent);
	void (*on_passage)(void *ctx, const Biomatch__V1__Passage *passage);
	/* Runs several times a second, on a thread of its own. */
	void (*on_tick)(void *ctx);
	void *ctx;
};

/* Runs until the sources end or a signal comes. listener may be NULL. Returns an exit code. */
int feed_run(struct cli *cli, struct camera *cameras, size_t n,
	     const struct feed_listener *listener) BM_MUST_CHECK;

#endif
