/* x86-64 with AVX2: four sign bits a lookup, 32 products a step. */
#if defined(__x86_64__)
#include <immintrin.h>

#include <string.h>

#include "code_planes.h"

/* Probes whose sums stay in registers, for 32 rows each. */
#define HEADS_AT_ONCE 4

/*
 * Half a block of signs: sums of 16 even rows and 16 odd ones, in 16 bits each. While they grow,
 * the even ones also have 256 times the odd ones in them, which saves taking bytes apart.
 */
struct sums {
	__m256i even, odd;
};

static inline __m256i table_at(const uint8_t *table)
{
	return _mm256_broadcastsi128_si256(_mm_load_si128((const __m128i *)(const void *)table));
}

static inline __m256i avx2_load(const void *at)
{
	return _mm256_loadu_si256((const __m256i *)at);
}

static inline struct sums avx2_add_plane(struct sums sums, const uint8_t *at, __m256i first,
					 __m256i second)
{
	const __m256i low = _mm256_set1_epi8(15);
	__m256i bits = avx2_load(at);
	__m256i sum = _mm256_add_epi8(
		_mm256_shuffle_epi8(first, _mm256_and_si256(bits, low)),
		_mm256_shuffle_epi8(second, _mm256_and_si256(_mm256_srli_epi16(bits, 4), low)));

	return (struct sums){_mm256_add_epi16(sums.even, sum),
			     _mm256_add_epi16(sums.odd, _mm256_srli_epi16(sum, 8))};
}

static inline __m256i avx2_even(struct sums sums)
{
	return _mm256_sub_epi16(sums.even, _mm256_slli_epi16(sums.odd, 8));
}

/* A bit for each of 32 sums that lie below their cuts. */
static inline uint32_t below(__m256i a, __m256i b, __m256i cut_a, __m256i cut_b)
{
	__m256i both =
		_mm256_packs_epi16(_mm256_cmpgt_epi16(cut_a, a), _mm256_cmpgt_epi16(cut_b, b));

	return (uint32_t)_mm256_movemask_epi8(_mm256_permute4x64_epi64(both, 0xd8));
}

static inline __m256i cut_of(__m256i cosine, const struct sign_query *query)
{
	return _mm256_add_epi16(_mm256_set1_epi16(query->base),
				_mm256_mulhi_epu16(cosine, _mm256_set1_epi16((short)query->slope)));
}

static uint64_t avx2_sign_block(const uint8_t *block, size_t dim, const struct sign_query *query)
{
	const struct code_probe *probe = query->probe;
	const uint8_t *cosines = block + dim / 8 * SIGN_BLOCK;
	const __m256i upper = _mm256_set1_epi16((short)0xff00), zero = _mm256_setzero_si256();
	__m256i c0 = avx2_load(cosines), c1 = avx2_load(cosines + 32);
	struct sums s0 = {zero, zero}, s1 = {zero, zero};
	uint64_t even, odd;

	for (size_t j = 0; j < dim / 8; j++) {
		__m256i first = table_at(probe->by_four[2 * j]);
		__m256i second = table_at(probe->by_four[2 * j + 1]);
		const uint8_t *at = block + j * SIGN_BLOCK;

		__builtin_prefetch(at + sign_block_bytes(dim));
		s0 = avx2_add_plane(s0, at, first, second);
		s1 = avx2_add_plane(s1, at + 32, first, second);
	}
	even = below(avx2_even(s0), avx2_even(s1), cut_of(_mm256_slli_epi16(c0, 8), query),
		     cut_of(_mm256_slli_epi16(c1, 8), query));
	odd = below(s0.odd, s1.odd, cut_of(_mm256_and_si256(c0, upper), query),
		    cut_of(_mm256_and_si256(c1, upper), query));
	return ~(even | odd << 32);
}

static void avx2_signs(const uint8_t *plane, size_t blocks, size_t dim,
		       const struct sign_query *queries, size_t m, uint64_t *masks)
{
	for (size_t b = 0; b < blocks; b++)
		for (size_t p = 0; p < m; p++)
			masks[p * blocks + b] = avx2_sign_block(plane + b * sign_block_bytes(dim),
								dim, &queries[p]);
}

/* Adds two elements of 16 rows in each vector to the sums of n probes. */
static inline __attribute__((always_inline)) void
avx2_head_pair(const __m256i *steps, size_t vectors, const struct head_query *queries, size_t n,
	       size_t i, __m256i sums[][4])
{
#pragma GCC unroll 4
	for (size_t p = 0; p < n; p++) {
		int32_t twice;
		__m256i pair;

		memcpy(&twice, queries[p].head->pairs[i], sizeof(twice));
		pair = _mm256_set1_epi32(twice);
#pragma GCC unroll 4
		for (size_t v = 0; v < vectors; v++) {
			sums[p][v] =
				_mm256_add_epi16(sums[p][v], _mm256_maddubs_epi16(steps[v], pair));
			/* gcc would multiply for all probes first, and run out of registers. */
			__asm__ volatile("" : "+x"(sums[p][v]));
		}
	}
}

/* Negative for each of 16 rows that fails. */
static inline __m256i avx2_head_fails(__m256i sums, const uint8_t *misses,
				      const struct head_query *query)
{
	const __m256i miss = avx2_load(misses);

	sums = _mm256_add_epi16(
		sums, _mm256_mulhi_epu16(miss, _mm256_set1_epi16((short)query->head->scale)));
	return _mm256_andnot_si256(_mm256_cmpeq_epi16(miss, _mm256_set1_epi16((short)HEAD_UNFIT)),
				   _mm256_sub_epi16(sums, _mm256_set1_epi16((short)query->cut)));
}

/* 32 or 64 rows of a block from the first on, against n probes; both are known when this is
 * compiled. */
static inline __attribute__((always_inline)) void
avx2_head_rows(const uint8_t *block, size_t first, size_t rows, const struct head_query *queries,
	       size_t n, size_t blocks, uint64_t *masks)
{
	const size_t pairs = queries->head->n / 2, ahead = head_block_bytes(2 * pairs),
		     vectors = rows / 16;
	const uint8_t *misses = block + 2 * first, *at = misses + 2 * SIGN_BLOCK;
	const __m256i mask = _mm256_set1_epi8(15);
	__m256i sums[HEADS_AT_ONCE][4] = {{{0}}}, low[4], high[4];

	/* The same rows of the next block, piece by piece. */
	for (size_t v = 0; v < vectors; v += 2)
		__builtin_prefetch(misses + 32 * v + ahead);
	for (size_t i = 0; i < pairs; i += 2, at += 2 * SIGN_BLOCK) {
#pragma GCC unroll 4
		for (size_t v = 0; v < vectors; v++) {
			low[v] = _mm256_and_si256(avx2_load(at + 32 * v), mask);
			high[v] = _mm256_and_si256(_mm256_srli_epi16(avx2_load(at + 32 * v), 4),
						   mask);
			if (v % 2 == 0)
				__builtin_prefetch(at + 32 * v + ahead);
		}
		avx2_head_pair(low, vectors, queries, n, i, sums);
		avx2_head_pair(high, vectors, queries, n, i + 1, sums);
	}
#pragma GCC unroll 4
	for (size_t i = 0; i < n * vectors; i += 2) {
		const size_t p = i / vectors, v = i % vectors;
		__m256i both = _mm256_packs_epi16(
			avx2_head_fails(sums[p][v], misses + 32 * v, &queries[p]),
			avx2_head_fails(sums[p][v + 1], misses + 32 * v + 32, &queries[p]));
		uint32_t passing =
			~(uint32_t)_mm256_movemask_epi8(_mm256_permute4x64_epi64(both, 0xd8));

		masks[p * blocks] |= (uint64_t)passing << (first + 16 * v);
	}
}

void avx2_heads(const uint8_t *plane, size_t blocks, const struct head_query *queries, size_t m,
		uint64_t *masks)
{
	memset(masks, 0, m * blocks * sizeof(*masks));
	for (size_t b = 0; b < blocks; b++) {
		const uint8_t *block = plane + b * head_block_bytes(queries->head->n);
		size_t p = 0;

		for (; p + HEADS_AT_ONCE <= m; p += HEADS_AT_ONCE) {
			for (size_t first = 0; first < SIGN_BLOCK; first += 32)
				avx2_head_rows(block, first, 32, queries + p, HEADS_AT_ONCE, blocks,
					       masks + p * blocks + b);
		}
		for (; p < m; p++)
			avx2_head_rows(block, 0, SIGN_BLOCK, queries + p, 1, blocks,
				       masks + p * blocks + b);
	}
}

static inline int32_t avx2_add_across(__m256i v)
{
	__m128i four = _mm_add_epi32(_mm256_castsi256_si128(v), _mm256_extracti128_si256(v, 1));
	__m128i two = _mm_add_epi32(four, _mm_shuffle_epi32(four, 0x4e));

	return _mm_cvtsi128_si32(_mm_add_epi32(two, _mm_shuffle_epi32(two, 0xb1)));
}

/*
 * Pairs of products fit 16 bits: 2 * 15 * 127. The last load of a row may reach
 * into what follows it in the block; the probe is zero there.
 */
static inline int32_t row_sum(const uint8_t *code, size_t dim, const struct code_probe *probe)
{
	const __m256i low = _mm256_set1_epi8(15), ones = _mm256_set1_epi16(1);
	__m256i sum = _mm256_setzero_si256();

	for (size_t j = 0; j < dim / 2; j += 32) {
		__m256i v = avx2_load(code + j);
		__m256i v0 = _mm256_and_si256(v, low);
		__m256i v1 = _mm256_and_si256(_mm256_srli_epi16(v, 4), low);
		__m256i pairs =
			_mm256_add_epi16(_mm256_maddubs_epi16(v0, avx2_load(probe->halves[0] + j)),
					 _mm256_maddubs_epi16(v1, avx2_load(probe->halves[1] + j)));

		sum = _mm256_add_epi32(sum, _mm256_madd_epi16(pairs, ones));
	}
	return avx2_add_across(sum);
}

#include "code_rows.h"

/* Steps of rows are kept in pieces: 32 of the lower half of a row's elements, 32 of the upper. */
#define PIECE 64
/* So many products of a step, and of two elements each, add up within 16 bits. */
#define PIECES_AT_ONCE 4
#define ROWS_AT_ONCE   4

/* A block's steps, a byte each, for all probes of a pass. */
static void avx2_unpack(const uint8_t *block, size_t dim, size_t pieces, uint8_t *steps)
{
	const __m256i low = _mm256_set1_epi8(15);

	for (size_t row = 0; row < NIBBLE_BLOCK; row++) {
		for (size_t i = 0; i < pieces; i++, steps += PIECE) {
			__m256i v = avx2_load(block + row * dim / 2 + i * PIECE / 2);

			_mm256_store_si256((__m256i *)(void *)steps, _mm256_and_si256(v, low));
			_mm256_store_si256((__m256i *)(void *)(steps + PIECE / 2),
					   _mm256_and_si256(_mm256_srli_epi16(v, 4), low));
		}
	}
}

static inline __m128i avx2_add_across_four(const __m256i *v)
{
	__m256i sums =
		_mm256_hadd_epi32(_mm256_hadd_epi32(v[0], v[1]), _mm256_hadd_epi32(v[2], v[3]));

	return _mm_add_epi32(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
}

/* The products of a probe with four rows. */
static inline __m128i avx2_products(const uint8_t *steps, size_t pieces,
				    const struct code_probe *probe)
{
	const __m256i ones = _mm256_set1_epi16(1);
	__m256i sums[ROWS_AT_ONCE] = {{0}};

	for (size_t first = 0; first < pieces; first += PIECES_AT_ONCE) {
		size_t end = first + PIECES_AT_ONCE < pieces ? first + PIECES_AT_ONCE : pieces;
		__m256i some[ROWS_AT_ONCE] = {{0}};

		for (size_t i = first; i < end; i++) {
			__m256i lower = avx2_load(probe->halves[0] + i * PIECE / 2);
			__m256i upper = avx2_load(probe->halves[1] + i * PIECE / 2);

#pragma GCC unroll 4
			for (size_t row = 0; row < ROWS_AT_ONCE; row++) {
				const uint8_t *at = steps + (row * pieces + i) * PIECE;

				some[row] = _mm256_add_epi16(
					some[row], _mm256_maddubs_epi16(avx2_load(at), lower));
				some[row] = _mm256_add_epi16(
					some[row],
					_mm256_maddubs_epi16(avx2_load(at + PIECE / 2), upper));
			}
		}
#pragma GCC unroll 4
		for (size_t row = 0; row < ROWS_AT_ONCE; row++)
			sums[row] = _mm256_add_epi32(sums[row], _mm256_madd_epi16(some[row], ones));
	}
	return avx2_add_across_four(sums);
}

/* A bit for each of eight rows that pass. */
static inline unsigned avx2_passing(const uint8_t *fits, const uint8_t *steps, size_t pieces,
				    const struct nibble_query *query)
{
	const __m256i by = _mm256_set1_epi32(
		(int32_t)((uint32_t)(uint16_t)query->by_beside << 16 | (uint16_t)query->by_along));
	__m256i cut = _mm256_srai_epi32(_mm256_madd_epi16(avx2_load(fits), by), NIBBLE_CUT_SHIFT);
	__m256i sums = _mm256_set_m128i(
		avx2_products(steps + ROWS_AT_ONCE * pieces * PIECE, pieces, query->probe),
		avx2_products(steps, pieces, query->probe));
	__m256i fails =
		_mm256_cmpgt_epi32(_mm256_add_epi32(cut, _mm256_set1_epi32(query->base)), sums);

	return ~(unsigned)_mm256_movemask_ps(_mm256_castsi256_ps(fails)) & 0xff;
}

static void avx2_nibbles(const uint8_t *block, size_t dim, const struct nibble_query *queries,
			 size_t m, uint16_t *masks)
{
	const uint8_t *fits = block + NIBBLE_BLOCK * dim / 2;
	_Alignas(32) uint8_t steps[NIBBLE_BLOCK * CODE_MAX_DIM];
	size_t pieces = (dim + PIECE - 1) / PIECE;

	if (m == 1) {
		masks[0] = passing_rows(block, dim, &queries[0]);
		return;
	}
	avx2_unpack(block, dim, pieces, steps);
	for (size_t p = 0; p < m; p++) {
		unsigned low = avx2_passing(fits, steps, pieces, &queries[p]);
		unsigned high =
			avx2_passing(fits + 32, steps + 8 * pieces * PIECE, pieces, &queries[p]);

		masks[p] = (uint16_t)(low | high << 8);
	}
}

const struct code_kernel code_avx2 = {avx2_signs, avx2_heads, avx2_nibbles, pick};
#endif
