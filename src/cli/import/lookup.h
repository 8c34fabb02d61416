/* Asks the service which items it has already, on a few connections at once. */
#ifndef CLI_IMPORT_LOOKUP_H
#define CLI_IMPORT_LOOKUP_H

#include <stdatomic.h>

#include "plan.h"

#define LOOKUP_THREADS 8

struct lookup {
	struct lookup_thread {
		struct folder_worker worker;
		struct lookup *lookup;
	} threads[LOOKUP_THREADS];
	atomic_bool answered, denied; /* denied: the purpose may not read */
	const struct plan *plan;
	/* The pass under way. */
	bool (*wants)(const struct lookup *lookup, const struct item *item);
	void (*visit)(struct lookup_thread *thread, struct item *item);
	struct item *items;
	size_t n;
	atomic_size_t next;
};

void lookup_init(struct lookup *lookup, struct folder *folder, const struct plan *plan);
void lookup_deinit(struct lookup *lookup);
/*
 * These two end the items that are stored, as EXISTS. The first knows them by name and content. The
 * second has the faces of the others read, and notes who else has them; call it after
 * erased_check. A failure that concerns all stops the folder's run.
 */
void lookup_items(struct lookup *lookup, struct item *items, size_t n);
void lookup_faces(struct lookup *lookup, struct item *items, size_t n);
/* After erased_conclude: has the faces of erased and stored items read, if they may show a copy. */
void lookup_witnesses(struct lookup *lookup, struct item *items, size_t n);

#endif
