/*
 * Cases: referrals that officers decide, and the look-alikes that they find.
 *
 * Page: docs/cases.md
 * Tests: e2e/cases_test e2e/verdicts_test e2e/officers_test e2e/lookalikes_test
 */
#include "base/clock.h"
#include "cases.h"
#include "closing.h"
#include "opening.h"
#include "queue.h"
#include "service/core/backlog.h"
#include "service/core/feature.h"
#include "waits.h"

extern const struct rpc list_cases_rpc, get_case_rpc, get_case_picture_rpc, claim_case_rpc,
	await_case_rpc, next_case_rpc, renew_claim_rpc, release_case_rpc, decide_case_rpc,
	review_case_rpc, list_referrals_rpc, lift_referral_rpc, set_look_alikes_rpc;

static const struct rpc *const rpcs[] = {
	&list_cases_rpc,       &get_case_rpc,
	&get_case_picture_rpc, &claim_case_rpc,
	&await_case_rpc,       &next_case_rpc,
	&renew_claim_rpc,      &release_case_rpc,
	&decide_case_rpc,      &review_case_rpc,
	&list_referrals_rpc,   &lift_referral_rpc,
	&set_look_alikes_rpc,  NULL,
};

#define ERASED_AT_ONCE 8

static bool cases_have_old(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return cases_are_due(txn, clock_wall_ms());
}

static int cases_erase_old(struct job_step *step)
{
	unsigned erased = 0;
	const int error =
		cases_erase_due(step->ctx, step->txn, clock_wall_ms(), ERASED_AT_ONCE, &erased);

	step->more = erased == ERASED_AT_ONCE;
	return error;
}

static const struct job old_cases_job = {
	.name = "old_cases",
	.place = JOB_SHARED,
	.is_due = cases_have_old,
	.step = cases_erase_old,
};

static uint64_t cases_count_notes(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return backlog_count(((struct service *)ctx)->closing);
}

static int cases_write_notes(struct job_step *step)
{
	return backlog_write(((struct service *)step->ctx)->closing, step, closing_close);
}

static void cases_notes_written(void *ctx, int error)
{
	backlog_written(((struct service *)ctx)->closing, error);
}

static const struct job closed_cases_job = {
	.name = "closed_cases",
	.place = JOB_SHARED,
	.backlog = cases_count_notes,
	.step = cases_write_notes,
	.done = cases_notes_written,
};

static int cases_open(struct service *service)
{
	service->case_queue = queue_new();
	service->case_waits = waits_new(service);
	return service->case_queue && service->case_waits ? closing_open(service) : BM_ENOMEM;
}

static void cases_close(struct service *service)
{
	waits_free(service->case_waits);
	queue_free(service->case_queue);
	backlog_free(service->closing);
}

const struct feature cases_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&old_cases_job, &closed_cases_job),
	.open = cases_open,
	.drain = waits_drain,
	.close = cases_close,
	.call_refers = opening_refer,
	.subject_cases = cases_of_subject,
	.claim_settled = closing_note,
};
