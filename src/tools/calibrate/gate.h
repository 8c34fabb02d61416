/* What the parts of `biomatch calibrate --gate` share: the pictures, and what is learnt from them.
 */
#ifndef TOOLS_CALIBRATE_GATE_H
#define TOOLS_CALIBRATE_GATE_H

#include "calibrate.h"

#define GATE_MAX_FAMILIES 64

struct gate_name {
	char name[GATE_NAME];
};

/* Pictures with faults, and where each came from. */
struct gate {
	const struct pack *pack;
	struct pictures clean, faulty; /* the clean pictures and their looks are borrowed */
	struct looks clean_looks, faulty_looks;
	const struct picture **by_tail; /* the clean pictures, sorted by PERSON/FILE */
	size_t *source; /* of each faulty picture the clean one; SIZE_MAX where that has no face */
	uint32_t *fault, *family;
	struct gate_name faults[4 * GATE_MAX_FAMILIES], families[GATE_MAX_FAMILIES];
	size_t n_faults, n_families, dim; /* dim: features and a constant */
	double *mean, *deviation;         /* of the features */
	double *squares, *sums; /* of all families and then of each: the normal equations */
	float *directions;      /* unit vectors */
	size_t n_directions;
	float threshold;
	struct gate_total total;
};

/* People by halves: each second one is measured, not learnt from. */
static inline bool gate_is_learnt(uint32_t person)
{
	return person % 2 == 0;
}

/* Sums up the pictures, once for all gates that are learnt from them. */
int gate_prepare(struct gate *gate) BM_MUST_CHECK;
/*
 * Gives the pack the gate of all families but one, SIZE_MAX for all, and measures every picture
 * anew with it. weights is room for dim, and belongs to the pack's gate then.
 */
int gate_learn(struct gate *gate, size_t without, float *weights, struct pack *pack) BM_MUST_CHECK;
/* Prints what each fault costs under the pack's gate; with replace, the pack gets a new one. */
int gate_report(struct gate *gate, float *weights, struct pack *pack, bool replace) BM_MUST_CHECK;
void gate_add_to_total(struct gate_total *total, const char *fault, uint64_t matches,
		       uint64_t pairs);

#endif
