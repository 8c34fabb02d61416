/*
 * Templates of a second model, made while the first one decides: from kept pictures, from new
 * enrolments and from successful verifications. Verifications are also compared under both, which
 * shows how the second one would do. Nobody waits for any of it.
 */
#ifndef SERVICE_MODELS_STAGING_H
#define SERVICE_MODELS_STAGING_H

#include "service/matching/decide/probe.h"
#include "service/matching/rates/rate_sample.h"

struct staging;

/* *out is NULL where no second pack is configured, or it is in use. */
int staging_open(struct service *service, struct staging **out) BM_MUST_CHECK;
/* Starts no further write, and waits for those under way, so that a standby still gets them. */
void staging_drain(struct service *service);
/* Ends what is under way. The writer must be running, and no call may be left. */
void staging_close(struct staging *staging);
/* Notes whether a model is staged. */
void staging_tick(struct staging *staging);
/* The job that goes through the kept pictures. */
extern const struct job staging_walk_job;

/* Once StageModel is on disk: whoever is enrolled before the next tick gets both templates, too. */
void staging_begin(struct service_call *call);
/* Once a call is on disk, the second model gets a copy of its picture; under load it may not. */
void staging_offer_claim(struct service_call *call, struct gallery_snapshot *snapshot,
			 const struct claim *claim);
void staging_offer_reference(struct service_call *call, const struct probe *probe);
/* A picture that still waits for the second model follows its encounter. */
void staging_follow(struct service_call *call, const struct gallery_change *change);

/*
 * Gives an encounter that this transaction has made its template of the second model, where the
 * call has one: while that model decides, no reference shall miss it.
 */
int staging_put(struct service_call *call, struct db_txn *txn, const struct gallery_change *made,
		const char *encounter, const struct probe *probe) BM_MUST_CHECK;

/* How both models did on the same verifications, by endpoint class, since the daemon started. */
struct staging_trial {
	char class[64];
	uint64_t both, only_serving, only_staged, neither; /* that they match */
	/* Comparisons with other people, and those that match at the same target. */
	uint64_t strangers_serving, false_serving, strangers_staged, false_staged;
};
#define STAGING_CLASSES 16
/* Returns how many there are; staging may be NULL. */
size_t staging_trials(struct staging *staging, struct staging_trial out[STAGING_CLASSES]);
/*
 * The same verifications at any target rate: the false non-match rates of the first model and of
 * the second, impostors included. staging may be NULL.
 */
void staging_forecast(struct staging *staging, double target_fmr, struct rates_figure out[2]);

#endif
