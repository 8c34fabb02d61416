#include "retention.h"

#include <sys/param.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/steady.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/audit_entry.h"
#include "service/core/expiring.h"
#include "service/core/marks.h"
#include "store/db/pages.h"
#include "store/gallery/mend.h"

/* Each erasure rewrites some pages, while decisions wait for the writer. */
#define ERASED_AT_ONCE 8
/* The same where somebody asks for it, and waits. */
#define ERASED_BY_CALL 64
/* The backlog is counted up to this number. */
#define BACKLOG_COUNTED 100000

/* The same entry as of a deletion, without an endpoint. */
static int retention_leave_entry(struct service *service, struct db_txn *txn,
				 const struct gallery_expired *expired, int64_t now_ms)
{
	Google__Protobuf__Timestamp final = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reason = (char *)(uintptr_t)bm_error_reason(BM_EEXPIRED);
	uint8_t encounter[KEYS_PSEUDONYM_LEN];
	int error = audit_entry_pseudonym(service->options.keys, expired->gallery, expired->subject,
					  expired->encounter, encounter);

	if (error)
		return error;
	entry.reasons = &reason;
	entry.n_reasons = 1;
	entry.encounter = (ProtobufCBinaryData){sizeof(encounter), encounter};
	entry.erased = 1;
	if (service->options.final_ms) {
		wire_set_time(&final, now_ms + service->options.final_ms);
		entry.final_at = &final;
	}
	return audit_entry_leave(service, txn, "retention", expired->gallery, expired->subject,
				 entry);
}

static int retention_erase(struct service *service, struct db_txn *txn,
			   const struct gallery_expired *expired, int64_t due_ms)
{
	const int64_t now_ms = MAX(due_ms, clock_wall_ms());
	struct gallery_change change = {
		.kind = GALLERY_EXPIRE,
		.gallery = expired->gallery,
		.subject = expired->subject,
		.now_ms = now_ms,
	};
	struct gallery_outcome outcome;
	int error;

	strcpy(change.encounter.id, expired->encounter);
	error = gallery_apply(service->options.store, txn, &change, &outcome)
			?: marks_note_expiry(
				   service, txn,
				   (struct gallery_target){change.gallery, change.subject}, now_ms,
				   !outcome.encounters);
	return error ? error : retention_leave_entry(service, txn, expired, now_ms);
}

/* In a store with a damaged page, an erasure that meets it is undone alone, and skipped. */
static int retention_try(struct service *service, struct db_txn *txn,
			 const struct gallery_expired *expired, int64_t now_ms, unsigned *erased)
{
	struct db_txn trial;
	int error = db_begin_nested(txn, &trial);

	if (!error)
		error = retention_erase(service, &trial, expired, now_ms);
	if (!error)
		error = db_commit(&trial);
	db_abort(&trial);
	*erased += !error;
	return error == BM_ECORRUPT ? gallery_skip_expired(service->options.store, txn, now_ms)
				    : error;
}

/* Erases what has expired, up to max encounters; *more tells that there may be others. */
static int retention_erase_due(struct service *service, struct db_txn *txn, unsigned max,
			       unsigned *erased, bool *more)
{
	int64_t now_ms = clock_earliest_ms();
	struct gallery_expired expired;
	int error = 0;

	*more = true;
	*erased = 0;
	for (unsigned tried = 0; !error && tried < max; tried++) {
		error = gallery_next_expired(service->options.store, txn, now_ms, &expired);
		if (error == BM_ENOREFERENCE || error == BM_EBUSY) {
			*more = error == BM_EBUSY;
			error = 0;
			break;
		}
		if (!error && pages_damaged(txn->db))
			error = retention_try(service, txn, &expired, now_ms, erased);
		else if (!error && !(error = retention_erase(service, txn, &expired, now_ms)))
			++*erased;
		/* The table of expiry names a subject that does not exist. */
		if (error == BM_ENOREFERENCE)
			error = BM_ECORRUPT;
	}
	bytes_wipe(&expired, sizeof(expired));
	return error;
}

static int retention_step(struct job_step *step)
{
	struct service *service = step->ctx;
	/* One at a time while decisions wait for the writer. */
	const unsigned max = writer_is_gentle(service->options.writer) ? 1 : ERASED_AT_ONCE;

	if (expiring_is_paused(service, step->txn)) {
		service->expired = 0;
		return 0;
	}
	return retention_erase_due(service, step->txn, max, &service->expired, &step->more);
}

static void retention_done(void *ctx, int error)
{
	const struct service *service = ctx;

	if (!error && service->expired)
		log_notice("retention", "erased=%u", service->expired);
}

static bool retention_is_due(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	return !expiring_is_paused(service, txn) &&
	       gallery_has_expired(service->options.store, txn, clock_earliest_ms());
}

static uint64_t retention_backlog(void *ctx, struct db_txn *txn)
{
	if (expiring_is_paused(ctx, txn))
		return 0;
	return gallery_count_expired(txn, clock_earliest_ms(), BACKLOG_COUNTED);
}

const struct job retention_job = {
	.name = "retention",
	.place = JOB_SHARED,
	.is_due = retention_is_due,
	.backlog = retention_backlog,
	.step = retention_step,
	.done = retention_done,
};

static bool retention_has_old_mark(void *ctx, struct db_txn *txn)
{
	const struct service *service = ctx;

	return writer_may_change(service->options.writer) == BM_EFOLLOWER &&
	       gallery_has_old_mark(service->options.store, txn, clock_earliest_ms());
}

/* An expired encounter is left to the leader. */
static int retention_forget_marks(struct job_step *step)
{
	const struct service *service = step->ctx;
	struct gallery_expired expired;
	const int error = gallery_next_expired(service->options.store, step->txn,
					       clock_earliest_ms(), &expired);

	bytes_wipe(&expired, sizeof(expired));
	step->more = error == BM_EBUSY;
	return step->more || error == BM_ENOREFERENCE ? 0 : error;
}

const struct job retention_marks_job = {
	.name = "old_marks",
	.place = JOB_WRITE,
	.is_due = retention_has_old_mark,
	.step = retention_forget_marks,
};

static int run_retention_prepare(struct service_call *call)
{
	const Biomatch__V1__RunRetentionRequest *request = CALL_REQUEST(call, RunRetention);
	int error = call_allow(call, request->purpose, NULL);

	return error ? error : call_check_request_id(call, request->request_id);
}

/* This is an error and not `more`, because callers repeat the call while that is set. */
static int retention_check_doubt(struct service_call *call, struct db_txn *txn,
				 const struct steady_times *times)
{
	if (times->earliest_ms == times->latest_ms ||
	    !gallery_has_expired(call->service->options.store, txn, times->latest_ms))
		return 0;
	return call_fail(
		call, BM_ECLOCK, NULL,
		times->leap_ms
			? "records that may have expired are kept, because the clock is doubted; "
			  "correct it, or if it is right, run biomatchd --confirm-clock=YYYY-MM-DD"
			: "expired records are kept while this daemon waits for the time of the "
			  "others; repeat the call in a minute");
}

static int run_retention(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	Biomatch__V1__RunRetentionResponse *out =
		call_message(call, &biomatch__v1__run_retention_response__descriptor);
	const struct steady_times times = steady_read();
	bool more;
	int error;

	if (!out)
		return BM_ENOMEM;
	if (expiring_is_paused(call->service, txn))
		return BM_EREPLAYDUE;
	outcome->response = &out->base;
	/* Each has an entry of its own. */
	error = retention_erase_due(call->service, txn, ERASED_BY_CALL, &out->erased, &more);
	out->more = more;
	return error || more ? error : retention_check_doubt(call, txn, &times);
}

const struct rpc run_retention_rpc = {
	RPC_OF(AdminService, RunRetention),
	.operation = POLICY_ADMIN,
	.audit = true,
	.shared = true,
	.prepare = run_retention_prepare,
	.apply = run_retention,
};
