/* x86-64 with AVX2: split heads. Memory limits one probe, so AVX-512 only helps batches. */
#if defined(__x86_64__)
#include <sys/param.h>

#include "avx2_words.h"
#include "split_batch.h"

/* A core reads several distant streams faster than one. */
#define STREAMS 4
#define LINE    64
/* If the high bits leave more rows of a block, joining all rows is faster than picking those. */
#define PICK_MOST 16

/* Rows that are listed, and picked, without a branch between them. */
#define GROUP 8

/* One probe on its way through the blocks. */
struct single {
	const uint8_t *plane;
	const struct code_head *head;
	const struct split_query *query;
	/* For each block and place: the test of the low bits, still without their own sum. */
	uint16_t partial[SPLIT_MAX_BLOCKS * SIGN_BLOCK];
	/* The places that the high bits have left, counted from the first block. */
	uint16_t left[SPLIT_MAX_BLOCKS * SIGN_BLOCK + GROUP];
	uint16_t *picked, *fetched, *end; /* in that list */
};

static inline const uint8_t *single_low(const struct single *s, size_t place)
{
	return s->plane + place * SPLIT_ROW +
	       (place / SIGN_BLOCK / SPLIT_SPAN + 1) * SPLIT_SPAN * SPLIT_HIGH;
}

static inline __m256i single_table(const uint8_t table[16])
{
	return _mm256_broadcastsi128_si256(_mm_load_si128((const void *)table));
}

/* Returns the sums of both tables for 32 bytes of a column, in a byte each. */
static inline head_words single_look_up(const uint8_t *at, __m256i lower, __m256i upper)
{
	const head_words bits = head_hold(head_batch_load(at));

	return (head_words)_mm256_add_epi8(
		_mm256_shuffle_epi8(lower, (__m256i)(bits & 0x0f0f)),
		_mm256_shuffle_epi8(upper, (__m256i)(bits >> 4 & 0x0f0f)));
}

/* Returns the even or the odd bytes of half a column, in the upper halves of words. */
static inline head_words single_bytes(const uint8_t *at, size_t odd)
{
	return odd ? head_batch_load(at) & 0xff00 : head_batch_load(at) << 8;
}

/* Tests 32 places by the sums of their high bits. Returns a bit for each place that passes. */
static inline uint64_t single_test(struct single *s, size_t block, size_t first, head_words even,
				   head_words odd)
{
	const uint8_t *high = s->plane + split_high_at(block) + first;
	const struct split_query *query = s->query;
	head_words sums[2] = {even * s->head->unit, odd * s->head->unit}, partials[2];
	__m128i *to = (void *)(s->partial + block * SIGN_BLOCK + first);

#pragma GCC unroll 2
	for (size_t i = 0; i < 2; i++) {
		const head_words miss = single_bytes(high + SPLIT_AT_MISS, i) >> 1;

		partials[i] = sums[i] + head_scale(miss, s->head->scale) - query->low_cut;
		sums[i] += head_scale(single_bytes(high + SPLIT_AT_BESIDE, i), query->by_beside) -
			   head_scale(single_bytes(high + SPLIT_AT_ALONG, i), query->by_along) -
			   query->high_cut;
	}
	_mm256_storeu2_m128i(to + 2, to, (__m256i)head_zip(partials[0], partials[1], 2, false));
	_mm256_storeu2_m128i(to + 3, to + 1, (__m256i)head_zip(partials[0], partials[1], 2, true));
	return ~(uint32_t)_mm256_movemask_epi8((__m256i)(sums[0] >> 8 | (sums[1] & 0xff00)));
}

/*
 * Returns the places of a block that the high bits leave. It prefetches nine lines of each stream,
 * and the low bits of a group of listed rows. In a burst, those reads would stall the scan.
 */
static inline uint64_t single_high(struct single *s, size_t block, const uint8_t *ahead,
				   size_t stride)
{
	const uint8_t *column = s->plane + split_high_at(block);
	/* Until the end, the even sums also have 256 times the odd ones, which saves a mask. */
	head_words sums[2][2] = {0};

#pragma GCC unroll 4
	for (size_t i = 0; i < STREAMS; i++)
		__builtin_prefetch(ahead + i * stride);
	for (size_t first = 0; first < SPLIT_ROW; first += STREAMS) {
		ahead += LINE;
		__builtin_prefetch(single_low(s, s->fetched[first / STREAMS]));
#pragma GCC unroll 4
		for (size_t i = 0; i < STREAMS; i++, column += SIGN_BLOCK) {
			const __m256i lower = single_table(s->head->highs[first + i][0]);
			const __m256i upper = single_table(s->head->highs[first + i][1]);

			__builtin_prefetch(ahead + i * stride);
#pragma GCC unroll 2
			for (size_t half = 0; half < 2; half++) {
				const head_words both =
					single_look_up(column + 32 * half, lower, upper);

				sums[half][0] = head_hold(sums[half][0] + both);
				sums[half][1] = head_hold(sums[half][1] + (both >> 8));
			}
		}
	}
	return single_test(s, block, 0, sums[0][0] - (sums[0][1] << 8), sums[0][1]) |
	       single_test(s, block, 32, sums[1][0] - (sums[1][1] << 8), sums[1][1]) << 32;
}

/* Works like split_unfit, but is faster for the usual block, which has no such row. */
static inline uint64_t single_unfit(const uint8_t *high)
{
	const __m256i most = _mm256_max_epu8((__m256i)head_batch_load(high + SPLIT_AT_MISS),
					     (__m256i)head_batch_load(high + SPLIT_AT_MISS + 32));

	return _mm256_movemask_epi8(most) ? split_unfit(high) : 0;
}

/* Appends the places of a mask to the list. A group of valid places always follows its end. */
static inline void single_list(struct single *s, size_t block, uint64_t mask)
{
	uint16_t *at = s->end;

	s->end += __builtin_popcountll(mask);
	do {
#pragma GCC unroll 8
		for (size_t i = 0; i < GROUP; i++, mask &= mask - 1)
			*at++ = (uint16_t)(block * SIGN_BLOCK +
					   (size_t)__builtin_ctzll(mask | UINT64_C(1) << 63));
	} while (mask);
	memset(s->end, 0, GROUP * sizeof(*s->end));
}

/* Returns eight words that add up to the sum of a row's low bits. */
static inline __m128i single_low_sums(const uint8_t *low, const head_words weights[4])
{
	const head_words lower = head_hold(head_batch_load(low)), upper = lower >> 4;
	const __m256i ones = _mm256_add_epi16(
		_mm256_maddubs_epi16((__m256i)(lower & 0x0303), (__m256i)weights[0]),
		_mm256_maddubs_epi16((__m256i)(upper & 0x0303), (__m256i)weights[2]));
	const __m256i fours = _mm256_add_epi16(
		_mm256_maddubs_epi16((__m256i)(lower & 0x0c0c), (__m256i)weights[1]),
		_mm256_maddubs_epi16((__m256i)(upper & 0x0c0c), (__m256i)weights[3]));
	const __m256i sums = _mm256_add_epi16(ones, _mm256_srai_epi16(fours, 2));

	return _mm_add_epi16(_mm256_castsi256_si128(sums), _mm256_extracti128_si256(sums, 1));
}

/* Adds up each of eight vectors. */
static inline __m128i single_add_across(__m128i v[GROUP])
{
#pragma GCC unroll 4
	for (size_t i = 0; i < 4; i++)
		v[i] = _mm_add_epi16(_mm_unpacklo_epi16(v[2 * i], v[2 * i + 1]),
				     _mm_unpackhi_epi16(v[2 * i], v[2 * i + 1]));
#pragma GCC unroll 2
	for (size_t i = 0; i < 2; i++)
		v[i] = _mm_add_epi16(_mm_unpacklo_epi32(v[2 * i], v[2 * i + 1]),
				     _mm_unpackhi_epi32(v[2 * i], v[2 * i + 1]));
	return _mm_add_epi16(_mm_unpacklo_epi64(v[0], v[1]), _mm_unpackhi_epi64(v[0], v[1]));
}

/* Tests a group of places by their low bits, and sets the bits of the rows that pass. */
static inline void single_pick(const struct single *s, const uint16_t *places, uint64_t *masks)
{
	typedef uint16_t eight_words __attribute__((vector_size(16)));
	eight_words partials = {0};
	head_words weights[4];
	__m128i sums[GROUP];
	unsigned passes;

	memcpy(weights, s->head->lows, sizeof(weights));
#pragma GCC unroll 8
	for (size_t i = 0; i < GROUP; i++) {
		sums[i] = single_low_sums(single_low(s, places[i]), weights);
		partials[i] = s->partial[places[i]];
	}
	passes = ~(unsigned)_mm_movemask_epi8(
		_mm_add_epi16(single_add_across(sums), (__m128i)partials));
	for (passes &= 0xaaaa; passes; passes &= passes - 1) {
		const size_t place = places[__builtin_ctz(passes) / 2];

		masks[place / SIGN_BLOCK] |= UINT64_C(1) << split_row(place % SIGN_BLOCK);
	}
}

/*
 * Takes one block of each stream in a turn. Rows are picked a block after their low bits were asked
 * for. Returns false if the first turn leaves too many.
 */
static bool single_by_high_bits(struct single *s, size_t blocks, uint64_t *masks)
{
	const size_t apart = (blocks + STREAMS - 1) / STREAMS, stride = split_high_at(apart);

	s->picked = s->fetched = s->end = memset(s->left, 0, GROUP * sizeof(*s->left));
	for (size_t turn = 0; turn < apart; turn++) {
		const uint8_t *ahead = s->plane + split_high_at(turn + (turn + 1 < apart));

		for (size_t b = turn; b < blocks; b += apart, ahead += 9 * LINE) {
			const uint16_t *const due = s->fetched;
			const uint64_t mask = single_high(s, b, ahead, stride);

			s->fetched = MIN(s->fetched + GROUP, s->end);
			while (s->fetched < s->end)
				__builtin_prefetch(single_low(s, *s->fetched++));
			single_list(s, b, mask);
			masks[b] = single_unfit(s->plane + split_high_at(b));
			for (; turn && s->picked + GROUP <= due; s->picked += GROUP)
				single_pick(s, s->picked, masks);
		}
		if (!turn && s->end - s->left > STREAMS * PICK_MOST)
			return false;
	}
	/* The last group is filled up with a row that it has already. */
	for (size_t i = 0; s->picked < s->end && i < GROUP; i++)
		s->end[i] = s->end[-1];
	for (; s->picked < s->end; s->picked += GROUP)
		single_pick(s, s->picked, masks);
	return true;
}

/* Returns the rows of a block that pass by all four bits, and prefetches the next block. */
static inline uint64_t single_join(const uint8_t *plane, size_t block,
				   const struct head_query *query, const __m256i *pairs)
{
	const uint8_t *high = plane + split_high_at(block), *low = plane + split_low_at(block);
	const uint8_t *next_high = plane + split_high_at(block + 1);
	const uint8_t *next_low = plane + split_low_at(block + 1);
	head_words sums[HEAD_VECTORS], lows[SPLIT_LANE], steps[4];

#pragma GCC unroll 4
	for (size_t v = 0; v < HEAD_VECTORS; v++) {
		head_words sum = head_scale(split_misses(high, v), query->head->scale) - query->cut;

		__builtin_prefetch(plane + split_high_at(block + 1) + SPLIT_LOW + v * LINE);
		for (size_t first = 0; first < SPLIT_WORDS; first += SPLIT_LANE) {
			split_transpose(low, v, first, lows);
#pragma GCC unroll 8
			for (size_t j = 0; j < SPLIT_LANE; j++) {
				__builtin_prefetch((j % 2 ? next_low : next_high) + j / 2 * LINE);
				split_steps(high, v, first + j, lows[j], steps);
#pragma GCC unroll 4
				for (size_t k = 0; k < 4; k++)
					sum += (head_words)_mm256_maddubs_epi16(
						(__m256i)steps[k],
						pairs[first + j + k * SPLIT_WORDS]);
				sum = head_hold(sum);
			}
			next_high += SPLIT_LANE / 2 * LINE;
			next_low += SPLIT_LANE / 2 * LINE;
		}
		sums[v] = sum;
	}
	return ~head_batch_signs(sums) | single_unfit(high);
}

static void single_by_all_bits(const uint8_t *plane, size_t blocks, const struct head_query *query,
			       uint64_t *masks)
{
	__m256i pairs[SPLIT_N / 2];

	for (size_t i = 0; i < SPLIT_N / 2; i++)
		pairs[i] = avx2_pair(query->head->pairs[i]);
	for (size_t b = 0; b < blocks; b++)
		masks[b] = single_join(plane, b, query, pairs);
}

void avx2_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		const struct split_query *splits, size_t m, uint64_t *masks)
{
	struct single s;

	for (size_t p = split_batch(plane, blocks, queries, m, masks); p < m; p++) {
		s.plane = plane;
		s.head = queries[p].head;
		s.query = &splits[p];
		if (!single_by_high_bits(&s, blocks, masks + p * blocks))
			single_by_all_bits(plane, blocks, &queries[p], masks + p * blocks);
	}
}

void avx512_split(const uint8_t *plane, size_t blocks, const struct head_query *queries,
		  const struct split_query *splits, size_t m, uint64_t *masks)
{
	const size_t done = avx512_split_batch(plane, blocks, queries, m, masks);

	avx2_split(plane, blocks, queries + done, splits + done, m - done, masks + done * blocks);
}
#endif
