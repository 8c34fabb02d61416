#include "product.h"

#include <pthread.h>

#include "blas.h"
#include "match/score/code.h"

/* The running job holds the lock, which guards the rest. */
static pthread_mutex_t product_lock = PTHREAD_MUTEX_INITIALIZER;
static struct product_times product_known[PRODUCT_JOBS][CODE_MAX_DIM / 16];
static enum product_choice product_choice;
static size_t product_dim;

void product_choose(enum product_choice choice)
{
	product_choice = choice;
}

static bool product_is_chosen(enum product_job job, size_t dim)
{
	struct product_times *times = &product_known[job][dim / 16 - 1];

	if (product_choice != PRODUCT_FASTER)
		return product_choice == PRODUCT_ALWAYS;
	if (times->own <= 0)
		*times = product_time(job, dim);
	return times->blas < times->own;
}

bool product_begin(enum product_job job, size_t dim)
{
	if (pthread_mutex_trylock(&product_lock))
		return false;
	product_dim = dim;
	if (product_is_chosen(job, dim))
		return true;
	product_end();
	return false;
}

const float *product_tile(const float *rows, size_t n, const float *probes, size_t m)
{
	return blas_multiply(rows, n, probes, m, product_dim);
}

void product_end(void)
{
	blas_wipe(product_dim);
	pthread_mutex_unlock(&product_lock);
}
