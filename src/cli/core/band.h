/*
 * What a band of scores means. Only a terminal gets these lines, because scripts cut the band from
 * its line or its column, and may take the last line for a candidate.
 *
 * Thread: the main one.  Errors: none.  Owns: nothing.
 */
#ifndef CLI_CORE_BAND_H
#define CLI_CORE_BAND_H

#include "cli/cli.h"

/* Prints the line `band`, unless nothing was compared. */
void band_print(Biomatch__V1__ScoreBand band);
/* Explains each band of a table of candidates once. */
void band_print_legend(Biomatch__V1__Candidate *const *candidates, size_t n);

#endif
