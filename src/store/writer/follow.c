/* Changes of a log that is followed, be it shared or another daemon's. */
#include "group.h"

/* So many in one transaction are gathered. */
#define FOLLOW_MANY 256

int writer_follow(struct writer *writer, struct db_txn *txn, const struct changes_entry *entries,
		  size_t n)
{
	uint64_t kept = writer->options.changes.entries;
	struct gallery_store *store = writer->store;
	const bool many = n > FOLLOW_MANY;
	int ended, error = many ? gallery_gather(store) : 0;

	for (size_t i = 0; !error && i < n; i++) {
		writer_beat(writer);
		/* The log here has the last ones alone, so the others need not be written first. */
		gallery_store_keep_changes(store, n - i <= kept);
		error = gallery_follow(store, txn, &entries[i]);
	}
	gallery_store_keep_changes(store, true);
	ended = many ? gallery_gathered(store, txn) : 0;
	error = error ? error : ended;
	return error ? error : txn->error;
}
