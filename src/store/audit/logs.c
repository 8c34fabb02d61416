#include "logs.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/percent.h"

/* Each search of a log looks twice as far ahead as the one before, up to this many entries. */
#define LOGS_AHEAD 64

struct logs_hit {
	struct bytes packed;
	uint64_t sequence;
	int64_t time_ms;
};

/* The entries that were found in one log, and wait for their turn. */
struct logs_queue {
	struct audit_log *log;
	struct audit_search search;
	struct logs_hit hits[LOGS_AHEAD];
	size_t first, n, wanted;
};

static uint64_t logs_after(const struct audit_search *search, uint64_t sequence)
{
	return search->newest_first ? (sequence - 1 ?: AUDIT_LOG_END) : sequence + 1;
}

static int logs_queue_hit(void *ctx, struct bytes packed)
{
	struct logs_queue *queue = ctx;
	struct audit_facts facts;
	const int64_t time_ms = audit_read_facts(packed, &facts) ? 0 : facts.time_ms;
	const int64_t before_ms = queue->log->place.before_ms;

	queue->log->has_met_damage |= audit_is_substitute(packed);
	if (!queue->n && before_ms && time_ms >= before_ms)
		return 0;
	queue->hits[queue->n++] = (struct logs_hit){packed, queue->search.next, time_ms};
	return queue->n == queue->wanted ? AUDIT_PAGE_FULL : 0;
}

/* Refills an empty queue. The whole search pauses if this log's next entry stays unknown. */
static int logs_fill(struct logs_queue *queue, struct audit_search *search)
{
	struct audit_search *own = &queue->search;
	struct audit_log *log = queue->log;
	int error;

	if (queue->first < queue->n || log->place.next == AUDIT_LOG_END)
		return 0;
	if (own->has_paused || (queue->wanted && search->looks >= search->max_looks)) {
		search->has_paused = true;
		return 0;
	}
	*own = *search;
	own->take = logs_queue_hit;
	own->ctx = queue;
	own->next = log->place.next;
	own->max_looks -= MIN(search->looks, search->max_looks);
	queue->first = queue->n = 0;
	queue->wanted = MIN(2 * queue->wanted + 4, LOGS_AHEAD);
	error = audit_search(log->txn, own);
	log->place.next =
		queue->n == queue->wanted ? logs_after(own, own->next) : own->next ?: AUDIT_LOG_END;
	log->has_met_damage |= own->has_met_damage;
	search->has_met_damage |= own->has_met_damage;
	search->has_paused |= own->has_paused && !queue->n;
	search->looks += own->looks;
	return error;
}

static const struct logs_hit *logs_head(const struct logs_queue *queue)
{
	return queue->first < queue->n ? &queue->hits[queue->first] : NULL;
}

static bool logs_is_older(const struct logs_hit *a, const struct logs_hit *b)
{
	return a->time_ms != b->time_ms ? a->time_ms < b->time_ms : a->sequence < b->sequence;
}

/* Returns the entry whose turn it is, or NULL after the last. */
static const struct logs_hit *logs_choose(struct audit_logs *logs, const struct logs_queue *queues,
					  bool newest_first)
{
	const struct logs_hit *best = NULL;

	for (size_t i = 0; i < logs->n; i++) {
		const struct logs_hit *hit = logs_head(&queues[i]);

		if (hit && (!best ||
			    (newest_first ? logs_is_older(best, hit) : logs_is_older(hit, best)))) {
			best = hit;
			logs->current = &logs->at[i];
		}
	}
	return best;
}

/* Moves past a taken entry. A new filter may match entries that the former one has skipped. */
static void logs_pass(struct logs_queue *queue, const struct logs_hit *taken, bool has_new_filter)
{
	const struct logs_hit *hit = logs_head(queue);
	struct audit_place *place = &queue->log->place;

	if (hit && hit->packed.len == taken->packed.len &&
	    !memcmp(hit->packed.data, taken->packed.data, hit->packed.len)) {
		place->untaken = logs_after(&queue->search, hit->sequence);
		place->before_ms = 0;
		queue->first++;
	} else if (has_new_filter) {
		place->before_ms = taken->time_ms + 1;
	}
	if (has_new_filter) {
		place->next = place->untaken;
		queue->first = queue->n;
	}
}

/* Offers one entry to take. Returns a positive number at the end of the search. */
static int logs_step(struct audit_logs *logs, struct logs_queue *queues,
		     struct audit_search *search)
{
	const struct logs_hit *hit;
	int result = 0;

	for (size_t i = 0; !result && i < logs->n; i++)
		result = logs_fill(&queues[i], search);
	hit = logs_choose(logs, queues, search->newest_first);
	if (result || search->has_paused || !hit)
		return result ?: AUDIT_PAGE_FULL;
	result = search->take(search->ctx, hit->packed);
	for (size_t i = 0; (!result || result == AUDIT_NEW_FILTER) && i < logs->n; i++)
		logs_pass(&queues[i], hit, result == AUDIT_NEW_FILTER);
	return result;
}

int audit_logs_search(struct audit_logs *logs, struct audit_search *search)
{
	struct logs_queue *queues = calloc(logs->n, sizeof(*queues));
	int result = 0;

	if (!queues)
		return BM_ENOMEM;
	search->looks = 0;
	search->has_paused = search->has_met_damage = false;
	for (size_t i = 0; i < logs->n; i++)
		queues[i].log = &logs->at[i];
	while (!result)
		result = logs_step(logs, queues, search);
	for (size_t i = 0; i < logs->n; i++) {
		const struct logs_hit *waiting = logs_head(&queues[i]);

		if (waiting)
			logs->at[i].place.next = waiting->sequence;
	}
	free(queues);
	return MIN(result, 0);
}

bool audit_logs_have_more(const struct audit_logs *logs)
{
	for (size_t i = 0; i < logs->n; i++) {
		if (logs->at[i].place.next != AUDIT_LOG_END)
			return true;
	}
	return false;
}

/* Stored files have these names, with small hex digits and plain UTF-8, unlike percent_encode's. */
const char *audit_node_to_file(const char *node, char out[AUDIT_NODE_FILE_LEN])
{
	char *at = out;

	for (size_t i = 0; i < AUDIT_NODE_LEN - 1 && node[i]; i++) {
		const uint8_t byte = (uint8_t)node[i];

		if (byte < ' ' || byte == '/' || byte == '%')
			at += sprintf(at, "%%%02x", byte);
		else
			*at++ = node[i];
	}
	strcpy(at, AUDIT_NODE_SUFFIX);
	return out;
}

bool audit_node_of_file(const char *file, char out[AUDIT_NODE_LEN])
{
	const char *end = strrchr(file, '.') ?: file;
	char again[AUDIT_NODE_FILE_LEN];
	size_t len = AUDIT_NODE_LEN;

	return !percent_decode((struct bytes){(const uint8_t *)file, (size_t)(end - file)}, false,
			       out, &len) &&
	       len && !strcmp(audit_node_to_file(out, again), file);
}
