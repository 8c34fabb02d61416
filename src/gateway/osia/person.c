#include "person.h"

#include <string.h>

#include "rpc.h"

static const struct endpoint_method person_get = {WIRE_RPC(EnrolmentService, GetSubject)};

const struct person_encounter *person_find(const struct person *person, const char *encounter_id)
{
	for (size_t i = 0; i < person->n; i++) {
		if (!strcmp(person->encounters[i].facts->encounter_id, encounter_id))
			return &person->encounters[i];
	}
	return NULL;
}

/* Adds what a gallery has; an encounter that is known from another one is the same. */
static int person_add(struct ask *ask, struct person *person,
		      const Biomatch__V1__GetSubjectResponse *found, unsigned gallery)
{
	size_t room = person->n + found->n_encounters;
	struct person_encounter *all = ask_alloc(ask, room * sizeof(*all));

	if (!all)
		return ask_no_memory(ask);
	if (person->n)
		memcpy(all, person->encounters, person->n * sizeof(*all));
	person->encounters = all;
	for (size_t i = 0; i < found->n_encounters; i++) {
		const Biomatch__V1__Encounter *facts = found->encounters[i];
		const struct person_encounter *known = person_find(person, facts->encounter_id);

		if (known)
			all[known - all].galleries |= 1u << gallery;
		else
			all[person->n++] = (struct person_encounter){facts, 1u << gallery};
	}
	return 0;
}

int person_read(struct ask *ask, const char *person_id, struct person *out)
{
	*out = (struct person){0};
	for (unsigned i = 0; i < ask->options->n_galleries; i++) {
		Biomatch__V1__GetSubjectRequest request = BIOMATCH__V1__GET_SUBJECT_REQUEST__INIT;
		Biomatch__V1__GetSubjectResponse *found;
		int status;

		request.subject_id = (char *)person_id;
		status = rpc_ask(ask, &person_get, ask->options->galleries[i], &request.base,
				 &found);
		if (!status)
			status = person_add(ask, out, found, i);
		if (status && status != 404)
			return status;
	}
	return 0;
}
