#include "bars.h"

#include <sys/param.h>

#include "history.h"
#include "policy/galleries.h"
#include "service/core/ids.h"

/* Such a caller could also end the bar by erasing the barred id. */
static bool bars_is_senior(const struct service_call *call, const char *gallery)
{
	const unsigned rank = policy_erase_rank(call->policy->policy, gallery);

	return rank && call->request.officer && call->request.officer->rank >= rank;
}

/* Returns NULL unless exactly one candidate is the same person. */
static char **bars_find_first(const Biomatch__V1__Case *confirmed)
{
	const Biomatch__V1__CaseOpinion *last = case_last_opinion(confirmed);
	char **first = NULL;

	for (size_t i = 0; i < confirmed->n_candidates; i++) {
		if (last && i < last->n_candidate_findings
			    ? last->candidate_findings[i] != FINDING(SAME)
			    : i > 0)
			continue;
		if (first)
			return NULL;
		first = &confirmed->candidates[i];
	}
	return first;
}

int bars_link(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *confirmed)
{
	struct referrals_walk walk =
		referrals_barring(call, txn, confirmed->gallery, confirmed->subject_id);
	Biomatch__V1__StandingReferral link = BIOMATCH__V1__STANDING_REFERRAL__INIT;
	struct referrals_owners owners;
	char name[ITEM_NAME_LEN];

	link.gallery = confirmed->gallery;
	link.subject_id = confirmed->subject_id;
	link.case_id = confirmed->case_id;
	link.candidates = bars_find_first(confirmed);
	link.n_candidates = 1;
	while (referrals_next(&walk)) {
		if (!referrals_is_of_case(&walk, link.case_id))
			continue;
		referrals_name_link(&walk, name);
		if (!link.candidates)
			return items_remove(call->service, txn, name);
		return referrals_find_owners(call->service, txn, &link, &owners)
			       ?: items_put_message(call->service, txn, name, owners.keys, owners.n,
						    &link.base);
	}
	return walk.error;
}

/*
 * *out is NULL if the link is missing or damaged, or leads to another id than `first`, unless that
 * is NULL. The bar then stays.
 */
static int bars_read_link(struct service_call *call, struct db_txn *txn, const char *name,
			  const char *first, const Biomatch__V1__StandingReferral **out)
{
	ProtobufCMessage *message;
	const int error =
		items_get(call->service, txn, name, &biomatch__v1__standing_referral__descriptor,
			  &call->arena, &message);
	const Biomatch__V1__StandingReferral *link = error ? NULL : (void *)message;

	*out = link && strlen(link->case_id) > ITEM_TIME_LEN &&
			       (!first || case_lists(link->candidates, link->n_candidates, first))
		       ? link
		       : NULL;
	return error == BM_ECORRUPT ? txn->error : error;
}

int bars_name_first(const struct referrals_walk *walk, Biomatch__V1__StandingReferral *bar)
{
	const Biomatch__V1__StandingReferral *link = NULL;
	char name[ITEM_NAME_LEN];
	int error = 0;

	referrals_name_link(walk, name);
	if (policy_has_gallery(walk->call->purpose, bar->gallery))
		error = bars_read_link(walk->call, walk->txn, name, NULL, &link);
	if (link) {
		bar->candidates = link->candidates;
		bar->n_candidates = link->n_candidates;
	}
	return error;
}

/* Referrals name their endpoint since 1.4.0. A damaged bar refers, like any damaged referral. */
static void bars_add(struct referrals_walk *walk, struct bars_elsewhere *out)
{
	Biomatch__V1__StandingReferral *bar = referrals_read(walk);
	const int64_t since_ms = bar ? case_ms(bar->since) : 1;

	if (bar && (*bar->endpoint || !out->shown)) {
		out->shown = bar;
		walk->error = bars_name_first(walk, bar);
	}
	if (bar && !*bar->endpoint)
		return;
	if (!out->first_ms || since_ms < out->first_ms)
		out->first_ms = since_ms;
	out->last_ms = MAX(out->last_ms, since_ms);
	out->rank = MAX(out->rank, bar ? bar->rank : POLICY_MAX_RANK);
}

int bars_find_elsewhere(struct service_call *call, struct db_txn *txn, const char *gallery,
			const char *subject, struct bars_elsewhere *out)
{
	struct gallery_target place;
	size_t at = 1;
	int error = 0;

	while (ids_next_sharing(call, txn, gallery, subject, &at, &place, &error)) {
		struct referrals_walk walk =
			referrals_barring(call, txn, place.gallery, place.subject);

		while (referrals_next(&walk))
			bars_add(&walk, out);
		error = walk.error;
	}
	return error;
}

bool bars_end_with(struct referrals_walk *bar, const char *first)
{
	const Biomatch__V1__StandingReferral *link = NULL;
	char name[ITEM_NAME_LEN];

	referrals_name_link(bar, name);
	if (bars_is_senior(bar->call, bar->gallery))
		bar->error = bars_read_link(bar->call, bar->txn, name, first, &link);
	return link && !strcmp(link->subject_id, bar->subject);
}

int bars_end(struct service_call *call, struct db_txn *txn, const char *gallery, const char *first,
	     const char *barred)
{
	char name[ITEM_NAME_LEN] = BARRED_FOR_PREFIX;
	uint8_t owner[REQUESTS_OWNER_LEN];
	int error;

	if (!bars_is_senior(call, gallery))
		return 0;
	error = gallery_owner(call->service->options.store, txn, gallery, first, owner);
	while (!error && gallery_next_item_of(txn, owner, BARRED_FOR_PREFIX, name)) {
		const Biomatch__V1__StandingReferral *link;

		error = bars_read_link(call, txn, name, first, &link);
		if (link && (!barred || !strcmp(barred, link->subject_id)))
			error = referrals_end(referrals_among(call, txn, gallery, link->subject_id,
							      SCOPE(ENROLMENT) | SCOPE(WRITES)),
					      link->case_id);
	}
	return error ?: txn->error;
}
