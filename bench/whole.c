#include "whole.h"

#include <stdio.h>
#include <sys/param.h>

#include "match/score/score.h"
#include "must.h"

#define WHOLE_MAX_WAYS 8

/* Registers of one to eight million people have these at a false positive rate of 1 %. */
static const float whole_thresholds[] = {0.5f, 0.55f, 0.6f};

/* A row of the table. The first one is ours. */
struct whole_row {
	struct way way;
	double seconds[2]; /* for each probe: alone, and in a batch */
	size_t missed;
};

/* Each run has other strangers. The ways take turns, so that none finds its codes in the cache. */
static void whole_time(struct bench *bench, struct whole_row *rows, size_t n, size_t m)
{
	const size_t runs = bench->options->runs, dim = bench->set->dim;
	double times[WHOLE_MAX_WAYS][MAX_RUNS];
	struct found found[BATCH];

	for (size_t run = 0; run < runs; run++) {
		for (size_t p = 0; p < m; p++)
			set_draw(bench->set, FIRST_PROBE + run * m + p, bench->probes + p * dim);
		for (size_t i = 0; i < n; i++) {
			const double began = bench_clock(bench);

			way_run(bench, &rows[i].way, bench->probes, m, K, NULL, found);
			times[i][run] = (bench_clock(bench) - began) / (double)m;
		}
	}
	for (size_t i = 0; i < n; i++)
		rows[i].seconds[m > 1] = bench_median(times[i], runs);
}

static void whole_print(float threshold, const struct whole_row *row, const struct whole_row *ours,
			size_t mates)
{
	const double alone = ours->seconds[0] / row->seconds[0];
	const double batch = ours->seconds[1] / row->seconds[1];
	const char *verdict = "";

	if (alone > 1)
		verdict = batch > 1 ? "faiss is faster" : "faiss is faster alone";
	else if (batch > 1)
		verdict = "faiss is faster in a batch";
	printf("| %.2f | %-56s | %3zu of %zu | %7.3f | %4.2f | %7.3f | %4.2f | %s |\n",
	       (double)threshold, row->way.name, row->missed, mates, row->seconds[0] * 1e3, alone,
	       row->seconds[1] * 1e3, batch, verdict);
	fflush(stdout);
}

/* A batch has other kernels than a single probe, so both look for the mates. */
static size_t whole_count_missed_alone(struct bench *bench, const struct way *way, size_t mates)
{
	size_t missed = mates;
	struct found found;

	for (size_t i = 0; i < mates; i++) {
		way_run(bench, way, bench->mates + i * bench->set->dim, 1, SET_MAX_FOUND, NULL,
			&found);
		for (size_t at = 0; at < found.n; at++)
			missed -= found.row[at] == bench->mate_rows[i];
	}
	return missed;
}

static void whole_measure_at(struct bench *bench, const struct way *ways, size_t n, float threshold)
{
	const size_t mates = MIN(bench->options->mates, RECALL_MATES);
	struct whole_row rows[WHOLE_MAX_WAYS] = {
		{.way = {.name = "a whole search in the store, exact", .is_whole = true}}};
	size_t used = 1;

	bench_make_probes(bench, threshold);
	for (size_t i = 0; i < n && used < WHOLE_MAX_WAYS; i++) {
		if (!ways[i].most)
			continue;
		rows[used].way = ways[i];
		way_tune(bench, &rows[used++].way);
	}
	for (size_t i = 0; i < used; i++)
		rows[i].missed = way_count_missed(bench, &rows[i].way, mates);
	if (rows->missed || whole_count_missed_alone(bench, &rows->way, mates))
		must(BM_ENOREFERENCE, "the exact search has missed a mate");
	whole_time(bench, rows, used, 1);
	whole_time(bench, rows, used, BATCH);
	for (size_t i = 0; i < used; i++)
		whole_print(threshold, &rows[i], rows, mates);
	bench_free_probes(bench);
}

void whole_measure(struct bench *bench, const struct way *ways, size_t n)
{
	printf("\nWhole searches: N = %zu, %zu of them unsealed, d = %zu, one thread, %s\n\n",
	       bench->set->n, stored_tail_rows(bench->stored), bench->set->dim,
	       score_kernel()->name);
	printf("| threshold | method | mates missed | alone, ms | ours / this | in a batch of %d, "
	       "ms "
	       "| ours / this | |\n|--:|---|--:|--:|--:|--:|--:|---|\n",
	       BATCH);
	for (size_t i = 0; i < sizeof(whole_thresholds) / sizeof(*whole_thresholds); i++)
		whole_measure_at(bench, ways, n, whole_thresholds[i]);
}
