/*
 * The audit logs that a call reads: this daemon's own, and in a cluster those of all nodes.
 *
 * Thread: a read thread. The call must be bulk work, because it may wait for other nodes.
 * Owns: read transactions until evidence_close. The rest is in the call's memory.
 */
#ifndef SERVICE_EVIDENCE_EVIDENCE_H
#define SERVICE_EVIDENCE_EVIDENCE_H

#include "copies.h"
#include "service/core/coverage.h"

/* What the call needs of the other nodes. */
enum evidence_reach {
	EVIDENCE_CHANGES, /* the entries of the changes that this node has applied */
	EVIDENCE_RECENT,  /* also their decisions, except those of the last seconds */
	EVIDENCE_ALL,     /* every call that they had answered when this one came */
};

struct evidence {
	struct service_call *call;
	struct audit_logs logs;
	struct db_txn *txn; /* of this daemon's store */
	struct coverage coverage;
	bool knows_all_nodes; /* the shared log has listed them */

	/* evidence_survey sets these. */
	uint64_t pruned;   /* entries that may have been in the period */
	int64_t begins_ms; /* the oldest entry, or the time up to which a log was pruned */
	bool has_withdrawn[AUDIT_MAX_LOGS];

	bool is_own_alone; /* only this daemon's entries are listed */
	struct copies_use uses[AUDIT_MAX_LOGS];
	struct db_txn txns[AUDIT_MAX_LOGS];
};

/* evidence_close follows a failure, too. */
int evidence_open(struct service_call *call, enum evidence_reach reach,
		  struct evidence **out) BM_MUST_CHECK;
void evidence_close(struct evidence *evidence);
/* Returns whether a request's field `node` means the log of another node. */
bool evidence_is_of_other(const struct service *service, const char *node);
/* Finds a node's log, or with "" the daemon's own. The error names the nodes that there are. */
int evidence_find(struct evidence *evidence, const char *node, size_t *index) BM_MUST_CHECK;

/* survey.c: finds what the logs lack of the time from `from_ms` on. */
int evidence_survey(struct evidence *evidence, int64_t from_ms) BM_MUST_CHECK;
/* Inside a search, after a survey: finds out whether the entry at hand never took effect. */
int evidence_is_withdrawn(const struct evidence *evidence, uint64_t sequence, struct bytes packed,
			  bool *out) BM_MUST_CHECK;

/*
 * pages.c: evidence_open for the page that a request names by a number, in the given field. 0 is
 * the first page. The number of an entry continues in the daemon's own log alone.
 */
int evidence_open_page(struct service_call *call, enum evidence_reach reach, const char *field,
		       struct evidence **out) BM_MUST_CHECK;
/* Notes in the call's audit entry where the page ends in each log, for the next function. */
int evidence_note_ends(const struct evidence *evidence) BM_MUST_CHECK;
/*
 * Finds out whether a search of the own log from an entry on would skip entries, because the caller
 * has that number from another node's log. It cannot see every such case.
 */
int evidence_would_skip(const struct evidence *evidence, const struct audit_filter *filter,
			uint64_t first, bool *out) BM_MUST_CHECK;
/* Searches one page. *next is in the response, and is complete once the call has its entry. */
int evidence_search_page(struct evidence *evidence, struct audit_search *search,
			 uint64_t *next) BM_MUST_CHECK;

/* aliases.c: adds the subject's linked ids to its filter, and all that were merged into these. */
int evidence_add_aliases(struct evidence *evidence, struct audit_filter *filter) BM_MUST_CHECK;

/* signing.c: has another node sign its log. Returns its newest checkpoint, or no bytes. */
int evidence_have_signed(struct service_call *call, const char *node, struct bytes *checkpoint,
			 bool *is_earlier) BM_MUST_CHECK;

#endif
