#include "awaited.h"

#include "service/cluster.h"

/* A standby that is promoted before it has caught up can no longer get what it lacks. */
bool awaited_replay(const struct service *service, struct db_txn *txn)
{
	const struct audit_replay_due due = audit_replay_due(txn);
	const bool may_catch_up = service->options.cluster.log ||
				  writer_role(service->options.writer) == WRITER_FOLLOWS;

	if (due.pending == AUDIT_MAY_CATCH_UP)
		return !may_catch_up;
	return due.pending || due.round % 2;
}

bool service_awaits_replay(const struct service *service)
{
	struct db_txn txn;
	bool is_awaited;

	if (db_begin_read(service->options.db, &txn))
		return false;
	is_awaited = awaited_replay(service, &txn);
	db_abort(&txn);
	return is_awaited;
}
