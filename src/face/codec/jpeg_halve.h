/*
 * Converts rows of YCbCr to BGR and halves them in one pass, with AVX2. The pixels are exactly
 * those of libjpeg's conversion followed by area_halve.
 */
#ifndef FACE_CODEC_JPEG_HALVE_H
#define FACE_CODEC_JPEG_HALVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

/* The number of new pixels that are made at once. */
#define JPEG_HALVE_RUN 16

/* Returns whether jpeg_halve_row may be called for rows of n new pixels. */
bool jpeg_halve_is_usable(size_t n);
/*
 * Reads 2 * n samples of each plane. For the upper row of a pair, `to` is NULL, and the sums are
 * written. The lower row reads them and makes n pixels. There are 3 * (n + JPEG_HALVE_RUN) sums.
 */
void jpeg_halve_row(const uint8_t *const planes[3], size_t n, uint16_t *sums, uint8_t *to);

#endif
