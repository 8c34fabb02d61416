#include "opening.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/random.h>

#include "base/clock.h"
#include "cases.h"
#include "service/core/times.h"
#include "service/decide/kept.h"
#include "service/decide/report.h"
#include "service/rates/correction.h"

/* Subjects that a case names beside its own. */
#define CASE_CANDIDATES 16
/* A capture that comes later than this after the first belongs to another attempt. */
#define OPENING_ATTEMPT_MS (INT64_C(30) * 60 * 1000)

struct opening {
	struct outcome_change change;
	Biomatch__V1__Case message;
	const struct probe *capture, *photograph; /* NULL for none */
	char new_id[CASE_ID_LEN + 1], moved[GALLERY_ENCOUNTER_MAX + 1];
	/* The response and the audit entry point here. The writer replaces it if the call joins. */
	char id[CASE_ID_LEN + 1];
};

static int opening_make_id(int64_t erase_ms, char out[CASE_ID_LEN + 1])
{
	uint64_t random;

	if (getrandom(&random, sizeof(random), 0) != (ssize_t)sizeof(random))
		return BM_EIO;
	snprintf(out, CASE_ID_LEN + 1, "%0*" PRIx64 "-%016" PRIx64, CASE_TIME_LEN,
		 (uint64_t)erase_ms, random);
	return 0;
}

/* Sets an id to "" if its subject has been erased since a search found them. */
static int opening_forget_erased(const struct service *service, struct db_txn *txn,
				 const char *gallery, char **subject)
{
	struct gallery_encounter none;
	int error = gallery_encounter_in(service->options.store, txn, gallery, *subject, "", &none);

	if (error == BM_ENOREFERENCE)
		*subject = (char *)(uintptr_t) "";
	return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER || error == BM_ECORRUPT
		       ? txn->error
		       : error;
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

/* Stores a case with the pictures of this call. */
static int opening_write(struct service_call *call, struct db_txn *txn,
			 const struct opening *opening, Biomatch__V1__Case *message)
{
	return case_write_with(call->service, txn, &call->arena, message,
			       kept_for_case(call, opening->capture),
			       kept_for_case(call, opening->photograph));
}

static bool opening_same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len && a.len == b.len && !memcmp(a.data, b.data, a.len);
}

/* Returns whether the verdict in an earlier case would answer the new one, too. */
static bool opening_asks_the_same(const Biomatch__V1__Case *earlier, const Biomatch__V1__Case *now)
{
	if (case_is_of_gate(now))
		return case_is_of_gate(earlier);
	if (now->is_application)
		return opening_same_bytes(now->photograph_digest, earlier->photograph_digest);
	for (size_t i = 0; i < now->n_candidates; i++) {
		if (!case_lists(earlier->candidates, earlier->n_candidates, now->candidates[i]))
			return false;
	}
	return !now->reason && !earlier->reason;
}

static bool opening_may_join(const void *ctx, const Biomatch__V1__Case *earlier)
{
	const Biomatch__V1__Case *now = ctx;

	return case_waits(earlier->state) && !strcmp(earlier->subject_id, now->subject_id) &&
	       !strcmp(earlier->endpoint, now->endpoint) &&
	       !strcmp(earlier->opened_for, now->opened_for) && opening_asks_the_same(earlier, now);
}

/* Finds the latest case of the same attempt. The ids of a purpose rise with the time of opening. */
static int opening_find_attempt(struct service_call *call, struct db_txn *txn,
				const Biomatch__V1__Case *now, Biomatch__V1__Case **out)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1];
	int error = gallery_owner(call->service->options.store, txn, now->gallery, now->subject_id,
				  owner);

	snprintf(id, sizeof(id), "%0*" PRIx64, CASE_TIME_LEN,
		 (uint64_t)(case_id_ms(now->case_id) - OPENING_ATTEMPT_MS));
	while (!error && case_next_naming(txn, owner, CASES_WAITING, id)) {
		Biomatch__V1__Case *found;

		error = case_read_if(call, txn, id, opening_may_join, now, &found);
		if (found)
			*out = found;
	}
	return error ? error : txn->error;
}

/* A case shows its gravest capture. Of poor ones it shows the latest, until an officer looks. */
static bool opening_replaces(const Biomatch__V1__Case *earlier, const Biomatch__V1__Case *now,
			     bool is_held)
{
	const enum case_gravity before = case_reason_row(earlier->reason).gravity,
				after = case_reason_row(now->reason).gravity;

	if (after != before)
		return after > before;
	if (*earlier->claimed_at || earlier->n_opinions || is_held)
		return false;
	return after <= CASE_POOR || (after == CASE_UNSEEN && !earlier->has_image);
}

static int opening_join(struct service_call *call, struct db_txn *txn, struct opening *opening,
			Biomatch__V1__Case *earlier)
{
	Biomatch__V1__Case *now = &opening->message;
	const bool is_held = case_is_held(txn, earlier->case_id);
	const bool replaces = opening_replaces(earlier, now, is_held);

	/* A legal hold keeps the earlier picture, so the graver one gets a case of its own. */
	if (replaces && is_held)
		return opening_write(call, txn, opening, now);
	snprintf(opening->id, sizeof(opening->id), "%s", earlier->case_id);
	earlier->joined++;
	earlier->needs_second_officer |= now->needs_second_officer;
	earlier->trial = correction_join(call, earlier->trial, now->trial);
	if (!replaces)
		return case_write(call->service, txn, &call->arena, earlier);
	earlier->reason = now->reason;
	earlier->candidates = now->candidates;
	earlier->n_candidates = now->n_candidates;
	/* No verdict may rest on the picture that is replaced. */
	earlier->changed = *earlier->claimed_at != '\0';
	earlier->n_opinions = 0;
	return opening_write(call, txn, opening, earlier);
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
		error = opening_find_attempt(call, txn, message, &earlier);
	if (error)
		return error;
	return earlier ? opening_join(call, txn, opening, earlier)
		       : opening_write(call, txn, opening, message);
}

/* Returns whether a list of a purpose's `cases` covers a referral. `refer` is any of Verify. */
static bool opening_is_listed(uint32_t kinds, const struct referral *referral)
{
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
	message->needs_second_officer = opening_is_listed(cases->second_officer, referral);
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
	message->reason = report_reason(call->outcome.reason);
	message->trial = correction_seal(call);
	message->is_application = referral->photograph != NULL;
	if (referral->photograph && referral->photograph->hash)
		message->photograph_digest = (ProtobufCBinaryData){
			AUDIT_HASH_LEN, (uint8_t *)(uintptr_t)referral->photograph->hash};
	return opening_name_candidates(call, referral, message);
}

/* A standby or a full store opens none. The endpoint sees that, and calls an officer. */
static bool opening_is_possible(const struct service *service)
{
	struct db_room room;

	db_room(service->options.db, &room);
	return db_room_grows(&room) && !writer_may_change(service->options.writer);
}

static int opening_begin(struct service_call *call, const struct referral *referral,
			 ProtobufCBinaryData face)
{
	struct opening *opening;
	int error;

	if (!opening_is_listed(call->purpose->cases.open, referral) ||
	    !opening_is_possible(call->service))
		return 0;
	opening = call_alloc(call, sizeof(*opening));
	if (!opening)
		return BM_ENOMEM;
	*opening = (struct opening){.change.apply = opening_apply,
				    .message = BIOMATCH__V1__CASE__INIT,
				    .capture = referral->probe,
				    .photograph = referral->photograph};
	opening->message.case_id = opening->new_id;
	opening->message.face = face;
	opening->message.moved_encounter_id = opening->moved;
	if (referral->moved && referral->n_candidates)
		snprintf(opening->moved, sizeof(opening->moved), "%s", referral->moved);
	error = opening_set_terms(call, referral, opening);
	if (!error)
		error = opening_describe(call, referral, &opening->message);
	if (error)
		return error;
	kept_ask_for_case(call);
	memcpy(opening->id, opening->new_id, sizeof(opening->id));
	call->outcome.change = &opening->change;
	call->outcome.case_id = *referral->case_id = opening->id;
	return 0;
}

int opening_refer(struct service_call *call, const struct referral *referral)
{
	return opening_begin(call, referral, (ProtobufCBinaryData){0});
}

/* Returns whether a case is about a face, and is or can still be decided. */
static bool opening_settles_face(const void *face, const Biomatch__V1__Case *message)
{
	return opening_same_bytes(*(const ProtobufCBinaryData *)face, message->face) &&
	       message->finding != FINDING(UNDECIDED) && message->state != CASE_STATE(EXPIRED);
}

int opening_refer_face(struct service_call *call, struct db_txn *txn,
		       const struct referral *referral, struct bytes face, bool *is_same)
{
	const ProtobufCBinaryData digest = {face.len, (uint8_t *)(uintptr_t)face.data};
	uint8_t owner[REQUESTS_OWNER_LEN];
	char id[CASE_ID_LEN + 1] = "";
	Biomatch__V1__Case *former = NULL;
	int error = gallery_owner(call->service->options.store, txn, referral->gallery,
				  referral->subject, owner);

	while (!error && !former && case_next_naming(txn, owner, CASES_ALL, id))
		error = case_read_if(call, txn, id, opening_settles_face, &digest, &former);
	if (error || txn->error)
		return error ? error : txn->error;
	if (!former)
		return opening_begin(call, referral, digest);
	*is_same = former->finding == FINDING(SAME);
	call->outcome.case_id = *referral->case_id = former->case_id;
	return 0;
}
