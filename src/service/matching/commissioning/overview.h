/*
 * The endpoints that learn a threshold, with their thresholds, proposals and faults. They are those
 * of the estate. Without an estate, they are those that have called or are in the store.
 *
 * Thread: any but the writer's.  Errors: those of items.h.  Owns: nothing; all is in the arena.
 */
#ifndef SERVICE_COMMISSIONING_OVERVIEW_H
#define SERVICE_COMMISSIONING_OVERVIEW_H

#include "scores.h"
#include "thresholds.h"

/* An endpoint's own median is used from this many people on. */
#define OVERVIEW_SOME_PEOPLE 10

struct overview_endpoint {
	Biomatch__V1__CameraGroup row;
	bool has_item;   /* it has its own item, so no group's threshold applies */
	bool is_damaged; /* that item cannot be read */
	bool refers_many;
	unsigned captures;          /* that this node has lately judged */
	float odds[SCORE_RING_LEN]; /* row.people of them */
};

struct overview {
	struct thresholds from;
	const char *only;                    /* the first parts of the wanted names; "" for all */
	struct overview_endpoint *endpoints; /* ordered by name */
	size_t n;
};

/* Sets `endpoints` and `n`. */
int overview_load(struct overview *overview) BM_MUST_CHECK;
bool overview_wants(const struct overview *overview, const char *name);
/* Makes the threshold of n scores, which it sorts. *out is NULL if they are too few for any. */
int overview_learn(const struct overview *overview, float *odds, size_t n, double target,
		   Biomatch__V1__LearntThreshold **out) BM_MUST_CHECK;
/* The same with the people of all wanted endpoints that have these cameras. */
int overview_learn_together(const struct overview *overview, const char *cameras, double target,
			    Biomatch__V1__LearntThreshold **out) BM_MUST_CHECK;

#endif
