/*
 * Notices: small named values that each node posts in PostgreSQL for the others. They are no part
 * of the log: a new value replaces the former one, and a failover may lose the latest posts.
 * They are sealed under the first generation of the store key, and must hold nothing about a
 * person.
 *
 * Thread: any that no write and no decision waits for.
 * Errors: BM_ELOG, BM_ENOMEM.
 * Owns: nothing; results are in the caller's arena.
 */
#ifndef STORE_SHAREDLOG_NOTICES_H
#define STORE_SHAREDLOG_NOTICES_H

#include "biomatch/arena.h"
#include "sharedlog.h"

#define SHAREDLOG_NOTICES_PAGE 128

struct sharedlog_notice {
	const char *node;
	char name[48];
	struct bytes value; /* is read as empty if it is damaged */
	int64_t until_ms;   /* of a post: PostgreSQL forgets it a day later; 0 for never */
};

/* Posts all of them or none. No two may have the same node and name. */
int sharedlog_post(struct sharedlog *log, const struct sharedlog_notice *notices, size_t n,
		   int64_t deadline_ns) BM_MUST_CHECK;

/* A node's notices whose names begin with a prefix, in the order of the names. */
struct sharedlog_notices {
	const char *node, *prefix;
	char after[48]; /* the last name that was read; "" at first */
	size_t n;       /* a page that is not full is the last one */
	struct sharedlog_notice page[SHAREDLOG_NOTICES_PAGE];
};
int sharedlog_next_notices(struct sharedlog *log, int64_t deadline_ns, struct arena *arena,
			   struct sharedlog_notices *notices) BM_MUST_CHECK;

/* All nodes, including retired ones, by name. Times are those of the server's clock. */
struct sharedlog_members {
	int64_t now_us, started_us; /* the second is when this server last started */
	size_t n;
	struct sharedlog_member {
		struct sharedlog_node node;
		struct bytes notice; /* of the name that was asked for; empty for none */
	} * list;
};
int sharedlog_members(struct sharedlog *log, const char *notice, int64_t deadline_ns,
		      struct arena *arena, struct sharedlog_members *out) BM_MUST_CHECK;

#endif
