/*
 * Products of 16-bit integers, summed in 32 bits. A pair fills the place of a float, so the tiles
 * are those of float32 with half the depth. An instruction set also defines:
 *   vec_store_integers   two registers, rounded, as 16 bits each
 *   vec_sum              of a register's lanes
 */
#define TILE_SCALED
#include "epilogue_tile.h"

#include "dot_tile.h"
#include "matmul_tile.h"

/* Floats that are rounded at once. */
#define INT16_STEP (2 * WIDTH)
/* The square of a length that counts as none. */
#define INT16_NOTHING 1e-30f

/*
 * The last floats of a pixel, which do not fill a step: two offsets, and the masks of valid lanes.
 */
struct int16_rest {
	size_t at, second;
	lanes_bits counts[2];
};

static struct int16_rest int16_rest_of(size_t k)
{
	struct int16_rest rest = {.at = k / INT16_STEP * INT16_STEP};

	rest.second = rest.at + (k - rest.at > WIDTH ? WIDTH : 0);
	for (size_t i = 0; i < k - rest.at; i++)
		rest.counts[i / WIDTH][i % WIDTH] = UINT32_MAX;
	return rest;
}

/* Reads to the end of a register. */
TILE_INLINE VEC int16_load_rest(const float *in, const struct int16_rest *rest, unsigned which)
{
	return (VEC)((lanes_bits)vec_load(in + (which ? rest->second : rest->at)) &
		     rest->counts[which]);
}

TILE_INLINE float int16_squares(const float *in, size_t k, const struct int16_rest *rest)
{
	VEC first = {0}, second = {0};

	if (rest->at < k) {
		first = int16_load_rest(in, rest, 0) * int16_load_rest(in, rest, 0);
		second = int16_load_rest(in, rest, 1) * int16_load_rest(in, rest, 1);
	}
	for (size_t i = 0; i < rest->at; i += INT16_STEP) {
		first = vec_fma(vec_load(in + i), vec_load(in + i), first);
		second = vec_fma(vec_load(in + i + WIDTH), vec_load(in + i + WIDTH), second);
	}
	return vec_sum(first + second);
}

/* k floats as pairs, and their scale. Writes up to INT16_STEP integers further. */
TILE_INLINE void int16_round(const float *in, size_t k, const struct int16_rest *rest, float scale,
			     float *to)
{
	const float factor = 1 / scale;

	for (size_t i = 0; i < rest->at; i += INT16_STEP)
		vec_store_integers(to + i / 2, vec_load(in + i) * factor,
				   vec_load(in + i + WIDTH) * factor);
	if (rest->at < k)
		vec_store_integers(to + rest->at / 2, int16_load_rest(in, rest, 0) * factor,
				   int16_load_rest(in, rest, 1) * factor);
	to[(k + 1) / 2] = scale;
}

/* The scale of a pixel is long in coming, so it is begun some pixels ahead. */
#define INT16_AHEAD 4

static void int16_round_all(const float *in, size_t m, size_t k, size_t pitch, float *to)
{
	const struct int16_rest rest = int16_rest_of(k);
	float scales[INT16_AHEAD];

	for (size_t i = 0; i < m + INT16_AHEAD; i++) {
		float *scale = &scales[i % INT16_AHEAD];

		if (i >= INT16_AHEAD) {
			int16_round(in + (i - INT16_AHEAD) * pitch, k, &rest, *scale, to);
			to += (k + 1) / 2 + 1;
		}
		if (i < m)
			*scale = __builtin_sqrtf(int16_squares(in + i * pitch, k, &rest) +
						 INT16_NOTHING) *
				 (1 / NN_INT16_LENGTH);
	}
}

/* A block at a time, so that its integers are still in the cache. */
static void int16_matmul(const struct nn_matmul *job)
{
	struct nn_matmul pairs = *job;
	float *rounded = job->scratch;

	pairs.in = rounded;
	pairs.in_pitch = pairs.k = nn_words_int16(job->k);
	for (size_t pixel = 0; pixel < job->m; pixel += pairs.m) {
		pairs.m = tile_block(job->m - pixel);
		int16_round_all(job->in + pixel * job->in_pitch, pairs.m, job->k, job->in_pitch,
				rounded);
		tile_matmul(&pairs);
		nn_epilogue_skip(&pairs.epilogue, pairs.m);
	}
}

#define INT16_KERNEL                                                                               \
	.precision = NN_INT16, .words = nn_words_int16, .pack = nn_pack_int16,                     \
	.matmul = int16_matmul
