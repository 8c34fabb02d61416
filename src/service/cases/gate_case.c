#include "gate_case.h"

#include "base/clock.h"
#include "captures.h"
#include "offer.h"
#include "policy/step/step.h"
#include "prospect.h"
#include "queue.h"
#include "repeated.h"
#include "service/core/ids.h"
#include "service/matching/decide/hint.h"
#include "service/matching/decide/kept.h"
#include "service/matching/standing/standing.h"

/* The case that a capture joins. */
struct gate_attempt {
	Biomatch__V1__Case *message; /* NULL for none */
	enum remembered_likeness likeness;
};

static bool gate_case_is_here(const struct service_call *call, const Biomatch__V1__Case *message)
{
	return !strcmp(message->endpoint, call->client.uri);
}

static int gate_case_compare(struct service_call *call, struct db_txn *txn,
			     const Biomatch__V1__Case *message, enum remembered_likeness *out)
{
	return remembered_compare(call, txn, REMEMBERED_CASE_PREFIX, message->case_id,
				  call->request.probes, REMEMBERED_ADMITS, out);
}

static bool gate_case_goes_on(const void *ctx, const Biomatch__V1__Case *earlier)
{
	const struct call_request *request = ctx;

	return case_is_of_gate(earlier) && case_waits(earlier->state) &&
	       !strcmp(earlier->subject_id, request->subject) &&
	       !strcmp(earlier->opened_for, request->purpose) &&
	       clock_wall_ms() - case_ms(earlier->opened_at) <
		       (earlier->retrying ? OFFER_RETRY_MS : CASE_ATTEMPT_MS);
}

/* The latest case comes first. */
static int gate_case_list(struct service_call *call, struct db_txn *txn, struct history **out)
{
	const struct gallery_target subject = {.gallery = call->request.galleries[0],
					       .subject = call->request.subject};

	*out = NULL;
	return cases_among(call, txn, CASES_WAITING, &subject, gate_case_goes_on, &call->request,
			   out);
}

bool gate_case_is_open(struct service_call *call)
{
	struct history *list;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return false;
	error = gate_case_list(call, &txn, &list);
	db_abort(&txn);
	while (list && !gate_case_is_here(call, list->message))
		list = list->next;
	return !error && list;
}

/*
 * Returns whether a case from another gate moves to this one. A queued case moves only with the
 * same face, so that nobody can take it from a waiting traveller. An attack never moves, since a
 * print has the holder's face.
 */
static bool gate_case_follows(const struct gate_attempt *attempt)
{
	if (attempt->message->retrying)
		return attempt->likeness != REMEMBERED_OTHER;
	return attempt->likeness == REMEMBERED_SAME &&
	       case_reason_row(attempt->message->reason).gravity != CASE_ATTACK;
}

static int gate_case_find(struct service_call *call, struct db_txn *txn, struct gate_attempt *out)
{
	struct history *list;
	int error = gate_case_list(call, txn, &list);

	for (; !error && list; list = list->next) {
		struct gate_attempt found = {.message = list->message};

		error = gate_case_compare(call, txn, found.message, &found.likeness);
		if (gate_case_is_here(call, found.message)) {
			*out = found;
			break;
		}
		if (!out->message && gate_case_follows(&found))
			*out = found;
	}
	return error;
}

/* Returns whether another capture may well pass. */
static bool gate_case_may_retry(const struct service_call *call, Biomatch__V1__Reason reason)
{
	if (standing_suspicion(call))
		return false;
	/*
	 * A gate that knows no steps calls an officer for UNCERTAIN, and may not ask for the case.
	 */
	return step_may_retake(reason) && reason != CASE_REASON(UNCERTAIN) &&
	       hint_choose(call, call->request.probes, call->outcome.reason) != HINT(SEE_OFFICER);
}

static int gate_case_open(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__Case *now, bool is_offered, Biomatch__V1__Case **out)
{
	*out = call_alloc(call, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	**out = *now;
	return is_offered ? 0 : offer_withhold(call, txn, *out);
}

static int gate_case_add_rival(struct service_call *call, struct db_txn *txn,
			       Biomatch__V1__Case *message, char *rival)
{
	const size_t n = message->n_candidates;
	char **list;

	if (n >= CASE_CANDIDATES || case_lists(message->candidates, n, rival))
		return 0;
	list = call_alloc(call, (n + 1) * sizeof(*list));
	if (!list)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		list[i] = message->candidates[i];
	list[message->n_candidates++] = rival;
	message->candidates = list;
	return captures_share(call->service, txn, message);
}

/*
 * Returns whether the new capture's reason replaces the case's. At equal gravity it does so only
 * for a poor picture, or if it names a rival.
 */
static bool gate_case_is_graver(const Biomatch__V1__Case *now, const Biomatch__V1__Case *earlier)
{
	const enum case_gravity before = case_reason_row(earlier->reason).gravity,
				after = case_reason_row(now->reason).gravity;

	return after > before || (after == before && (after == CASE_POOR || now->n_candidates));
}

/*
 * A new capture discards a first officer's SAME, since that officer has not seen it. An adverse
 * opinion stays.
 */
static void gate_case_revise(Biomatch__V1__Case *message)
{
	message->revision++;
	message->changed = *message->claimed_at != '\0';
	if (message->n_opinions == 1 && !case_is_contested(message))
		message->n_opinions = 0;
	message->overtaken = false;
	message->passed_at = NULL;
	message->passed_endpoint = (char *)(uintptr_t) "";
}

static int gate_case_join(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__Case *now, const struct gate_attempt *attempt)
{
	Biomatch__V1__Case *message = attempt->message;
	int error = captures_adopt(call, message) ?: repeated_join(call, message, now);

	if (!error && now->n_candidates)
		error = gate_case_add_rival(call, txn, message, now->candidates[0]);
	if (error)
		return error;
	/*
	 * The verdict will be about this face, so it must not correct the error counts of the
	 * earlier face.
	 */
	if (attempt->likeness == REMEMBERED_OTHER)
		message->trial = (ProtobufCBinaryData){0};
	case_join(call, message, now);
	gate_case_revise(message);
	message->endpoint = now->endpoint;
	if (gate_case_is_graver(now, message))
		message->reason = now->reason;
	if (message->joined + 1 < STEP_TRIES && gate_case_may_retry(call, now->reason))
		return 0;
	return offer_make(call, txn, message);
}

/* A SAME allows the enrolment of this template, so an earlier face's template must not stay. */
static int gate_case_keep_face(struct service_call *call, struct db_txn *txn,
			       const Biomatch__V1__Case *message)
{
	Biomatch__Node__V1__RememberedFace face = BIOMATCH__NODE__V1__REMEMBERED_FACE__INIT;

	remembered_note_liveness(call, call->request.probes, &face);
	return remembered_views(call, call->request.probes, &face.views, &face.n_views)
		       ?: case_write_face(call->service, txn, &call->arena, message, &face,
					  (struct bytes){0});
}

static int gate_case_store(struct service_call *call, struct db_txn *txn,
			   const struct gate_attempt *attempt)
{
	Biomatch__V1__CaseCapture *capture = captures_describe(call);
	Biomatch__V1__Case *message = attempt->message;
	int error;

	if (!capture)
		return BM_ENOMEM;
	capture->face_differs = attempt->likeness == REMEMBERED_OTHER;
	error = captures_add(call, txn, message, capture,
			     kept_for_case(call, call->request.probes));
	if (!error && message->latest_face == capture->number)
		error = gate_case_keep_face(call, txn, message);
	return error ?: case_write(call->service, txn, &call->arena, message);
}

static bool gate_case_may_open_gate(const void *ctx, const Biomatch__V1__Case *message)
{
	return gate_case_is_here(ctx, message) && prospect_may_open_gate(message);
}

/*
 * Adds the case to *out if it shows another face. Under the same purpose, a face that cannot be
 * compared counts as another.
 */
static int gate_case_keep_overtaken(struct service_call *call, struct db_txn *txn,
				    struct history *one, struct history **out)
{
	const bool is_same_purpose = !strcmp(one->message->opened_for, call->request.purpose);
	enum remembered_likeness likeness;
	const int error = gate_case_compare(call, txn, one->message, &likeness);

	if (likeness == REMEMBERED_OTHER || (is_same_purpose && likeness != REMEMBERED_SAME)) {
		one->next = *out;
		*out = one;
	}
	return error;
}

int gate_case_overtaken(struct service_call *call, struct db_txn *txn, const char *subject,
			const char *except, struct history **out)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	*out = NULL;
	while (ids_next_sharing(call, txn, call->request.galleries[0], subject, &at, &place,
				&error)) {
		struct history *list = NULL;

		error = cases_of_subject(call, txn, &place, gate_case_may_open_gate, call, &list);
		while (!error && list) {
			struct history *one = list;

			list = one->next;
			if (!strcmp(one->message->subject_id, place.subject) &&
			    strcmp(one->message->case_id, except) != 0)
				error = gate_case_keep_overtaken(call, txn, one, out);
		}
	}
	return error;
}

/* If a call names nobody, only its face can show that it is about another traveller. */
static int gate_case_is_of_other(struct service_call *call, struct db_txn *txn,
				 struct gallery_target traveller, const Biomatch__V1__Case *message,
				 bool *out)
{
	enum remembered_likeness likeness;
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	if (!traveller.subject) {
		error = gate_case_compare(call, txn, message, &likeness);
		*out = likeness == REMEMBERED_OTHER;
		return error;
	}
	*out = true;
	while (*out && ids_next_sharing(call, txn, traveller.gallery, traveller.subject, &at,
					&place, &error))
		*out = strcmp(place.gallery, message->gallery) != 0 ||
		       strcmp(place.subject, message->subject_id) != 0;
	return error;
}

int gate_case_next_left(struct service_call *call, struct db_txn *txn,
			struct gallery_target traveller, struct case_place *place, bool *found)
{
	int error = 0;

	*found = false;
	while (!error && !*found &&
	       queue_next_at_gate(call->service->case_queue, call->client.uri, place)) {
		Biomatch__V1__Case *message;

		error = case_read_if(call, txn, place->id, gate_case_may_open_gate, call, &message);
		if (!error && message)
			error = gate_case_is_of_other(call, txn, traveller, message, found);
	}
	return error;
}

static int gate_case_overtake(struct service_call *call, struct db_txn *txn, const char *except)
{
	struct history *list;
	int error = gate_case_overtaken(call, txn, call->request.subject, except, &list);

	for (; !error && list; list = list->next) {
		list->message->overtaken = true;
		error = case_write(call->service, txn, &call->arena, list->message);
	}
	return error;
}

/* A legal hold keeps every picture, so the attempt continues in a further case. */
static bool gate_case_is_full(struct db_txn *txn, const Biomatch__V1__Case *message)
{
	return message->n_captures >= CAPTURES_MAX && case_is_held(txn, message->case_id);
}

int gate_case_add(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *now,
		  bool may_open, Biomatch__V1__Case **out)
{
	struct gate_attempt attempt = {0};
	int error = repeated_find(call, txn, now, out);

	if (!error && !*out)
		error = gate_case_find(call, txn, &attempt);
	if (error || *out)
		return error;
	if (attempt.message && !gate_case_is_full(txn, attempt.message))
		error = gate_case_join(call, txn, now, &attempt);
	else if (attempt.message || may_open)
		error = gate_case_open(call, txn, now,
				       attempt.message || !gate_case_may_retry(call, now->reason),
				       &attempt.message);
	if (!error && attempt.message)
		error = gate_case_store(call, txn, &attempt);
	*out = attempt.message;
	return error ?: gate_case_overtake(call, txn, *out ? (*out)->case_id : "");
}
