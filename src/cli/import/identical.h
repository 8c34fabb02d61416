/*
 * The files of an import that have the same bytes under different subjects. A first pass over the
 * source reads every file, so the result does not depend on their order. It is kept in temporary
 * files, and costs the same for each file however many there are.
 *
 * Thread: one at a time.  Errors: BM_EIO with errno.
 */
#ifndef CLI_IMPORT_IDENTICAL_H
#define CLI_IMPORT_IDENTICAL_H

#include "plan.h"

struct identical {
	const struct folder *folder;
	const struct plan *plan;
	FILE *table; /* a hash table of the files' contents */
	FILE *items; /* a record for each item, in the source's order */
	size_t slots;
	off_t end, next; /* in items */
	bool any;        /* a content has come twice */
};

/* There is room for this many files. It must be closed after an error, too. */
int identical_open(struct identical *identical, const struct folder *folder,
		   const struct plan *plan, size_t most) BM_MUST_CHECK;
void identical_close(struct identical *identical);

/* The first pass calls this for every item, and then the next function. */
int identical_add(struct identical *identical, const struct item *item) BM_MUST_CHECK;
int identical_conclude(struct identical *identical) BM_MUST_CHECK;
/* The second pass calls this for every item, in the same order. It sets item->alike. */
int identical_find(struct identical *identical, struct item *item) BM_MUST_CHECK;

#endif
