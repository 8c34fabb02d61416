/*
 * The officers' page: the files of officers/, compiled in, which a server for browsers has beside
 * its calls.
 */
#ifndef DAEMON_OFFICERS_H
#define DAEMON_OFFICERS_H

#include "base/conf/conf.h"
#include "net/net.h"

#define OFFICERS_FILES 32

struct officers {
	struct net_file files[OFFICERS_FILES];
	struct net_web web;
};

/* The page borrows its two purposes and the register's address from the configuration. */
void officers_init(struct officers *page, const struct conf *conf);
/*
 * Returns whether the page needs the RPC of this path. Its port serves no others. Lowers
 * *max_message for a request that has no picture.
 */
bool officers_may_call(const char *path, size_t *max_message);

#endif
