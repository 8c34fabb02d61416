#include "nearest.h"

#include <stdio.h>

#include "match/score/score.h"
#include "store/gallery/gallery.h"

/* The store rounds templates, which moves a score by less than this. */
#define NEAREST_ROUNDING 1e-5f

/* The first way is the ordinary search. */
static const struct nearest_way {
	const char *name;
	size_t k;
	float threshold;   /* 0 for that of the options */
	const char *index; /* of faiss; NULL for ours */
} nearest_ways[] = {
	{.name = "an ordinary search", .k = 10},
	{.name = "a morph's partner, from 0.36", .k = 10, .threshold = 0.36f},
	{.name = "the nearest 50", .k = 50, .threshold = GALLERY_NO_THRESHOLD},
	{.name = "the nearest 256", .k = 256, .threshold = GALLERY_NO_THRESHOLD},
	{"the nearest 256, faiss Flat", 256, GALLERY_NO_THRESHOLD, "Flat"},
};
#define NEAREST_WAYS (sizeof(nearest_ways) / sizeof(*nearest_ways))

/* Returns the seconds of processor time. */
static double nearest_time(const struct bench *b, const struct nearest_way *way, const float *probe,
			   int64_t *rows)
{
	const struct peer_question question = {way->index, "", 1, false, 1, way->k, probe};
	const double began = bench_clock(b);
	float scores[GALLERY_MAX_CANDIDATES];

	if (way->index)
		peer_search(b->peer, &question, scores, rows);
	else
		stored_search(b->stored, probe, 1,
			      way->threshold != 0 ? way->threshold : b->threshold, way->k, scores,
			      rows);
	return bench_clock(b) - began;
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

static bool nearest_has_way(const struct bench *b, const struct nearest_way *way)
{
	return b->peer || !way->index;
}

/* Each run has another stranger as its probe, and the ways take turns. */
void nearest_measure(const struct bench *b)
{
	const size_t runs = b->options->runs;
	float probe[CODE_MAX_DIM], truth[GALLERY_MAX_CANDIDATES + 1];
	double times[NEAREST_WAYS][MAX_RUNS] = {{0}};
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
		printf("| %-40s | %8.3f | %5.2f |", nearest_ways[w].name,
		       bench_median(times[w], runs) * 1e3,
		       bench_median(times[w], runs) / bench_median(times[0], runs));
		if (nearest_ways[w].threshold <= GALLERY_NO_THRESHOLD)
			printf(" %6.2f",
			       100 * (double)right[w] / (double)(runs * nearest_ways[w].k));
		puts(" |");
	}
}
