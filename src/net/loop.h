/*
 * A thread with an event loop. Other threads reach it through its inbox. Several times a second it
 * calls its owner to check time limits.
 *
 * Thread: loop_post and loop_late_ms from any, loop_open, _start, _join and _close from the
 * owner's, the rest on the loop's thread, or on the owner's after loop_join.
 */
#ifndef NET_LOOP_H
#define NET_LOOP_H

#include <event2/event.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

/* Room for several frames of the largest size a peer may ask for by default. */
#define LOOP_SCRATCH (64 * 1024)

struct loop;

/* Work for the loop's thread. Part of what it is about, so that it cannot fail for want of memory.
 */
struct loop_post {
	struct loop_post *next;
	void (*run)(struct loop_post *post); /* may free the post */
};

struct loop_options {
	char name[16]; /* the thread's */
	bool behind;   /* lets other threads go first; see priority.h */
	void *ctx;
	/* Both callbacks are NULL for a thread that only works through its inbox. */
	void (*sweep)(void *ctx, int64_t now_ns);
	/* After the inbox, and after loop_settle: what was gathered meanwhile is done. */
	void (*settle)(void *ctx);
};

int loop_open(const struct loop_options *options, struct loop **out) BM_MUST_CHECK;
int loop_start(struct loop *loop) BM_MUST_CHECK;
/* Ends the thread, if it was started. What is posted from here on waits for loop_do_inbox. */
void loop_join(struct loop *loop);
/* NULL for none. */
void loop_close(struct loop *loop);

void loop_post(struct loop *loop, struct loop_post *post);
/* By how much the thread is late; see pulse.h. */
uint32_t loop_late_ms(const struct loop *loop, int64_t now_ns);

struct event_base *loop_base(struct loop *loop);
/* Bytes between socket and HTTP/2, LOOP_SCRATCH of them, until the caller returns to the loop. */
uint8_t *loop_scratch(struct loop *loop);
/* Does what was posted; false when there was nothing. */
bool loop_do_inbox(struct loop *loop);
void loop_settle(struct loop *loop);
/*
 * True while this second's lines about misbehaving peers are not used up; *unlogged tells how many
 * were not written since the last one.
 */
bool loop_may_log(struct loop *loop, unsigned long *unlogged);

#endif
