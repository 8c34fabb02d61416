#include "names.h"

#include <search.h>
#include <stdlib.h>

#include "catalog.h"

struct gallery_names {
	pthread_mutex_t lock;
	void *tree; /* of struct gallery_name, for tsearch */
};

struct gallery_name {
	uint32_t id;
	char name[GALLERY_NAME_MAX + 1];
};

struct gallery_names *gallery_names_new(void)
{
	struct gallery_names *names = calloc(1, sizeof(*names));

	if (names)
		pthread_mutex_init(&names->lock, NULL);
	return names;
}

void gallery_names_free(struct gallery_names *names)
{
	if (!names)
		return;
	tdestroy(names->tree, free);
	pthread_mutex_destroy(&names->lock);
	free(names);
}

static int gallery_names_order(const void *one, const void *other)
{
	const struct gallery_name *a = one, *b = other;

	return (a->id > b->id) - (a->id < b->id);
}

static bool gallery_names_recall(struct gallery_names *names, uint32_t id, char *out)
{
	struct gallery_name **found;

	pthread_mutex_lock(&names->lock);
	found = tfind(&(struct gallery_name){.id = id}, &names->tree, gallery_names_order);
	if (found)
		strcpy(out, (*found)->name);
	pthread_mutex_unlock(&names->lock);
	return found;
}

/* Without memory, the name is only searched again. */
static void gallery_names_remember(struct gallery_names *names, uint32_t id, const char *name)
{
	struct gallery_name **found, *fresh = malloc(sizeof(*fresh));

	if (!fresh)
		return;
	fresh->id = id;
	pthread_mutex_lock(&names->lock);
	found = tsearch(fresh, &names->tree, gallery_names_order);
	if (found)
		strcpy((*found)->name, name);
	if (!found || *found != fresh)
		free(fresh);
	pthread_mutex_unlock(&names->lock);
}

int gallery_names_find(const struct gallery_store *store, struct db_txn *txn, uint32_t id,
		       char out[GALLERY_NAME_MAX + 1])
{
	struct gallery_record record;
	int error;

	/* The gallery may be deleted, and an undone creation leaves its number to the next one. */
	if (gallery_names_recall(store->names, id, out) && !catalog_find(txn, out, &record) &&
	    record.id == id)
		return 0;
	error = catalog_name(txn, id, out);
	if (!error)
		gallery_names_remember(store->names, id, out);
	return error;
}
