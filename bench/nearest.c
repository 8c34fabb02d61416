#include "nearest.h"

#include <sys/stat.h>
#include <time.h>

#include "../tests/support/tempdir.h"
#include "base/ascending.h"
#include "base/file.h"
#include "base/log.h"
#include "fill.h"
#include "match/score/score.h"
#include "must.h"
#include "store/gallery/gallery.h"

#define NEAREST_MAX_RUNS 101
#define NEAREST_PATH_LEN 4096
/* The store rounds templates, which moves a score by less than this. */
#define NEAREST_ROUNDING 1e-5f

/* The first way is the ordinary search. */
static const struct nearest_way {
	const char *name;
	size_t k;
	const char *index; /* of faiss; NULL for ours */
} nearest_ways[] = {
	{.name = "an ordinary search", .k = 10},
	{.name = "the nearest 50", .k = 50},
	{.name = "the nearest 256", .k = 256},
	{"the nearest 256, faiss Flat", 256, "Flat"},
};
#define NEAREST_WAYS (sizeof(nearest_ways) / sizeof(*nearest_ways))

struct nearest_bench {
	const struct set *set;
	struct peer *peer;
	float threshold;
	struct pack pack;
	struct keys *keys;
	struct db *db;
	struct gallery_store *store;
};

static void nearest_open(struct nearest_bench *b, const char *dir)
{
	const uint8_t key[KEYS_MASTER_LEN] = {1};
	char path[NEAREST_PATH_LEN + sizeof("/key")], message[256] = "";

	log_set_level(LOG_LEVEL_ERROR);
	b->pack = (struct pack){.model = "bench/1", .dim = (unsigned)b->set->dim, .digest = {1}};
	snprintf(path, sizeof(path), "%s/key", dir);
	must(file_replace(path, key, sizeof(key), 0600), path);
	must(keys_open(path, &b->keys), path);
	must(db_open(dir, &(struct db_options){UINT64_C(64) << 30, DB_NO_SCRUB}, &b->db, message),
	     message);
	must(gallery_store_open(b->db, b->keys, &b->pack, &b->store), "store");
}

static void nearest_ask_store(const struct nearest_bench *b, const struct nearest_way *way,
			      const float *probe, int64_t *rows)
{
	struct arena arena;
	struct gallery_search search = {
		.probe = probe,
		.dim = b->set->dim,
		.threshold = way == nearest_ways ? b->threshold : GALLERY_NO_THRESHOLD,
		.max_candidates = way->k,
		.arena = &arena,
	};
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;

	arena_init(&arena, 1 << 20);
	must(gallery_snapshot_open(b->store, &snapshot), "snapshot");
	must(gallery_find(snapshot, "g", &gallery), "gallery");
	gallery_identify(snapshot, &gallery, (struct gallery_search *[]){&search}, 1, NULL);
	must(search.error, "search");
	for (size_t i = 0; i < way->k; i++)
		rows[i] = i < search.result.n
				  ? strtol(search.result.candidates[i].subject + 1, NULL, 10)
				  : -1;
	gallery_snapshot_close(snapshot);
	arena_deinit(&arena);
}

static double nearest_clock(const struct nearest_bench *b)
{
	struct timespec t;

	must(clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t) ? BM_EIO : 0, "clock");
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9 + (b->peer ? peer_seconds(b->peer) : 0);
}

/* Returns the seconds of processor time. */
static double nearest_time(const struct nearest_bench *b, const struct nearest_way *way,
			   const float *probe, int64_t *rows)
{
	const struct peer_question question = {way->index, "", 1, false, 1, way->k, probe};
	const double began = nearest_clock(b);
	float scores[GALLERY_MAX_CANDIDATES];

	if (way->index)
		peer_search(b->peer, &question, scores, rows);
	else
		nearest_ask_store(b, way, probe, rows);
	return nearest_clock(b) - began;
}

static float nearest_score(const struct set *set, const float *probe, size_t row)
{
	return score_dot(probe, set->rows + row * set->dim, set->dim);
}

/* Finds the highest scores by brute force, best first. */
static void nearest_find_truth(const struct set *set, const float *probe,
			       float best[GALLERY_MAX_CANDIDATES + 1])
{
	for (size_t i = 0; i < GALLERY_MAX_CANDIDATES; i++)
		best[i] = -1;
	for (size_t row = 0; row < set->n; row++) {
		const float score = nearest_score(set, probe, row);
		size_t at = GALLERY_MAX_CANDIDATES;

		for (; at && best[at - 1] < score; at--)
			best[at] = best[at - 1];
		best[at] = score;
	}
}

static bool nearest_has_way(const struct nearest_bench *b, const struct nearest_way *way)
{
	return b->peer || !way->index;
}

/* Each run has another stranger as its probe, and the ways take turns. */
static void nearest_print(const struct nearest_bench *b, size_t runs)
{
	float probe[CODE_MAX_DIM], truth[GALLERY_MAX_CANDIDATES + 1];
	double times[NEAREST_WAYS][NEAREST_MAX_RUNS] = {{0}};
	int64_t rows[GALLERY_MAX_CANDIDATES];
	size_t right[NEAREST_WAYS] = {0};

	for (size_t run = 0; run < runs; run++) {
		set_draw(b->set, b->set->n + run, probe);
		nearest_find_truth(b->set, probe, truth);
		for (size_t w = 0; w < NEAREST_WAYS; w++) {
			const struct nearest_way *way = &nearest_ways[w];

			if (!nearest_has_way(b, way))
				continue;
			times[w][run] = nearest_time(b, way, probe, rows);
			for (size_t i = 0; i < way->k && rows[i] >= 0; i++)
				right[w] += nearest_score(b->set, probe, (size_t)rows[i]) >=
					    truth[way->k - 1] - NEAREST_ROUNDING;
		}
	}
	printf("\n| N = %zu, d = %zu, in a store | ms/query | x ordinary | %% of the true list |\n"
	       "|---|--:|--:|--:|\n",
	       b->set->n, b->set->dim);
	for (size_t w = 0; w < NEAREST_WAYS; w++) {
		if (!nearest_has_way(b, &nearest_ways[w]))
			continue;
		qsort(times[w], runs, sizeof(double), ascending_double);
		printf("| %-40s | %8.2f | %5.2f |", nearest_ways[w].name, times[w][runs / 2] * 1e3,
		       times[w][runs / 2] / times[0][runs / 2]);
		if (w)
			printf(" %6.2f",
			       100 * (double)right[w] / (double)(runs * nearest_ways[w].k));
		puts(" |");
	}
}

/* As in the daemon, short codes are made after the first search. Others map the pages. */
static void nearest_warm_up(const struct nearest_bench *b)
{
	const struct nearest_way longest = {.k = GALLERY_MAX_CANDIDATES};
	int64_t rows[GALLERY_MAX_CANDIDATES];
	float probe[CODE_MAX_DIM];
	atomic_bool stop = false;

	for (uint64_t i = 0; i < 16; i++) {
		set_draw(b->set, i, probe);
		nearest_ask_store(b, &longest, probe, rows);
		gallery_keep_heads(b->store, &stop);
	}
}

void nearest_measure(const struct set *set, struct peer *peer, float threshold, size_t runs,
		     const char *kept)
{
	struct nearest_bench b = {.set = set, .peer = peer, .threshold = threshold};
	char temporary[TEMPDIR_LEN] = "", dir[NEAREST_PATH_LEN];
	bool is_new;

	if (!kept)
		must(tempdir_make(TEMPDIR_MEMORY, temporary) ? BM_EIO : 0, TEMPDIR_MEMORY);
	snprintf(dir, sizeof(dir), "%s/%zux%zu", kept ?: temporary, set->n, set->dim);
	is_new = !mkdir(dir, 0700);
	nearest_open(&b, dir);
	if (is_new)
		fill_gallery(b.store, b.db, &b.pack, set, "g", set->n);
	nearest_warm_up(&b);
	nearest_print(&b, runs < NEAREST_MAX_RUNS ? runs : NEAREST_MAX_RUNS);
	gallery_store_close(b.store);
	db_close(b.db);
	keys_close(b.keys);
	if (!kept)
		must(tempdir_remove(temporary) ? BM_EIO : 0, temporary);
}
