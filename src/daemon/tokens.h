/*
 * Tries the keys that are in tokens every two seconds. So readiness and metrics show a fault before
 * an endpoint meets it, and show its end even if a balancer sends nobody.
 */
#ifndef DAEMON_TOKENS_H
#define DAEMON_TOKENS_H

#include "reload.h"

/* Starts daemon->tokens, which uses the daemon's ops, keys and server until ticker_stop. */
int tokens_watch(struct daemon *daemon) BM_MUST_CHECK;

#endif
