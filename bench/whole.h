/* Whole searches in a real store, beside the indexes of faiss that are tuned to a recall. */
#ifndef BENCH_WHOLE_H
#define BENCH_WHOLE_H

#include "ways.h"

/* A gallery of about n rows whose tail is half full, as it is on average. */
#define WHOLE_HALF_TAIL(n) ((n) / SET_SEGMENT_ROWS * SET_SEGMENT_ROWS + SET_SEGMENT_ROWS / 2)

/* Prints the table. It uses the tuned ones among the n ways, and makes its own probes. */
void whole_measure(struct bench *bench, const struct way *ways, size_t n);

#endif
