/*
 * Products of matrices: many templates under one rotation, and every pair of templates compared.
 * One by one, together by our kernels, and by OpenBLAS's sgemm on one thread.
 */
#include <cblas.h>
#include <float.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>

#include "match/score/score.h"

#define DIM   512
#define TURNS 31

/* OpenBLAS's own; its header has it, and Debian's cblas.h of another package may not. */
void openblas_set_num_threads(int threads);

typedef void product(const float *rows, size_t n, const float *probes, size_t m, float *out);

static void one_by_one(const float *rows, size_t n, const float *probes, size_t m, float *out)
{
	for (size_t p = 0; p < m; p++) {
		for (size_t r = 0; r < n; r++)
			out[p * n + r] = score_dot(rows + r * DIM, probes + p * DIM, DIM);
	}
}

static void together(const float *rows, size_t n, const float *probes, size_t m, float *out)
{
	score_kernel()->scan(rows, n, probes, m, DIM, out);
}

static void sgemm(const float *rows, size_t n, const float *probes, size_t m, float *out)
{
	cblas_sgemm(CblasRowMajor, CblasNoTrans, CblasTrans, (int)m, (int)n, DIM, 1, probes, DIM,
		    rows, DIM, 0, out, (int)n);
}

static const struct {
	const char *name;
	product *run;
} ways[] = {{"one by one", one_by_one}, {"together", together}, {"OpenBLAS sgemm", sgemm}};

#define WAYS (sizeof(ways) / sizeof(ways[0]))

static double cpu_ms(void)
{
	struct timespec t;

	clock_gettime(CLOCK_THREAD_CPUTIME_ID, &t);
	return (double)t.tv_sec * 1e3 + (double)t.tv_nsec / 1e6;
}

static float *draw(size_t n)
{
	float *out = aligned_alloc(64, n * DIM * sizeof(*out));

	if (!out)
		exit(1);
	for (size_t i = 0; i < n * DIM; i++)
		out[i] = (float)rand() / (float)RAND_MAX - 0.5f;
	return out;
}

/* The ways take turns, and the best turn of each counts: other work beside it only adds. */
static void measure(const char *what, size_t n, size_t m)
{
	float *rows = draw(n), *probes = draw(m), *exact = draw(n * m / DIM + 1),
	      *out = draw(n * m / DIM + 1);
	double best[WAYS];

	for (size_t w = 0; w < WAYS; w++)
		best[w] = DBL_MAX;
	one_by_one(rows, n, probes, m, exact);
	for (int turn = 0; turn < TURNS; turn++) {
		for (size_t w = 0; w < WAYS; w++) {
			double began = cpu_ms(), took;

			ways[w].run(rows, n, probes, m, out);
			took = cpu_ms() - began;
			best[w] = took < best[w] ? took : best[w];
		}
	}
	for (size_t w = 0; w < WAYS; w++) {
		ways[w].run(rows, n, probes, m, out);
		printf("| %s | %s | %.2f | %.1f | %s |\n", w ? "" : what, ways[w].name, best[w],
		       best[0] / best[w], memcmp(out, exact, n * m * sizeof(*out)) ? "no" : "yes");
	}
	free(out);
	free(exact);
	free(probes);
	free(rows);
}

int main(void)
{
	if (score_init(NULL))
		return 1;
	openblas_set_num_threads(1);
	printf("Kernels: %s; %d dimensions.\n\n| | | ms | x | same bits |\n|---|---|--:|--:|---|\n",
	       score_kernel()->name, DIM);
	measure("256 templates under another rotation", DIM, 256);
	measure("16 templates compared with 6,000", 6000, 16);
	return 0;
}
