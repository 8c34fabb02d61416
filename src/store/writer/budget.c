#include "base/log.h"
#include "group.h"
#include "store/db/dirty.h"

bool budget_is_spent(const struct writer *writer, struct db_txn *txn)
{
	return db_dirty_pages(txn) >= atomic_load(&writer->budget) / 2 || db_has_freed_enough(txn);
}

int budget_commit(struct writer *writer, struct db_txn *txn)
{
	const uint64_t pages = db_dirty_pages(txn);

	if (pages > atomic_load(&writer->largest_commit))
		atomic_store(&writer->largest_commit, pages);
	if (pages > atomic_load(&writer->budget))
		log_warning("commit_over_budget", "pages=%llu", (unsigned long long)pages);
	return db_commit(txn);
}

uint64_t budget_largest_commit(const struct writer *writer)
{
	return atomic_load(&writer->largest_commit);
}

void budget_set(struct writer *writer, uint64_t pages)
{
	atomic_store(&writer->budget, pages);
}
