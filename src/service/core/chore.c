#include "chore.h"

#include "base/clock.h"
#include "base/priority.h"

static int chore_begin(void *ctx, unsigned index, void **state)
{
	(void)ctx;
	(void)index;
	*state = NULL;
	priority_behind();
	priority_defer();
	return 0;
}

static void chore_done(void *ctx, struct batch_item *item, int error)
{
	(void)item;
	(void)error;
	atomic_store(&((struct chore *)ctx)->under_way, false);
}

static void chore_run(void *ctx, void *state, struct batch_item *item)
{
	const struct chore *chore = ctx;

	(void)state;
	chore->run(chore->ctx);
	chore_done(ctx, item, 0);
}

void chore_start(struct chore *chore, const char *name, void (*run)(void *ctx), void *ctx)
{
	const struct batch_pool_options pool = {
		.name = name,
		.threads = 1,
		.capacity = 1,
		.item_ms = UINT32_MAX,
		.ctx = chore,
		.start = chore_begin,
		.run = chore_run,
		.drop = chore_done,
	};

	if ((!chore->pool && batch_pool_open(&pool, &chore->pool)) ||
	    atomic_exchange(&chore->under_way, true))
		return;
	chore->run = run;
	chore->ctx = ctx;
	chore->item = (struct batch_item){.priority = BATCH_BULK, .deadline_ns = CLOCK_FOREVER};
	if (batch_pool_submit(chore->pool, &chore->item))
		atomic_store(&chore->under_way, false);
}

void chore_close(struct chore *chore)
{
	atomic_store(&chore->closing, true);
	if (chore->pool)
		batch_pool_close(chore->pool);
}
