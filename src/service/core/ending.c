#include "ending.h"

#include <assert.h>
#include <stdlib.h>

#include "afterwork.h"
#include "audit_entry.h"
#include "base/clock.h"
#include "base/log.h"
#include "base/text/spelling.h"
#include "denial_limits.h"
#include "feature.h"
#include "marks.h"
#include "packs.h"
#include "store/changes/requests.h"
#include "subcalls.h"
#include "telemetry.h"
#include "translation.h"

/* The longest path of an RPC. */
#define ENDING_MAX_PATH 128
/* The retry hint when a queue is full, or the shared log cannot be written. */
#define ENDING_RETRY_MS 1000
/* A write that waits for a gallery's measurement is tried so often, after such pauses. */
#define ENDING_PAUSES   100
#define ENDING_PAUSE_NS (100 * CLOCK_NS_PER_MS)

/* The outcome of a call that has stopped a traveller without a decision. */
static const char ending_failed[] = "FAILED";

void call_list(struct service_call *call)
{
	struct service_call **first = &call->service->streams;

	call->next = *first;
	call->at = first;
	if (*first)
		(*first)->at = &call->next;
	*first = call;
}

void call_unlist(struct service_call *call)
{
	if (!call->at)
		return;
	*call->at = call->next;
	if (call->next)
		call->next->at = call->at;
	call->at = NULL;
}

static void ending_answer(struct service_call *call, enum grpc_status status, const char *message,
			  struct bytes details)
{
	if (call->afterwork)
		afterwork_announce(call);
	call->client.sink.finish(call->client.sink.ctx, status, message, details);
	if (call->afterwork)
		afterwork_submit(call);
	else
		call_release(call);
}

/* Adds the cause to errors of the store that many methods pass on. */
static void ending_explain(struct service_call *call, int code)
{
	const char *subject = call->request.subject;
	char cause[SPELLING_CAUSE_LEN];

	if ((code == BM_ELOG || bm_error_grpc(code) == GRPC_DEADLINE_EXCEEDED) &&
	    call->job.has_request && !*(call_text(call, "request_id") ?: ""))
		call_fail(call, code, NULL,
			  "this request had no request_id, so a repeat may write twice");
	if (!subject || call->error.detail)
		return;
	if (code == BM_ENOREFERENCE && spelling_is_odd(subject, cause))
		call_failf(call, code, call->error.field, "subject_id %s", cause);
	else if (code == BM_ELIMIT && call->rpc->operation == POLICY_HOLD)
		call_failf(call, code, NULL, "a subject has at most %d legal holds",
			   GALLERY_MAX_HOLDS);
	else if (code == BM_ELIMIT)
		call_failf(call, code, NULL,
			   "a subject has at most %d encounters; a purpose with supersede: true "
			   "replaces them, except under legal hold",
			   GALLERY_MAX_ENCOUNTERS);
}

static void ending_answer_error(struct service_call *call, int code)
{
	char message[WIRE_MESSAGE_MAX];
	uint8_t *details = NULL;
	size_t len = 0;

	if (call->error.code != code)
		call->error = (struct wire_error){.code = code};
	ending_explain(call, code);
	if (code == BM_EBUSY || code == BM_EMEASURING || (code == BM_ELOG && !call->stays_local))
		call->error.retry_ms = ENDING_RETRY_MS;
	wire_error_message(&call->error, message);
	if (wire_pack_error(&call->error, &details, &len))
		details = NULL; /* the status and its text still go out */
	if (!call->counted && denial_limits_may_log(call->service->denial_limits, call->client.uri))
		log_info("call_failed", "method=%s reason=%s peer=%s traceparent=%s",
			 call->rpc->path, bm_error_reason(code), call->client.uri,
			 call->client.traceparent);
	telemetry_end(call, bm_error_grpc(code), code);
	if (call->stream)
		subcalls_note_failure(call->stream, code);
	ending_answer(call, bm_error_grpc(code), message,
		      (struct bytes){details, details ? len : 0});
	free(details);
}

static struct service_call *ending_call(struct writer_job *job)
{
	return (void *)((char *)job - offsetof(struct service_call, job));
}

/* An optional job may take half of the caller's time. */
static int64_t ending_half_time_ns(const struct service_call *call)
{
	const int64_t now_ns = clock_monotonic_ns();

	return now_ns + (call->client.deadline_ns - now_ns) / 2;
}

/*
 * If the change of a decision cannot be stored now, this writes the decision without it, and
 * returns true. The call then belongs to the writer again.
 */
static bool ending_forgo(struct service_call *call, int error)
{
	const struct outcome_change *change = call->outcome.change;

	if (!error || !change || !call->job.optional_ns)
		return false;
	if (error != BM_ELOG && error != BM_EBUSY && error != BM_EFULL &&
	    error != writer_may_change(call->service->options.writer))
		return false;
	if (change->forgo)
		change->forgo(change);
	call->outcome.change = NULL;
	call->outcome.case_id = NULL;
	call->job = (struct writer_job){0};
	call_wipe(&call->reply, call->reply_len);
	call_conclude(call);
	return true;
}

void call_write(struct service_call *call)
{
	struct writer *writer = call->service->options.writer;
	int error;

	call->times.submitted_ns = clock_monotonic_ns();
	/* Refused at once, so that the client can ask another node before its deadline. */
	error = writer_hangs(writer) ? BM_EIO : writer_submit(writer, &call->job);
	if (error && !ending_forgo(call, error)) {
		call->recorded = true;
		call_end(call, error);
	}
}

static int ending_enter(struct service_call *call, struct db_txn *txn, int refusal)
{
	const int error = FEATURES_ASK(call->service, call_enters, call, txn, refusal)
				  ?: audit_entry_append(call, txn);

	if (error || !call->job.shared)
		return error;
	return marks_note_entry(call->service, txn, call->entry, false);
}

static int ending_apply_refusal(struct writer_job *job, struct gallery_store *store,
				struct db_txn *txn)
{
	struct service_call *call = ending_call(job);
	const struct outcome_change *change = call->outcome.change;
	int error = change ? change->apply(call, txn, change) : 0;

	(void)store;
	return error ? error : ending_enter(call, txn, call->outcome.reason);
}

static void ending_done_refusal(struct writer_job *job, int error)
{
	struct service_call *call = ending_call(job);

	/* The refusal may have joined an earlier case since its text was made. */
	if (!error && call->admission && call->outcome.change && *call->outcome.case_id)
		call_fail_case(call, call->outcome.reason, call->outcome.case_id);
	call_end(call, error ? error : call->outcome.reason);
}

/* Returns whether an allowed call brings the face of one person whom it names. */
static bool ending_is_about_person(const struct service_call *call)
{
	const uint32_t with_face = 1u << POLICY_VERIFY | 1u << POLICY_IDENTIFY |
				   1u << POLICY_ENROL | 1u << POLICY_UPDATE;

	return with_face >> call->rpc->operation & 1 && call->rpc->face && call->purpose &&
	       !call->purpose->rehearsal &&
	       (call->request.subject || call->request.n_subjects == 1);
}

/*
 * Returns whether a failure gets an audit entry. An overload or a failing disk gets none, since the
 * entry would make it worse.
 */
static bool ending_is_own_failure(int error)
{
	return bm_error_grpc(error) == GRPC_INVALID_ARGUMENT || error == BM_EATTEMPTS ||
	       error == BM_EWORKER || error == BM_EWORKERTIME || error == BM_ENOWORKER ||
	       error == BM_ECORRUPT || error == BM_EINTERNAL;
}

/*
 * Returns the outcome of an error's entry, or NULL if it gets none. Denials, errors that reveal
 * whether something is stored, and failures in a person's history get one.
 */
static const char *ending_judge_error(struct service_call *call, int error)
{
	if (!error || !call->request.purpose || call->counted || call->recorded)
		return NULL;
	switch (bm_error_grpc(error)) {
	case GRPC_PERMISSION_DENIED:
	case GRPC_UNAUTHENTICATED:
		return error == call->denied ? "DENIED" : "REFUSED";
	case GRPC_NOT_FOUND:
	case GRPC_ALREADY_EXISTS:
	case GRPC_FAILED_PRECONDITION:
		return call->rpc->audit ? "REFUSED" : NULL;
	default:
		if (!ending_is_own_failure(error) || !ending_is_about_person(call))
			return NULL;
		return denial_limits_fail(call->service->denial_limits, call->client.uri, error)
			       ? ending_failed
			       : NULL;
	}
}

static void ending_record(struct service_call *call, int error, const char *verdict)
{
	const struct outcome made = call->outcome;
	int failed;

	call->recorded = true;
	/* What a handler made before it failed does not count, but for a case about the refusal. */
	call->outcome = (struct outcome){.verdict = verdict, .reason = error};
	if (made.reason == error && verdict != ending_failed) {
		call->outcome.change = made.change;
		call->outcome.case_id = made.case_id;
	}
	call->job = (struct writer_job){
		.shared = call->outcome.change,
		.apply = ending_apply_refusal,
		.done = ending_done_refusal,
		/* The refusal is recorded even if the client has gone. */
		.deadline_ns = CLOCK_FOREVER,
	};
	failed = audit_entry_make(call);
	if (failed)
		call_end(call, failed);
	else
		call_write(call);
}

/* Restarts the call. That is safe, because it has neither an answer nor an audit entry yet. */
static int ending_begin_again(struct service_call *call)
{
	const struct call_request *request = &call->request;

	FEATURES_CALL(call->service, call_undone, call);
	call_wipe(&call->reply, call->reply_len);
	call->pack = service_pack(call->service);
	call->decider = NULL;
	call->request = (struct call_request){
		.body = request->body, .body_len = request->body_len, .message = request->message};
	call->outcome = (struct outcome){0};
	call->job = (struct writer_job){0};
	call->error = (struct wire_error){0};
	call->needs_worker = false;
	call->search = NULL;
	call->admission = NULL;
	call->entry = NULL;
	call->stage = 0;
	return call_submit(call, call->service->prepare);
}

/* If the galleries have got another model since the call began, it begins again under that one. */
static int ending_change_model(struct service_call *call)
{
	packs_turn(call->service);
	if (call->rpc->stream || call->pack == service_pack(call->service))
		return BM_EMODEL;
	return ending_begin_again(call);
}

static int ending_apply_nothing(struct writer_job *job, struct gallery_store *store,
				struct db_txn *txn)
{
	(void)job;
	(void)store;
	(void)txn;
	return 0;
}

static void ending_caught_up(struct writer_job *job, int error)
{
	struct service_call *call = ending_call(job);

	if (!error)
		error = ending_begin_again(call);
	if (error)
		call_end(call, error);
}

/*
 * A case may have been opened at another node. An empty write brings this node to the head of the
 * shared log, and then the call begins again. Returns false if there is no need for that.
 */
static bool ending_catch_up(struct service_call *call)
{
	struct writer_log_stat log;

	writer_log_stat(call->service->options.writer, &log);
	if (!log.is_shared || call->has_caught_up || call->recorded || call->job.shared)
		return false;
	call->has_caught_up = true;
	call->outcome = (struct outcome){0};
	call->job = (struct writer_job){.shared = true,
					.apply = ending_apply_nothing,
					.done = ending_caught_up,
					.deadline_ns = CLOCK_FOREVER,
					.optional_ns = ending_half_time_ns(call)};
	call_write(call);
	return true;
}

void call_send_reply(struct service_call *call)
{
	const int error = translation_write_reply(call);

	call->has_only_reply_left = false;
	if (error) {
		ending_answer_error(call, error);
		return;
	}
	if (call->reply)
		call->client.sink.send(call->client.sink.ctx, call->reply, call->reply_len);
	call->reply = NULL;
	telemetry_end(call, GRPC_OK, 0);
	ending_answer(call, GRPC_OK, NULL, (struct bytes){0});
}

static int ending_pack(struct service_call *call)
{
	/* A job whose round the shared log has lost runs again, and has a reply already. */
	call_wipe(&call->reply, call->reply_len);
	return FEATURES_ASK(call->service, call_responds, call)
		       ?: wire_pack(call->outcome.response, &call->reply, &call->reply_len);
}

void call_end(struct service_call *call, int error)
{
	const char *verdict;

	/* A failure reveals nothing, so it is answered even if its entry could not be written. */
	if (call->outcome.verdict == ending_failed)
		error = call->outcome.reason;
	/* What the log calls refused stays so. */
	if (error == BM_EMODEL && !call->recorded) {
		error = ending_change_model(call);
		if (!error)
			return;
	} else if (error == BM_ECASE && ending_catch_up(call)) {
		return;
	}
	/* A stale standby cannot know that a case does not exist. */
	if (error == BM_ECASE && !call->recorded)
		error = call_may_read(call) ?: BM_ECASE;
	verdict = ending_judge_error(call, error);
	if (verdict) {
		ending_record(call, error, verdict);
		return;
	}
	if (!error && !call->reply && call->outcome.response)
		error = ending_pack(call);
	FEATURES_CALL(call->service, call_ends, call, error);
	if (error) {
		ending_answer_error(call, error);
		return;
	}
	if (call->outcome.response)
		telemetry_response(call, call->outcome.response);
	call->has_only_reply_left = true;
	if (!translation_is_slow(call) || call_submit(call, call->service->prepare))
		call_send_reply(call);
}

/* The change, its entry and the answer, which is packed here to be remembered with them. */
static int ending_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct service_call *call = ending_call(job);
	struct outcome *outcome = &call->outcome;
	int error = 0;

	(void)store;
	/* Without a change the call is already decided: its entry is written even if the client has
	 * gone.
	 */
	if (call->rpc->apply) {
		error = call_given_up(call) ? BM_ECANCELLED : call->rpc->apply(call, txn, outcome);
		if (!error && !outcome->is_unlogged)
			error = audit_entry_make(call);
	}
	if (!error && outcome->change)
		error = outcome->change->apply(call, txn, outcome->change);
	if (!error && !outcome->is_unlogged)
		error = ending_enter(call, txn, 0);
	if (error || !outcome->response)
		return error;
	error = ending_pack(call);
	if (!error)
		job->reply = (struct bytes){call->reply, call->reply_len};
	return error;
}

/* What was answered to the same request before. */
static int ending_repeat(struct service_call *call)
{
	const struct bytes *first = &call->job.reply;

	/* Of an attempt whose outcome was not known at first. */
	call_wipe(&call->reply, call->reply_len);
	call->reply = malloc(first->len + 1);
	if (!call->reply)
		return BM_ENOMEM; /* stored; the client can ask once more with the same id */
	if (first->len)
		memcpy(call->reply, first->data, first->len);
	call->reply_len = first->len;
	return 0;
}

/* Answers a call that has passed its stages and whose entry, if any, is on disk. */
static void ending_go_on(struct service_call *call)
{
	const struct rpc_stream *stream = call->rpc->stream;
	int error = call->outcome.reason;

	if (!stream && !call->rpc->defer) {
		call_end(call, 0);
		return;
	}
	if (!error)
		error = stream ? stream->open(call) : call->rpc->defer(call);
	if (error)
		call_end(call, error);
}

static void ending_resume(struct timer *timer)
{
	call_write((void *)((char *)timer - offsetof(struct service_call, pause)));
}

/* Tries a write again later. Returns false once it has waited for as long as it has left. */
static bool ending_pause(struct service_call *call)
{
	const int64_t now_ns = clock_monotonic_ns();

	if (++call->pauses > ENDING_PAUSES ||
	    call->pauses * ENDING_PAUSE_NS > call->client.deadline_ns - now_ns)
		return false;
	call->pause = (struct timer){.due_ns = now_ns + ENDING_PAUSE_NS, .fire = ending_resume};
	timers_add(call->service->timers, &call->pause);
	return true;
}

static void ending_done(struct writer_job *job, int error)
{
	struct service_call *call = ending_call(job);

	if (ending_forgo(call, error) || (error == BM_EMEASURING && ending_pause(call)))
		return;
	call->times.commit_ns = clock_monotonic_ns() - call->times.submitted_ns;
	if (!error) {
		call->recorded = true;
		FEATURES_CALL(call->service, call_settled, call);
		if (call->rpc->settle)
			call->rpc->settle(call);
		if (job->repeated)
			error = ending_repeat(call);
	}
	if (error)
		call_end(call, error);
	else
		ending_go_on(call);
}

/*
 * A repetition must be of the same method, too: two methods may have requests
 * that look alike.
 */
static int ending_digest(struct service_call *call)
{
	const struct bytes body = {call->request.body, call->request.body_len};
	const char *path = call->rpc->path;
	uint8_t text[REQUESTS_DIGEST_LEN + ENDING_MAX_PATH];
	size_t len = strlen(path);
	int error;

	assert(len <= ENDING_MAX_PATH);
	error = audit_hash(body, text);
	if (error)
		return error;
	memcpy(text + REQUESTS_DIGEST_LEN, path, len);
	return audit_hash((struct bytes){text, REQUESTS_DIGEST_LEN + len}, call->job.id.digest);
}

void call_conclude(struct service_call *call)
{
	int error;

	if (!call->rpc->audit || call->outcome.is_unlogged) {
		ending_go_on(call);
		return;
	}
	/* What a write leaves is known only once it is made. */
	error = call->rpc->apply ? 0 : audit_entry_make(call);
	if (!error && call->job.has_request)
		error = ending_digest(call);
	if (error) {
		call_end(call, error);
		return;
	}
	call->job.shared = (call->rpc->shared && !call->stays_local) || call->outcome.change ||
			   call->outcome.is_shared;
	if (call->outcome.change && !call->rpc->apply && !call->job.optional_ns)
		call->job.optional_ns = ending_half_time_ns(call);
	call->job.kind = call->item.priority != BATCH_BULK ? WRITER_URGENT
			 : call->rpc->apply                ? WRITER_BULK
							   : WRITER_PLAIN;
	call->job.apply = ending_apply;
	call->job.done = ending_done;
	call->job.deadline_ns = call->rpc->apply ? call->client.deadline_ns : CLOCK_FOREVER;
	call_write(call);
}

int call_send(struct service_call *call, const ProtobufCMessage *message)
{
	uint8_t *data;
	size_t len;
	int error = wire_pack(message, &data, &len);

	if (!error)
		call->client.sink.send(call->client.sink.ctx, data, len);
	return error;
}
