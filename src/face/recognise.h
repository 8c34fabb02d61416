/*
 * Whether a template still shows who it is of: the measure that struct pack_recognisability
 * weighs, and what it is made of.
 */
#ifndef FACE_RECOGNISE_H
#define FACE_RECOGNISE_H

#include <stddef.h>

#include "network.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The mean of each channel of a map, then the standard deviation of each: 2 * channels features,
 * which must not exceed PACK_MAX_FEATURES.
 */
void recognise_describe(const struct network_output *map, float *features);
/* The measure, 0..1; weights has a constant, then one for each of n features. */
float recognise_measure(const float *weights, const float *features, size_t n);

#ifdef __cplusplus
}
#endif

#endif
