/*
 * The officers' page: the files of officers/, compiled in, which a server for browsers has beside
 * its calls.
 */
#ifndef DAEMON_OFFICERS_H
#define DAEMON_OFFICERS_H

#include "net/net.h"

#define OFFICERS_FILES 34

struct officers {
	struct net_file files[OFFICERS_FILES];
	struct net_web web;
};

/* The page calls under these two purposes, which are borrowed. */
void officers_init(struct officers *page, const char *casework, const char *registrar);
/* Returns whether the page needs the RPC of this path. Its port serves no others. */
bool officers_may_call(const char *path);

#endif
