/* Chances of independent trials, without an approximation. */
#ifndef MATCH_ACCURACY_EXACT_H
#define MATCH_ACCURACY_EXACT_H

#include <stdint.h>

/* That k or fewer of n trials succeed where each does at the rate p. */
double exact_at_most(uint64_t k, uint64_t n, double p);

#endif
