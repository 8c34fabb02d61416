/*
 * The files of a folder, and which row of a list names each. It is kept in temporary files, so
 * memory does not grow with the folder.
 *
 * Thread: one at a time.  Errors: BM_EIO with errno, BM_ENOMEM.
 */
#ifndef CLI_IMPORT_INVENTORY_H
#define CLI_IMPORT_INVENTORY_H

#include <limits.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>

#include "biomatch/error.h"

struct inventory {
	FILE *entries; /* a head and a name for each file */
	FILE *index;   /* a hash table of their places, by folded name */
	size_t n, slots;
	bool has_links; /* to folders that it has under other names */
};

struct inventory_entry {
	struct inventory_head {
		uint64_t row;     /* the first that names the file; 0 for none */
		uint64_t subject; /* a checksum of that row's subject */
		int32_t fault;    /* errno, where it cannot be read */
		uint32_t len;
	} head;
	char file[PATH_MAX];
	off_t place;
};

/* It must be closed after an error, too. */
int inventory_open(struct inventory *inventory, const char *folder) BM_MUST_CHECK;
void inventory_close(struct inventory *inventory);
int inventory_each(const struct inventory *inventory,
		   int (*visit)(void *ctx, const struct inventory_entry *entry),
		   void *ctx) BM_MUST_CHECK;
/*
 * The file of exactly this name or else, as on Windows and macOS, of this name in another letter
 * case or form of accents. *n is how many fit; out is set where that is 1.
 */
int inventory_find(struct inventory *inventory, const char *file, struct inventory_entry *out,
		   size_t *n) BM_MUST_CHECK;
/* Returns whether the name is that of a list or a report, which are often kept with pictures. */
bool inventory_is_table(const char *file);
/* Stores the changed head of an entry. */
int inventory_update(const struct inventory *inventory,
		     const struct inventory_entry *entry) BM_MUST_CHECK;

#endif
