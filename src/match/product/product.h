/*
 * Screens many templates against many by the matrix product of OpenBLAS. Its sums have another
 * order on each processor, so they only say which pairs need an exact score (score.h).
 *
 * OpenBLAS keeps copies of the templates in a buffer that it chooses itself. So one job at a time
 * may use it, and overwrites that buffer at its end. Meanwhile, other jobs use their own kernels.
 *
 * Thread: any, after score_init. The thread that begins a job ends it.
 * Shapes: templates have unit length; dim is a multiple of 16 and at most CODE_MAX_DIM.
 */
#ifndef MATCH_PRODUCT_PRODUCT_H
#define MATCH_PRODUCT_PRODUCT_H

#include <stdbool.h>
#include <stddef.h>

/* The largest tile. */
#define PRODUCT_ROWS   64
#define PRODUCT_PROBES 256

/* Each kind of job, and the kernel that does it without OpenBLAS. */
enum product_job {
	PRODUCT_BATCH,      /* searches of rows that no code has excluded: the scan of floats */
	PRODUCT_DUPLICATES, /* screen.h, up to SCREEN_MAX_DIM */
	PRODUCT_SAMPLE,     /* every cosine, cut to PRODUCT_SAMPLE_STEPS: the scan of floats */
	PRODUCT_JOBS,
};

#define PRODUCT_SAMPLE_STEPS 32000

/* Nanoseconds for each pair. */
struct product_times {
	double blas, own;
};

/* Times both ways in some milliseconds, while no job runs. `own` is 0 if memory runs out. */
struct product_times product_time(enum product_job job, size_t dim);

enum product_choice { PRODUCT_FASTER, PRODUCT_ALWAYS, PRODUCT_NEVER };

/* For tests and benchmarks, while no job runs. */
void product_choose(enum product_choice choice);

/*
 * Begins a job if OpenBLAS is free, and faster than the job's own kernel. The first job of a kind
 * and size is timed.
 */
bool product_begin(enum product_job job, size_t dim);
/* Estimates the scores of a tile as out[p * n + r]. They are valid until the next call. */
const float *product_tile(const float *rows, size_t n, const float *probes, size_t m);
void product_end(void);

/* The most by which an estimate differs from the exact score (src/match/PROOFS.md). */
static inline float product_error(size_t dim)
{
	return 0x1.1p-24f * (float)(dim + 8);
}

#endif
