/*
 * What the service holds about a person, over all galleries of the gateway.
 *
 * Errors: an HTTP status, as in ask.h.
 */
#ifndef GATEWAY_OSIA_PERSON_H
#define GATEWAY_OSIA_PERSON_H

#include "ask.h"
#include "biomatch/v1/enrolment_service.pb-c.h"

/* An encounter, and which of options->galleries have it, by their bits. */
struct person_encounter {
	const Biomatch__V1__Encounter *facts; /* as in the first of them */
	unsigned galleries;
};

struct person {
	struct person_encounter *encounters; /* oldest first, gallery by gallery */
	size_t n;
};

/* A person whom no gallery has is without encounters. */
int person_read(struct ask *ask, const char *person_id, struct person *out);
/* NULL where the person has none of this id. */
const struct person_encounter *person_find(const struct person *person, const char *encounter_id);

#endif
