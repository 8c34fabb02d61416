/*
 * Whether a template still shows who it is of: the measure that struct pack_recognisability
 * weighs, and what it is made of.
 */
#ifndef FACE_RECOGNISE_H
#define FACE_RECOGNISE_H

#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The mean of each channel of a map [channels, pixels], then the standard deviation of each:
 * 2 * channels features.
 */
void recognise_describe(const float *map, size_t channels, size_t pixels, float *features);
/* The measure, 0..1; weights has a constant, then one for each of n features. */
float recognise_measure(const float *weights, const float *features, size_t n);

#ifdef __cplusplus
}
#endif

#endif
