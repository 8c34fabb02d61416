/*
 * Lists of the nearest people beside an ordinary search and faiss. A list spends its time on
 * reading templates, so ours are timed in a real store. Any failure ends the process.
 */
#ifndef BENCH_NEAREST_H
#define BENCH_NEAREST_H

#include "peer.h"
#include "set.h"

/*
 * Prints the table for the set's rows. The threshold is the ordinary search's. The store stays in
 * the folder `kept` for the next run. Both peer and kept may be NULL.
 */
void nearest_measure(const struct set *set, struct peer *peer, float threshold, size_t runs,
		     const char *kept);

#endif
