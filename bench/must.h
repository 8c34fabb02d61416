/* A benchmark ends at its first error. */
#ifndef BENCH_MUST_H
#define BENCH_MUST_H

#include <stdio.h>
#include <stdlib.h>

#include "biomatch/error.h"

static inline void must(int error, const char *what)
{
	if (!error)
		return;
	fprintf(stderr, "%s: %s\n", what, bm_error_text(error));
	exit(1);
}

#endif
