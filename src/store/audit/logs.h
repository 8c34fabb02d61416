/*
 * Searches the audit logs of several nodes as one, in the order of their entries' times.
 *
 * A node that began from another's backup has that node's first entries, too. Such an entry is
 * found once, in the first log that has it.
 *
 * Thread: any.
 * Errors: those of search.h.
 * Owns: nothing; names and transactions are borrowed.
 */
#ifndef STORE_AUDIT_LOGS_H
#define STORE_AUDIT_LOGS_H

#include "search.h"

#define AUDIT_MAX_LOGS 64
/* The place in a log that has been searched to its end. */
#define AUDIT_LOG_END UINT64_MAX
/*
 * take returns this in a search from the newest entry back, if it has accepted the entry, and older
 * ones need another filter. The search ends after that entry.
 */
#define AUDIT_NEW_FILTER 2

/* Where a search continues in one log. All zeros are its beginning. */
struct audit_place {
	uint64_t next;
	uint64_t untaken;  /* the entry after the last one that take has accepted */
	int64_t before_ms; /* if not 0, the next entry must be older than this */
};

struct audit_log {
	const char *node; /* "" for a daemon without a shared log */
	struct db_txn *txn;
	struct audit_place place;
	bool has_met_damage;
};

struct audit_logs {
	struct audit_log at[AUDIT_MAX_LOGS];
	size_t n;
	const struct audit_log *current; /* that has the entry which take gets */
};

/* As audit_search, but it uses and moves the logs' places instead of search->next. */
int audit_logs_search(struct audit_logs *logs, struct audit_search *search) BM_MUST_CHECK;
bool audit_logs_have_more(const struct audit_logs *logs);

/* The name of the file or folder for a node's log. Bytes that a name cannot have become %XX. */
#define AUDIT_NODE_SUFFIX   ".node"
#define AUDIT_NODE_LEN      65
#define AUDIT_NODE_FILE_LEN (3 * AUDIT_NODE_LEN + sizeof(AUDIT_NODE_SUFFIX))
const char *audit_node_to_file(const char *node, char out[AUDIT_NODE_FILE_LEN]);
/* Returns false if the file's name is not of that form. */
bool audit_node_of_file(const char *file, char out[AUDIT_NODE_LEN]);

#endif
