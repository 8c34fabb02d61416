/* Stores the result of the job's measurement, with its audit entry. */
#ifndef SERVICE_STRICTNESS_SUCCESSOR_H
#define SERVICE_STRICTNESS_SUCCESSOR_H

#include "probing.h"

/* Returns a number that changes when a stored measurement is replaced or gets a note.
 * NULL stands for none, here and below. */
uint64_t successor_mark(const Biomatch__Node__V1__Measurement *stored);
/*
 * Replaces the stored measurement by a concluded one, or notes in it why not (objection.h). It
 * waits for the writer. Nothing changes if a person or another node has changed the stored one
 * meanwhile.
 */
int successor_offer(const struct service *service, const struct policy *policy,
		    const struct probing *fresh,
		    const Biomatch__Node__V1__Measurement *stored) BM_MUST_CHECK;

#endif
