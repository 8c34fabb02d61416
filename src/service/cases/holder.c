#include "holder.h"

#include <stdio.h>

#include "policy/galleries.h"
#include "service/enrolment/admission/further.h"
#include "service/matching/standing/blocking.h"

/* An officer cannot be asked to look at more refused faces. Further ones wait for the next SAME. */
#define HOLDER_EARLIER_MAX 8

struct holder_refusals {
	size_t n;
	Biomatch__V1__Case *cases[HOLDER_EARLIER_MAX];
	bool stop_holder;
};

int holder_keep_refused(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *decided)
{
	const Biomatch__V1__StandingReferral people = blocking_describe(decided, STOPS(FACE));
	Biomatch__Node__V1__RememberedFace *face = NULL;
	struct referrals_owners owners;
	char name[ITEM_NAME_LEN];
	int error = 0;

	if (decided->finding == FINDING(DIFFERENT))
		error = remembered_read(call, txn, REMEMBERED_CASE_PREFIX, decided->case_id, &face);
	if (error || !face)
		return error;
	snprintf(name, sizeof(name), REFUSED_TEMPLATE_PREFIX "%s", decided->case_id);
	return referrals_find_owners(call->service, txn, &people, &owners)
		       ?: items_put_message(call->service, txn, name, owners.keys, owners.n,
					    &face->base);
}

/* A review may have turned the finding into ATTACK. */
static bool holder_is_about_face(const void *ctx, const Biomatch__V1__Case *earlier)
{
	const struct service_call *call = ctx;

	return case_is_of_gate(earlier) && earlier->finding == FINDING(DIFFERENT) &&
	       policy_has_gallery(call->purpose, earlier->gallery);
}

/* Finds the refusals from before the case's latest capture. */
static int holder_find_refusals(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *message, struct holder_refusals *out)
{
	struct referrals_walk walk =
		referrals_among(call, txn, message->gallery, message->subject_id,
				SCOPE(MATCHES) | SCOPE(FACE_AT_GATES));

	*out = (struct holder_refusals){0};
	if (!case_is_of_gate(message) && case_matter(message) != CASE_OF_FACE)
		return 0;
	while (out->n < HOLDER_EARLIER_MAX && referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *found = referrals_read(&walk);

		if (!found || found->finding != FINDING(DIFFERENT) ||
		    case_ms(found->since) > case_latest_ms(message))
			continue;
		walk.error = case_read_if(call, txn, found->case_id, holder_is_about_face, call,
					  &out->cases[out->n]);
		if (!out->cases[out->n])
			continue;
		out->stop_holder |= walk.stops == STOPS(MATCHES);
		out->n++;
	}
	return walk.error;
}

/* The view has no embedding if the case has no template by the model in use. */
static int holder_read_face(struct service_call *call, struct db_txn *txn, const char *prefix,
			    const Biomatch__V1__Case *message, struct model_view *out)
{
	Biomatch__Node__V1__RememberedFace *face;
	const int error = remembered_read(call, txn, prefix, message->case_id, &face);

	*out = (struct model_view){0};
	return error || !face ? error
			      : remembered_view(call, face->views, face->n_views, call->pack, out);
}

/* Faces that cannot be compared may be the same. */
static bool holder_differs(const struct terms *terms, const struct model_view *face,
			   const struct model_view *refused)
{
	struct judgement judged;
	struct strictness how;

	if (!refused->embedding || strictness_of_comparison(terms, face->pack, 1, &how))
		return false;
	judged = claim_compare_faces(face, refused, terms, &how);
	return !judged.finding && judged.score < judged.threshold;
}

/* A lane with lower demands on its officers must not undo the finding of a stricter one. */
static bool holder_is_as_strict(const Biomatch__V1__Case *message,
				const Biomatch__V1__Case *earlier)
{
	return message->rank >= earlier->min_rank &&
	       (message->needs_second_officer || !earlier->needs_second_officer);
}

/* Finds whether SAME in this case frees the holder from the refusals. */
static int holder_judge(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *message, const struct holder_refusals *refusals,
			bool *out)
{
	const struct policy_purpose *purpose =
		policy_find(call->policy->policy, message->opened_for);
	struct policy_purpose rules;
	const struct terms terms = {call->service, &rules, message->endpoint,
				    case_gallery_on_file(message), 1};
	struct model_view face = {0}, refused;
	int error = refusals->stop_holder
			    ? holder_read_face(call, txn, REMEMBERED_CASE_PREFIX, message, &face)
			    : 0;

	*out = false;
	if (error || !purpose || !face.embedding)
		return error;
	rules = case_is_of_gate(message)
			? *purpose
			: policy_admission(call->policy->policy, purpose, terms.gallery);
	rules.refer_fmr = 0;
	/* The gate may have compared nothing, as after used-up attempts. */
	error = further_is_on_file(call, txn, &terms, message->subject_id, &face, out);
	for (size_t i = 0; *out && i < refusals->n; i++) {
		error = holder_read_face(call, txn, REFUSED_TEMPLATE_PREFIX, refusals->cases[i],
					 &refused);
		*out = !error && holder_differs(&terms, &face, &refused) &&
		       holder_is_as_strict(message, refusals->cases[i]);
	}
	return error;
}

int holder_present(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	struct holder_refusals refusals = {0};
	bool frees;
	int error = message->decided_at || message->closed_at
			    ? 0
			    : holder_find_refusals(call, txn, message, &refusals);

	if (error || !refusals.n)
		return error;
	message->earlier_case_ids = call_alloc(call, refusals.n * sizeof(char *));
	if (!message->earlier_case_ids)
		return BM_ENOMEM;
	for (size_t i = 0; i < refusals.n; i++)
		message->earlier_case_ids[i] = refusals.cases[i]->case_id;
	message->n_earlier_case_ids = refusals.n;
	error = holder_judge(call, txn, message, &refusals, &frees);
	message->same_frees_holder = frees;
	return error;
}

int holder_find_earlier(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *message, const char *id, Biomatch__V1__Case **out)
{
	struct holder_refusals refusals;
	const int error = holder_find_refusals(call, txn, message, &refusals);

	for (size_t i = 0; !error && i < refusals.n; i++) {
		*out = refusals.cases[i];
		if (!*id || !strcmp(id, (*out)->case_id))
			return 0;
	}
	return error ?: BM_ENOIMAGE;
}

static int holder_narrow(struct service_call *call, struct db_txn *txn,
			 const Biomatch__V1__Case *earlier)
{
	struct referrals_walk walk = referrals_of(call, txn, earlier->gallery, earlier->subject_id);

	while (referrals_next(&walk)) {
		Biomatch__V1__StandingReferral *found =
			referrals_is_of_case(&walk, earlier->case_id) ? referrals_read(&walk)
								      : NULL;

		if (!found || !found->finding)
			continue;
		found->stops = STOPS(FACE_AT_GATES);
		walk.error = referrals_begin(call->service, txn, *found, case_ms(found->since),
					     case_ms(found->until));
		referrals_remove(&walk);
	}
	return walk.error;
}

int holder_free(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided)
{
	struct holder_refusals refusals;
	bool frees = false;
	int error = holder_find_refusals(call, txn, decided, &refusals)
			    ?: holder_judge(call, txn, decided, &refusals, &frees);

	for (size_t i = 0; !error && frees && i < refusals.n; i++)
		error = holder_narrow(call, txn, refusals.cases[i]);
	return error;
}
