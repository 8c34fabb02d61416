/*
 * Whether a template still shows who it is of: the measure that struct pack_recognisability
 * weighs, and what it is made of.
 */
#ifndef FACE_RECOGNISE_H
#define FACE_RECOGNISE_H

#include <stddef.h>

#include "face/pack/pack.h"

#ifdef __cplusplus
extern "C" {
#endif

/*
 * The mean of each channel of a map [channels, pixels], then the standard deviation of each:
 * 2 * channels features.
 */
void recognise_describe(const float *map, size_t channels, size_t pixels, float *features);
/* The measure, 0..1; the features are those of the gate. */
float recognise_measure(const struct pack_recognisability *gate, const float *features);

#ifdef __cplusplus
}
#endif

#endif
