#include "awaited.h"

#include "biomatch/v1/enrolment_service.pb-c.h"
#include "watch/metrics/scrape.h"

/* A standby that is promoted before it has caught up can no longer get what it lacks. */
bool awaited_replay(const struct service *service, struct db_txn *txn)
{
	const bool may_catch_up = service->options.cluster.log ||
				  writer_role(service->options.writer) == WRITER_FOLLOWS;

	return audit_awaits_replay(audit_replay_due(txn), may_catch_up);
}

bool awaited_warning(const struct service *service, struct db_txn *txn)
{
	return audit_replay_due(txn).pending == AUDIT_UNREADABLE || awaited_replay(service, txn);
}

/*
 * This must not depend on who is enrolled. Otherwise the fault would show that an erased person is
 * back, and a stranger's NO_MATCH would hide that the gates are closed.
 */
static bool awaited_uses_stored_faces(const struct service_call *call)
{
	if (call->uses_stored_faces)
		return true;
	switch (call->rpc->operation) {
	case POLICY_COMPARE:
	case POLICY_VERIFY_DOCUMENT:
		return call->purpose->morphs.gallery;
	case POLICY_UPDATE:
	case POLICY_CASES:
		/* A deactivation or a refusal only keeps somebody out, and has to stay possible. */
		return false;
	default:
		/* In a walk, the frames pass, so that the lane gets a fault for each passage. */
		return call->rpc->scan;
	}
}

/*
 * An import asks which people were erased, and a lost erasure would be missing from the answer. It
 * first has all its files examined, which can take hours, so that is refused, too.
 */
static bool awaited_is_import(const struct service_call *call)
{
	return call->rpc->request == WIRE_REQUEST(ExamineFile) ||
	       (call->stream && call->stream->rpc->request == WIRE_REQUEST(BulkEnrol));
}

int awaited_check(const struct service_call *call)
{
	struct db_txn txn;
	int error;

	if (!awaited_uses_stored_faces(call))
		return 0;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	if (awaited_replay(call->service, &txn) &&
	    (awaited_is_import(call) || !audit_awaits_after_promotion(audit_replay_due(&txn))))
		error = BM_EREPLAYDUE;
	db_abort(&txn);
	return error;
}

void awaited_write_metrics(const struct service *service, struct scrape *out)
{
	struct db_txn txn;
	bool is_awaited = false;

	if (!db_begin_read(service->options.db, &txn)) {
		is_awaited = awaited_warning(service, &txn);
		db_abort(&txn);
	}
	metric_replay_awaited(out, is_awaited);
}
