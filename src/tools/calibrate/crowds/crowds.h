/*
 * What comes off the scores of people whom a network leaves little room (pack.h, struct
 * pack_crowd). wide.c learns crowds that large groups share, narrow.c one for a single group.
 */
#ifndef TOOLS_CALIBRATE_CROWDS_CROWDS_H
#define TOOLS_CALIBRATE_CROWDS_CROWDS_H

#include "tools/calibrate/calibrate.h"

/* The rate at which margins are measured; fewer people do not show it. */
#define CROWDS_FMR 1e-3
/* Times that rate which a group may reach. Stricter rates exceed their targets by more. */
#define CROWDS_EXCESS 1.75
/* People of one group who are compared with each other, at most. */
#define CROWDS_MAX_MEMBERS 2000

/* Somebody who is learnt from, by one picture. */
struct crowds_person {
	const float *template;
	const float *mate; /* of a second picture; NULL for none */
	uint32_t label;
	float recognisability;
	struct pack_shares shares; /* in the crowds so far */
};

struct crowds {
	struct pack pack; /* a copy, with the crowds so far */
	const struct groups *groups;
	const char *source;
	struct crowds_person *people;
	size_t n;
	float threshold; /* of CROWDS_FMR */
	float *axes;     /* of the pack; room for PACK_MAX_AXES */
	float weights[2 * PACK_MAX_AXES + PACK_MAX_CROWDS];
};

/* Everybody who is not left out, with the first two pictures that would do as references. */
int crowds_gather(struct crowds *c, const struct pictures *pictures,
		  const struct looks *looks) BM_MUST_CHECK;
/* Works out everybody's shares, which crowds_score needs after crowds were appended. */
void crowds_place(struct crowds *c);
/* Those in a group, or those who are only in others: at most so many, evenly from all. */
size_t crowds_choose(const struct crowds *c, const struct group *group, bool inside, size_t most,
		     uint32_t *out);
/* Of two people, by the crowds so far, as if both pictures were good. */
float crowds_score(const struct crowds *c, size_t a, size_t b);
/* Copies a crowd with its unit axes. Complains where a pack has no room for it. */
int crowds_append(struct crowds *c, struct pack_crowd crowd, const float *axes) BM_MUST_CHECK;
/* The same for one that was just learnt. */
int crowds_add(struct crowds *c, float margin, const float *weights, const float *axes,
	       size_t n_axes) BM_MUST_CHECK;

/* Sets held for each group that needs nothing more. */
int wide_learn(struct crowds *c, bool *held) BM_MUST_CHECK;
int narrow_learn(struct crowds *c, const struct group *group) BM_MUST_CHECK;

#endif
