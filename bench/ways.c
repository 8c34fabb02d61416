#include "ways.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "base/ascending.h"
#include "match/score/score.h"

double bench_now(void)
{
	struct timespec t;

	clock_gettime(CLOCK_MONOTONIC, &t);
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9;
}

double bench_clock(const struct bench *bench)
{
	struct timespec t;

	if (bench->threads > 1)
		return bench_now();
	clock_gettime(CLOCK_PROCESS_CPUTIME_ID, &t);
	return (double)t.tv_sec + (double)t.tv_nsec * 1e-9 +
	       (bench->peer ? peer_seconds(bench->peer) : 0);
}

double bench_median(double *v, size_t n)
{
	qsort(v, n, sizeof(v[0]), ascending_double);
	return v[n / 2];
}

void way_run(struct bench *bench, const struct way *way, const float *probes, size_t m, size_t k,
	     struct search *search, struct found *found)
{
	float scores[BATCH * SET_MAX_FOUND];
	int64_t ids[BATCH * SET_MAX_FOUND];

	if (way->is_whole) {
		stored_search(bench->stored, probes, m, bench->threshold, k, scores, ids);
	} else if (way->index) {
		peer_search(bench->peer,
			    &(struct peer_question){way->index, way->settings, bench->threads,
						    way->sgemm, m, k, probes},
			    scores, ids);
	} else {
		*search = (struct search){.method = way->method,
					  .probes = probes,
					  .m = m,
					  .threshold = bench->threshold,
					  .k = k,
					  .found = found};
		team_search(bench->team, bench->set, search);
		return;
	}
	for (size_t p = 0; p < m; p++) {
		found[p].n = 0;
		for (size_t i = p * k; i < (p + 1) * k; i++)
			if (ids[i] >= 0 && scores[i] >= bench->threshold) {
				found[p].row[found[p].n] = (uint32_t)ids[i];
				found[p].score[found[p].n++] = scores[i];
			}
	}
}

size_t way_count_missed(struct bench *bench, const struct way *way, size_t mates)
{
	struct found found[BATCH];
	struct search search;
	size_t missed = 0;

	for (size_t first = 0; first < mates; first += BATCH) {
		size_t m = mates - first < BATCH ? mates - first : BATCH;

		way_run(bench, way, bench->mates + first * bench->set->dim, m,
			way->most ? K : SET_MAX_FOUND, &search, found);
		for (size_t p = 0; p < m; p++) {
			bool hit = false;

			for (size_t i = 0; i < found[p].n; i++)
				hit |= found[p].row[i] == bench->mate_rows[first + p];
			missed += !hit;
		}
	}
	return missed;
}

void way_tune(struct bench *bench, struct way *way)
{
	const size_t mates =
		bench->options->mates < RECALL_MATES ? bench->options->mates : RECALL_MATES;
	const size_t at = strlen(way->settings);
	double low = way->least, high = way->most;

	while (high > 1.2 * low) {
		const double value = sqrt(low * high);

		snprintf(way->settings + at, sizeof(way->settings) - at, "%.0f", ceil(value));
		if ((double)way_count_missed(bench, way, mates) <= (1 - RECALL) * (double)mates)
			high = value;
		else
			low = value;
	}
	snprintf(way->settings + at, sizeof(way->settings) - at, "%.0f", ceil(high));
	snprintf(way->name, sizeof(way->name), "faiss %.24s %.32s", way->index, way->settings);
}

/* A probe whose score with the row is as near above the cosine as floats allow. */
static void plant(const struct set *set, size_t number, const float *row, float cosine, float *out)
{
	float other[CODE_MAX_DIM];
	double along = 0, rest = 0, c = (double)cosine;

	set_draw(set, 2 * FIRST_PROBE + number, other);
	for (size_t i = 0; i < set->dim; i++)
		along += (double)other[i] * (double)row[i];
	for (size_t i = 0; i < set->dim; i++) {
		other[i] -= (float)along * row[i];
		rest += (double)other[i] * (double)other[i];
	}
	do {
		for (size_t i = 0; i < set->dim; i++)
			out[i] = (float)(c * (double)row[i] +
					 sqrt((1 - c * c) / rest) * (double)other[i]);
		if (score_normalise(out, set->dim) != 0)
			abort();
		c = fmin(c + 1e-7, 1);
	} while (score_dot(out, row, set->dim) < cosine && c < 1);
}

/*
 * Half of the mates lie at the threshold, above it by what the rounding of another
 * order of summation may take; half evenly above it.
 */
void bench_make_probes(struct bench *bench, float threshold)
{
	const struct set *set = bench->set;
	size_t mates = bench->options->mates;

	bench->threshold = threshold;
	bench->probes = set_memory(BATCH * set->dim * sizeof(float));
	bench->mates = set_memory(mates * set->dim * sizeof(float) + 1);
	bench->mate_rows = set_memory(mates * sizeof(uint32_t) + 1);
	for (size_t i = 0; i < BATCH; i++)
		set_draw(set, FIRST_PROBE + i, bench->probes + i * set->dim);
	for (size_t i = 0; i < mates; i++) {
		size_t row = i * 2654435761u % set->n;
		float above = i % 2 == 0 ? 1e-5f : (float)i / (float)mates * (0.999f - threshold);

		bench->mate_rows[i] = (uint32_t)row;
		plant(set, i, set->rows + row * set->dim, threshold + above,
		      bench->mates + i * set->dim);
	}
}

void bench_free_probes(struct bench *bench)
{
	size_t row = bench->set->dim * sizeof(float), mates = bench->options->mates;

	set_memory_free(bench->probes, BATCH * row);
	set_memory_free(bench->mates, mates * row + 1);
	set_memory_free(bench->mate_rows, mates * sizeof(uint32_t) + 1);
}
