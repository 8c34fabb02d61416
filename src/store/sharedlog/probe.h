/*
 * Checks whether a machine could become a node, without making it one.
 *
 * Thread: one, before the log has any other user.
 * Errors: BM_ELOG, BM_ECONF, BM_EKEY, BM_ENOMEM.
 * Owns: *why is borrowed until the next use of the log.
 */
#ifndef STORE_SHAREDLOG_PROBE_H
#define STORE_SHAREDLOG_PROBE_H

#include "sharedlog.h"

/* Checks the connection, the keys and the name. *why has the cause and the next step, or is "". */
int sharedlog_probe(struct sharedlog *log, int64_t deadline_ns, const char **why) BM_MUST_CHECK;
/* Checks only that the dated key opens the log. The node's daemon may run meanwhile. */
int sharedlog_probe_dated(struct sharedlog *log, int64_t deadline_ns,
			  const char **why) BM_MUST_CHECK;

#endif
