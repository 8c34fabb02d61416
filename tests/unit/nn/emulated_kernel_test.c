/* The same tests, linked with kernels for AVX-512 that need only AVX2 (tests/support/avx512). */
#include "kernel_test.c"
