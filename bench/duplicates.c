/*
 * build/<mode>/bench/duplicates [ROWS]: the comparisons of FindDuplicates without a store, on each
 * kernel that this processor has, in turns. A step's references are screened against all rows, and
 * the pairs that remain are scored. The templates are drawn like those of SFace.
 */
#include <math.h>
#include <string.h>

#include "base/clock.h"
#include "match/score/score.h"
#include "match/score/screen.h"
#include "must.h"
#include "set.h"

#define DIM        128
#define REFERENCES 1024
#define THRESHOLD  0.5f
#define TURNS      7
#define KERNELS    8

struct duplicates {
	float *references, *rows;
	struct code_segment codes;
	size_t pairs;
};

static void duplicates_score(void *ctx, size_t reference, size_t row)
{
	struct duplicates *d = ctx;

	d->pairs +=
		score_dot(d->references + reference * DIM, d->rows + row * DIM, DIM) >= THRESHOLD;
}

/* Returns nanoseconds of processor time for each pair. */
static double duplicates_time(struct duplicates *d)
{
	const int64_t start = clock_thread_ns();
	struct screen *screen = screen_new(d->references, REFERENCES, DIM, THRESHOLD);

	must(screen ? 0 : BM_ENOMEM, "the screen");
	d->pairs = 0;
	screen_scan(screen, &d->codes, duplicates_score, d);
	screen_free(screen);
	return (double)(clock_thread_ns() - start) / (double)(REFERENCES * d->codes.rows);
}

/* The portable kernel is the last, and is left out unless it is the only one. */
static size_t duplicates_list_kernels(const char *names[KERNELS])
{
	size_t n = 0;

	for (size_t i = 0; score_kernel_at(i) && n < KERNELS; i++) {
		if (score_kernel_at(i)->usable() && (!n || score_kernel_at(i + 1)))
			names[n++] = score_kernel_at(i)->name;
	}
	return n;
}

static void duplicates_report(struct duplicates *d)
{
	const char *names[KERNELS] = {"portable"};
	const size_t n = duplicates_list_kernels(names);
	size_t pairs[KERNELS] = {0}, avx2 = 0;
	double best[KERNELS] = {0};

	for (size_t turn = 0; turn < TURNS; turn++) {
		for (size_t i = 0; i < n; i++) {
			must(score_init(names[i]), names[i]);
			best[i] = fmin(turn ? best[i] : HUGE_VAL, duplicates_time(d));
			pairs[i] = d->pairs;
		}
	}
	printf("| kernel | ns a pair | pairs found |\n|---|--:|--:|\n");
	for (size_t i = 0; i < n; i++) {
		printf("| %s | %.2f | %zu |\n", names[i], best[i], pairs[i]);
		must(pairs[i] == pairs[0] ? 0 : BM_EINVAL, "the kernels disagree");
		avx2 = strcmp(names[i], "avx2") ? avx2 : i;
	}
	if (avx2)
		printf("\n%s takes %.2f of the time of avx2; the goal is 0.7.\n", names[0],
		       best[0] / best[avx2]);
	else
		printf("\nThere is no ratio, because this processor has no AVX-512.\n");
}

int main(int argc, char **argv)
{
	const struct set set = {.dim = DIM, .spread = SET_SPREAD, .mean = SET_SFACE_MEAN};
	const size_t n = argc > 1 ? strtoul(argv[1], NULL, 10) : 100000;
	struct duplicates d = {0};
	uint8_t *nibbles;

	if (!n || argc > 2) {
		fprintf(stderr, "usage: duplicates [ROWS]\n");
		return 64;
	}
	must(score_init(NULL), "the kernel");
	d.references = set_memory((REFERENCES + n) * DIM * sizeof(float));
	d.rows = d.references + REFERENCES * DIM;
	nibbles = set_memory(code_nibble_bytes(n, DIM));
	/* One row in a hundred is the duplicate of a reference. */
	for (size_t i = 0; i < REFERENCES + n; i++)
		set_draw(&set, i < REFERENCES || i % 100 ? i : i % REFERENCES,
			 d.references + i * DIM);
	for (size_t i = 0; i < n; i++)
		code_encode_nibbles(d.rows + i * DIM, i, DIM, nibbles);
	d.codes = (struct code_segment){.nibbles = nibbles, .rows = n};
	duplicates_report(&d);
	set_memory_free(nibbles, code_nibble_bytes(n, DIM));
	set_memory_free(d.references, (REFERENCES + n) * DIM * sizeof(float));
	return 0;
}
