/*
 * Stands in for the compiler's header: the AVX-512 instructions of src/face/nn and of the screen,
 * so that those kernels are tested on processors with AVX2 alone. Each rounds as the real one does,
 * because the last bit can decide which pixels of a picture are cut out.
 */
#ifndef TESTS_AVX512_IMMINTRIN_H
#define TESTS_AVX512_IMMINTRIN_H

#include <math.h>
#include <stdint.h>
#include <string.h>

typedef float __m512 __attribute__((vector_size(64)));
typedef uint32_t __m512bh __attribute__((vector_size(64)));
typedef int32_t __m512i __attribute__((vector_size(64)));
typedef uint16_t __m256i __attribute__((vector_size(32)));
typedef uint8_t __m128i __attribute__((vector_size(16)));
typedef uint16_t __mmask16;
typedef __m512i __v16si;
typedef uint16_t emulated_words __attribute__((vector_size(64)));

#define __builtin_cpu_supports(feature)                                                            \
	(__builtin_cpu_supports("avx2") && __builtin_cpu_supports("fma"))
#define __builtin_cpu_is(maker) 1
#define _mm512_setzero_ps()     ((__m512){0})
#define _mm512_add_ps(a, b)     ((a) + (b))
/* Rounds once, because avx512.mk has the compiler fuse it. */
#define _mm512_fmadd_ps(a, b, c)      ((a) * (b) + (c))
#define _mm512_cmp_ps_mask(a, b, how) emulated##how(a, b)

/* By halves: the compiler would fill a whole register lane by lane. */
static inline __m512 _mm512_set1_ps(float x)
{
	const union {
		float __attribute__((vector_size(32))) halves[2];
		__m512 whole;
	} lanes = {{{x, x, x, x, x, x, x, x}, {x, x, x, x, x, x, x, x}}};

	return lanes.whole;
}

static inline __m512 _mm512_loadu_ps(const float *p)
{
	__m512 x;

	memcpy(&x, p, sizeof(x));
	return x;
}

static inline void _mm512_storeu_ps(float *p, __m512 x)
{
	memcpy(p, &x, sizeof(x));
}

static inline __mmask16 emulated_CMP_LT_OQ(__m512 a, __m512 b)
{
	__mmask16 mask = 0;

	for (unsigned i = 0; i < 16; i++)
		mask |= (a[i] < b[i]) << i;
	return mask;
}

static inline __m512 _mm512_mask_mul_ps(__m512 x, __mmask16 mask, __m512 a, __m512 b)
{
	for (unsigned i = 0; i < 16; i++)
		if (mask >> i & 1)
			x[i] = a[i] * b[i];
	return x;
}

static inline __m512 _mm512_max_ps(__m512 a, __m512 b)
{
	for (unsigned i = 0; i < 16; i++)
		a[i] = a[i] > b[i] ? a[i] : b[i];
	return a;
}

static inline __m512 _mm512_maskz_loadu_ps(__mmask16 mask, const float *p)
{
	__m512 x = {0};

	for (unsigned i = 0; i < 16; i++)
		if (mask >> i & 1)
			x[i] = p[i];
	return x;
}

static inline void _mm256_mask_storeu_epi16(uint16_t *p, __mmask16 mask, __m256i x)
{
	for (unsigned i = 0; i < 16; i++)
		if (mask >> i & 1)
			p[i] = x[i];
}

/* Nearest, ties to even. */
static inline __m256i _mm512_cvtneps_pbh(__m512 x)
{
	__m512bh bits = (__m512bh)x;

	return __builtin_convertvector((bits + 0x7fff + (bits >> 16 & 1)) >> 16, __m256i);
}

static inline __m512 _mm512_dpbf16_ps(__m512 sum, __m512bh a, __m512bh b)
{
	sum += (__m512)(a & 0xffff0000u) * (__m512)(b & 0xffff0000u);
	return sum + (__m512)(a << 16) * (__m512)(b << 16);
}

/* Sums wrap round. */
static inline __m512i _mm512_dpwssd_epi32(__m512i sum, __m512i a, __m512i b)
{
	const __m512i low =
		((__m512i)((__m512bh)a << 16) >> 16) * ((__m512i)((__m512bh)b << 16) >> 16);

	return (__m512i)((__m512bh)sum + (__m512bh)low + (__m512bh)((a >> 16) * (b >> 16)));
}

/* The bytes of a are unsigned, those of b signed. Sums wrap round. */
static inline __m512i _mm512_dpbusd_epi32(__m512i sum, __m512i a, __m512i b)
{
	for (unsigned shift = 0; shift < 32; shift += 8)
		sum = (__m512i)((__m512bh)sum +
				(__m512bh)((a >> shift & 0xff) *
					   ((__m512i)((__m512bh)b << (24 - shift)) >> 24)));
	return sum;
}

#define _mm512_add_epi16(a, b)  ((__m512i)((emulated_words)(a) + (emulated_words)(b)))
#define _mm512_madd_epi16(a, b) _mm512_dpwssd_epi32((__m512i){0}, a, b)

#define _mm512_set1_epi32(x) ((__m512i){0} + (x))
#define _mm512_set1_epi16(x) ((__m512i)((emulated_words){0} + (uint16_t)(x)))

/* The real one also faults at an address that is not aligned. */
static inline __m512i _mm512_load_si512(const void *p)
{
	__m512i x;

	if ((uintptr_t)p % sizeof(x))
		__builtin_trap();
	memcpy(&x, p, sizeof(x));
	return x;
}

static inline uint32_t _mm512_cmpgt_epi16_mask(__m512i a, __m512i b)
{
	uint32_t mask = 0;

	for (unsigned i = 0; i < 32; i++)
		mask |= (uint32_t)((int16_t)((emulated_words)a)[i] >
				   (int16_t)((emulated_words)b)[i])
			<< i;
	return mask;
}

/* AVX2 has the same instruction for each half, so sums saturate as the real ones do. */
static inline __m512i _mm512_maddubs_epi16(__m512i a, __m512i b)
{
	union {
		__m512i whole;
		char __attribute__((vector_size(32))) bytes[2];
		short __attribute__((vector_size(32))) words[2];
	} x = {a}, y = {b}, sums;

	sums.words[0] = __builtin_ia32_pmaddubsw256(x.bytes[0], y.bytes[0]);
	sums.words[1] = __builtin_ia32_pmaddubsw256(x.bytes[1], y.bytes[1]);
	return sums.whole;
}

/* The integers count as unsigned, so a negative one becomes 255. */
static inline __m128i _mm512_cvtusepi32_epi8(__m512i x)
{
	__m128i narrow;

	for (unsigned i = 0; i < 16; i++)
		narrow[i] = (uint32_t)x[i] > UINT8_MAX ? UINT8_MAX : (uint8_t)x[i];
	return narrow;
}

static inline void _mm_storeu_si128(void *p, __m128i x)
{
	memcpy(p, &x, sizeof(x));
}

#define _mm512_min_ps(a, b)     (-_mm512_max_ps(-(a), -(b)))
#define _mm512_reduce_min_ps(x) (-_mm512_reduce_max_ps(-(x)))

static inline float _mm512_reduce_max_ps(__m512 x)
{
	for (unsigned i = 1; i < 16; i++)
		x[0] = x[0] > x[i] ? x[0] : x[i];
	return x[0];
}

static inline __m512i _mm512_cvtps_epi32(__m512 x)
{
	__m512i rounded;

	for (unsigned i = 0; i < 16; i++)
		rounded[i] = (int32_t)lrintf(x[i]);
	return rounded;
}

static inline __m256i _mm512_cvtsepi32_epi16(__m512i x)
{
	__m256i narrow;

	for (unsigned i = 0; i < 16; i++)
		narrow[i] = (uint16_t)(x[i] < INT16_MIN   ? INT16_MIN
				       : x[i] > INT16_MAX ? INT16_MAX
							  : x[i]);
	return narrow;
}

static inline void _mm256_storeu_si256(void *p, __m256i x)
{
	memcpy(p, &x, sizeof(x));
}

/* Half onto half, as the compilers do it. */
static inline float _mm512_reduce_add_ps(__m512 x)
{
	for (unsigned half = 8; half; half /= 2)
		for (unsigned i = 0; i < half; i++)
			x[i] += x[i + half];
	return x[0];
}

#endif
