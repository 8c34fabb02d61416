#include "stored.h"

#include <sys/stat.h>

#include "../tests/support/tempdir.h"
#include "base/file.h"
#include "base/log.h"
#include "fill.h"
#include "must.h"
#include "store/gallery/gallery.h"

#define STORED_PATH_LEN 4096

struct stored {
	const struct set *set;
	char temporary[TEMPDIR_LEN]; /* empty if the store is kept */
	struct pack pack;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
};

static void stored_open_folder(struct stored *s, const char *dir)
{
	const uint8_t key[KEYS_MASTER_LEN] = {1};
	char path[STORED_PATH_LEN + sizeof("/key")], message[256] = "";

	log_set_level(LOG_LEVEL_ERROR);
	s->pack = (struct pack){.model = "bench/1", .dim = (unsigned)s->set->dim, .digest = {1}};
	snprintf(path, sizeof(path), "%s/key", dir);
	must(file_replace(path, key, sizeof(key), 0600), path);
	must(keys_open(path, &s->keys), path);
	must(db_open(dir, &(struct db_options){UINT64_C(64) << 30, DB_NO_SCRUB}, &s->db, message),
	     message);
	must(gallery_store_open(s->db, s->keys, &s->pack, &s->store), "store");
}

static struct gallery_snapshot *stored_begin(const struct stored *s, struct gallery_info *gallery)
{
	struct gallery_snapshot *snapshot;

	must(gallery_snapshot_open(s->store, &snapshot), "snapshot");
	must(gallery_find(snapshot, "g", gallery), "gallery");
	return snapshot;
}

size_t stored_tail_rows(const struct stored *stored)
{
	struct gallery_info gallery;

	gallery_snapshot_close(stored_begin(stored, &gallery));
	return gallery.tail_rows;
}

static void stored_take_result(const struct gallery_search *search, float *scores, int64_t *ids)
{
	const struct gallery_result *result = &search->result;

	must(search->error, "search");
	for (size_t i = 0; i < search->max_candidates; i++) {
		ids[i] = i < result->n ? strtol(result->candidates[i].subject + 1, NULL, 10) : -1;
		scores[i] = i < result->n ? result->candidates[i].score : -1;
	}
}

void stored_search(const struct stored *stored, const float *probes, size_t m, float threshold,
		   size_t k, float *scores, int64_t *ids)
{
	struct gallery_search searches[GALLERY_MAX_SEARCHES], *each[GALLERY_MAX_SEARCHES];
	struct gallery_info gallery;
	struct gallery_snapshot *snapshot = stored_begin(stored, &gallery);
	struct arena arena;

	arena_init(&arena, 16 << 20);
	for (size_t p = 0; p < m; p++) {
		searches[p] = (struct gallery_search){.probe = probes + p * stored->set->dim,
						      .dim = stored->set->dim,
						      .threshold = threshold,
						      .max_candidates = k,
						      .arena = &arena};
		each[p] = &searches[p];
	}
	gallery_identify(snapshot, &gallery, each, m, NULL);
	for (size_t p = 0; p < m; p++)
		stored_take_result(&searches[p], scores + p * k, ids + p * k);
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

/* As in the daemon, short codes are made after the first search. Others map the pages. */
static void stored_warm_up(const struct stored *s)
{
	float probe[CODE_MAX_DIM], scores[GALLERY_MAX_CANDIDATES];
	int64_t ids[GALLERY_MAX_CANDIDATES];
	atomic_bool stop = false;

	for (uint64_t i = 0; i < 16; i++) {
		set_draw(s->set, i, probe);
		stored_search(s, probe, 1, GALLERY_NO_THRESHOLD, GALLERY_MAX_CANDIDATES, scores,
			      ids);
		gallery_keep_heads(s->store, &stop);
	}
}

struct stored *stored_open(const struct set *set, const char *kept)
{
	struct stored *s = calloc(1, sizeof(*s));
	char dir[STORED_PATH_LEN];
	bool is_new;

	must(s ? 0 : BM_ENOMEM, "store");
	s->set = set;
	if (!kept)
		must(tempdir_make(TEMPDIR_MEMORY, s->temporary) ? BM_EIO : 0, TEMPDIR_MEMORY);
	snprintf(dir, sizeof(dir), "%s/%zux%zu", kept ?: s->temporary, set->n, set->dim);
	is_new = !mkdir(dir, 0700);
	stored_open_folder(s, dir);
	if (is_new)
		fill_gallery(s->store, s->db, &s->pack, set, "g", set->n);
	stored_warm_up(s);
	return s;
}

void stored_close(struct stored *stored)
{
	gallery_store_close(stored->store);
	db_close(stored->db);
	keys_close(stored->keys);
	if (*stored->temporary)
		must(tempdir_remove(stored->temporary) ? BM_EIO : 0, stored->temporary);
	free(stored);
}
