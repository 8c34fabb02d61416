/*
 * The machine-readable zone in data group 1 (ICAO Doc 9303-4, -5 and -6: TD3, TD1, TD2). Only the
 * issuing state leaves this file: a number or a date of a document is neither kept nor logged.
 */
#ifndef PASSPORT_MRZ_H
#define PASSPORT_MRZ_H

#include <stdbool.h>

#include "base/bytes.h"

/*
 * Whether the file is a whole DG1 with a zone of one of the three sizes, in which every check digit
 * is right. state is the issuing state, padded with spaces; "   " where there is no zone.
 */
bool mrz_check(struct bytes dg1, char state[3]);

#endif
