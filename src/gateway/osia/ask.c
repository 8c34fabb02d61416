#include "ask.h"

#include <stdlib.h>

/* A request with two pictures, and the service's replies to it. */
#define ARENA_LIMIT ((size_t)96 << 20)
/* No head of a request is longer. */
#define TEXTS_LIMIT ((size_t)256 << 10)

struct ask *ask_new(void)
{
	struct ask *ask = calloc(1, sizeof(*ask));

	if (!ask)
		return NULL;
	arena_init(&ask->arena, ARENA_LIMIT);
	arena_init(&ask->texts, TEXTS_LIMIT);
	/* The values are texts, every one. */
	for (const char **value = (const char **)&ask->values;
	     value < (const char **)(&ask->values + 1); value++)
		*value = "";
	return ask;
}

void ask_free(struct ask *ask)
{
	json_decref(ask->body);
	json_decref(ask->result);
	free(ask->csv);
	arena_deinit(&ask->arena);
	arena_deinit(&ask->texts);
	free(ask);
}

int ask_answer(struct ask *ask, json_t *result)
{
	ask->result = result;
	return result ? 200 : ask_no_memory(ask);
}

void *ask_alloc(struct ask *ask, size_t size)
{
	return arena_alloc(&ask->arena, size);
}
