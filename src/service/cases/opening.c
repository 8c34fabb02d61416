#include "opening.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/param.h>

#include "base/clock.h"
#include "gate_case.h"
#include "repeated.h"
#include "service/core/times.h"
#include "service/enrolment/admission/pending.h"
#include "service/matching/decide/kept.h"
#include "service/matching/decide/report.h"
#include "service/matching/rates/correction.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/standing.h"

/*
 * If a shared log hangs, a plain NO_MATCH waits only this long, and is then answered without a
 * case.
 */
#define OPENING_NO_MATCH_MS 250

struct opening {
	struct outcome_change change;
	Biomatch__V1__Case message;
	const struct probe *capture, *photograph; /* NULL for none */
	Biomatch__Node__V1__RememberedFace face;
	char new_id[CASE_ID_LEN + 1];
	/* The response and the audit entry point here. The writer replaces it if the call joins. */
	char id[CASE_ID_LEN + 1];
	bool may_open; /* otherwise a gate's capture only joins */
};

int opening_make_id(int64_t erase_ms, char out[CASE_ID_LEN + 1])
{
	snprintf(out, CASE_ID_LEN + 1, "%0*" PRIx64, CASE_TIME_LEN, (uint64_t)erase_ms);
	return items_name_random(out + CASE_TIME_LEN);
}

/* Sets an id to "" if its subject has been erased since a search found them. */
static int opening_forget_erased(const struct service *service, struct db_txn *txn,
				 const char *gallery, char **subject)
{
	bool is_enrolled;
	const int error =
		gallery_is_enrolled(service->options.store, txn, gallery, *subject, &is_enrolled);

	if (!error && !is_enrolled)
		*subject = (char *)(uintptr_t) "";
	return error;
}

/* The people of an application were found in an earlier snapshot. */
static int opening_check_found(const struct service_call *call, struct db_txn *txn,
			       Biomatch__V1__Case *message)
{
	int error = 0;

	if (*message->subject_id && message->subject_id != call->request.subject)
		error = opening_forget_erased(call->service, txn, message->gallery,
					      &message->subject_id);
	if (error || !message->n_candidates)
		return error;
	error = opening_forget_erased(call->service, txn, message->gallery, message->candidates);
	message->n_candidates = *message->candidates[0] != '\0';
	return error;
}

/* Stores a case with the pictures, the face and the write of this call. */
static int opening_write(struct service_call *call, struct db_txn *txn, struct opening *opening)
{
	Biomatch__V1__Case *message = &opening->message;
	Biomatch__Node__V1__RememberedFace *face = &opening->face;
	int error = case_write_with(
		call->service, txn, &call->arena, message, kept_for_case(call, opening->capture),
		face->write && !opening->photograph ? call->admission->document
						    : kept_for_case(call, opening->photograph));

	remembered_note_liveness(call, opening->capture, face);
	if (!error && opening->capture)
		error = remembered_views(call, opening->capture, &face->views, &face->n_views);
	return error
		       ?: case_write_face(call->service, txn, &call->arena, message, face,
					  face->write ? call->admission->picture
						      : (struct bytes){0});
}

/* A retake joins the case of its write. Another encounter of the same face has a case of its own.
 */
static bool opening_writes_the_same(const Biomatch__V1__Case *earlier,
				    const Biomatch__V1__Case *now)
{
	if (!now->write || !earlier->write)
		return now->write == earlier->write &&
		       now->write_not_kept == earlier->write_not_kept;
	if (now->write->is_stored_face || earlier->write->is_stored_face)
		return case_same_digest(now->face, earlier->face);
	return now->write->kind == earlier->write->kind &&
	       !strcmp(now->write->encounter_id, earlier->write->encounter_id);
}

/* Returns whether the verdict in an earlier case would answer the new one, too. */
static bool opening_asks_the_same(const Biomatch__V1__Case *earlier, const Biomatch__V1__Case *now)
{
	if (case_matter(earlier) != case_matter(now) || !opening_writes_the_same(earlier, now) ||
	    case_reason_row(now->reason).gravity > case_reason_row(earlier->reason).gravity)
		return false;
	if (now->is_application)
		return case_same_digest(now->photograph_digest, earlier->photograph_digest);
	for (size_t i = 0; i < now->n_candidates; i++) {
		if (!case_lists(earlier->candidates, earlier->n_candidates, now->candidates[i]))
			return false;
	}
	return true;
}

static bool opening_may_join(const void *ctx, const Biomatch__V1__Case *earlier)
{
	const Biomatch__V1__Case *now = ctx;

	return case_waits(earlier->state) && !strcmp(earlier->subject_id, now->subject_id) &&
	       !strcmp(earlier->endpoint, now->endpoint) &&
	       !strcmp(earlier->opened_for, now->opened_for) && opening_asks_the_same(earlier, now);
}

/*
 * Finds the latest case of the same attempt. The ids of a purpose rise with the time of opening.
 * The case of a write or an application has one picture, so another face does not join.
 */
static int opening_find_attempt(struct service_call *call, struct db_txn *txn,
				const struct opening *opening, Biomatch__V1__Case **out)
{
	const Biomatch__V1__Case *now = &opening->message;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1];
	int error = gallery_owner(call->service->options.store, txn, now->gallery, now->subject_id,
				  owner);

	snprintf(id, sizeof(id), "%0*" PRIx64, CASE_TIME_LEN,
		 (uint64_t)(case_id_ms(now->case_id) - CASE_ATTEMPT_MS));
	while (!error && case_next_naming(txn, owner, CASES_WAITING, id)) {
		enum remembered_likeness likeness = REMEMBERED_OTHER;
		Biomatch__V1__Case *found;

		error = case_read_if(call, txn, id, opening_may_join, now, &found);
		if (found)
			error = remembered_compare(call, txn, REMEMBERED_CASE_PREFIX, id,
						   opening->capture, REMEMBERED_ADMITS, &likeness);
		if (likeness != REMEMBERED_OTHER)
			*out = found;
	}
	return error ? error : txn->error;
}

static int opening_join(struct service_call *call, struct db_txn *txn, struct opening *opening,
			Biomatch__V1__Case *earlier)
{
	snprintf(opening->id, sizeof(opening->id), "%s", earlier->case_id);
	case_join(call, earlier, &opening->message);
	return repeated_join(call, earlier, &opening->message)
		       ?: case_write(call->service, txn, &call->arena, earlier);
}

/* The writer looks for the attempt's case, so simultaneous captures cannot open two. */
static int opening_apply(struct service_call *call, struct db_txn *txn,
			 const struct outcome_change *change)
{
	struct opening *opening = (struct opening *)(uintptr_t)change;
	Biomatch__V1__Case *message = &opening->message, *earlier = NULL;
	int error = message->is_application ? opening_check_found(call, txn, message) : 0;

	memcpy(opening->id, opening->new_id, sizeof(opening->id));
	if (!error)
		error = repeated_find(call, txn, message, &earlier);
	if (earlier) {
		snprintf(opening->id, sizeof(opening->id), "%s", earlier->case_id);
		return error;
	}
	if (!error)
		error = opening_find_attempt(call, txn, opening, &earlier);
	if (!error)
		error = earlier ? opening_join(call, txn, opening, earlier)
				: opening_write(call, txn, opening);
	if (!error && !earlier)
		error = blocking_record(call, txn, message);
	return error ?: standing_suspect(call, txn, opening->id);
}

/*
 * Programs read `case_id` as a promise that an officer will look. So a NO_MATCH has only
 * `attempt_case_id` until its case is queued.
 */
static int opening_apply_at_gate(struct service_call *call, struct db_txn *txn,
				 const struct outcome_change *change)
{
	struct opening *opening = (struct opening *)(uintptr_t)change;
	Biomatch__V1__VerifyResponse *answer =
		WIRE_AS_MUTABLE(VerifyResponse, call->outcome.response);
	Biomatch__V1__Case *stored = NULL;
	const int error = gate_case_add(call, txn, &opening->message, opening->may_open, &stored);

	if (error)
		return error;
	snprintf(opening->id, sizeof(opening->id), "%s", stored ? stored->case_id : "");
	call->outcome.case_tries = stored ? stored->joined + 1 : 0;
	answer->attempt_case_id = answer->case_id = opening->id;
	if (stored && stored->retrying && !answer->reason)
		answer->case_id = (char *)(uintptr_t) "";
	return standing_suspect(call, txn, opening->id);
}

static void opening_forgo(const struct outcome_change *change)
{
	*((struct opening *)(uintptr_t)change)->id = '\0';
}

/* Returns whether a list of a purpose's `cases` covers a referral. `refer` is any of Verify. */
static bool opening_is_listed(const struct service_call *call, uint32_t kinds,
			      const struct referral *referral)
{
	/* The case of a Verify reaches officers only if no retake helps, which is a dead end. */
	if (call->rpc->operation == POLICY_VERIFY && call->outcome.n_scores &&
	    kinds >> POLICY_CASE_DEAD_END & 1)
		return true;
	if (referral->kind == POLICY_CASE_UNCERTAIN && !referral->photograph &&
	    kinds >> POLICY_CASE_REFER & 1)
		return true;
	return kinds >> referral->kind & 1;
}

/* The purpose's terms are stored with the case, so a later policy does not change them. */
static int opening_set_terms(struct service_call *call, const struct referral *referral,
			     struct opening *opening)
{
	const struct policy_cases *cases = &call->purpose->cases;
	Biomatch__V1__Case *message = &opening->message;
	const int64_t now_ms = clock_wall_ms();

	message->min_rank = cases->min_rank;
	message->needs_second_officer = opening_is_listed(call, cases->second_officer, referral);
	message->refer_seconds = (uint32_t)(cases->refer_ms / 1000);
	message->opened_at = time_to_wire(call, now_ms);
	message->decide_by = time_to_wire(call, now_ms + (int64_t)cases->within_ms);
	if (!message->opened_at || !message->decide_by)
		return BM_ENOMEM;
	return opening_make_id(now_ms + (int64_t)cases->keep_ms, opening->new_id);
}

static int opening_name_candidates(struct service_call *call, const struct referral *referral,
				   Biomatch__V1__Case *message)
{
	const size_t n =
		referral->n_candidates < CASE_CANDIDATES ? referral->n_candidates : CASE_CANDIDATES;

	message->candidates = call_alloc(call, (n + 1) * sizeof(*message->candidates));
	if (!message->candidates)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		message->candidates[i] = referral->candidates[i]->subject_id;
	message->n_candidates = n;
	return 0;
}

static int opening_describe(struct service_call *call, const struct referral *referral,
			    Biomatch__V1__Case *message)
{
	const bool names = referral->subject != NULL;

	message->opened_for = (char *)(uintptr_t)call->request.purpose;
	message->endpoint = call->client.uri;
	message->gallery =
		(char *)(uintptr_t)(names ? referral->gallery : call->request.galleries[0]);
	message->subject_id =
		(char *)(uintptr_t)(names ? referral->subject : call->request.subject);
	message->reason = report_reason(referral->reason);
	message->revision = 1;
	message->gallery_on_file = (char *)(uintptr_t)(referral->gallery_on_file ?: "");
	message->trial = correction_seal(call);
	message->is_application = referral->photograph != NULL;
	if (referral->photograph && referral->photograph->hash)
		message->photograph_digest = (ProtobufCBinaryData){
			AUDIT_HASH_LEN, (uint8_t *)(uintptr_t)referral->photograph->hash};
	return opening_name_candidates(call, referral, message) ?: repeated_describe(call, message);
}

/* A standby or a full store opens none. The endpoint sees that, and calls an officer. */
static bool opening_is_possible(const struct service *service)
{
	struct db_room room;

	db_room(service->options.db, &room);
	return db_room_grows(&room) && !writer_may_change(service->options.writer);
}

/* The case of a morph may be about another gallery or applicant than the write is. */
static bool opening_keeps_write(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const struct admission *write = call->admission;

	return write && !strcmp(message->subject_id, write->subject) &&
	       (!message->is_application || !strcmp(message->gallery, write->gallery));
}

static void opening_set_no_match(struct service_call *call, Biomatch__V1__Case *message)
{
	const int64_t now_ns = clock_monotonic_ns(),
		      half_ns = (call->client.deadline_ns - now_ns) / 2;

	message->reason = CASE_REASON(NOT_MATCHED);
	call->job.optional_ns = now_ns + MIN(half_ns, OPENING_NO_MATCH_MS * CLOCK_NS_PER_MS);
}

int opening_refer(struct service_call *call, const struct referral *referral)
{
	const bool is_gate = call->rpc->request == &biomatch__v1__verify_request__descriptor;
	const bool may_open = opening_is_listed(call, call->purpose->cases.open, referral);
	struct opening *opening;
	int error;

	if (!call->purpose->cases.open || !opening_is_possible(call->service) ||
	    !(may_open || (is_gate && gate_case_is_open(call))))
		return 0;
	opening = call_alloc(call, sizeof(*opening));
	if (!opening)
		return BM_ENOMEM;
	*opening = (struct opening){
		.change = {is_gate ? opening_apply_at_gate : opening_apply, opening_forgo},
		.may_open = may_open,
		.face = BIOMATCH__NODE__V1__REMEMBERED_FACE__INIT,
		.message = BIOMATCH__V1__CASE__INIT,
		.capture = referral->probe,
		.photograph = referral->photograph};
	opening->message.case_id = opening->new_id;
	error = opening_set_terms(call, referral, opening);
	if (!error)
		error = opening_describe(call, referral, &opening->message);
	if (!error && !(referral->probe && referral->probe->finding) &&
	    opening_keeps_write(call, &opening->message))
		error = pending_keep(call, &opening->message, &opening->face.write);
	if (error)
		return error;
	opening->message.write_not_kept = call->admission && !opening->message.write;
	if (is_gate && !referral->reason)
		opening_set_no_match(call, &opening->message);
	kept_ask_for_case(call);
	memcpy(opening->id, opening->new_id, sizeof(opening->id));
	call->outcome.change = &opening->change;
	call->outcome.case_id = *referral->case_id = opening->id;
	return 0;
}
