#include "sequel.h"

#include <stdio.h>

#include "base/clock.h"
#include "base/log.h"
#include "gate_case.h"
#include "queue.h"
#include "service/core/backlog.h"
#include "service/core/ids.h"
#include "service/matching/decide/duplicate_search.h"
#include "service/matching/standing/attempts.h"

int sequel_open(struct service *service)
{
	service->closing = backlog_new(sizeof(struct sequel));
	return service->closing ? 0 : BM_ENOMEM;
}

/* Returns false if the note is lost. */
static bool sequel_add(const struct service_call *call, const char *id, bool has_passed)
{
	struct sequel note = {.ms = clock_wall_ms(), .has_passed = has_passed};

	snprintf(note.case_id, sizeof(note.case_id), "%s", id);
	snprintf(note.endpoint, sizeof(note.endpoint), "%s", call->client.uri);
	if (backlog_add(call->service->closing, &note))
		return true;
	log_warning("case_note_lost", "peer=%s", call->client.uri);
	return false;
}

/*
 * Returns whether a pass has to be noted in this case. An expired case is skipped unless an officer
 * has claimed it, so that it can still get a late finding.
 */
static bool sequel_awaits_pass(const void *ctx, const Biomatch__V1__Case *message)
{
	const struct service_call *call = ctx;
	const bool is_news = !message->passed_at ||
			     (!message->overtaken && !strcmp(message->endpoint, call->client.uri));
	const bool is_on_desk = clock_wall_ms() < case_ms(message->claimed_until);

	/* A case of an earlier version lists no captures, and stays with its officer as it did
	 * then. */
	return case_is_of_gate(message) && is_news && !message->closed_at &&
	       (is_on_desk ? message->n_captures > 0 : case_waits(message->state));
}

static int sequel_note_pass(struct service_call *call, struct db_txn *txn)
{
	const struct outcome_score *named = call->outcome.scores;
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (ids_next_sharing(call, txn, named->gallery, named->subject, &at, &place, &error)) {
		struct history *list = NULL;

		error = cases_among(call, txn, CASES_WAITING, &place, sequel_awaits_pass, call,
				    &list);
		for (; list; list = list->next) {
			if (!strcmp(list->message->subject_id, place.subject))
				sequel_add(call, list->message->case_id, true);
		}
	}
	return error;
}

static int sequel_note_unseen(struct service_call *call, struct db_txn *txn)
{
	struct history *list;
	const int error = gate_case_overtaken(call, txn, attempts_sole_subject(call), "", &list);

	for (; list; list = list->next)
		sequel_add(call, list->message->case_id, false);
	return error;
}

/* An office that checks a photograph, and a kiosk that searches for duplicates, let nobody pass. */
static bool sequel_is_at_gate(const struct service_call *call)
{
	const struct policy_purpose *purpose = call->purpose;
	const bool is_office =
		purpose->priority == BATCH_BULK || purpose->operations >> POLICY_ADMIN & 1;

	switch (call->rpc->operation) {
	case POLICY_VERIFY:
		return call->request.probes && (purpose->cases.open || !is_office);
	case POLICY_IDENTIFY:
		return call->request.probes && !duplicate_search_is(call);
	default:
		return call->rpc->operation == POLICY_WALK;
	}
}

/* Notes what the call means for the cases of its own subject. */
static int sequel_note_own(struct service_call *call, bool has_matched)
{
	struct db_txn txn;
	int error;

	if (!has_matched && (call->outcome.case_id || !attempts_sole_subject(call)))
		return 0;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = has_matched ? sequel_note_pass(call, &txn) : sequel_note_unseen(call, &txn);
	db_abort(&txn);
	return error;
}

/* Notes that the gate's earlier travellers have gone. Even a call that fails shows that. */
static int sequel_note_others(struct service_call *call, bool has_matched)
{
	const struct outcome_score *named = call->outcome.scores;
	struct gallery_target traveller = {call->request.galleries[0], attempts_sole_subject(call)};
	struct case_place place = {0};
	struct db_txn txn;
	bool found = true;
	int error = queue_begin(call->service, &txn);

	if (error)
		return error;
	if (has_matched)
		traveller = (struct gallery_target){named->gallery, named->subject};
	while (!error && found) {
		error = gate_case_next_left(call, &txn, traveller, &place, &found);
		if (found && !sequel_add(call, place.id, false))
			break;
	}
	db_abort(&txn);
	return error;
}

static void sequel_report(int error)
{
	if (error && error != BM_ENOGALLERY)
		log_warning("case_note_lost", "reason=%s", bm_error_reason(error));
}

void sequel_note(struct service_call *call, int error)
{
	const struct outcome *outcome = &call->outcome;
	const bool has_matched = !error && outcome->n_scores && outcome->verdict &&
				 !strcmp(outcome->verdict, "MATCH");

	if (!call->purpose || outcome->is_rehearsed || !sequel_is_at_gate(call))
		return;
	if (!error || error == BM_EATTACK)
		sequel_report(sequel_note_own(call, has_matched));
	if (!call->purpose->proxied &&
	    (attempts_sole_subject(call) || (!error && outcome->verdict)))
		sequel_report(sequel_note_others(call, has_matched));
}

/* No officer will ever see the pictures of a traveller who has passed without one. */
static int sequel_close(struct service *service, struct db_txn *txn, Biomatch__V1__Case *message)
{
	const int error = case_leave_entry(service, txn, message, "closing");

	if (error || !message->retrying || case_is_held(txn, message->case_id))
		return error;
	message->has_image = false;
	for (size_t i = 0; i < message->n_captures; i++)
		message->captures[i]->has_image = false;
	return case_erase_images(service, txn, message->case_id);
}

/* case_read has applied the note. */
static int sequel_store(struct service *service, struct db_txn *txn, const void *note)
{
	const char *id = ((const struct sequel *)note)->case_id;
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(service, txn, &arena, id, &message);

	if (!error && message->closed_at && case_is_undecided(txn, id))
		error = sequel_close(service, txn, message);
	if (!error)
		error = case_write(service, txn, &arena, message);
	arena_deinit(&arena);
	return error == BM_ECASE ? 0 : error;
}

static uint64_t sequel_count(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return backlog_count(((struct service *)ctx)->closing);
}

static int sequel_store_all(struct job_step *step)
{
	return backlog_write(((struct service *)step->ctx)->closing, step, sequel_store);
}

static void sequel_stored(void *ctx, int error)
{
	backlog_written(((struct service *)ctx)->closing, error);
}

const struct job closed_cases_job = {
	.name = "closed_cases",
	.place = JOB_SHARED,
	.backlog = sequel_count,
	.step = sequel_store_all,
	.done = sequel_stored,
};
