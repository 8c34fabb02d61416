/*
 * Reports galleries that are about to outgrow the purposes that search them.
 *
 * Thread: any.
 */
#ifndef DAEMON_OUTGROWN_H
#define DAEMON_OUTGROWN_H

#include "ops.h"

/* For --check-config: prints a warning for each limit that is nearly reached. */
int outgrown_print(const struct policy *policy, const struct pack *pack,
		   struct gallery_store *store) BM_MUST_CHECK;

#endif
