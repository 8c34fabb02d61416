/*
 * Cases: referrals that officers decide.
 *
 * Page: docs/operate.md
 * Tests: e2e/cases_test e2e/officers_test
 */
#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "cases.h"
#include "closing.h"
#include "service/core/feature.h"

extern const struct rpc list_cases_rpc, get_case_rpc, claim_case_rpc, decide_case_rpc;

static const struct rpc *const rpcs[] = {
	&list_cases_rpc, &get_case_rpc, &claim_case_rpc, &decide_case_rpc, NULL,
};

#define ERASED_AT_ONCE 8

static bool cases_upkeep_is_due(struct service *service)
{
	bool due = closing_is_wanted(service);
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
	return error ? error : closing_apply(service, txn, clock_wall_ms());
}

static int cases_export(struct service_call *call, struct db_txn *txn, const char *gallery,
			const char *subject, ProtobufCMessage *export)
{
	Biomatch__V1__SubjectExport *out = (void *)export;

	return cases_of_subject(call, txn, gallery, subject, &out->cases, &out->n_cases);
}

const struct feature cases_feature = {
	.rpcs = rpcs,
	.open = closing_open,
	.close = closing_free,
	.upkeep_is_due = cases_upkeep_is_due,
	.upkeep = cases_upkeep,
	.upkeep_settled = closing_done,
	.call_refers = case_open,
	.claim_settled = closing_note,
	.subject_export = cases_export,
};
