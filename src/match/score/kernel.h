/* The kernels built in, one file for each instruction set. */
#ifndef MATCH_SCORE_KERNEL_H
#define MATCH_SCORE_KERNEL_H

#include "score.h"

/* Lanes of the one summation order: element i belongs to lane i % SCORE_LANES. */
#define SCORE_LANES 16

extern const struct score_kernel score_portable;
#if defined(__x86_64__)
extern const struct score_kernel score_avx2;
extern const struct score_kernel score_avx512bw;
extern const struct score_kernel score_avx512;
#elif defined(__aarch64__)
extern const struct score_kernel score_neon;
#endif

#endif
