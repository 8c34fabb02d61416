/*
 * Templates in 20 bits a value. A new template of up to NARROW_MAX_DIM values is rounded to
 * multiples of 2^-20 before it is stored or logged, which moves a score by 3e-7 on average. So
 * packing loses nothing, and a score is the same in the tail, in a segment and on every node.
 */
#ifndef STORE_GALLERY_NARROW_H
#define STORE_GALLERY_NARROW_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#define NARROW_BITS    20
#define NARROW_MAX_DIM 128

/* Rounds n templates that are rotated for their gallery. Longer templates stay as they are. */
void narrow_round(float *templates, size_t n, size_t dim);
/* Returns whether n values can be packed without loss: they are rounded, and within ±0.5. */
bool narrow_fits(const float *values, size_t n);
/* n is even. Zero bytes are zero values. */
void narrow_pack(const float *values, size_t n, uint8_t *out);
void narrow_unpack(const uint8_t *packed, size_t n, float *out);

#endif
