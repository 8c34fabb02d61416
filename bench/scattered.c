/*
 * scattered PAGES: the writer's processor time for each kind of write, in turns in the stores of
 * the directories `new` and `aged`. The second one first gets so many scattered free pages.
 */
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include "../tests/support/scatter.h"
#include "base/ascending.h"
#include "base/clock.h"
#include "store/gallery/gallery.h"
#include "years.h"

#define TURNS        5
#define SEGMENT_SIZE 4096
#define IN_ONE_TXN   16

static void scattered_seal(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	bool did = false;

	(void)number;
	must(gallery_maintain(o->store, txn, &did), "upkeep");
	must(did ? 0 : BM_EINTERNAL, "a segment to seal");
}

static void scattered_search(const struct nation_store *o, struct db_txn *txn, uint64_t number)
{
	float face[PACK_MAX_DIM];
	struct gallery_snapshot *view;
	struct gallery_info gallery;
	struct arena arena;
	struct gallery_search search = {.probe = face,
					.dim = o->pack->dim,
					.threshold = 0.5f,
					.max_candidates = 1,
					.arena = &arena};

	arena_init(&arena, 16 << 20);
	nation_face("arrivals", number, search.dim, face);
	view = gallery_snapshot_of(o->store, txn, &arena);
	must(view ? gallery_find(view, "arrivals", &gallery) : BM_ENOMEM, "gallery");
	gallery_identify(view, &gallery, (struct gallery_search *[]){&search}, 1, NULL);
	must(search.error, "search");
	arena_deinit(&arena);
}

/* Makes n writes in one commit, and returns their time. */
static int64_t scattered_commit(const struct nation_store *o, years_write *write, uint64_t first,
				uint64_t n)
{
	const int64_t began_ns = clock_thread_ns();
	struct db_txn txn;

	db_make_room(o->db);
	must(db_begin_write(o->db, &txn), "begin");
	db_use_fronts(&txn);
	for (uint64_t i = 0; i < n; i++)
		write(o, &txn, first + i);
	must(db_commit(&txn), "commit");
	return clock_thread_ns() - began_ns;
}

static struct nation_store scattered_open(const char *dir, uint32_t pages)
{
	struct nation_store o;

	must(chdir(dir) ? BM_EIO : 0, dir);
	o = years_open(0);
	for (uint64_t i = 0; i < (uint64_t)TURNS * SEGMENT_SIZE; i += IN_ONE_TXN)
		scattered_commit(&o, years_arrive, i, IN_ONE_TXN);
	must(scatter_free_pages(o.db, pages), "free pages");
	/* That may have pushed the newest rows out of memory, which a new store has there. */
	scattered_commit(&o, scattered_search, 0, 1);
	must(chdir("..") ? BM_EIO : 0, dir);
	return o;
}

static void scattered_compare(const struct nation_store stores[2], const char *name,
			      years_write *write, uint64_t first, size_t turns)
{
	int64_t ns[2][20 * TURNS];
	const size_t median = turns / 2;

	for (size_t i = 0; i < 2 * turns; i++)
		ns[i % 2][i / 2] = scattered_commit(&stores[i % 2], write, first + i / 2, 1);
	for (size_t i = 0; i < 2; i++)
		qsort(ns[i], turns, sizeof(**ns), ascending_int64);
	printf("| %s | %.2f | %.2f | %.2f |\n", name, (double)ns[0][median] / CLOCK_NS_PER_MS,
	       (double)ns[1][median] / CLOCK_NS_PER_MS,
	       (double)ns[1][median] / (double)ns[0][median]);
}

int main(int argc, char **argv)
{
	const size_t many = (size_t)20 * TURNS;
	struct nation_store stores[2];

	if (argc != 2) {
		fprintf(stderr, "usage: scattered PAGES\n");
		return 64;
	}
	stores[1] = scattered_open("aged", (uint32_t)strtoul(argv[1], NULL, 10));
	stores[0] = scattered_open("new", 0);
	puts("| median processor time | new store, ms | aged store, ms | ratio "
	     "|\n|---|--:|--:|--:|");
	scattered_compare(stores, "a referral", years_refer, 0, many);
	scattered_compare(stores, "an enrolment", years_arrive, UINT32_MAX, many);
	scattered_compare(stores, "the sealing of a segment", scattered_seal, 0, TURNS);
	scattered_compare(stores, "a search without short codes", scattered_search, 0, many);
	scattered_compare(stores, "an erasure", years_erase, 0, many);
	nation_store_close(&stores[0]);
	nation_store_close(&stores[1]);
	return 0;
}
