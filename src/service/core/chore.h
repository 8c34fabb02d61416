/*
 * Work that a tick starts on a thread of its own, behind all that decides. The thread is made at
 * the first start. A zeroed chore has none.
 *
 * Thread: chore_start and chore_close on service_tick's.
 */
#ifndef SERVICE_CORE_CHORE_H
#define SERVICE_CORE_CHORE_H

#include <stdatomic.h>

#include "base/batch/batch.h"

struct chore {
	struct batch_pool *pool;
	struct batch_item item;
	void (*run)(void *ctx);
	void *ctx;
	atomic_bool under_way;
	atomic_bool closing; /* run should end soon */
};

/* Unless it is still under way. What fails here is tried again at the next tick. */
void chore_start(struct chore *chore, const char *name, void (*run)(void *ctx), void *ctx);
void chore_close(struct chore *chore);

#endif
