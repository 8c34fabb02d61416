#include "rank.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

/* Returns the order of the shorter log, from that of the longer one. */
static enum rank_order rank_mirror(int order)
{
	switch (order) {
	case RANK_AHEAD:
		return RANK_BEHIND;
	case RANK_FAR_AHEAD:
		return RANK_FAR_BEHIND;
	case RANK_DIVERGED:
		return RANK_DIVERGED;
	default:
		return RANK_UNKNOWN;
	}
}

static int rank_find_peer(struct db_txn *txn, struct rank *rank)
{
	const int error = changes_find(txn, &rank->peer.head);

	if (error == BM_EDIVERGED)
		rank->order = RANK_DIVERGED;
	else if (error == BM_EPRUNED)
		rank->order = RANK_FAR_AHEAD;
	else if (!error)
		rank->order =
			rank->peer.head.sequence < rank->own.head.sequence ? RANK_AHEAD : RANK_SAME;
	/* A damaged change leaves the order unknown. The epochs are compared all the same. */
	return txn->error;
}

int rank_read_own(struct db_txn *txn, struct rank_side *own)
{
	const uint64_t followed = changes_origin(txn).followed;
	const int error = changes_head(txn, &own->head);

	own->followed = !error && followed && followed == own->head.sequence;
	return error;
}

int rank_compare(struct db_txn *txn, int peer_order, uint64_t compared_at, struct rank *rank)
{
	struct rank_side *own = &rank->own;
	const int error = rank_read_own(txn, own);

	if (error)
		return error;
	rank->order = RANK_UNKNOWN;
	if (rank->peer.head.sequence <= own->head.sequence)
		return rank_find_peer(txn, rank);
	if (compared_at == own->head.sequence)
		rank->order = rank_mirror(peer_order);
	return txn->error;
}

void rank_set_version(struct rank *rank, const char *version)
{
	version_copy(version, strlen(version), rank->version);
}

bool rank_is_refused(const struct rank *rank)
{
	return *rank->version && version_is_too_old(rank->version);
}

bool rank_has_all(const struct rank *rank)
{
	return rank->order == RANK_SAME || rank->order == RANK_AHEAD;
}

static bool rank_is_shorter(const struct rank *rank)
{
	return rank->own.head.sequence < rank->peer.head.sequence;
}

/*
 * A standby's changes count if it has them from a leader. Those that it wrote itself, after it went
 * back or in a store of its own, must not stop the working leader.
 */
static bool rank_yields_to_standby(const struct rank *rank)
{
	return rank->peer.followed && (rank->order == RANK_DIVERGED || rank_is_shorter(rank));
}

static bool rank_yields_to_leader(const struct rank *rank)
{
	if (rank->order == RANK_FAR_BEHIND)
		return true;
	if (rank->peer.since_ms != rank->own.since_ms)
		return rank->peer.since_ms > rank->own.since_ms;
	/* They are copies of one store. */
	return rank->is_starting || rank_is_shorter(rank);
}

bool rank_yields(const struct rank *rank)
{
	const struct rank_side *own = &rank->own, *peer = &rank->peer;

	if (peer->head.epoch != own->head.epoch)
		return peer->head.epoch > own->head.epoch;
	if (!own->since_ms || rank->order == RANK_AHEAD || rank->order == RANK_FAR_AHEAD)
		return false;
	/* A refused standby can keep a leader from starting, but does not stop a working one. */
	if (rank_is_refused(rank) && !peer->since_ms && !rank->is_starting)
		return false;
	if (rank->order == RANK_BEHIND)
		return true;
	return peer->since_ms ? rank_yields_to_leader(rank) : rank_yields_to_standby(rank);
}

bool rank_went_back(const struct rank *rank)
{
	return rank->peer.head.epoch == rank->own.head.epoch && !rank_has_all(rank);
}

bool rank_vouches(const struct rank *rank)
{
	return rank_has_all(rank) && !rank->peer.since_ms && !rank_is_refused(rank);
}

static void rank_describe_order(const struct rank *rank, char *out, size_t room)
{
	const uint64_t own = rank->own.head.sequence, peer = rank->peer.head.sequence;
	const uint64_t more = own > peer ? own - peer : peer - own;
	const char *longer = own > peer ? "this store" : "the peer";

	if (rank->order == RANK_SAME)
		snprintf(out, room, "both stores have the same changes");
	else if (rank->order == RANK_DIVERGED)
		snprintf(out, room, "each store has changes that the other lacks; keep both");
	else if (rank->order == RANK_AHEAD || rank->order == RANK_BEHIND)
		snprintf(out, room, "%s has %" PRIu64 " change%s more, and lacks none", longer,
			 more, more == 1 ? "" : "s");
	else
		snprintf(out, room, "%s has more changes, but may lack some; keep both", longer);
}

void rank_describe(const struct rank *rank, char out[PEER_HISTORY_LEN])
{
	char order[72];

	rank_describe_order(rank, order, sizeof(order));
	snprintf(out, PEER_HISTORY_LEN,
		 "%s (here: change %" PRIu64 ", epoch %" PRIu64 "; peer: change %" PRIu64
		 ", epoch %" PRIu64 ")",
		 order, rank->own.head.sequence, rank->own.head.epoch, rank->peer.head.sequence,
		 rank->peer.head.epoch);
}

void rank_describe_refusal(const struct rank *rank, char out[PEER_HISTORY_LEN])
{
	snprintf(out, PEER_HISTORY_LEN,
		 "a daemon of %s needs a peer of " VERSION_OLDEST_PEER
		 " or later, but its peer runs %s; " VERSION_PEER_STEP,
		 bm_version, rank->version);
}
