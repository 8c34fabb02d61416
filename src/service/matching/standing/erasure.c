#include "erasure.h"

#include "bars.h"
#include "base/clock.h"
#include "blocking.h"
#include "links.h"
#include "policy/galleries.h"
#include "store/gallery/faces.h"

#define ERASURE_AT_GATES (SCOPE(MATCHES) | SCOPE(FACE_AT_GATES))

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

/*
 * Returns why the referral at hand needs a senior, or NULL. A damaged referral may be a finding. A
 * refused face counts through the referral that its case has put on the id.
 */
static const char *erasure_obstacle(struct referrals_walk *walk)
{
	const Biomatch__V1__StandingReferral *found = referrals_read(walk);
	const bool is_here = !strcmp(walk->place.gallery, walk->gallery);

	if (walk->stops == STOPS(ENROLMENT))
		return is_here ? "this id is barred as a duplicate" : NULL;
	if (walk->stops == STOPS(OTHER_FACES))
		return is_here ? "this id is reserved after a merge or a move" : NULL;
	if (found && !found->finding)
		return NULL;
	if (walk->stops != STOPS(WRITES))
		return "an adverse finding refers this subject";
	return is_here && (!found || found->finding != FINDING(UNDECIDED))
		       ? "an officer has refused a face for this id"
		       : NULL;
}

int erasure_check(struct service_call *call, struct db_txn *txn, const char *gallery,
		  const char *subject)
{
	struct referrals_walk walk =
		referrals_among(call, txn, gallery, subject, SCOPES_ALL & ~SCOPE(FACE));

	if (!erasure_is_by_junior(call, gallery))
		return 0;
	walk.error = blocking_convert(call, txn, gallery, subject);
	while (referrals_next(&walk)) {
		const char *cause = erasure_obstacle(&walk);

		if (cause)
			return walk.error ?: erasure_refuse(call, gallery, cause);
	}
	return walk.error;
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

/* The copy has no case, so nothing tells a refused face from the holder's. It stops both. */
static int erasure_copy(struct referrals_walk *walk, struct gallery_target to)
{
	Biomatch__V1__StandingReferral *copy = referrals_read(walk);

	if (!copy)
		return walk->error ?: BM_ECORRUPT;
	copy->gallery = (char *)(uintptr_t)to.gallery;
	copy->subject_id = (char *)(uintptr_t)to.subject;
	copy->case_id = (char *)(uintptr_t) "";
	copy->stops = STOPS(MATCHES);
	return referrals_begin(walk->call->service, walk->txn, *copy, case_ms(copy->since),
			       case_ms(copy->until));
}

int erasure_hand_over(struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *subject)
{
	struct referrals_walk walk =
		referrals_unshared(referrals_among(call, txn, gallery, subject, ERASURE_AT_GATES));
	struct gallery_target other;

	walk.error = referrals_find_elsewhere(call, txn, gallery, subject, &other);
	while (other.gallery && referrals_next(&walk))
		walk.error = erasure_copy(&walk, other);
	return walk.error;
}

int erasure_pass_on(struct service_call *call, struct db_txn *txn, struct gallery_target from,
		    struct gallery_target to, bool is_merge)
{
	struct referrals_walk walk =
		referrals_among(call, txn, from.gallery, from.subject, ERASURE_AT_GATES);

	while (referrals_next(&walk)) {
		if (!walk.linked && !(is_merge && !strcmp(walk.place.gallery, from.gallery)))
			walk.error = erasure_copy(&walk, to);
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

/*
 * If the subject ceases to exist, a junior leaves its suspicions with the id, and a senior ends the
 * bars on its second ids. A damaged subject may have no other encounter.
 */
static int erasure_prepare_last(struct service_call *call, struct db_txn *txn,
				const struct gallery_change *change)
{
	struct gallery_faces faces = {0};
	int error = 0;

	if (change->kind == GALLERY_DELETE_ENCOUNTER)
		error = gallery_faces(call->service->options.store, txn, change->gallery,
				      change->subject, &call->arena, &faces);
	if (error ? error != BM_ECORRUPT : faces.n > 1)
		return error;
	if (!erasure_is_by_junior(call, change->gallery))
		return bars_end(call, txn, change->gallery, change->subject, NULL);
	return erasure_pass_to_linked(call, txn,
				      (struct gallery_target){change->gallery, change->subject})
		       ?: erasure_hand_over(call, txn, change->gallery, change->subject);
}

int erasure_apply(struct service_call *call, struct db_txn *txn,
		  const struct gallery_change *change, struct gallery_outcome *out)
{
	int error = erasure_check(call, txn, change->gallery, change->subject);

	if (!error && policy_erase_rank(call->policy->policy, change->gallery))
		error = erasure_prepare_last(call, txn, change);
	return error ?: gallery_apply(call->service->options.store, txn, change, out);
}
