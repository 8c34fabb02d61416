/*
 * Outages: a node without its shared log, or a standby without its leader. The writer decides for
 * how long such a daemon answers (store/writer/contact.h). This folder has what follows from that.
 *
 * Page: docs/machines.md#an-outage
 * Tests: e2e/cut_off_test
 */
#include "outage.h"
#include "service/core/feature.h"

static const struct rpc *const rpcs[] = {&extend_outage_rpc, &list_doubtful_passes_rpc,
					 &offer_suspicions_rpc, NULL};

static int outage_add_to_entry(struct service_call *call, struct db_txn *txn, int error)
{
	if (error)
		return 0;
	if (call->rpc == &extend_outage_rpc)
		extend_add_to_entry(call);
	return passes_mark(call, txn);
}

const struct feature outage_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&hand_on_job, &handed_on_job),
	.call_enters = outage_add_to_entry,
};
