/* The same tests, linked with kernels for AVX-512 that run on any x86-64 (tests/support/avx512). */
#include "results_test.c"
