/*
 * The folders that a walk has entered. Links can lead to one folder in very many ways.
 *
 * Thread: one at a time.  Errors: BM_ENOMEM.  Owns: its entries, until visited_deinit.
 */
#ifndef BASE_VISITED_H
#define BASE_VISITED_H

#include <fts.h>
#include <stdbool.h>
#include <sys/stat.h>

#include "biomatch/error.h"

/* One that is all zeros is empty. */
struct visited {
	void *tree;
};

bool visited_has(const struct visited *visited, const struct stat *folder);
int visited_add(struct visited *visited, const struct stat *folder) BM_MUST_CHECK;
/* Like fts_read, but enters each folder once. At the end, errno is 0 unless the walk has failed. */
FTSENT *visited_read(struct visited *visited, FTS *walk);
void visited_deinit(struct visited *visited);

#endif
