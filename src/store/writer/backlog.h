/*
 * A write follows all of its node's audit entries into the shared log. So a node accepts no write
 * while it has a long backlog of them, as after a seeding or a long outage.
 *
 * Thread: any.  Errors: none.  Owns: nothing.
 */
#ifndef STORE_WRITER_BACKLOG_H
#define STORE_WRITER_BACKLOG_H

#include "writer.h"

bool backlog_delays_writes(const struct writer *writer);
/* Returns whether that is so while another node accepts every call. */
bool backlog_leaves_calls_to_others(struct writer *writer);

#endif
