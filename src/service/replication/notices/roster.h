/*
 * The nodes of a cluster, each with the state that it has last posted. Times in microseconds are
 * those of PostgreSQL's clock, which all nodes share.
 *
 * Thread: any; the functions that read wait for PostgreSQL.  Errors: BM_ELOG, BM_ENOMEM.
 */
#ifndef SERVICE_NOTICES_ROSTER_H
#define SERVICE_NOTICES_ROSTER_H

#include "face/pack/pack.h"
#include "service/core/call.h"
#include "store/audit/fork.h"
#include "store/backup/kept.h"
#include "store/sharedlog/notices.h"

#define ROSTER_NOTICE "state"

/* Larger values, which are posted and read only when they have changed. */
enum roster_topic { ROSTER_FIGURES, ROSTER_SIGHTINGS, ROSTER_TRAFFIC, ROSTER_TOPICS = 4 };

/* It is posted as it is, so a later version may only append fields. */
struct roster_state {
	int64_t at_us;      /* 0 if the node has never posted */
	int64_t counted_us; /* all monthly counts from before this time are posted */
	uint64_t has_stopped;
	uint64_t policy, packs, topics[ROSTER_TOPICS]; /* checksums */
	uint8_t models[2][PACK_SHA256_LEN];            /* the digests of the configured packs */
	uint8_t keys[KEYS_GENERATIONS][16];            /* fingerprints */
	struct roster_backups {
		uint64_t keep_ms;  /* 0 unless the node lets the log be cut */
		int64_t oldest_ms; /* INT64_MAX without a backup; 0 in posts before 1.5.0 */
		uint64_t position; /* these three are as in struct kept */
		int64_t newest_ms;
		struct kept_copy copy;
	} backups;
	struct audit_replay_due replay;
	struct backup_vault vault;
};

struct roster_node {
	const char *name;
	bool is_own, is_retired;
	bool has_stopped;           /* in order, and it has not been seen since */
	int64_t seen_us, posted_ns; /* the second is state.at_us on the monotonic clock */
	struct roster_state state;
	struct bytes topics[ROSTER_TOPICS]; /* only in the roster of notices_lock */
};

struct roster {
	int64_t now_us;
	struct roster_node *nodes;
	size_t n;
	int64_t started_us; /* when the server last started */
};

/* Sets what this node uses now: its policy, packs, models and keys. */
void roster_describe(struct service *service, struct roster_state *state);
/* This also works without a shared log. It reads files. */
struct roster_backups roster_own_backups(const struct service *service);
int roster_read(struct service *service, int64_t deadline_ns, struct arena *arena,
		struct roster *out) BM_MUST_CHECK;
/* Returns NULL if there is no such node. */
struct roster_node *roster_find(const struct roster *roster, const char *name);
/* Returns for how many more milliseconds the node's posts count as current, or 0. */
int64_t roster_fresh_ms(const struct roster_node *node);
/* Returns whether this node takes part in the log now. */
bool roster_is_joined(const struct service *service);

/*
 * Stores and returns whether a replay is awaited, as the nodes see that together. This waits for
 * the writer, and has to come before a restored node's first post.
 */
int roster_agree_on_replay(struct service *service, const struct roster *roster,
			   struct audit_replay_due *out) BM_MUST_CHECK;

/* Returns until when the next step of a call may wait for PostgreSQL or for other nodes. */
int64_t roster_deadline(const struct service_call *call);
/*
 * Reads the roster into the call's memory. While a node is awaited, it prompts the nodes and reads
 * again, for a few seconds. now_us stays that of the first reading.
 */
int roster_await(struct service_call *call,
		 bool (*is_awaited)(const void *ctx, const struct roster_node *node,
				    int64_t now_us),
		 const void *ctx, struct roster *out) BM_MUST_CHECK;

#endif
