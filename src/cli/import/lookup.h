/* Asks the service which items it has already, on a few connections at once. */
#ifndef CLI_IMPORT_LOOKUP_H
#define CLI_IMPORT_LOOKUP_H

#include <stdatomic.h>

#include "item.h"

#define LOOKUP_THREADS 8

struct lookup {
	struct lookup_thread {
		struct folder_worker worker;
		struct lookup *lookup;
	} threads[LOOKUP_THREADS];
	atomic_bool answered, denied; /* denied: the purpose may not read */
	struct item *items;
	size_t n;
	atomic_size_t next;
};

void lookup_init(struct lookup *lookup, struct folder *folder);
void lookup_deinit(struct lookup *lookup);
/* Ends the items that are stored, as EXISTS. A failure that concerns all stops the folder's run. */
void lookup_items(struct lookup *lookup, struct item *items, size_t n);

#endif
