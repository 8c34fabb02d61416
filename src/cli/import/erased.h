/* Asks the service which items would bring back an erased person or picture. */
#ifndef CLI_IMPORT_ERASED_H
#define CLI_IMPORT_ERASED_H

#include "item.h"

/* What the service has said about its marks. Begin with all zeros. */
struct erased {
	const char *unchecked; /* why the service cannot be asked; NULL if it can */
	bool is_blind;         /* the purpose may not read, so the lookup has found nothing */
	bool compares_faces;   /* the files of the import will be compared with each other */
	bool is_loaded;        /* from a dump, and no import has confirmed that */
	bool pruned, other_nodes, entries_lost;
};

/*
 * Call this after the lookup. It notes each item's erasure, and ends the items of erased people
 * as ERASED, unless --enrol-erased is given. A failure that concerns all stops the folder's run.
 */
void erased_check(struct erased *erased, struct folder_worker *worker, struct item *items,
		  size_t n);
/* Call this after the faces were looked up. It ends the other erased items, or stops the run. */
void erased_conclude(const struct erased *erased, struct folder *folder, struct item *items,
		     size_t n);
/* Adds the erasure to the message of an item that has its outcome. */
void erased_explain(struct item *item);
/* Prints which erasures could not be found. */
void erased_print_gaps(const struct erased *erased);

#endif
