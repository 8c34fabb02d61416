#include "standing.h"

#include <stdio.h>

#include "attempts.h"
#include "bars.h"
#include "base/clock.h"
#include "history.h"
#include "same_request.h"
#include "unshared.h"

int standing_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		   const char *subject, int64_t after_ms)
{
	struct referrals_walk walk = referrals_of(call, txn, gallery, subject);
	struct bars_elsewhere bars = {0};

	walk.error = unshared_check(call, txn, gallery, subject)
			     ?: bars_find_elsewhere(call, txn, gallery, subject, &bars);
	if (!walk.error && bars.last_ms > after_ms)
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
	if (!call->purpose || !call->purpose->cases.refer_ms || !attempts_sole_subject(call))
		return BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		if (probe->is_clear_attack)
			return BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK;
	}
	return attempts_use_last(call) ? BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED
				       : BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
}

/* It replaces an earlier suspicion of the same case, so that repeated attacks do not pile up. */
int standing_suspect(struct service_call *call, struct db_txn *txn, const char *case_id)
{
	Biomatch__V1__StandingReferral referral = BIOMATCH__V1__STANDING_REFERRAL__INIT;
	const int64_t now_ms = clock_wall_ms();
	struct referrals_walk walk;
	int64_t until_ms;

	referral.reason = standing_suspicion(call);
	if (!referral.reason || same_request_is_known(call))
		return 0;
	referral.gallery = (char *)(uintptr_t)call->request.galleries[0];
	referral.subject_id = (char *)(uintptr_t)attempts_sole_subject(call);
	referral.case_id = (char *)(uintptr_t)case_id;
	referral.endpoint = call->client.uri;
	until_ms = now_ms + (int64_t)call->purpose->cases.refer_ms;
	walk = referrals_of(call, txn, referral.gallery, referral.subject_id);
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (found && !found->finding && !strcmp(found->case_id, case_id) &&
		    unshared_is_from(found, call->client.uri) && case_ms(found->until) <= until_ms)
			referrals_remove(&walk);
	}
	return walk.error ?: referrals_begin(call->service, txn, referral, now_ms, until_ms);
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

/* A request that fails, as for a torn picture, says nothing against the person. */
static Biomatch__V1__Reason standing_reason_at_end(const struct service_call *call, int error)
{
	const Biomatch__V1__Reason reason = standing_suspicion(call);

	if (reason && same_request_is_known(call))
		return BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
	return !error || error == BM_EATTACK ||
			       reason == BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK
		       ? reason
		       : BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
}

/* Returns false if the gallery does not exist. */
static bool standing_describe(const struct service_call *call, struct db_txn *txn,
			      struct suspicion *out)
{
	snprintf(out->gallery, sizeof(out->gallery), "%s", call->request.galleries[0]);
	unshared_sum_endpoint(call->client.uri, out->endpoint_sum);
	out->since_ms = clock_wall_ms();
	out->until_ms = out->since_ms + (int64_t)call->purpose->cases.refer_ms;
	return !gallery_owner(call->service->options.store, txn, out->gallery,
			      attempts_sole_subject(call), out->owner);
}

/* Another endpoint's suspicion does not count, since it may be undone with its camera. */
static bool standing_is_referred(struct service_call *call, struct db_txn *txn)
{
	struct referrals_walk walk =
		referrals_of(call, txn, call->request.galleries[0], attempts_sole_subject(call));

	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (found && (found->finding || unshared_is_from(found, call->client.uri)))
			return true;
	}
	return false;
}

int standing_keep(struct service_call *call, struct db_txn *txn, int error)
{
	struct suspicion suspicion = {.reason = standing_reason_at_end(call, error)};
	/* An officer may have ended the referral that this store still has. */
	const bool is_outdated = call->contact.is_cut_off && !call->job.shared;

	if (suspicion.reason && (is_outdated || !standing_is_referred(call, txn)) &&
	    standing_describe(call, txn, &suspicion))
		suspicions_put(txn, &suspicion);
	return txn->error;
}

void standing_keep_late(struct service_call *call, int error)
{
	struct suspicion suspicion = {.reason = standing_reason_at_end(call, error)};
	struct db_txn txn;
	bool is_new;

	if (call->job.repeated || !suspicion.reason ||
	    db_begin_read(call->service->options.db, &txn))
		return;
	is_new = !standing_is_referred(call, &txn) && standing_describe(call, &txn, &suspicion) &&
		 !unshared_has(&txn, &suspicion);
	db_abort(&txn);
	if (is_new)
		unshared_submit(call, &suspicion);
	same_request_note(call);
}
