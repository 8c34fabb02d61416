/*
 * Compares many probes with the four-bit codes of many rows, as a matrix product, and reports the
 * pairs that could reach a bar: all that do, and few that do not (src/match/PROOFS.md).
 *
 * Thread: any, after score_init; threads may share a screen.
 * Shapes: as in code.h, and dim is at most SCREEN_MAX_DIM.
 * Owns: a screen has a rounded copy of the probes, which screen_free wipes.
 */
#ifndef MATCH_SCORE_SCREEN_H
#define MATCH_SCORE_SCREEN_H

#include "code.h"

/* Longer templates are compared faster by their heads. */
#define SCREEN_MAX_DIM 256

struct screen;

/* Creates a screen for m probes, dim floats apart. Returns NULL if memory runs out. */
struct screen *screen_new(const float *probes, size_t m, size_t dim, float bar);
/* NULL for none. */
void screen_free(struct screen *screen);

/* Calls found for each probe and live row that could score the bar or more. Reads nibbles alone. */
void screen_scan(const struct screen *screen, const struct code_segment *segment,
		 void (*found)(void *ctx, size_t probe, size_t row), void *ctx);

#endif
