/*
 * Explains each visit without an opening once: when the person has left, or has waited too long.
 * A visit is a passage with those that replace it, a face that stays too small for a passage, or a
 * movement without a face. Nothing here decides whether the door opens.
 *
 * Thread: one at a time.
 */
#ifndef CLI_LANE_VISITS_H
#define CLI_LANE_VISITS_H

#include "doorway.h"
#include "latch.h"
#include "refusal.h"

struct visit {
	uint64_t passage;          /* 0 if it has none */
	int64_t first_ns, last_ns; /* 0 if the entry is free */
	bool is_answered, may_go_on;
	bool is_settled; /* it has opened the door, or has had its line */
	char why[REFUSAL_MAX];
};

/* The caller sets the first three fields, and zeroes the rest. */
struct visits {
	const struct doorway *doorway;
	void (*report)(void *ctx, const struct visit *visit);
	void *ctx;
	struct visit passages[LATCH_PASSAGES], small, movement;
	float small_width;
	int64_t frame_ns;    /* when the latest frame was answered */
	int64_t followed_ns; /* the same for the latest one with a passage */
};

void visits_see(struct visits *v, const Biomatch__V1__WalkFrame *frame, bool is_moving,
		int64_t now_ns);
void visits_hear(struct visits *v, const Biomatch__V1__Passage *answer, int64_t now_ns);
/* Notes why the door has not opened for the nearest face. why is NULL if it has opened. */
void visits_note(struct visits *v, uint64_t passage, const char *why);
/* Reports the visits that are due. */
void visits_check(struct visits *v, int64_t now_ns);
/* Reports and forgets all visits, at the end of a stream. */
void visits_end(struct visits *v);

#endif
