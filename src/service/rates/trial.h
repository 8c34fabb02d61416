/*
 * A verification as the error rates of its month have it: where its scores lie among the target
 * rates, with the claimed subject and with strangers.
 */
#ifndef SERVICE_RATES_TRIAL_H
#define SERVICE_RATES_TRIAL_H

#include "match/accuracy/rates.h"
#include "service/decide/match.h"
#include "service/decide/probe.h"
#include "store/gallery/gallery.h"

/* Strangers that a probe is compared with. */
#define TRIAL_STRANGERS 8
/* "2026-11" */
#define TRIAL_MONTH_LEN 7

/* A probe as a model has it. */
struct trial_probe {
	const struct pack *pack;
	const float *embedding;
	float recognisability;
	unsigned attempts; /* its frames */
	double target_fmr; /* of the purpose */
};

struct trial_place {
	uint64_t person; /* a number for whoever's reference it is, or who claims to be it */
	uint8_t place;   /* how many of the target rates are reached */
	bool accepted;   /* by the rate that the purpose has */
};

/* Age group, sex and issuing state. */
#define TRIAL_GROUPS 3

/* A group of the claimed subject, and what came of strangers of the same group. */
struct trial_group {
	const char *attribute; /* NULL for none */
	char group[16];
	struct trial_place strangers[TRIAL_STRANGERS];
	size_t n_strangers;
};

struct trial {
	char month[TRIAL_MONTH_LEN + 1]; /* "" for a call that does not count */
	enum rates_total total;
	bool is_compared;
	struct trial_place claim, strangers[TRIAL_STRANGERS];
	size_t n_strangers;
	struct trial_group groups[TRIAL_GROUPS];
	uint32_t set; /* of templates, in which the claimed subject has this row */
	uint64_t row;
	double allowed; /* false matches with them, by the purpose's target rate */
};

/* The month of a time, UTC. */
void trial_month(int64_t ms, char out[TRIAL_MONTH_LEN + 1]);
/* Notes the score with the claimed subject, who has so many references; now, unless in a month. */
void trial_claim(const struct keys *keys, const char *subject, const struct trial_probe *probe,
		 const struct gallery_candidate *best, uint64_t references, struct trial *trial);
/* Places the scores with strangers, TRIAL_STRANGERS at most; returns how many. */
size_t trial_strangers(const struct trial_probe *probe, const struct gallery_stranger *met,
		       size_t n, struct trial_place out[TRIAL_STRANGERS]);
/* Notes the decision; finding is why it was referred. */
void trial_decide(struct trial *trial, Biomatch__V1__Decision decision, int finding);

#endif
