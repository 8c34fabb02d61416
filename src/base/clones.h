/*
 * BM_CLONES compiles a function a second time for AVX2 and BMI2, and the loader chooses. Both
 * versions return the same bits. Sanitizers are not ready yet when the loader chooses.
 */
#ifndef BASE_CLONES_H
#define BASE_CLONES_H

#if defined(__x86_64__) && __GNUC__ >= 12 && !defined(__SANITIZE_ADDRESS__) &&                     \
	!defined(__SANITIZE_THREAD__)
#pragma GCC optimize("fp-contract=off")
#define BM_CLONES __attribute__((flatten, target_clones("arch=x86-64-v3", "default")))
#else
#define BM_CLONES
#endif

#endif
