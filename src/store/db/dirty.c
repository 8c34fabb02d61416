#include "dirty.h"

#include "env.h"
#include "internals.h"

/*
 * One page of the free list holds 509 page numbers. The margin is for the last write and the
 * commit.
 */
#define DIRTY_FREED_ENOUGH 400

uint64_t db_dirty_pages(const struct db_txn *txn)
{
	return txn && txn->writes ? internals_count_dirty(txn->handle) : 0;
}

bool db_has_freed_enough(struct db_txn *txn)
{
	return txn->writes && internals_count_freed(txn->handle) >= DIRTY_FREED_ENOUGH &&
	       env_lacks_runs(txn);
}

uint64_t db_attempt(const struct db_txn *txn)
{
	return txn->db->attempts;
}
