/*
 * The officers' page: the files of officers/, compiled in, which a server for browsers has beside
 * its calls.
 */
#ifndef DAEMON_OFFICERS_H
#define DAEMON_OFFICERS_H

#include "net/net.h"

#define OFFICERS_FILES 8

struct officers {
	struct net_file files[OFFICERS_FILES];
	struct net_web web;
};

/* purpose: under which the page calls; borrowed. */
void officers_init(struct officers *page, const char *purpose);

#endif
