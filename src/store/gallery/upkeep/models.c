#include <string.h>

#include "store/gallery/models.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"

bool models_fit(const struct pack *pack, const struct gallery_info *gallery)
{
	return !memcmp(gallery->digest, pack->digest, sizeof(pack->digest));
}

int models_find_unfit(struct gallery_store *store, struct gallery_info *out)
{
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(store, &snapshot);
	size_t n;

	if (error)
		return error;
	*out = (struct gallery_info){0};
	do {
		error = gallery_list(snapshot, out->name, out, 1, &n);
	} while (!error && n && catalog_pack(store, out->digest));
	gallery_snapshot_close(snapshot);
	return !error && !n ? BM_ENOGALLERY : error;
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
