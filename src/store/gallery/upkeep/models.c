#include <string.h>

#include "store/gallery/models.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"

bool models_fit(const struct pack *pack, const struct gallery_info *gallery)
{
	return !memcmp(gallery->digest, pack->digest, sizeof(pack->digest));
}

struct models_search {
	const struct gallery_store *store;
	struct db_txn txn;
	struct gallery_info *out;
};

/* Returns 1 for a gallery that fits no pack. The walk then stays there. */
static int models_visit(void *ctx, const char *name, bool has_changed)
{
	struct models_search *search = ctx;

	(void)has_changed;
	if (gallery_find_in(&search->txn, name, search->out))
		return search->txn.error;
	return !catalog_pack(search->store, search->out->digest);
}

/* Readiness asks this every second, and for each check of health. */
int models_find_unfit(struct gallery_store *store, struct gallery_info *out)
{
	struct models_search search = {.store = store, .out = out};
	int result;

	*out = (struct gallery_info){0};
	pthread_mutex_lock(&store->models_lock);
	result = db_begin_read(store->db, &search.txn);
	if (!result)
		result = changed_visit(&store->models_walk, &search.txn, 1, models_visit, &search);
	db_abort(&search.txn);
	pthread_mutex_unlock(&store->models_lock);
	return result > 0 ? 0 : result ?: BM_ENOGALLERY;
}

int models_read_first(struct db *db, struct gallery_info *out)
{
	struct gallery_record record;
	struct db_txn txn;
	int error = db_begin_read(db, &txn);

	if (error)
		return error;
	error = catalog_next(&txn, "", &record);
	if (!error)
		catalog_to_info(&record, out);
	db_abort(&txn);
	return error;
}
