#ifndef STORE_GALLERY_ORTHONORMAL_H
#define STORE_GALLERY_ORTHONORMAL_H

#include <stddef.h>

/*
 * Modified Gram-Schmidt, for a square matrix as wide as a template. The rows of a Gaussian matrix
 * become a rotation drawn uniformly (Haar measure), which codes of single bits need, too. Stored
 * templates depend on every bit of it, so each sum keeps its order.
 */
void orthonormalise(double *matrix, size_t dim);

#endif
