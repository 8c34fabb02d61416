/*
 * Every decision waits for the transaction under way, so each has a budget of pages. A group, or a
 * follower's batch, ends with the write that reaches half of it. A step of a background job is
 * smaller. One write is never divided, nor is the batch of a shared log's node that answers reads.
 * The log reports `commit_over_budget` if one of these is too large.
 *
 * Thread: any.
 */
#ifndef STORE_WRITER_BUDGET_H
#define STORE_WRITER_BUDGET_H

#include "writer.h"

/* These are 64 MiB with pages of 4 KiB. */
#define BUDGET_PAGES 16384

/* Returns the most pages that one transaction of the writer has written. */
uint64_t budget_largest_commit(const struct writer *writer);
/* Sets a smaller budget, for tests. */
void budget_set(struct writer *writer, uint64_t pages);

#endif
