/*
 * Commands that wait for their turn. libpq 13 has no pipeline mode, so a command is sent only when
 * its result is asked for. Outside BEGIN and COMMIT, each command is then its own transaction.
 */
#ifndef STORE_SHAREDLOG_PG_QUEUE_H
#define STORE_SHAREDLOG_PG_QUEUE_H

#include "pg.h"

struct pg_queued {
	struct pg_queued *next;
	struct pg_params params;
	char command[]; /* empty for pg_sync; the values of the parameters follow it */
};

/* Appends a copy of the command and its parameters. Returns false if memory is short. */
bool pg_queue_add(struct pg_queued **queue, const char *command, const struct pg_params *params);
/* Frees the first command. */
void pg_queue_drop(struct pg_queued **queue);

#endif
