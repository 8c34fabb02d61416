/*
 * Where the items of an import come from: a folder or a file for each subject (tree.c), or a list
 * (list.c). An item that cannot be sent comes with its outcome. Its texts last until take returns.
 */
#ifndef CLI_IMPORT_SOURCE_H
#define CLI_IMPORT_SOURCE_H

#include "inventory.h"
#include "item.h"

struct source {
	const struct cli *cli;
	struct inventory inventory;
	struct roster *list;   /* NULL for a tree */
	char folder[PATH_MAX]; /* for a list: the folder's own name, as "/photos/" */
	size_t n;              /* items; not counting files without a subject's folder or a row */
	int (*take)(void *ctx, const struct item *item);
	void *ctx;
};

/* These count the items. They print what is wrong, and return an exit code. */
int tree_open(struct source *source) BM_MUST_CHECK;
int list_open(struct source *source) BM_MUST_CHECK;
/* These hand over every item, also a second time. They return the error of take, or BM_EIO with
 * errno. */
int tree_each(struct source *source) BM_MUST_CHECK;
int list_each(struct source *source) BM_MUST_CHECK;

#endif
