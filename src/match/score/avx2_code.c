/* x86-64 with AVX2: four sign bits a lookup, 32 products a step. */
#if defined(__x86_64__)
#include "avx2_words.h"
#include "head_batch.h"

/* Bytes by which a single probe prefetches each stream of heads. */
#define HEADS_AHEAD 512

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

/* Returns a bit for each row of a block that passes. */
static inline uint64_t avx2_head_passes(const __m256i sums[HEAD_VECTORS], const uint8_t *block,
					const struct head_query *query)
{
	head_words fails[HEAD_VECTORS];

#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++) {
		const head_words misses = head_batch_load(block + v * sizeof(head_words));

		fails[v] =
			(head_words)sums[v] + head_scale(misses, query->head->scale) - query->cut;
		fails[v] &= (head_words)(misses != HEAD_UNFIT);
	}
	return ~head_batch_signs(fails);
}

/* Adds this many groups of four elements, from pair i on, to the sums of a block. */
static inline __attribute__((always_inline)) void avx2_head_piece(const uint8_t *at,
								  const struct head_query *query,
								  size_t i, size_t quads,
								  __m256i sums[4])
{
	const __m256i mask = _mm256_set1_epi8(15);
	__m256i held[4] = {sums[0], sums[1], sums[2], sums[3]};

#pragma GCC unroll 2
	for (size_t q = 0; q < quads; q++, i += 2, at += 2 * SIGN_BLOCK) {
		const __m256i low = avx2_pair(query->head->pairs[i]),
			      high = avx2_pair(query->head->pairs[i + 1]);

		__builtin_prefetch(at + HEADS_AHEAD);
		__builtin_prefetch(at + HEADS_AHEAD + SIGN_BLOCK);
#pragma GCC unroll 4
		for (size_t v = 0; v < 4; v++) {
			__m256i steps = avx2_load(at + 32 * v);

			/* gcc would load the steps twice. */
			__asm__("" : "+x"(steps));
			held[v] = _mm256_add_epi16(
				held[v],
				_mm256_add_epi16(
					_mm256_maddubs_epi16(_mm256_and_si256(steps, mask), low),
					_mm256_maddubs_epi16(
						_mm256_and_si256(_mm256_srli_epi16(steps, 4), mask),
						high)));
		}
	}
#pragma GCC unroll 4
	for (size_t v = 0; v < 4; v++)
		sums[v] = held[v];
}

/* Compares all blocks with one probe. Memory limits the speed, so the reads are interleaved. */
static void avx2_head_single(const uint8_t *plane, size_t blocks, size_t stride,
			     const struct head_query *query, uint64_t *masks)
{
	const size_t pairs = query->head->n / 2;
	const uint8_t *at = plane + 2 * SIGN_BLOCK;
	__m256i sums[SIGN_BLOCKS_AT_ONCE][4];
	size_t i = 0;

	for (size_t b = 0; b < blocks; b++) {
		__builtin_prefetch(plane + b * stride + HEADS_AHEAD);
		__builtin_prefetch(plane + b * stride + HEADS_AHEAD + SIGN_BLOCK);
		sums[b][0] = sums[b][1] = sums[b][2] = sums[b][3] = _mm256_setzero_si256();
	}
	for (; i + 4 <= pairs; i += 4, at += 4 * SIGN_BLOCK)
		for (size_t b = 0; b < blocks; b++)
			avx2_head_piece(at + b * stride, query, i, 2, sums[b]);
	for (size_t b = 0; i < pairs && b < blocks; b++)
		avx2_head_piece(at + b * stride, query, i, 1, sums[b]);
	for (size_t b = 0; b < blocks; b++, plane += stride)
		masks[b] = avx2_head_passes(sums[b], plane, query);
}

static void avx2_heads(const uint8_t *plane, size_t blocks, size_t stride,
		       const struct head_query *queries, size_t m, uint64_t *masks)
{
	for (size_t p = head_batch(plane, blocks, stride, queries, m, masks); p < m; p++)
		avx2_head_single(plane, blocks, stride, &queries[p], masks + p * blocks);
}

/* Memory limits a few probes, which therefore gain nothing from wider registers. */
void avx512_heads(const uint8_t *plane, size_t blocks, size_t stride,
		  const struct head_query *queries, size_t m, uint64_t *masks)
{
	const size_t done = avx512_head_batch(plane, blocks, stride, queries, m, masks);

	avx2_heads(plane, blocks, stride, queries + done, m - done, masks + done * blocks);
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
static inline __m256i avx2_add_steps(__m256i sum, const uint8_t *code, size_t j,
				     const struct code_probe *probe)
{
	const __m256i low = _mm256_set1_epi8(15), v = avx2_load(code + j);
	const __m256i v0 = _mm256_and_si256(v, low),
		      v1 = _mm256_and_si256(_mm256_srli_epi16(v, 4), low);
	const __m256i pairs =
		_mm256_add_epi16(_mm256_maddubs_epi16(v0, avx2_load(probe->halves[0] + j)),
				 _mm256_maddubs_epi16(v1, avx2_load(probe->halves[1] + j)));

	return _mm256_add_epi32(sum, _mm256_madd_epi16(pairs, _mm256_set1_epi16(1)));
}

static inline int32_t row_sum(const uint8_t *code, size_t dim, const struct code_probe *probe)
{
	__m256i sum = _mm256_setzero_si256();

	for (size_t j = 0; j < dim / 2; j += 32)
		sum = avx2_add_steps(sum, code, j, probe);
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

/*
 * Computes a single probe's products straight from the codes, and prefetches the same rows of the
 * next block.
 */
static inline __m128i avx2_products_of_codes(const uint8_t *codes, size_t dim,
					     const struct code_probe *probe)
{
	__m256i sums[ROWS_AT_ONCE] = {{0}};

	for (size_t j = 0; j < dim / 2; j += 32) {
		__builtin_prefetch(codes + nibble_block_bytes(dim) + ROWS_AT_ONCE * j);
		__builtin_prefetch(codes + nibble_block_bytes(dim) + ROWS_AT_ONCE * j + CODE_ALIGN);
#pragma GCC unroll 4
		for (size_t row = 0; row < ROWS_AT_ONCE; row++)
			sums[row] = avx2_add_steps(sums[row], codes + row * dim / 2, j, probe);
	}
	return avx2_add_across_four(sums);
}

/* Returns a bit for each row of a block that passes. sums has their products, four in each. */
static inline uint16_t avx2_passing(const uint8_t *fits, const __m128i *sums,
				    const struct nibble_query *query)
{
	const __m256i by = _mm256_set1_epi32(
		(int32_t)((uint32_t)(uint16_t)query->by_beside << 16 | (uint16_t)query->by_along));
	unsigned failing = 0;

	for (size_t half = 0; half < 2; half++) {
		const __m256i cut = _mm256_srai_epi32(
			_mm256_madd_epi16(avx2_load(fits + 32 * half), by), NIBBLE_CUT_SHIFT);
		const __m256i fails =
			_mm256_cmpgt_epi32(_mm256_add_epi32(cut, _mm256_set1_epi32(query->base)),
					   _mm256_set_m128i(sums[2 * half + 1], sums[2 * half]));

		failing |= (unsigned)_mm256_movemask_ps(_mm256_castsi256_ps(fails)) << 8 * half;
	}
	return (uint16_t)~failing;
}

static void avx2_nibbles(const uint8_t *block, size_t dim, const struct nibble_query *queries,
			 size_t m, uint16_t *masks)
{
	const uint8_t *fits = block + NIBBLE_BLOCK * dim / 2;
	_Alignas(32) uint8_t steps[NIBBLE_BLOCK * CODE_MAX_DIM];
	const size_t pieces = (dim + PIECE - 1) / PIECE;
	__m128i sums[NIBBLE_BLOCK / ROWS_AT_ONCE];

	__builtin_prefetch(fits + nibble_block_bytes(dim));
	if (m > 1)
		avx2_unpack(block, dim, pieces, steps);
	for (size_t p = 0; p < m; p++) {
		for (size_t row = 0; row < NIBBLE_BLOCK; row += ROWS_AT_ONCE)
			sums[row / ROWS_AT_ONCE] =
				m > 1 ? avx2_products(steps + row * pieces * PIECE, pieces,
						      queries[p].probe)
				      : avx2_products_of_codes(block + row * dim / 2, dim,
							       queries[p].probe);
		masks[p] = avx2_passing(fits, sums, &queries[p]);
	}
}

const struct code_kernel code_avx2 = {avx2_signs, avx2_heads, avx2_nibbles, pick, avx2_split};
const struct code_kernel code_avx512bw = {avx2_signs, avx512_heads, avx2_nibbles, pick,
					  avx512_split};
#endif
