/*
 * A verification as the error rates of its month have it: where its scores lie among the target
 * rates, with the claimed subject and with strangers.
 */
#ifndef SERVICE_RATES_RATE_SAMPLE_H
#define SERVICE_RATES_RATE_SAMPLE_H

#include "match/accuracy/rates.h"
#include "service/matching/decide/claim.h"
#include "store/gallery/gallery.h"

/* Strangers that a probe is compared with. */
#define RATE_SAMPLE_STRANGERS 8
/* "2026-11" */
#define RATE_SAMPLE_MONTH_LEN 7

struct rate_sample_place {
	uint64_t person; /* a number for whoever's reference it is, or who claims to be it */
	uint8_t place;   /* how many of the target rates are reached */
	bool accepted;   /* by the rate that the purpose has */
};

/* Age group, sex and issuing state, which callers state; then the age of the reference. */
#define RATE_SAMPLE_STATED        3
#define RATE_SAMPLE_GROUPS        4
#define RATE_SAMPLE_REFERENCE_AGE "reference age"

/* A group of the claimed subject, and what came of strangers of the same group. */
struct rate_sample_group {
	const char *attribute; /* NULL for none */
	char group[16];
	struct rate_sample_place strangers[RATE_SAMPLE_STRANGERS];
	size_t n_strangers;
};

struct rate_sample {
	char month[RATE_SAMPLE_MONTH_LEN + 1]; /* "" for a call that does not count */
	enum rates_total total;
	bool is_compared;
	struct rate_sample_place claim, strangers[RATE_SAMPLE_STRANGERS];
	size_t n_strangers;
	struct rate_sample_group groups[RATE_SAMPLE_GROUPS];
	uint32_t set; /* of templates, in which the claimed subject has this row */
	uint64_t row;
	double allowed;        /* false matches with them, by the purpose's target rate */
	unsigned met, matched; /* of them, by the threshold that the claim had */
};

/* The month of a time, UTC. */
void rate_sample_month(int64_t ms, char out[RATE_SAMPLE_MONTH_LEN + 1]);
/* Records a decided claim. It counts for the current month, unless the sample names a month. */
void rate_sample_take(const struct claim *claim, struct rate_sample *trial);
/*
 * If the claim was compared, compares its probe with strangers, too. Their rows may have to be read
 * from disk. A comparison that fails is not counted.
 */
void rate_sample_meet(struct gallery_snapshot *snapshot, const struct claim *claim,
		      struct rate_sample *trial);
/* Corrects and places the scores with strangers, RATE_SAMPLE_STRANGERS at most; returns how many.
 */
size_t rate_sample_strangers(struct gallery_snapshot *snapshot, const struct claim *claim,
			     struct gallery_stranger *met, size_t n,
			     struct rate_sample_place out[RATE_SAMPLE_STRANGERS]);

#endif
