/*
 * A backlog: notes of one size that upkeep writes to the store later, so that no decision waits for
 * a shared log on their account. A full backlog, or a crash, loses notes.
 */
#ifndef SERVICE_CORE_BACKLOG_H
#define SERVICE_CORE_BACKLOG_H

#include "state.h"

struct backlog;

/* NULL when memory is out. */
struct backlog *backlog_new(size_t note_size);
void backlog_free(struct backlog *backlog);
/* Any thread. False where it is full. */
bool backlog_add(struct backlog *backlog, const void *note);
bool backlog_is_due(struct backlog *backlog);
/* The writer's thread: writes what is there; forgets it once that is on disk. */
int backlog_write(struct backlog *backlog, struct service *service, struct db_txn *txn,
		  int (*write)(struct service *service, struct db_txn *txn,
			       const void *note)) BM_MUST_CHECK;
void backlog_settled(struct backlog *backlog);

#endif
