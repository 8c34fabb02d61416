/*
 * What waits for a pool, in the order in which it is served (see biomatch/batch.h). Knows
 * no threads, locks or clocks: the caller says what time it is.
 */
#ifndef BASE_BATCH_QUEUE_H
#define BASE_BATCH_QUEUE_H

#include "batch.h"

/* The items of one priority: first in, first out, or by the turns of their owners. */
struct queue_class {
	struct batch_item *head, **tail;
	size_t n;
	uint64_t turn; /* of the last one served */
};

struct queue {
	struct queue_class classes[BATCH_PRIORITIES];
	size_t capacity; /* of each class */
	int64_t wait_ns; /* the longest that an item but for bulk work may wait */
	int64_t cost_ns; /* of a thread for one item, of late */
};

void queue_init(struct queue *queue, size_t capacity, int64_t wait_ns);
size_t queue_length(const struct queue *queue);
/* Returns whether any waiting item is not bulk work. */
bool queue_has_urgent(const struct queue *queue);

/*
 * Puts an item in its place; its queued_ns is the time now. BM_EBUSY when its class or its
 * owner's share is full, or when it would wait too long for this number of threads.
 */
int queue_push(struct queue *queue, struct batch_item *item, unsigned threads) BM_MUST_CHECK;
/*
 * Takes out the next item, or NULL. *error is 0 when it is to run, and BM_EBUSY when others
 * have overtaken it until it had waited too long: it is to be turned away.
 */
struct batch_item *queue_pop(struct queue *queue, int64_t now_ns, int *error);
/* Takes out up to max items of a class that are wanted; in order, linked by next. */
struct batch_item *queue_select(struct queue *queue, enum batch_priority priority, size_t max,
				bool (*wanted)(const void *ctx, const struct batch_item *item),
				const void *ctx);
/* An item took so long. */
void queue_learn(struct queue *queue, int64_t ns);

#endif
