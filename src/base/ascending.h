/* Comparisons for qsort and bsearch that put the smallest element first. */
#ifndef BASE_ASCENDING_H
#define BASE_ASCENDING_H

#include <stdint.h>
#include <string.h>

#define ASCENDING_DEFINE(name, type)                                                               \
	static inline int name(const void *a, const void *b)                                       \
	{                                                                                          \
		const type x = *(const type *)a, y = *(const type *)b;                             \
                                                                                                   \
		return (x > y) - (x < y);                                                          \
	}

ASCENDING_DEFINE(ascending_float, float)
ASCENDING_DEFINE(ascending_double, double)
ASCENDING_DEFINE(ascending_uint8, uint8_t)
ASCENDING_DEFINE(ascending_int64, int64_t)
ASCENDING_DEFINE(ascending_uint64, uint64_t)

/* The elements are pointers to strings. */
static inline int ascending_text(const void *a, const void *b)
{
	return strcmp(*(char *const *)a, *(char *const *)b);
}

#endif
