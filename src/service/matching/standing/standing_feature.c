/*
 * Standing: the referrals and attempts of a subject.
 *
 * Page: docs/decisions.md#standing
 * Tests: loopback/climb_test e2e/standing_test e2e/vacated_test e2e/referrals_test
 *        e2e/searches_test e2e/gallery_rights_test
 */
#include "attempt_counts.h"
#include "attempts.h"
#include "base/clock.h"
#include "face_counts.h"
#include "service/core/feature.h"
#include "standing.h"
#include "unshared.h"

static bool standing_has_ended(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return items_have_ended(txn, referrals_prefixes);
}

static int standing_erase_ended(struct job_step *step)
{
	return items_erase_ended(step, referrals_prefixes);
}

static const struct job old_referrals_job = {
	.name = "old_referrals",
	.place = JOB_SHARED,
	.is_due = standing_has_ended,
	.step = standing_erase_ended,
};

static int standing_open_all(struct service *service)
{
	return attempt_counts_open(&service->attempts) ?: face_counts_open(&service->face_counts);
}

static void standing_tick(struct service *service)
{
	face_counts_expire(service->face_counts, clock_monotonic_ns());
}

static void standing_close(struct service *service)
{
	attempt_counts_close(service->attempts);
	face_counts_close(service->face_counts);
}

/* A write that ends with UNAVAILABLE reveals nothing and will be retried, so it uses no attempt. */
static void standing_end_call(struct service_call *call, int error)
{
	standing_keep_late(call, error);
	attempts_return_search(call);
	if ((call->admission && bm_error_grpc(error) == GRPC_UNAVAILABLE) ||
	    (bm_error_grpc(error) == GRPC_INVALID_ARGUMENT && attempts_read_nothing(call)))
		attempts_return(call);
}

const struct feature standing_feature = {
	.rpcs = (const struct rpc *const[]){NULL},
	.jobs = FEATURE_JOBS(&old_referrals_job, &suspicions_job),
	.open = standing_open_all,
	.tick = standing_tick,
	.close = standing_close,
	.call_undone = attempts_return,
	.call_enters = standing_keep,
	.call_settled = attempts_settle,
	.call_ends = standing_end_call,
};
