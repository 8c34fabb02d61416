/* Tier: full */
/* The same tests, of the kernels for AVX-512 alone, which run with AVX2 (tests/support/avx512). */
#define KERNELS 1
/* NOLINTNEXTLINE(bugprone-suspicious-include): it is compiled a second time. */
#include "precision_test.c"
