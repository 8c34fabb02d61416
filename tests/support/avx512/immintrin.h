/*
 * Stands in for the compiler's header: the AVX-512 instructions that src/face/nn uses, lane by
 * lane, so that those kernels are tested on processors without them.
 */
#ifndef TESTS_AVX512_IMMINTRIN_H
#define TESTS_AVX512_IMMINTRIN_H

#include <stdint.h>
#include <string.h>

typedef float __m512 __attribute__((vector_size(64)));
typedef uint32_t __m512bh __attribute__((vector_size(64)));
typedef uint16_t __m256i __attribute__((vector_size(32)));
typedef uint16_t __mmask16;

#define __builtin_cpu_supports(feature) 1
#define _mm512_setzero_ps()             ((__m512){0})
#define _mm512_set1_ps(x)               ((x) - (__m512){0})
#define _mm512_add_ps(a, b)             ((a) + (b))
/* Rounds twice, where the instruction rounds once. */
#define _mm512_fmadd_ps(a, b, c)      ((a) * (b) + (c))
#define _mm512_cmp_ps_mask(a, b, how) emulated##how(a, b)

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

#endif
