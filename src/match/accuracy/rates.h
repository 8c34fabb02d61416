/*
 * Error rates in operation: counts that add up over time and over daemons, and the rates and
 * intervals that follow from them (docs/accuracy.md#monthly-report).
 *
 * Two counts are kept of every verification: where the score with the claimed subject lies, and
 * where those with strangers lie, on a scale of target rates. No list of people is needed to know
 * how far a rate can be trusted: everybody belongs to one of RATES_GROUPS random groups, with all
 * that they do. How much the groups differ shows how much a rate depends on single people (the
 * method of random groups: Wolter, Introduction to Variance Estimation, 2007, chapter 2).
 *
 * Thread: any, each cell one at a time.
 * Errors: BM_EPROTO for bytes that are not packed counts.
 */
#ifndef MATCH_ACCURACY_RATES_H
#define MATCH_ACCURACY_RATES_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "accuracy.h"
#include "base/bytes.h"
#include "biomatch/error.h"

#define RATES_GROUPS 64
/* Target rates: 1, 0.5 and 0.2 times each power of ten from 1e-1 to 1e-6. */
#define RATES_POINTS 18
/* In place of a point: as the service decided. */
#define RATES_AS_DECIDED RATES_POINTS

enum rates_kind {
	RATES_GENUINE,    /* claims, by the person who makes them */
	RATES_STRANGERS,  /* comparisons with other people, by the person who is compared */
	RATES_REFERENCES, /* the same ones, by the person of the reference */
	RATES_KINDS
};

/* What became of verifications, and what officers found about those that were referred. */
enum rates_total {
	RATES_MATCH,
	RATES_NO_MATCH,
	RATES_UNCERTAIN,
	RATES_NOT_ACQUIRED, /* referred, as there was no usable face */
	RATES_NO_REFERENCE, /* referred, as there was nothing to compare with */
	RATES_SAME,
	RATES_DIFFERENT, /* no longer among the genuine claims */
	RATES_UNDECIDED,
	RATES_TOTALS
};

/* Counts can be below zero until they are added to those that they correct. */
struct rates_cell {
	struct {
		int32_t places[RATES_POINTS + 1]; /* by how many of the targets are reached */
		int32_t accepted;                 /* as the service decides */
	} groups[RATES_KINDS][RATES_GROUPS];
	int32_t totals[RATES_TOTALS];
	double allowed; /* false matches with strangers, by the purposes' target rates */
};

double rates_target(size_t point);
/* The first point that is as strict as a rate; the last one for a smaller rate. */
size_t rates_point(double rate);

/* Counts one comparison, n times; place is the number of targets that it reaches. */
void rates_count(struct rates_cell *cell, enum rates_kind kind, uint64_t person, size_t place,
		 bool accepted, int32_t n);
void rates_add(struct rates_cell *to, const struct rates_cell *from);
void rates_negate(struct rates_cell *cell);

/* The counts of a cell packed, without what is allowed. One of a busy month has some 4 KB. */
#define RATES_COUNTS     (offsetof(struct rates_cell, allowed) / sizeof(int32_t))
#define RATES_PACKED_MAX (RATES_COUNTS * 5)
size_t rates_pack(const struct rates_cell *cell, uint8_t out[RATES_PACKED_MAX]);
/* Sets the counts alone. */
int rates_unpack(struct bytes packed, struct rates_cell *out) BM_MUST_CHECK;

struct rates_figure {
	double trials, errors;
	double people; /* as many as would say so much if all had come equally often */
	struct accuracy_rate rate;
};
/* The false non-match rate at a point, and the false match rate against strangers. */
void rates_fnmr(const struct rates_cell *cell, size_t point, struct rates_figure *out);
void rates_fmr(const struct rates_cell *cell, size_t point, struct rates_figure *out);
/* The same if a person meets the same strangers at each visit, `visits` times on average. */
void rates_fmr_repeated(const struct rates_cell *cell, size_t point, double visits,
			struct rates_figure *out);

#endif
