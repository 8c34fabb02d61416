/*
 * Cases: referrals that officers decide, and the look-alikes that they find.
 *
 * Page: docs/operate.md
 * Tests: e2e/cases_test e2e/officers_test e2e/lookalikes_test
 */
#include "base/clock.h"
#include "cases.h"
#include "closing.h"
#include "service/core/backlog.h"
#include "service/core/feature.h"

extern const struct rpc list_cases_rpc, get_case_rpc, get_case_picture_rpc, claim_case_rpc,
	decide_case_rpc, set_look_alikes_rpc;

static const struct rpc *const rpcs[] = {
	&list_cases_rpc,
	&get_case_rpc,
	&get_case_picture_rpc,
	&claim_case_rpc,
	&decide_case_rpc,
	&set_look_alikes_rpc,
	NULL,
};

#define ERASED_AT_ONCE 8

static bool cases_upkeep_is_due(struct service *service)
{
	bool due = backlog_is_due(service->closing);
	struct db_txn txn;

	if (due || db_begin_read(service->options.db, &txn))
		return due;
	due = cases_are_due(&txn, clock_wall_ms());
	db_abort(&txn);
	return due;
}

static int cases_upkeep(struct service *service, struct db_txn *txn, bool *more)
{
	unsigned erased = 0;
	int error = cases_erase_due(service, txn, clock_wall_ms(), ERASED_AT_ONCE, &erased);

	*more |= erased == ERASED_AT_ONCE;
	return error ? error : backlog_write(service->closing, service, txn, closing_close);
}

static void cases_upkeep_settled(struct service *service)
{
	backlog_settled(service->closing);
}

static void cases_close(struct service *service)
{
	backlog_free(service->closing);
}

const struct feature cases_feature = {
	.rpcs = rpcs,
	.open = closing_open,
	.close = cases_close,
	.upkeep_is_due = cases_upkeep_is_due,
	.upkeep = cases_upkeep,
	.upkeep_settled = cases_upkeep_settled,
	.call_refers = case_open,
	.face_refers = case_open_face,
	.claim_settled = closing_note,
};
