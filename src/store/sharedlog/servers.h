/*
 * The certificates of the connections to PostgreSQL. A connection may last for years, and a standby
 * has none, so each server is greeted anew.
 *
 * Thread: one greets; any lists.  Errors: none.  Owns: nothing.
 */
#ifndef STORE_SHAREDLOG_SERVERS_H
#define STORE_SHAREDLOG_SERVERS_H

#include <stddef.h>
#include <stdint.h>

#define SERVERS_MAX 16

struct sharedlog;

struct servers_certificate {
	char name[160];
	int64_t ends_ms, lifetime_ms; /* of the first end in its chain */
};

/*
 * Greets the servers once a minute, if the log's connection uses TLS. A server that does not answer
 * keeps its last date.
 */
void servers_greet(struct sharedlog *log, int64_t deadline_ns);
/* Returns the number of certificates: the servers', and this node's own. */
size_t servers_list(struct sharedlog *log, struct servers_certificate out[SERVERS_MAX]);

#endif
