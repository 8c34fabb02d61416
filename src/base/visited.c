#include "visited.h"

#include <errno.h>
#include <search.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

struct visited_key {
	uint64_t device, inode;
};

static int visited_order(const void *a, const void *b)
{
	return memcmp(a, b, sizeof(struct visited_key));
}

bool visited_has(const struct visited *visited, const struct stat *folder)
{
	const struct visited_key key = {folder->st_dev, folder->st_ino};

	return tfind(&key, &visited->tree, visited_order);
}

int visited_add(struct visited *visited, const struct stat *folder)
{
	struct visited_key *key = malloc(sizeof(*key)), **found;

	if (!key)
		return BM_ENOMEM;
	*key = (struct visited_key){folder->st_dev, folder->st_ino};
	found = tsearch(key, &visited->tree, visited_order);
	if (!found || *found != key)
		free(key);
	return found ? 0 : BM_ENOMEM;
}

FTSENT *visited_read(struct visited *visited, FTS *walk)
{
	FTSENT *entry = fts_read(walk);

	if (!entry || entry->fts_info != FTS_D)
		return entry;
	if (visited_has(visited, entry->fts_statp))
		return fts_set(walk, entry, FTS_SKIP) ? NULL : entry;
	if (!visited_add(visited, entry->fts_statp))
		return entry;
	errno = ENOMEM;
	return NULL;
}

void visited_deinit(struct visited *visited)
{
	tdestroy(visited->tree, free);
	visited->tree = NULL;
}
