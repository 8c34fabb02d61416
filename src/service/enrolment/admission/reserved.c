/*
 * An id whose holder was merged or moved away has no face that a stranger could fail against. So it
 * is reserved: the holder may return to it, and any other face needs a verdict.
 */
#include "checks.h"
#include "policy/galleries.h"
#include "service/matching/standing/standing.h"

/* The holder's referrals have followed them, and the former id must not be a way round those. */
static int reserved_check_holder(struct service_call *call, struct db_txn *txn,
				 const struct admission_target *target,
				 const Biomatch__V1__StandingReferral *reservation)
{
	struct gallery_target holder;
	bool matches;
	int error;

	if (!reservation || !reservation->n_candidates)
		return BM_EEARLIER;
	holder = (struct gallery_target){reservation->gallery, reservation->candidates[0]};
	error = further_matches(call, txn, target, &holder, &matches);
	if (error == BM_ECORRUPT || (!error && !matches))
		error = txn->error ?: BM_EEARLIER;
	return error ?: standing_check(call, txn, holder.gallery, holder.subject, 0);
}

int reserved_check(struct service_call *call, struct db_txn *txn, struct admission_target *target,
		   bool has_matched, int64_t allowed_ms)
{
	const struct admission *write = call->admission;
	struct referrals_walk walk =
		referrals_reserving(call, txn, target->gallery, write->subject);

	if (!write->probe && !write->from.n)
		return 0;
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		target->is_reserved = true;
		if (walk.error || has_matched)
			break;
		if (allowed_ms && (!found || case_ms(found->since) <= allowed_ms))
			target->has_new_holder = true;
		else
			walk.error = reserved_check_holder(call, txn, target, found);
	}
	return walk.error;
}

int reserved_check_source(struct service_call *call, struct db_txn *txn)
{
	const struct admission *write = call->admission;
	struct referrals_walk walk =
		referrals_unshared(referrals_reserving(call, txn, write->gallery, write->source));

	return !write->from.n && referrals_next(&walk) ? BM_ENOREFERENCE : walk.error;
}

/* A returning holder's picture may expire early, so the other galleries keep their reservations. */
int reserved_end(struct service_call *call, struct db_txn *txn,
		 const struct admission_target *target)
{
	struct referrals_walk walk =
		referrals_reserving(call, txn, target->gallery, call->admission->subject);

	walk.is_shared = target->has_new_holder;
	while (target->is_reserved && referrals_next(&walk))
		referrals_remove(&walk);
	return walk.error;
}

int reserved_begin(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	const uint64_t for_ms = policy_reserve_ms(call->policy->policy, write->gallery);
	Biomatch__V1__StandingReferral reservation = BIOMATCH__V1__STANDING_REFERRAL__INIT;

	reservation.gallery = write->gallery;
	reservation.subject_id = write->source;
	reservation.endpoint = (char *)(uintptr_t)write->endpoint;
	reservation.rank = call->request.officer ? call->request.officer->rank : 0;
	/* An item cannot belong to subjects of two galleries. */
	reservation.candidates = &write->subject;
	reservation.n_candidates = write->kind != WRITE_KIND(COPY);
	return for_ms ? referrals_reserve(call->service, txn, reservation, (int64_t)for_ms) : 0;
}
