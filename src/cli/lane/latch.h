/*
 * Whom a door opens for, by the answers of one stream. It is the rule for a gate in
 * docs/integrate.md#walk-through.
 *
 * Thread: one at a time. Zero the struct for each stream.
 */
#ifndef CLI_LANE_LATCH_H
#define CLI_LANE_LATCH_H

#include <stdbool.h>

#include "biomatch/v1/lane_service.pb-c.h"

/* The limits of the service. */
#define LATCH_PASSAGES    256
#define LATCH_SUBJECT_MAX 128

struct latch_passage {
	uint64_t number;
	int64_t seen_ns;
	char subject[LATCH_SUBJECT_MAX + 1]; /* "" unless the passage may go on */
	bool has_opened;                     /* for this passage, or for one that it replaces */
};

struct latch {
	struct latch_passage passages[LATCH_PASSAGES];
	uint64_t nearest;    /* the passage at the door; 0 for nobody, or for a doubt */
	int64_t captured_ns; /* of the latest frame */
};

/* Returns the widest face that has a passage, or NULL. */
const Biomatch__V1__Sighting *latch_find_nearest(const Biomatch__V1__WalkFrame *frame);
void latch_see(struct latch *latch, const Biomatch__V1__WalkFrame *frame, int64_t captured_ns);
void latch_hear(struct latch *latch, const Biomatch__V1__Passage *answer);
/* Returns the passage to open for if the latest frame is fresh, or NULL. Set its has_opened. */
struct latch_passage *latch_due(struct latch *latch);

#endif
