/* A daemon's page /certificates: the machines' certificates that are in use at any node. */
#ifndef CLI_RENEWING_SEEN_H
#define CLI_RENEWING_SEEN_H

#include "base/lineage.h"
#include "cli/cli.h"

struct seen_machine {
	X509 *cert; /* the newest */
	char id[LINEAGE_HEX];
	int64_t seen_s, used_until_s;
	bool is_fetched, is_revoked, is_listed;
};

struct seen {
	int64_t time_s; /* the daemon's clock */
	bool is_doubted;
	struct seen_machine *machines;
	size_t n;
};

/* These two return NULL, or what is wrong. `out` is zeroed before, and released in any case. */
const char *seen_ask(const char *ops_listen, struct seen *out) BM_MUST_CHECK;
const char *seen_read(const char *path, struct seen *out) BM_MUST_CHECK;
void seen_deinit(struct seen *seen);

/* Returns the machine that has the same key and names, or NULL. */
struct seen_machine *seen_find(const struct seen *seen, const X509 *cert);
/* Returns whether `later` has the key and names of `former`, and begins after it. */
bool seen_is_renewal(const X509 *later, const X509 *former);

#endif
