#include "pairs.h"

#include "base/clock.h"
#include "casework.h"
#include "policy/galleries.h"
#include "service/core/items.h"
#include "service/core/names.h"
#include "service/core/officer.h"
#include "service/core/protections.h"
#include "service/core/times.h"
#include "service/matching/standing/links.h"
#include "store/gallery/lookalikes.h"

struct pair {
	struct protection_people people;
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
};

static int pairs_find(const struct service_call *call, struct db_txn *txn, const char *gallery,
		      const char *one, const char *other, struct pair *out)
{
	const struct gallery_store *store = call->service->options.store;
	int error = gallery_owner(store, txn, gallery, one, out->owners[0]);

	if (!error)
		error = gallery_owner(store, txn, gallery, other, out->owners[1]);
	if (!error)
		lookalikes_name(out->owners[0], out->owners[1], out->name);
	out->people = (struct protection_people){gallery, {one, other}};
	return error;
}

/* BM_ELIMIT where one of them has as many look-alikes as are kept. */
static int pairs_put(struct service_call *call, struct db_txn *txn, const struct pair *pair,
		     const char *case_id)
{
	Biomatch__V1__LookAlikes finding = BIOMATCH__V1__LOOK_ALIKES__INIT;

	if (!items_have(txn, pair->name) &&
	    (lookalikes_count(txn, pair->owners[0]) >= LOOKALIKES_MAX ||
	     lookalikes_count(txn, pair->owners[1]) >= LOOKALIKES_MAX))
		return BM_ELIMIT;
	finding.officer = call->request.officer->name;
	finding.case_id = (char *)(uintptr_t)case_id;
	finding.decided_at = time_to_wire(call, clock_wall_ms());
	if (!finding.decided_at)
		return BM_ENOMEM;
	return protections_leave_message(call->service, txn, pair->name, pair->people,
					 &finding.base)
		       ?: items_put_message(call->service, txn, pair->name,
					    (const uint8_t *)pair->owners, 2, &finding.base);
}

static int pairs_remove(const struct service_call *call, struct db_txn *txn,
			const struct pair *pair)
{
	return protections_leave_message(call->service, txn, pair->name, pair->people, NULL)
		       ?: items_remove(call->service, txn, pair->name);
}

/* UNDECIDED withdraws only what its own case has stored. */
static int pairs_withdraw(struct service_call *call, struct db_txn *txn, const struct pair *pair,
			  const char *case_id, Biomatch__V1__CaseFinding finding)
{
	ProtobufCMessage *stored;
	const int error = items_get(call->service, txn, pair->name,
				    &biomatch__v1__look_alikes__descriptor, &call->arena, &stored);

	if (error || !stored)
		return error;
	if (finding == FINDING(UNDECIDED) &&
	    strcmp(((Biomatch__V1__LookAlikes *)stored)->case_id, case_id) != 0)
		return 0;
	return pairs_remove(call, txn, pair);
}

/*
 * Ids are linked when the write is made (admission/linking.c). A review may come after that, and
 * the case of a pair has no write.
 */
static int pairs_relink(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *reviewed)
{
	bool is_enrolled = false;
	int error =
		links_end(call, txn, reviewed->gallery, reviewed->subject_id, reviewed->case_id);

	if (!error && (reviewed->is_pair ||
		       (reviewed->write && reviewed->write->state != WRITE_STATE(DROPPED))))
		error = gallery_is_enrolled(call->service->options.store, txn, reviewed->gallery,
					    reviewed->subject_id, &is_enrolled);
	return error || !is_enrolled ? error : links_begin(call, txn, reviewed);
}

int pairs_learn(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *decided,
		const Biomatch__V1__CaseOpinion *opinion)
{
	struct pair pair = {0};
	int error = (opinion->is_review || decided->is_pair) && opinion->n_candidate_findings
			    ? pairs_relink(call, txn, decided)
			    : 0;

	for (size_t i = 0; !error && i < opinion->n_candidate_findings; i++) {
		const Biomatch__V1__CaseFinding finding = opinion->candidate_findings[i];

		/* The two were merged since. */
		if (!strcmp(decided->subject_id, decided->candidates[i]))
			continue;
		error = pairs_find(call, txn, decided->gallery, decided->subject_id,
				   decided->candidates[i], &pair);
		if (!error && finding == FINDING(DIFFERENT))
			error = pairs_put(call, txn, &pair, decided->case_id);
		if (!error && finding != FINDING(DIFFERENT) && opinion->is_review)
			error = pairs_withdraw(call, txn, &pair, decided->case_id, finding);
		/* The case is decided all the same. */
		if (error == BM_ELIMIT)
			error = 0;
	}
	return error;
}

static int set_look_alikes_prepare(struct service_call *call)
{
	const Biomatch__V1__SetLookAlikesRequest *request = CALL_REQUEST(call, SetLookAlikes);
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_check_text(call, "other_id", request->other_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error && !strcmp(request->subject_id, request->other_id))
		error = call_fail(call, BM_EINVAL, "other_id", "name two different subjects");
	if (!error)
		error = officer_check_named(call);
	if (error)
		return error;
	call->request.subjects = (const char *const *)&request->other_id;
	call->request.n_subjects = 1;
	error = call_allow_subject(call, request->purpose, request->gallery, request->subject_id);
	return error ? error : call_check_request_id(call, request->request_id);
}

/* One of the two is enrolled, so that the finding is erased some day. */
static int set_look_alikes_check(struct service_call *call, struct db_txn *txn)
{
	const Biomatch__V1__SetLookAlikesRequest *request = CALL_REQUEST(call, SetLookAlikes);
	struct gallery_encounter none;
	int error = gallery_encounter_in(call->service->options.store, txn, request->gallery,
					 request->subject_id, "", &none);

	if (error && error != BM_ENOENCOUNTER)
		return call_fail(call, error, error == BM_ENOREFERENCE ? "subject_id" : NULL, NULL);
	return names_check_subject(call, txn, "other_id", request->other_id);
}

/*
 * Look-alikes that a case has found are not overwritten. Only a senior may withdraw them.
 */
static int set_look_alikes_change(struct service_call *call, struct db_txn *txn,
				  const struct pair *pair)
{
	const Biomatch__V1__SetLookAlikesRequest *request = CALL_REQUEST(call, SetLookAlikes);
	ProtobufCMessage *stored;
	int error = items_get(call->service, txn, pair->name,
			      &biomatch__v1__look_alikes__descriptor, &call->arena, &stored);
	const bool is_of_case = !error && stored && *((Biomatch__V1__LookAlikes *)stored)->case_id;

	if (error && error != BM_ECORRUPT)
		return error;
	if (!request->withdraw)
		return is_of_case ? 0 : pairs_put(call, txn, pair, "");
	error = is_of_case ? case_check_senior(call, 0) : 0;
	return error ?: pairs_remove(call, txn, pair);
}

static int set_look_alikes(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	const Biomatch__V1__SetLookAlikesRequest *request = CALL_REQUEST(call, SetLookAlikes);
	struct pair pair = {0};
	int error = set_look_alikes_check(call, txn);

	if (!error)
		error = pairs_find(call, txn, request->gallery, request->subject_id,
				   request->other_id, &pair);
	if (!error)
		error = set_look_alikes_change(call, txn, &pair);
	if (error == BM_ELIMIT)
		return call_failf(call, error, NULL, "a subject has at most %d look-alikes",
				  LOOKALIKES_MAX);
	outcome->verdict = request->withdraw ? "DONE" : "DIFFERENT";
	outcome->response = call_message(call, &biomatch__v1__set_look_alikes_response__descriptor);
	return error || outcome->response ? error : BM_ENOMEM;
}

const struct rpc set_look_alikes_rpc = {
	RPC_OF(CaseService, SetLookAlikes),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.shared = true,
	.prepare = set_look_alikes_prepare,
	.apply = set_look_alikes,
};
