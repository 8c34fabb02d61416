/*
 * Products in integers of 16 bits, summed in 32. A pair fills the place of a float, so the tiles
 * are those of tile.h with half the channels. An instruction set defines what that file needs, and:
 *   vec_of_integers      the floats of sums
 *   vec_store_integers   two registers, rounded, as 16 bits each
 *   vec_sum              of a register's lanes
 */
#include <string.h>

#define TILE_SCALED
#include "tile.h"

/* Floats that are rounded at once. */
#define INT16_STEP (2 * WIDTH)
/* The square of a length that counts as none. */
#define INT16_NOTHING 1e-30f

/* k floats as pairs, and their scale. Writes up to INT16_STEP integers further. */
TILE_INLINE void int16_round(const float *in, size_t k, float *to)
{
	const size_t whole = k / INT16_STEP * INT16_STEP;
	float rest[INT16_STEP] = {0}, scale, factor;
	VEC first = {0}, second = {0};

	if (whole < k) {
		memcpy(rest, in + whole, (k - whole) * sizeof(float));
		first = vec_load(rest) * vec_load(rest);
		second = vec_load(rest + WIDTH) * vec_load(rest + WIDTH);
	}
	for (size_t i = 0; i < whole; i += INT16_STEP) {
		first = vec_fma(vec_load(in + i), vec_load(in + i), first);
		second = vec_fma(vec_load(in + i + WIDTH), vec_load(in + i + WIDTH), second);
	}
	scale = __builtin_sqrtf(vec_sum(first + second) + INT16_NOTHING) * (1 / NN_INT16_LENGTH);
	factor = 1 / scale;
	for (size_t i = 0; i < whole; i += INT16_STEP)
		vec_store_integers(to + i / 2, vec_load(in + i) * factor,
				   vec_load(in + i + WIDTH) * factor);
	if (whole < k)
		vec_store_integers(to + whole / 2, vec_load(rest) * factor,
				   vec_load(rest + WIDTH) * factor);
	to[(k + 1) / 2] = scale;
}

/* A block at a time, so that its integers are still in the cache. */
static void int16_matmul(const struct nn_matmul *job)
{
	struct nn_matmul pairs = *job;
	float *rounded = job->scratch;

	pairs.in = rounded;
	pairs.in_pitch = pairs.k = (job->k + 1) / 2 + 1;
	for (size_t pixel = 0; pixel < job->m; pixel += pairs.m) {
		pairs.m = tile_block(job->m - pixel);
		for (size_t i = 0; i < pairs.m; i++)
			int16_round(job->in + (pixel + i) * job->in_pitch, job->k,
				    rounded + i * pairs.k);
		tile_matmul(&pairs);
		nn_finish_skip(&pairs.finish, pairs.m);
	}
}

#define INT16_KERNEL .pack = nn_pack_int16, .matmul = int16_matmul, .pairs = true, .scaled = true
