/* Opens, configures and closes the gallery store and its snapshots. */
#include <assert.h>
#include <stdlib.h>

#include "store/changes/tags.h"
#include "store/db/damage.h"
#include "store/db/pages.h"
#include "store/gallery/labels.h"
#include "store/gallery/records/catalog.h"
#include "store/gallery/records/handle.h"
#include "store/gallery/records/names.h"
#include "store/gallery/records/record.h"
#include "store/gallery/search/heads.h"
#include "store/gallery/search/outline.h"
#include "store/gallery/segments/row.h"
#include "store/gallery/templates/reencode.h"
#include "store/gallery/templates/rotation.h"
#include "store/gallery/upgrade/repair.h"
#include "store/gallery/upgrade/upgrade.h"

static int store_check(struct gallery_store *store, const struct store_record *record)
{
	uint8_t fingerprint[16];

	if (record->version > STORE_VERSION)
		return BM_ESTORENEW;
	if (record->version < STORE_VERSION_FIRST)
		return BM_ESTOREVER;
	store->version = record->version;
	keys_fingerprint(store->keys, 0, fingerprint);
	return memcmp(fingerprint, record->key_fingerprint, sizeof(fingerprint)) ? BM_EKEY : 0;
}

static int store_make(struct gallery_store *store)
{
	struct store_record record = {.version = STORE_VERSION, .next_gallery = 1};
	struct db_txn txn;
	int error = db_begin_write(store->db, &txn);

	if (error)
		return error;
	keys_fingerprint(store->keys, 0, record.key_fingerprint);
	catalog_write_store(&txn, &record);
	store->version = STORE_VERSION;
	error = changes_begin(&txn) ?: db_commit(&txn);
	db_abort(&txn);
	return error;
}

static int store_open(struct gallery_store *store)
{
	struct store_record record;
	struct db_txn txn;
	int error = db_begin_read(store->db, &txn);

	if (error)
		return error;
	error = catalog_read_store(&txn, &record);
	db_abort(&txn);
	/*
	 * A salvage can do without the store's own record. Each record has a version, and a wrong
	 * key would decrypt no subject.
	 */
	if ((error == BM_ENOREFERENCE || error == BM_ECORRUPT) && pages_are_rescued(store->db)) {
		store->version = STORE_VERSION;
		return 0;
	}
	if (error == BM_ENOREFERENCE)
		return store_make(store);
	if (!error)
		error = store_check(store, &record);
	if (!error && store->version < STORE_VERSION && !db_is_read_only(store->db))
		error = upgrade_store(store, &record);
	return error;
}

static int prepare_rotation(struct gallery_store *store, struct db_txn *txn,
			    const struct gallery_record *gallery)
{
	unsigned oldest, newest;
	int error = reencode_check_keys(store, txn, gallery);

	if (error || !gallery->encounters || db_is_read_only(store->db))
		return error;
	oldest = row_generation(rows_first(txn, gallery));
	newest = row_generation(gallery->next_row);
	error = rotation_prepare(store, gallery->set, newest, gallery->dim);
	if (!error && oldest != newest)
		error = rotation_prepare(store, gallery->set, oldest, gallery->dim);
	if (!error && gallery->staged.encounters)
		error = rotation_prepare(store, gallery->staged.set,
					 row_generation(gallery->staged.next_row),
					 gallery->staged.dim);
	return error;
}

/*
 * Before the first call, since making a rotation takes as long as a hundred searches.
 * An empty gallery, or a store that is opened only to be read, makes it at the first use.
 * Returns BM_EKEY if a gallery is under a key that is missing. A gallery that cannot be read
 * fails only the calls that ask for it.
 */
static int prepare_rotations(struct gallery_store *store)
{
	char name[GALLERY_NAME_MAX + 1] = "";
	struct gallery_record gallery;
	struct db_txn txn;
	int error = db_begin_read(store->db, &txn);

	if (!error)
		error = reencode_check_seals(store, &txn);
	while (!error && !(error = catalog_next(&txn, name, &gallery))) {
		error = prepare_rotation(store, &txn, &gallery);
		text_load(name, gallery.name, GALLERY_NAME_MAX);
	}
	db_abort(&txn);
	return error == BM_EKEY || error == BM_ENOMEM ? error : 0;
}

int gallery_store_open(struct db *db, const struct keys *keys, const struct pack *pack,
		       struct gallery_store **out)
{
	struct gallery_store *store = calloc(1, sizeof(*store));
	int error;

	if (!store)
		return BM_ENOMEM;
	store->db = db;
	store->keys = keys;
	store->pack = pack;
	store->segment_rows = SEGMENT_ROWS;
	pthread_mutex_init(&store->lock, NULL);
	pthread_mutex_init(&store->models_lock, NULL);
	store->names = gallery_names_new();
	store->tags = changes_tags_new();
	error = store->names && store->tags ? store_open(store) : BM_ENOMEM;
	if (!error)
		error = prepare_rotations(store);
	if (!error && !db_is_read_only(db))
		error = repair_galleries(store);
	if (error) {
		gallery_store_close(store);
		return error;
	}
	*out = store;
	return 0;
}

bool gallery_store_was_upgraded(const struct gallery_store *store)
{
	return store->was_upgraded;
}

void gallery_store_set_staged(struct gallery_store *store, const struct pack *pack)
{
	pthread_mutex_lock(&store->models_lock);
	store->staged = pack;
	changed_revisit(&store->models_walk);
	pthread_mutex_unlock(&store->models_lock);
}

void gallery_store_set_segment_rows(struct gallery_store *store, uint32_t rows)
{
	assert(rows > 1 && rows <= SEGMENT_ROWS);
	store->segment_rows = rows;
	changed_revisit(&store->upkeep_walks[MAINTAIN_SEAL]);
}

void gallery_store_keep_changes(struct gallery_store *store, bool keep)
{
	store->passes_changes = !keep;
}

void gallery_store_set_shared(struct gallery_store *store, bool shares_log)
{
	store->shares_log = shares_log;
}

bool gallery_store_is_shared(const struct gallery_store *store)
{
	return store->shares_log;
}

void gallery_store_set_erased(struct gallery_store *store,
			      int (*erased)(void *ctx, const uint8_t owner[REQUESTS_OWNER_LEN],
					    struct bytes tag),
			      void *ctx)
{
	store->erased = erased;
	store->erased_ctx = ctx;
}

void gallery_store_close(struct gallery_store *store)
{
	if (!store)
		return;
	damage_forget(store->db);
	heads_forget_all(store);
	outlines_forget_all(store);
	rotations_free(store);
	gallery_labels_free(store);
	gallery_names_free(store->names);
	changes_tags_free(store->tags);
	pthread_mutex_destroy(&store->models_lock);
	pthread_mutex_destroy(&store->lock);
	free(store);
}

int gallery_snapshot_open(struct gallery_store *store, struct gallery_snapshot **out)
{
	struct gallery_snapshot *snapshot = malloc(sizeof(*snapshot));
	int error;

	if (!snapshot)
		return BM_ENOMEM;
	snapshot->store = store;
	error = db_begin_read(store->db, &snapshot->txn);
	if (error) {
		free(snapshot);
		return error;
	}
	*out = snapshot;
	return 0;
}

struct gallery_snapshot *gallery_snapshot_of(struct gallery_store *store, const struct db_txn *txn,
					     struct arena *arena)
{
	struct gallery_snapshot *view = arena_alloc(arena, sizeof(*view));

	if (view)
		*view = (struct gallery_snapshot){store, *txn};
	return view;
}

void gallery_snapshot_close(struct gallery_snapshot *snapshot)
{
	if (!snapshot)
		return;
	db_abort(&snapshot->txn);
	free(snapshot);
}

int gallery_place(struct gallery_snapshot *snapshot, struct changes_place *out)
{
	return changes_head(&snapshot->txn, out);
}
