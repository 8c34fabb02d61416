/*
 * x86-64 with AVX-512 and bfloat16: products of pairs of channels, summed in float32. A pair
 * fills the place of a float, so the tiles are those of float32 with half the channels.
 */
#if defined(__x86_64__)
#include <string.h>

#include "avx512_lanes.h"
#include "kernel.h"

static inline __m512 vec_multiply(__m512 a, __m512 b, __m512 c)
{
	return _mm512_dpbf16_ps(c, (__m512bh)a, (__m512bh)b);
}
#include "epilogue_tile.h"

#include "dot_tile.h"
#include "matmul_tile.h"

/* Intel's processors multiply bfloat16 at most half as fast as 16-bit integers. */
static bool bf16_usable(void)
{
	return __builtin_cpu_supports("avx512f") && __builtin_cpu_supports("avx512bf16") &&
	       __builtin_cpu_is("amd");
}

static size_t bf16_words(size_t k)
{
	return (k + 1) / 2;
}

/* Nearest, ties to even; weights are finite. */
static uint16_t bf16_round(float x)
{
	uint32_t bits;

	memcpy(&bits, &x, sizeof(bits));
	return (uint16_t)((bits + 0x7fff + (bits >> 16 & 1)) >> 16);
}

static void bf16_pack(const float *weights, size_t n, size_t k, void *to)
{
	uint16_t *out = to;

	for (size_t group = 0; group < n; group += NN_LANES)
		for (size_t i = 0; i < k; i += 2)
			for (size_t lane = group; lane < group + NN_LANES; lane++)
				for (size_t j = i; j < i + 2; j++)
					*out++ = lane < n && j < k
							 ? bf16_round(weights[lane * k + j])
							 : 0;
}

/* Converts the input to pairs, and pads the last pair with zero. */
static void bf16_convert(const struct nn_matmul *job, uint16_t *to)
{
	size_t pairs = (job->k + 1) / 2;

	for (size_t pixel = 0; pixel < job->m; pixel++, to += 2 * pairs) {
		const float *in = job->in + pixel * job->in_pitch;

		for (size_t i = 0; i < job->k; i += WIDTH) {
			unsigned left = job->k - i < WIDTH ? (unsigned)(job->k - i) : WIDTH;
			__m512 x = _mm512_maskz_loadu_ps((__mmask16)((1u << left) - 1), in + i);
			__m256i pair = (__m256i)_mm512_cvtneps_pbh(x);

			_mm256_mask_storeu_epi16(to + i,
						 (__mmask16)((1u << (left + 1) / 2 * 2) - 1), pair);
		}
	}
}

static void bf16_matmul(const struct nn_matmul *job)
{
	struct nn_matmul pairs = *job;

	bf16_convert(job, job->scratch);
	pairs.in = job->scratch;
	pairs.k = (job->k + 1) / 2;
	pairs.in_pitch = pairs.k;
	tile_matmul(&pairs);
}

const struct nn_kernel nn_avx512_bf16 = {
	.name = "avx512+bf16",
	.usable = bf16_usable,
	.precision = NN_BF16,
	.words = bf16_words,
	.pack = bf16_pack,
	.matmul = bf16_matmul,
};
#endif
