#include "erasure.h"

#include "base/clock.h"
#include "history.h"
#include "links.h"
#include "policy/galleries.h"
#include "store/gallery/faces.h"

/* A caller without an officer, such as a gateway, has the lowest rank. */
static bool erasure_is_by_junior(const struct service_call *call, const char *gallery)
{
	const Biomatch__V1__Officer *officer = call->request.officer;

	return (officer ? officer->rank : 0) < policy_erase_rank(call->policy->policy, gallery);
}

static int erasure_refuse(struct service_call *call, const char *gallery, const char *cause)
{
	return call_failf(call, BM_ECASERANK, NULL,
			  "%s; ask a senior of rank %u or higher to do this", cause,
			  policy_erase_rank(call->policy->policy, gallery));
}

/* Refuses for anything but a suspicion. A damaged referral may be a finding. */
static int erasure_check_referrals(struct referrals_walk walk, const char *cause)
{
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (!found || found->finding || walk.stops == STOPS(OTHER_FACES))
			return walk.error ?: erasure_refuse(walk.call, walk.gallery, cause);
	}
	return walk.error;
}

/* A refused write has no referral: its case alone keeps the face out. A duplicate has its bar. */
static int erasure_check_cases(struct service_call *call, struct db_txn *txn, const char *gallery,
			       const char *subject)
{
	struct history *all;
	const int error = history_read(call, txn, gallery, subject, &all);

	for (const struct history *h = all; !error && h; h = h->next) {
		const Biomatch__V1__Case *c = h->message;

		if (c->write && case_matter(c) != CASE_OF_DUPLICATE && case_refuses(c) &&
		    !strcmp(c->gallery, gallery) && history_holds(all, c))
			return erasure_refuse(call, gallery,
					      "an officer has refused a face for this id");
	}
	return error;
}

int erasure_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		  const char *subject)
{
	int error;

	if (!erasure_is_by_junior(call, gallery))
		return 0;
	error = erasure_check_referrals(referrals_of(call, txn, gallery, subject),
					"an adverse finding refers this subject");
	if (!error)
		error = erasure_check_referrals(referrals_barring(call, txn, gallery, subject),
						"this id is barred as a duplicate");
	if (!error)
		error = erasure_check_referrals(
			referrals_unshared(referrals_reserving(call, txn, gallery, subject)),
			"this id is reserved after a merge or a move");
	return error ?: erasure_check_cases(call, txn, gallery, subject);
}

int erasure_check_gallery(struct service_call *call, struct db_txn *txn,
			  const struct gallery_info *gallery)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
	size_t n;
	int error = 0;

	if (!erasure_is_by_junior(call, gallery->name))
		return 0;
	for (const char *const *prefix = referrals_prefixes; *prefix; prefix++) {
		items_name_timed(*prefix, clock_earliest_ms(), "", name);
		while (!error && items_next(txn, *prefix, name)) {
			error = gallery_item_owners(txn, name, &owner, 1, &n);
			if (!error && n && bytes_get_be32(owner) == gallery->id)
				error = erasure_refuse(
					call, gallery->name,
					"the gallery has referred, barred or reserved ids");
		}
	}
	return error ?: txn->error;
}

int erasure_hand_over(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *subject)
{
	struct referrals_walk walk = referrals_unshared(referrals_of(call, txn, gallery, subject));
	struct gallery_target other;

	walk.error = referrals_find_elsewhere(call, txn, gallery, subject, &other);
	while (other.gallery && referrals_next(&walk)) {
		Biomatch__V1__StandingReferral *copy = referrals_read(&walk);

		if (!copy)
			return walk.error ?: BM_ECORRUPT;
		copy->gallery = (char *)(uintptr_t)other.gallery;
		copy->subject_id = (char *)(uintptr_t)other.subject;
		copy->case_id = (char *)(uintptr_t) "";
		walk.error = referrals_begin(call->service, txn, *copy, case_ms(copy->since),
					     case_ms(copy->until));
	}
	return walk.error;
}

int erasure_pass_on(struct service_call *call, struct db_txn *txn, struct gallery_target from,
		    struct gallery_target to, bool is_merge)
{
	struct referrals_walk walk = referrals_of(call, txn, from.gallery, from.subject);

	while (referrals_next(&walk) && !walk.linked) {
		Biomatch__V1__StandingReferral *copy;

		if (is_merge && !strcmp(walk.place.gallery, from.gallery))
			continue;
		copy = referrals_read(&walk);
		if (!copy)
			return walk.error ?: BM_ECORRUPT;
		copy->gallery = (char *)(uintptr_t)to.gallery;
		copy->subject_id = (char *)(uintptr_t)to.subject;
		copy->case_id = (char *)(uintptr_t) "";
		walk.error = referrals_begin(call->service, txn, *copy, case_ms(copy->since),
					     case_ms(copy->until));
	}
	return walk.error;
}

/* The id's links end with its record, and that must not free the person's other ids. */
static int erasure_pass_to_linked(struct service_call *call, struct db_txn *txn,
				  struct gallery_target from)
{
	struct linked_id *linked;
	int error = links_read(call, txn, from.gallery, from.subject, &linked);

	for (; !error && linked; linked = linked->next)
		error = erasure_pass_on(call, txn, from, linked->id, false);
	return error;
}

/* A suspicion delays no erasure. A damaged subject may have no other encounter. */
static int erasure_keep_suspicions(struct service_call *call, struct db_txn *txn,
				   const struct gallery_change *change)
{
	struct gallery_faces faces = {0};
	int error = 0;

	if (change->kind == GALLERY_DELETE_ENCOUNTER)
		error = gallery_faces(call->service->options.store, txn, change->gallery,
				      change->subject, &call->arena, &faces);
	if (error ? error != BM_ECORRUPT : faces.n > 1)
		return error;
	return erasure_pass_to_linked(call, txn,
				      (struct gallery_target){change->gallery, change->subject})
		       ?: erasure_hand_over(call, txn, change->gallery, change->subject);
}

int erasure_apply(struct service_call *call, struct db_txn *txn,
		  const struct gallery_change *change, struct gallery_outcome *out)
{
	int error = erasure_check(call, txn, change->gallery, change->subject);

	if (!error && erasure_is_by_junior(call, change->gallery))
		error = erasure_keep_suspicions(call, txn, change);
	return error ?: gallery_apply(call->service->options.store, txn, change, out);
}
