#include "blas.h"

#include <assert.h>
#include <cblas.h>

#include "match/score/code.h"
#include "product.h"

static _Alignas(CODE_ALIGN) float blas_scores[PRODUCT_PROBES * PRODUCT_ROWS];
static size_t blas_most_probes;

/* Only builds of OpenBLAS with threads have it. */
int blas_thread_shutdown_(void) __attribute__((weak));

/* OpenBLAS starts threads as it is loaded. They would take our signals and ignore priorities. */
static __attribute__((constructor)) void blas_end_threads(void)
{
	openblas_set_num_threads(1);
	if (blas_thread_shutdown_)
		(void)blas_thread_shutdown_();
}

const float *blas_multiply(const float *rows, size_t n, const float *probes, size_t m, size_t dim)
{
	assert(n && n <= PRODUCT_ROWS && m <= PRODUCT_PROBES && dim <= CODE_MAX_DIM);
	blas_most_probes = m > blas_most_probes ? m : blas_most_probes;
	cblas_sgemm(CblasRowMajor, CblasNoTrans, CblasTrans, (int)m, (int)n, (int)dim, 1, probes,
		    (int)dim, rows, (int)dim, 0, blas_scores, (int)n);
	return blas_scores;
}

void blas_wipe(size_t dim)
{
	/* Without const, these take no room in the program's file. */
	static float zeros[PRODUCT_PROBES * CODE_MAX_DIM];

	if (blas_most_probes)
		(void)blas_multiply(zeros, PRODUCT_ROWS, zeros, blas_most_probes, dim);
	blas_most_probes = 0;
}
