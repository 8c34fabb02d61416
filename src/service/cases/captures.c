#include "captures.h"

#include <sys/param.h>

#include "base/clock.h"
#include "service/core/times.h"

#define CAPTURES_FACES_MAX 8

/*
 * The score comes from the outcome, since the response lacks it unless the purpose has raw_scores.
 */
static Biomatch__V1__RawScore *captures_score(struct service_call *call)
{
	Biomatch__V1__RawScore *out = call_message(call, &biomatch__v1__raw_score__descriptor);

	if (!out)
		return NULL;
	out->score = call->outcome.scores->score;
	out->deduction = call->outcome.scores->deduction;
	out->threshold = call->outcome.threshold;
	out->fmr = pack_fmr(call_pack(call), out->score - out->deduction);
	return out;
}

Biomatch__V1__CaseCapture *captures_describe(struct service_call *call)
{
	const Biomatch__V1__VerifyResponse *answer =
		WIRE_AS(VerifyResponse, call->outcome.response);
	Biomatch__V1__CaseCapture *out =
		call_message(call, &biomatch__v1__case_capture__descriptor);

	if (!out)
		return NULL;
	out->taken_at = time_to_wire(call, clock_wall_ms());
	out->endpoint = call->client.uri;
	out->decision = answer->decision;
	out->reason = answer->reason;
	out->band = answer->band;
	out->raw = answer->band ? captures_score(call) : NULL;
	out->width = answer->probe->width;
	out->height = answer->probe->height;
	out->n_faces = MIN(answer->probe->n_faces, CAPTURES_FACES_MAX);
	out->faces = call_alloc(call, CAPTURES_FACES_MAX * sizeof(*out->faces));
	if (!out->taken_at || !out->faces || (out->band && !out->raw))
		return NULL;
	for (size_t i = 0; i < out->n_faces; i++)
		out->faces[i] = answer->probe->faces[i]->box;
	return out;
}

const Biomatch__V1__CaseCapture *captures_find(const Biomatch__V1__Case *message, uint32_t number)
{
	for (size_t i = 0; i < message->n_captures; i++) {
		if (message->captures[i]->number == number)
			return message->captures[i];
	}
	return NULL;
}

bool captures_come_from(const Biomatch__V1__Case *message, const char *endpoint)
{
	for (size_t i = 0; i < message->n_captures; i++) {
		if (!strcmp(message->captures[i]->endpoint, endpoint))
			return true;
	}
	return !strcmp(message->endpoint, endpoint);
}

int captures_adopt(struct service_call *call, Biomatch__V1__Case *message)
{
	Biomatch__V1__CaseCapture *first;

	if (message->n_captures)
		return 0;
	first = call_message(call, &biomatch__v1__case_capture__descriptor);
	message->captures = call_alloc(call, sizeof(*message->captures));
	if (!first || !message->captures)
		return BM_ENOMEM;
	first->number = message->latest_face = 1;
	first->taken_at = message->opened_at;
	first->endpoint = message->endpoint;
	first->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
	first->reason = message->reason;
	first->has_image = message->has_image;
	message->captures[message->n_captures++] = first;
	return 0;
}

/* A template, or a picture that was not read, counts as a face. */
static bool captures_has_face(const Biomatch__V1__CaseCapture *capture)
{
	return capture &&
	       (capture->n_faces || (!capture->width && capture->reason != CASE_REASON(NO_FACE)));
}

static bool captures_is_attack(const Biomatch__V1__CaseCapture *capture)
{
	return case_reason_row(capture->reason).gravity == CASE_ATTACK;
}

enum capture_worth { WORTH_EMPTY, WORTH_RETAKE, WORTH_NEW_FACE, WORTH_SEVERAL, WORTH_ATTACK };

static enum capture_worth captures_worth(const Biomatch__V1__CaseCapture *capture)
{
	if (captures_is_attack(capture))
		return WORTH_ATTACK;
	if (!captures_has_face(capture))
		return WORTH_EMPTY;
	if (capture->reason == CASE_REASON(SEVERAL_FACES))
		return WORTH_SEVERAL;
	return capture->face_differs || capture->number == 1 ? WORTH_NEW_FACE : WORTH_RETAKE;
}

/*
 * Returns the capture to drop: the oldest of those with the least worth. If all are attacks, a
 * recent one is dropped, so that the first attack stays.
 */
static size_t captures_least_needed(const Biomatch__V1__Case *message)
{
	enum capture_worth least = WORTH_ATTACK;
	size_t found = 0;

	for (size_t i = 1; i < message->n_captures; i++) {
		const enum capture_worth worth = captures_worth(message->captures[i]);

		if (message->captures[i]->number == message->latest_face)
			continue;
		if (!found || (worth <= least && worth != WORTH_ATTACK)) {
			found = i;
			least = worth;
		}
	}
	return found;
}

static int captures_drop_one(struct service_call *call, struct db_txn *txn,
			     Biomatch__V1__Case *message)
{
	const size_t at = captures_least_needed(message);
	const uint32_t number = message->captures[at]->number;

	message->n_captures--;
	memmove(message->captures + at, message->captures + at + 1,
		(message->n_captures - at) * sizeof(*message->captures));
	return case_write_image(call->service, txn, &call->arena, message, number,
				(struct bytes){0});
}

int captures_add(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message,
		 Biomatch__V1__CaseCapture *capture, struct bytes picture)
{
	Biomatch__V1__CaseCapture **list =
		call_alloc(call, (message->n_captures + 1) * sizeof(*list));
	int error;

	if (!list)
		return BM_ENOMEM;
	capture->number = message->joined + 1;
	capture->has_image = picture.len != 0;
	if (captures_has_face(capture) ||
	    !captures_has_face(captures_find(message, message->latest_face))) {
		message->latest_face = capture->number;
		message->has_image = capture->has_image;
	}
	list[0] = capture;
	for (size_t i = 0; i < message->n_captures; i++)
		list[i + 1] = message->captures[i];
	message->captures = list;
	message->n_captures++;
	error = case_write_image(call->service, txn, &call->arena, message, capture->number,
				 picture);
	return error || message->n_captures <= CAPTURES_MAX ? error
							    : captures_drop_one(call, txn, message);
}

int captures_share(const struct service *service, struct db_txn *txn,
		   const Biomatch__V1__Case *message)
{
	int error = 0;

	for (size_t i = 0; !error && i < message->n_captures; i++) {
		const uint32_t number = message->captures[i]->number;
		struct arena arena = {0};
		struct bytes picture;

		error = case_read_image(service, txn, &arena, message->case_id, number, &picture);
		if (!error)
			error = case_write_image(service, txn, &arena, message, number, picture);
		else if (error == BM_ECORRUPT)
			error = txn->error;
		arena_deinit(&arena);
	}
	return error;
}
