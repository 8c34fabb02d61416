/*
 * A round: a group of jobs that changes what all nodes hold. It is one transaction here and one in
 * the shared log, and counts once the latter is durable.
 */
#ifndef STORE_WRITER_ROUND_H
#define STORE_WRITER_ROUND_H

#include "group.h"
#include "store/sharedlog/sharedlog.h"

/* Audit entries in one commit. More go ahead of the next round, which brings its own in any case.
 */
#define ROUND_MAX_AUDIT 1000

/* What a change has erased, and the shared log is to erase, too. */
struct erasure {
	uint8_t owner[CHANGES_OWNER_LEN];
	uint8_t tag[CHANGES_TAG_MAX];
	size_t tag_len;
};

enum round_end {
	ROUND_DONE,     /* the group has its answers */
	ROUND_NOT_MADE, /* nothing was applied, of the group neither */
	ROUND_FAILED,   /* the group was applied and undone; its jobs have ended with the error */
	ROUND_IN_DOUBT, /* the same, and the shared log may have it all the same */
};

struct round {
	struct writer_task task;
	struct writer *writer;
	struct sharedlog *log;
	const struct sharedlog_view *view;
	const struct changes_entry *entries; /* of the log, which come first */
	size_t n_entries;
	bool is_stale; /* the node answers no reads */
	struct member *group;
	unsigned n;     /* the round lowers this and n_entries to what it has taken */
	bool is_locked; /* the log: without that the round only follows it */
	int64_t locked_ns;
	bool is_late; /* the writer's thread came when the lock was about to end: nothing was made
		       */
	/* It follows, and decides what became of a commit in doubt and of its jobs. */
	bool settles;

	enum round_end end;
	int error;                  /* why it is not done */
	struct changes_place place; /* how far this node is */

	/* Its own. */
	struct erasure *erasures;
	size_t n_erasures, room;
	struct audit_span {
		uint64_t before;      /* the round: the last entry */
		uint64_t first, last; /* of its jobs */
		uint8_t *packed; /* all behind `before`, each with its length, to be put back */
		size_t len;
	} audit;
};

/* Runs a round on the writer's thread; and waits for its end. */
void round_begin(struct round *round);
void round_end(struct round *round);
/* Forgets a commit in doubt, whose entries are dropped with their audit log. */
void round_forget_doubt(struct db_txn *txn);

/*
 * Adds the entries of the audit log that the shared one does not have, at most max, to its next
 * commit. BM_EAUDIT where the two logs differ.
 */
int round_add_audit(struct sharedlog *log, const struct sharedlog_view *view, struct db_txn *txn,
		    uint64_t max) BM_MUST_CHECK;

#endif
