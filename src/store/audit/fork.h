/*
 * The entry of a restore. The log forks there: entries that were made after the backup have the
 * same numbers as those that follow the restore.
 *
 * Thread: that of the write transaction.
 * Errors: BM_ENOMEM, and those of db.
 */
#ifndef STORE_AUDIT_FORK_H
#define STORE_AUDIT_FORK_H

#include "logs.h"

/* In place of returned_to_ms: an empty node has got its log back from the shared log. */
#define AUDIT_FORK_REBUILT INT64_MIN

struct audit_fork {
	uint64_t checksum;
	int64_t now_ms;
	int64_t returned_to_ms, last_change_ms; /* 0 if the time is not known */
};

/* Returns the time of the last entry that can be read; 0 if there is none. */
int audit_last_time(struct db_txn *txn, int64_t *out) BM_MUST_CHECK;
/* Keeps the facts of a restore until audit_fork_enter is called. */
void audit_fork_note(struct db_txn *txn, struct audit_fork *fork);
bool audit_fork_is_noted(struct db_txn *txn);
void audit_fork_forget(struct db_txn *txn);
/*
 * Appends the entry of the noted restore, if there is one. A node of a shared log calls this after
 * it has got its later entries back from there.
 */
int audit_fork_enter(struct db_txn *txn) BM_MUST_CHECK;

/* A loss that no round covers yet. */
enum audit_loss {
	AUDIT_NO_LOSS,
	AUDIT_MAY_CATCH_UP, /* a restored node or standby has lost nothing if it does */
	AUDIT_HAS_LOST,     /* the store has seeded a log, whose nodes may know a later round */
	AUDIT_UNREADABLE,   /* never stored: the record is damaged */
	AUDIT_PROMOTED,     /* a standby was promoted without a handover */
};

/*
 * Whether the store may lack erasures. A store that went back begins a round, and a replay ends it.
 * The nodes of a cluster share this by adopting the highest number. A forced promotion begins no
 * round, so that a later restore can be told from it.
 */
struct audit_replay_due {
	uint64_t checksum;
	uint64_t round;   /* odd while a replay is awaited */
	int64_t since_ms; /* the last change before the loss; 0 if that is not known */
	uint64_t pending; /* enum audit_loss */
};

static inline bool audit_has_pending_loss(struct audit_replay_due due)
{
	return due.pending && due.pending != AUDIT_UNREADABLE;
}

/* may_catch_up: the store is a node's or a following standby's, and can still get what it lacks. */
static inline bool audit_awaits_replay(struct audit_replay_due due, bool may_catch_up)
{
	/* A copy of a store that awaited its replay has the same erased people. */
	return due.round % 2 || (audit_has_pending_loss(due) &&
				 !(due.pending == AUDIT_MAY_CATCH_UP && may_catch_up));
}

/* Returns whether a replay is due only because of a forced promotion. */
static inline bool audit_awaits_after_promotion(struct audit_replay_due due)
{
	return due.round % 2 == 0 && due.pending == AUDIT_PROMOTED;
}

/* A missing record reads as all zeros, and a damaged one as AUDIT_UNREADABLE. */
struct audit_replay_due audit_replay_due(struct db_txn *txn);
/* Writes only if the record has changed. */
void audit_set_replay_due(struct db_txn *txn, struct audit_replay_due due);
void audit_note_loss(struct db_txn *txn, int64_t since_ms, bool may_catch_up);
/* Returns the record after a forced promotion. A replay that is due already stays as it is. */
struct audit_replay_due audit_add_promotion(struct audit_replay_due due, int64_t since_ms);
/* Returns the record without a pending loss, and with a replay that is awaited or is not. */
struct audit_replay_due audit_decide_replay(struct audit_replay_due due, bool is_awaited);

/*
 * The name of the node that writes this log. It shows a restore whose backup it has. Returns false
 * if the store has no such note, or a damaged one.
 */
bool audit_get_node(struct db_txn *txn, char out[AUDIT_NODE_LEN]);
/* Writes only if the name has changed. */
void audit_set_node(struct db_txn *txn, const char *node);

#endif
