#include "queue.h"

void queue_init(struct queue *queue, size_t capacity, int64_t wait_ns)
{
	*queue = (struct queue){.capacity = capacity, .wait_ns = wait_ns};
	for (int i = 0; i < BATCH_PRIORITIES; i++)
		queue->classes[i].tail = &queue->classes[i].head;
}

size_t queue_length(const struct queue *queue)
{
	size_t n = 0;

	for (int i = 0; i < BATCH_PRIORITIES; i++)
		n += queue->classes[i].n;
	return n;
}

bool queue_has_urgent(const struct queue *queue)
{
	return queue_length(queue) > queue->classes[BATCH_BULK].n;
}

static void queue_insert(struct queue_class *class, struct batch_item **at, struct batch_item *item)
{
	item->next = *at;
	*at = item;
	if (!item->next)
		class->tail = &item->next;
	class->n++;
}

/* Takes out the item that *link points to. */
static struct batch_item *queue_remove(struct queue_class *class, struct batch_item **link)
{
	struct batch_item *item = *link;

	*link = item->next;
	if (!item->next)
		class->tail = link;
	class->n--;
	item->next = NULL;
	return item;
}

/* The first turn later than those of the items that the owner has there; *own counts them. */
static uint64_t queue_next_turn(const struct queue_class *class, uint64_t owner, size_t *own)
{
	uint64_t turn = class->turn;

	*own = 0;
	for (const struct batch_item *i = class->head; owner && i; i = i->next) {
		if (i->owner != owner)
			continue;
		turn = i->turn + 1;
		++*own;
	}
	return turn;
}

/* Where an item of this turn belongs: behind those of the same and of earlier ones, n in number. */
static struct batch_item **queue_place(struct queue_class *class, uint64_t turn, size_t *n)
{
	struct batch_item **at = &class->head;

	for (*n = 0; *at && (*at)->turn <= turn; ++*n)
		at = &(*at)->next;
	return at;
}

/* Whether the wait would be too long behind so many of the class. */
static bool queue_waits_too_long(const struct queue *queue, enum batch_priority priority,
				 size_t ahead, unsigned threads)
{
	if (priority == BATCH_BULK || !threads)
		return false;
	for (int i = 0; i < (int)priority; i++)
		ahead += queue->classes[i].n;
	return ahead >= threads && (int64_t)ahead * queue->cost_ns / threads > queue->wait_ns;
}

/* Places that one owner may take. */
static size_t queue_share(size_t capacity)
{
	return capacity / 4 < BATCH_OWNER_LEAST ? BATCH_OWNER_LEAST : capacity / 4;
}

int queue_push(struct queue *queue, struct batch_item *item, unsigned threads)
{
	struct queue_class *class = &queue->classes[item->priority];
	struct batch_item **at;
	size_t own, ahead;

	item->turn = queue_next_turn(class, item->owner, &own);
	at = queue_place(class, item->turn, &ahead);
	if (class->n >= queue->capacity ||
	    queue_waits_too_long(queue, item->priority, ahead, threads) ||
	    (item->priority != BATCH_BULK && own >= queue_share(queue->capacity)))
		return BM_EBUSY;
	queue_insert(class, at, item);
	return 0;
}

/* The first class behind this one whose next item was overtaken until it had waited too long. */
static struct queue_class *queue_overtaken(struct queue *queue, int by, int64_t now_ns)
{
	for (int i = by + 1; i < BATCH_BULK; i++) {
		struct queue_class *class = &queue->classes[i];

		if (class->head && class->head->queued_ns < now_ns - queue->wait_ns)
			return class;
	}
	return NULL;
}

struct batch_item *queue_pop(struct queue *queue, int64_t now_ns, int *error)
{
	for (int i = 0; i < BATCH_PRIORITIES; i++) {
		struct queue_class *class = &queue->classes[i], *overtaken;

		if (!class->head)
			continue;
		overtaken = queue_overtaken(queue, i, now_ns);
		*error = overtaken ? BM_EBUSY : 0;
		class = overtaken ? overtaken : class;
		class->turn = class->head->turn;
		return queue_remove(class, &class->head);
	}
	return NULL;
}

struct batch_item *queue_select(struct queue *queue, enum batch_priority priority, size_t max,
				bool (*wanted)(const void *ctx, const struct batch_item *item),
				const void *ctx)
{
	struct queue_class *class = &queue->classes[priority];
	struct batch_item *first = NULL, **last = &first;

	for (struct batch_item **link = &class->head; max && *link;) {
		if (!wanted(ctx, *link)) {
			link = &(*link)->next;
			continue;
		}
		*last = queue_remove(class, link);
		last = &(*last)->next;
		max--;
	}
	return first;
}

void queue_learn(struct queue *queue, int64_t ns)
{
	/* An eighth of what is known gives way to it. */
	queue->cost_ns += (ns - queue->cost_ns) / 8;
}
