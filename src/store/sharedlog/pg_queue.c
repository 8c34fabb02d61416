#include "pg_queue.h"

#include <stdlib.h>
#include <string.h>

static size_t pg_queue_value_size(const struct pg_params *params, int i)
{
	if (!params->values[i])
		return 0;
	return params->formats[i] ? (size_t)params->lengths[i] : strlen(params->values[i]) + 1;
}

bool pg_queue_add(struct pg_queued **queue, const char *command, const struct pg_params *params)
{
	size_t size = strlen(command) + 1;
	struct pg_queued *queued;
	char *end;

	for (int i = 0; i < params->n; i++)
		size += pg_queue_value_size(params, i);
	queued = malloc(sizeof(*queued) + size);
	if (!queued)
		return false;
	queued->next = NULL;
	queued->params = *params;
	end = mempcpy(queued->command, command, strlen(command) + 1);
	for (int i = 0; i < params->n; i++) {
		if (!params->values[i])
			continue;
		queued->params.values[i] = end;
		end = mempcpy(end, params->values[i], pg_queue_value_size(params, i));
	}
	while (*queue)
		queue = &(*queue)->next;
	*queue = queued;
	return true;
}

void pg_queue_drop(struct pg_queued **queue)
{
	struct pg_queued *first = *queue;

	*queue = first->next;
	free(first);
}
