/* A set's rows in a real store, searched as the daemon does it. Any failure ends the process. */
#ifndef BENCH_STORED_H
#define BENCH_STORED_H

#include "set.h"

struct stored;

/* The store stays in the folder `kept` for the next run, unless that is NULL. */
struct stored *stored_open(const struct set *set, const char *kept);
void stored_close(struct stored *stored);
/* Returns the number of rows that are in no segment yet. */
size_t stored_tail_rows(const struct stored *stored);
/* Finds the k best of each of m probes, in one pass. If there are fewer, the other ids are -1. */
void stored_search(const struct stored *stored, const float *probes, size_t m, float threshold,
		   size_t k, float *scores, int64_t *ids);

#endif
