/* Searches with a low threshold or none, beside an ordinary one. They run in the real store. */
#ifndef BENCH_NEAREST_H
#define BENCH_NEAREST_H

#include "ways.h"

/* Prints the table. The ordinary search has the bench's threshold. */
void nearest_measure(const struct bench *bench);

#endif
