/*
 * Nothing shows whether a lost meta page was the newer one, and the scrub may have overwritten the
 * older state. But each commit writes a new leaf of the main table, so the file is searched for
 * such leaves. The one with the fewest faults below it wins, and then the one with the longest
 * logs.
 */
#include "wreck.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "tour.h"

/* This many pages of each table are read to judge a state. */
#define WRECK_SAMPLE 1024

struct wreck_score {
	size_t faults, logged;
};

struct wreck_trial {
	size_t faults, most_faults, entries;
};

/* Every read of this table fails, since its root is a meta page. */
static const struct page_table wreck_lost = {.depth = 1};

static int wreck_visit(struct tour *tour, const struct tour_stop *stop)
{
	struct wreck_trial *trial = tour->ctx;

	if (stop->page && !stop->page->is_branch)
		trial->entries += stop->page->n;
	trial->faults += stop->kind == TOUR_LOST;
	if (stop->kind == TOUR_END) {
		trial->faults += trial->entries != tour->tree.table.entries;
		trial->entries = 0;
	}
	return trial->faults > trial->most_faults ? MDB_CORRUPTED : 0;
}

static size_t wreck_count_faults(const struct forest *state, size_t most)
{
	struct wreck_trial trial = {.most_faults = most};
	struct tour tour = {
		.forest = *state, .visit = wreck_visit, .ctx = &trial, .place.tree = MAIN_TABLE};

	do {
		tour.place = (struct pages_place){.tree = tour.place.tree + 1};
		tour.budget = WRECK_SAMPLE;
		trial.entries = 0;
	} while (tour_forest(&tour) == TOUR_PAUSED);
	return trial.faults;
}

/* Returns false if the state has no main table. */
static bool wreck_count_logged(const struct forest *state, size_t *out)
{
	const char *const logs[] = {db_table_name(DB_AUDIT), db_table_name(DB_CHANGES),
				    front_names[FRONT_AUDIT], front_names[FRONT_CHANGES]};
	struct tree tree;

	*out = 0;
	if (tree_of_table(state, db_table_name(DB_SUBJECTS), &tree))
		return false;
	for (size_t i = 0; i < sizeof(logs) / sizeof(*logs); i++)
		*out += tree_of_table(state, logs[i], &tree) ? 0 : tree.table.entries;
	return true;
}

/* It chooses no state that is older than the meta page's, or has more faults. */
static void wreck_search(struct db *db, size_t most_faults)
{
	struct wreck_score best = {most_faults, 0}, score;
	struct forest state = db->committed;
	struct tree_level leaf;
	size_t least_logged;

	if (wreck_count_logged(&state, &least_logged))
		best = (struct wreck_score){wreck_count_faults(&state, SIZE_MAX), least_logged};
	state.end = state.in_file;
	state.free = state.main = wreck_lost;
	for (state.main.root = META_PAGES; state.main.root < state.end; state.main.root++) {
		const struct tree tables = tree_main(&state);

		if (!tree_load(&state, &tables, state.main.root, 0, &leaf) ||
		    !wreck_count_logged(&state, &score.logged) || score.logged < least_logged)
			continue;
		state.main.entries = leaf.page.n;
		score.faults = wreck_count_faults(&state, best.faults);
		if (score.faults < best.faults ||
		    (score.faults == best.faults && score.logged > best.logged)) {
			best = score;
			db->committed = state;
		}
	}
}

static int wreck_map(struct db *db)
{
	struct forest *state = &db->committed;
	struct stat file;
	void *map;

	if (fstat(state->fd, &file))
		return errno;
	state->end = state->in_file = (size_t)file.st_size / state->page_size;
	if (state->in_file <= META_PAGES)
		return MDB_CORRUPTED;
	map = mmap(NULL, state->in_file * state->page_size, PROT_READ, MAP_PRIVATE, state->fd, 0);
	if (map == MAP_FAILED)
		return errno;
	state->map = map;
	fault_watch(db, (struct bytes){map, state->in_file * state->page_size}, true);
	return 0;
}

static bool wreck_has_root(const struct forest *state, struct tree tree)
{
	struct tree_level root;

	return tree.table.root == PAGE_NONE || tree_load(state, &tree, tree.table.root, 0, &root);
}

static int wreck_find_state(struct db *db)
{
	struct forest *state = &db->committed;
	struct page_meta metas[META_PAGES];
	const unsigned valid = page_read_metas(state->fd, metas);
	const struct page_meta *meta =
		&metas[valid == META_BOTH ? metas[1].txn > metas[0].txn : valid / 2];
	int rc;

	state->page_size = valid ? meta->free.page_size : (size_t)MIN(getpagesize(), PAGE_SIZE_MAX);
	state->free = valid ? meta->free : wreck_lost;
	state->main = valid ? meta->main : wreck_lost;
	rc = wreck_map(db);
	if (rc)
		return rc;
	if (valid && wreck_has_root(state, tree_free_list(state)) &&
	    meta->last_page >= state->main.root)
		state->end = meta->last_page + 1;
	/* While the free list is there, rescue.c finds the exact leaves without the main table. */
	if (valid != META_BOTH)
		wreck_search(db, SIZE_MAX);
	else if (!wreck_has_root(state, tree_main(state)) &&
		 !wreck_has_root(state, tree_free_list(state)))
		wreck_search(db, 0);
	return 0;
}

int wreck_open(struct db *db)
{
	const int fd = openat(db->dir_fd, "data.mdb", O_RDONLY | O_CLOEXEC);
	int rc;

	if (fd < 0)
		return errno;
	db->committed.fd = fd;
	rc = wreck_find_state(db);
	db->committed.fd = -1;
	close(fd);
	return rc;
}
