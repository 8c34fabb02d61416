#include "standing.h"

#include <stdio.h>

#include "attempts.h"
#include "base/clock.h"
#include "base/log.h"
#include "history.h"
#include "policy/galleries.h"
#include "service/core/backlog.h"

struct suspicion {
	char gallery[GALLERY_NAME_MAX + 1], subject[GALLERY_SUBJECT_MAX + 1];
	Biomatch__V1__Reason reason;
	int64_t since_ms, until_ms;
};

int standing_open(struct service *service)
{
	service->suspicions = backlog_new(sizeof(struct suspicion));
	return service->suspicions ? 0 : BM_ENOMEM;
}

static bool standing_concerns(const void *ctx, const void *note)
{
	const struct referrals_walk *walk = ctx;
	const struct suspicion *suspicion = note;
	const struct policy *policy = walk->call->policy->policy;
	const char *own = policy_standing(policy, walk->gallery);

	return own && !strcmp(suspicion->subject, walk->subject) &&
	       !strcmp(policy_standing(policy, suspicion->gallery) ?: "", own) &&
	       suspicion->until_ms > clock_earliest_ms();
}

int standing_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject, int64_t after_ms)
{
	struct referrals_walk walk = referrals_of(call, txn, gallery, subject);

	if (backlog_has(call->service->suspicions, standing_concerns, &walk))
		return BM_EEARLIER;
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found =
			after_ms ? referrals_read(&walk) : NULL;

		if (!after_ms || (found && case_ms(found->since) > after_ms))
			return BM_EEARLIER;
	}
	return walk.error;
}

Biomatch__V1__Reason standing_suspicion(const struct service_call *call)
{
	if (!call->purpose || !call->purpose->cases.refer_ms || !attempts_sole_subject(call) ||
	    !policy_standing(call->policy->policy, call->request.galleries[0]))
		return BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->is_clear_attack)
			return BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK;
	}
	return attempts_use_last(call) ? BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED
				       : BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
}

/* Returns false if the call raises no suspicion. Otherwise the caller wipes *out. */
static bool standing_describe(const struct service_call *call, struct suspicion *out)
{
	out->reason = standing_suspicion(call);
	if (!out->reason)
		return false;
	snprintf(out->gallery, sizeof(out->gallery), "%s", call->request.galleries[0]);
	snprintf(out->subject, sizeof(out->subject), "%s", attempts_sole_subject(call) ?: "");
	out->since_ms = clock_wall_ms();
	out->until_ms = out->since_ms + (int64_t)call->purpose->cases.refer_ms;
	return true;
}

static int standing_store(const struct service *service, struct db_txn *txn,
			  const struct suspicion *suspicion, const char *case_id)
{
	Biomatch__V1__StandingReferral referral = BIOMATCH__V1__STANDING_REFERRAL__INIT;

	referral.gallery = (char *)(uintptr_t)suspicion->gallery;
	referral.subject_id = (char *)(uintptr_t)suspicion->subject;
	referral.case_id = (char *)(uintptr_t)case_id;
	referral.reason = suspicion->reason;
	return referrals_begin(service, txn, referral, suspicion->since_ms, suspicion->until_ms);
}

/* It replaces an earlier suspicion of the same case, so that repeated attacks do not pile up. */
int standing_suspect(struct service_call *call, struct db_txn *txn, const char *case_id)
{
	struct suspicion suspicion;
	struct referrals_walk walk;
	int error;

	if (!standing_describe(call, &suspicion))
		return 0;
	walk = referrals_of(call, txn, suspicion.gallery, suspicion.subject);
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (found && !found->finding && !strcmp(found->case_id, case_id) &&
		    case_ms(found->until) <= suspicion.until_ms)
			referrals_remove(&walk);
	}
	error = walk.error ?: standing_store(call->service, txn, &suspicion, case_id);
	bytes_wipe(&suspicion, sizeof(suspicion));
	return error;
}

int standing_clear(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject, int64_t until_ms)
{
	struct referrals_walk walk = referrals_of(call, txn, gallery, subject);

	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (found && !found->finding && case_ms(found->since) <= until_ms)
			referrals_remove(&walk);
	}
	return walk.error;
}

static bool standing_is_referred(struct service_call *call, const struct suspicion *suspicion)
{
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return false;
	error = standing_check(call, &txn, suspicion->gallery, suspicion->subject, 0);
	db_abort(&txn);
	return error == BM_EEARLIER;
}

/* A request that fails, as for a torn picture, says nothing against the person. */
void standing_remember(struct service_call *call, int error)
{
	struct suspicion suspicion = {0};

	if (call->job.repeated || !standing_describe(call, &suspicion))
		return;
	if ((!error || error == BM_EATTACK ||
	     suspicion.reason == BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK) &&
	    !standing_is_referred(call, &suspicion) &&
	    !backlog_add(call->service->suspicions, &suspicion))
		log_warning("referral_lost", "peer=%s", call->client.uri);
	bytes_wipe(&suspicion, sizeof(suspicion));
}

static uint64_t standing_count_notes(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return backlog_count(((struct service *)ctx)->suspicions);
}

/* The subject may have been erased meanwhile, and their id must not return. */
static int standing_store_note(struct service *service, struct db_txn *txn, const void *note)
{
	const struct suspicion *suspicion = note;
	bool is_enrolled;
	const int error = gallery_is_enrolled(service->options.store, txn, suspicion->gallery,
					      suspicion->subject, &is_enrolled);

	if (error || !is_enrolled)
		return error == BM_ENOGALLERY ? 0 : error;
	return standing_store(service, txn, suspicion, "");
}

static int standing_store_notes(struct job_step *step)
{
	return backlog_write(((struct service *)step->ctx)->suspicions, step, standing_store_note);
}

static void standing_notes_stored(void *ctx, int error)
{
	backlog_written(((struct service *)ctx)->suspicions, error);
}

const struct job suspicions_job = {
	.name = "suspicions",
	.place = JOB_SHARED,
	.backlog = standing_count_notes,
	.step = standing_store_notes,
	.done = standing_notes_stored,
};
