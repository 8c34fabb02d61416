/*
 * The inner loops of area.c with AVX2, with the same results bit for bit. Each function returns how
 * many of the n results it has made, and the caller makes the rest. Without AVX2 it returns 0.
 */
#ifndef FACE_AREA_AVX2_H
#define FACE_AREA_AVX2_H

#include <stddef.h>
#include <stdint.h>

/* The old rows or columns that a new one covers, and how much of the first and the last. */
struct area_span {
	size_t first, last;
	float of_first, of_last;
};

/* Makes the weighted sums of the rows' first n samples. */
size_t area_avx2_sum_rows(const uint8_t *pixels, size_t pitch, struct area_span rows, size_t n,
			  float *sum);
/* Makes n pixels from two rows of twice as many. */
size_t area_avx2_halve(const uint8_t *upper, const uint8_t *lower, size_t n, uint8_t *to);

#endif
