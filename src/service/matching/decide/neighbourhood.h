/*
 * Neighbourhoods: the samples of people that correct scores (match/neighbours). Every decision asks
 * them for a deduction, which a score has to make up for like the margin of a poor picture.
 *
 * A neighbourhood does not change once it is shared. Its last user wipes it.
 */
#ifndef SERVICE_DECIDE_NEIGHBOURHOOD_H
#define SERVICE_DECIDE_NEIGHBOURHOOD_H

#include "match.h"
#include "match/neighbours/neighbours.h"

struct neighbourhood {
	atomic_uint refs;
	char id[STRICTNESS_SAMPLE_LEN];
	struct neighbours sample;
	struct neighbours_scale scale; /* to the pack's */
};

/* An empty one with room for so many templates of a pack; NULL when memory is out. */
struct neighbourhood *neighbourhood_new(const struct pack *pack, size_t room);
/* One that is not shared yet; NULL when memory is out. */
struct neighbourhood *neighbourhood_copy(const struct neighbourhood *from);
void neighbourhood_unref(struct neighbourhood *one);

/* The neighbourhoods of one comparison or search. With several, the largest deduction counts. */
struct neighbourhoods {
	const struct pack *pack;
	struct neighbourhood *of[STRICTNESS_SAMPLES];
	size_t n;
};

/*
 * Finds those of a gallery, or with NULL those of a reference that was brought, and names them in
 * how. There are none if the purpose has `neighbours: off`, or with too few people.
 */
void neighbourhoods_open(struct neighbourhoods *out, const struct terms *terms, const char *gallery,
			 struct strictness *how);
/* Those of a call's first gallery, or of its purpose, for comparisons among its own pictures. */
void neighbourhoods_open_call(struct neighbourhoods *out, const struct service_call *call);
void neighbourhoods_close(struct neighbourhoods *all);
/* For strictness/populations.c: takes a reference. If all is full, the largest ones stay. */
void neighbourhoods_add(struct neighbourhoods *all, struct neighbourhood *one);

/* What comes off the pack's score of two faces; 0 or more. */
float neighbourhoods_deduct(const struct neighbourhoods *all, float score,
			    const struct neighbours_face *probe,
			    const struct neighbours_face *reference);

/* A probe that has met the references of a gallery in a transaction. */
struct neighbourhoods_probe {
	struct gallery_store *store;
	struct db_txn *txn;
	const struct gallery_info *gallery;
	const float *template;
	const char *subject; /* whose it is; NULL if that is not known */
	int64_t now_ms;      /* at which the references were in use */
};

/* The same for the reference in a row. */
int neighbourhoods_deduct_row(const struct neighbourhoods *all,
			      const struct neighbourhoods_probe *probe, uint64_t row, float score,
			      float *out) BM_MUST_CHECK;

#endif
