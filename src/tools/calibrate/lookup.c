#include <search.h>
#include <stdlib.h>
#include <string.h>

#include "calibrate.h"

struct lookup_entry {
	const char *name;
	uint32_t number;
};

static int lookup_by_name(const void *a, const void *b)
{
	return strcmp(((const struct lookup_entry *)a)->name,
		      ((const struct lookup_entry *)b)->name);
}

int lookup_add(struct lookup *lookup, const char *name, uint32_t number)
{
	struct lookup_entry *entry = malloc(sizeof(*entry)), *const * found;

	if (!entry)
		return BM_ENOMEM;
	*entry = (struct lookup_entry){name, number};
	found = tsearch(entry, &lookup->root, lookup_by_name);
	if (!found || *found != entry)
		free(entry);
	return found ? 0 : BM_ENOMEM;
}

bool lookup_find(const struct lookup *lookup, const char *name, uint32_t *number)
{
	struct lookup_entry *const *found =
		tfind(&(struct lookup_entry){name, 0}, &lookup->root, lookup_by_name);

	if (found)
		*number = (*found)->number;
	return found;
}

void lookup_free(struct lookup *lookup)
{
	tdestroy(lookup->root, free);
	lookup->root = NULL;
}
