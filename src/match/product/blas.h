/* OpenBLAS on the caller's thread. Thread: one at a time. */
#ifndef MATCH_PRODUCT_BLAS_H
#define MATCH_PRODUCT_BLAS_H

#include <stddef.h>

/* Works like product_tile. */
const float *blas_multiply(const float *rows, size_t n, const float *probes, size_t m, size_t dim);
/* Overwrites what the products since the last call have left. */
void blas_wipe(size_t dim);

#endif
