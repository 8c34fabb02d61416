/*
 * Cases: referrals that officers decide, and the look-alikes that they find.
 *
 * Page: docs/officers.md#set-up-cases
 * Tests: e2e/cases_test e2e/retakes_test e2e/verdicts_test e2e/officers_test e2e/lookalikes_test
 * e2e/counters_test e2e/pair_cases_test loopback/ids_test
 */
#include <stdlib.h>

#include "cases.h"
#include "conversion.h"
#include "near_misses.h"
#include "opening.h"
#include "prospect.h"
#include "queue.h"
#include "sequel.h"
#include "service/core/backlog.h"
#include "service/core/feature.h"
#include "waits.h"

extern const struct rpc list_cases_rpc, get_case_rpc, get_case_picture_rpc, claim_case_rpc,
	await_case_rpc, next_case_rpc, renew_claim_rpc, release_case_rpc, decide_case_rpc,
	review_case_rpc, list_referrals_rpc, lift_referral_rpc, undo_camera_rpc,
	set_look_alikes_rpc, rank_duplicates_rpc, open_duplicate_case_rpc;

static const struct rpc *const rpcs[] = {
	&list_cases_rpc,
	&get_case_rpc,
	&get_case_picture_rpc,
	&claim_case_rpc,
	&await_case_rpc,
	&next_case_rpc,
	&renew_claim_rpc,
	&release_case_rpc,
	&decide_case_rpc,
	&review_case_rpc,
	&list_referrals_rpc,
	&lift_referral_rpc,
	&undo_camera_rpc,
	&set_look_alikes_rpc,
	&rank_duplicates_rpc,
	&open_duplicate_case_rpc,
	NULL,
};

extern const struct job old_cases_job, old_captures_job;

static int cases_open(struct service *service)
{
	service->case_queue = queue_new();
	service->case_waits = waits_new(service);
	service->conversion = conversion_new();
	service->near_misses = near_misses_new();
	return service->conversion && service->near_misses && service->case_queue &&
			       service->case_waits
		       ? sequel_open(service)
		       : BM_ENOMEM;
}

/* This spares the next gate, and the writer, a long catch-up. After a failure, they try again. */
static void cases_fill_queue(struct service *service)
{
	struct db_txn txn;

	if (!queue_begin(service, &txn))
		db_abort(&txn);
}

static void cases_close(struct service *service)
{
	free(service->conversion);
	near_misses_free(service->near_misses);
	waits_free(service->case_waits);
	queue_free(service->case_queue);
	backlog_free(service->closing);
}

static void cases_report(struct service *service, struct scrape *out)
{
	cases_write_metrics(service, out);
	near_misses_write_metrics(service, out);
}

const struct feature cases_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&old_cases_job, &old_captures_job, &closed_cases_job, &conversion_job,
			     &near_misses_job),
	.open = cases_open,
	.listening = cases_fill_queue,
	.tick = cases_fill_queue,
	.drain = waits_drain,
	.close = cases_close,
	.call_refers = opening_refer,
	.subject_cases = cases_of_subject,
	.call_enters = prospect_note,
	.call_ends = sequel_note,
	.write_metrics = cases_report,
};
