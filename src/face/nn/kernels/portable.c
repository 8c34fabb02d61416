/* Any processor. The compiler maps generic vectors to its registers. */
#include <string.h>

#include "kernel.h"

typedef float vector __attribute__((vector_size(16)));
typedef int32_t vector_mask __attribute__((vector_size(16)));

#define VEC   vector
#define WIDTH 4

static inline vector vec_load(const float *p)
{
	vector x;

	memcpy(&x, p, sizeof(x));
	return x;
}

static inline void vec_store(float *p, vector x)
{
	memcpy(p, &x, sizeof(x));
}

#define vec_add(a, b)         ((a) + (b))
#define vec_fma(a, b, c)      ((a) * (b) + (c))
#define vec_multiply(a, b, c) vec_fma(a, b, c)
#define vec_spread(p)         ((vector){*(p), *(p), *(p), *(p)})
#define vec_relu(x)           ((vector)(~((x) < 0) & (vector_mask)(x)))

static inline vector vec_prelu(vector x, vector slope)
{
	vector_mask below = x < 0;

	return (vector)((below & (vector_mask)(x * slope)) | (~below & (vector_mask)x));
}

/* 16 registers at least: 8 sums, the weights and an input. */
#define TILES(X) X(4, 2)
#include "tile.h"

void nn_pack_groups(const float *weights, size_t n, size_t k, void *to)
{
	float *out = to;

	for (size_t group = 0; group < n; group += NN_LANES)
		for (size_t i = 0; i < k; i++)
			for (size_t lane = group; lane < group + NN_LANES; lane++)
				*out++ = lane < n ? weights[lane * k + i] : 0;
}

static bool portable_usable(void)
{
	return true;
}

const struct nn_kernel nn_portable = {
	.name = "portable",
	.usable = portable_usable,
	TILE_KERNEL,
};
