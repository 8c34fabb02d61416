/*
 * Compares the histories of two daemons, and decides which may lead: by epoch, then by history,
 * then by the time of the promotion.
 *
 * No changes pass to or from a peer that is too old. Such a peer is ranked all the same, because
 * both daemons would otherwise lead after a promotion.
 *
 * Thread: any.
 */
#ifndef SERVICE_STANDBY_RANK_H
#define SERVICE_STANDBY_RANK_H

#include "base/version.h"
#include "service/peer_state.h"
#include "store/changes/changes.h"

/* How the own log relates to the peer's. The values are those of HistoryOrder in the API. */
enum rank_order {
	RANK_UNKNOWN,
	RANK_SAME,
	RANK_AHEAD,
	RANK_BEHIND,
	RANK_DIVERGED,
	RANK_FAR_AHEAD,
	RANK_FAR_BEHIND,
};

struct rank_side {
	struct changes_place head;
	int64_t since_ms; /* of its claim to the lead; 0 if it has none */
	bool followed;    /* it has its last change from a leader */
};

struct rank {
	struct rank_side own, peer;
	enum rank_order order;
	bool is_starting;           /* this daemon has not led since its start */
	char version[VERSION_SIZE]; /* the peer's; "" if it is unknown */
};

/* Reads the own side, except for its claim. */
int rank_read_own(struct db_txn *txn, struct rank_side *own) BM_MUST_CHECK;
/*
 * Reads the own side, and sets the order from rank->peer.head. Only the longer
 * log can show the order. If that is the peer's, its HistoryOrder counts, provided that the own log
 * still ends at compared_at.
 */
int rank_compare(struct db_txn *txn, int peer_order, uint64_t compared_at,
		 struct rank *rank) BM_MUST_CHECK;
/* An empty version is not too old. */
void rank_set_version(struct rank *rank, const char *version);
bool rank_is_refused(const struct rank *rank);
/* Returns whether this daemon must not lead. */
bool rank_yields(const struct rank *rank);
/* Returns whether the reason for that is the history, and not a promotion of the peer. */
bool rank_went_back(const struct rank *rank);
/* Returns whether the own log is known to have all of the peer's changes. */
bool rank_has_all(const struct rank *rank);
/* Returns whether the peer is a standby, and shows that a restored store lacks nothing. */
bool rank_vouches(const struct rank *rank);
void rank_describe(const struct rank *rank, char out[PEER_HISTORY_LEN]);
/* The text is true on both sides, because the refused daemon logs it, too. */
void rank_describe_refusal(const struct rank *rank, char out[PEER_HISTORY_LEN]);

#endif
