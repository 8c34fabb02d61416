/* The operations that store biometric data, and those that say in which galleries it is. */
#include <stdio.h>
#include <string.h>

#include "face.h"
#include "operations.h"
#include "person.h"
#include "rpc.h"

static const struct endpoint_method enrol_new = {WIRE_RPC(EnrolmentService, Enrol)};
static const struct endpoint_method enrol_again = {WIRE_RPC(EnrolmentService, UpdateEncounter)};
static const struct endpoint_method enrol_place = {
	WIRE_RPC(EnrolmentService, UpdateEncounterGalleries)};
static const struct endpoint_method enrol_undo = {WIRE_RPC(EnrolmentService, DeleteEncounter)};

/* An OSIA Encounter, read. */
struct enrol_wish {
	Biomatch__V1__Encounter facts;
	Biomatch__V1__Probe *probe; /* NULL without a face */
	char **galleries;
	size_t n;
	unsigned bits; /* of options->galleries */
};

/* The gallery's place among those of the gateway, or -1. */
static int enrol_find_gallery(const struct ask *ask, const char *name)
{
	for (unsigned i = 0; name && i < ask->options->n_galleries; i++) {
		if (!strcmp(ask->options->galleries[i], name))
			return (int)i;
	}
	return -1;
}

static int enrol_read_galleries(struct ask *ask, const json_t *list, struct enrol_wish *wish)
{
	size_t n = json_array_size(list);

	if (!n || n > ask->options->n_galleries)
		return ask_invalid(ask, "the galleries are not a list of one name at least, each "
					"once");
	wish->galleries = ask_alloc(ask, n * sizeof(*wish->galleries));
	if (!wish->galleries)
		return ask_no_memory(ask);
	for (size_t i = 0; i < n; i++) {
		int at = enrol_find_gallery(ask, json_string_value(json_array_get(list, i)));

		if (at < 0)
			return ask_refuse(ask, 400, bm_error_reason(BM_ENOGALLERY),
					  bm_error_text(BM_ENOGALLERY));
		if (wish->bits & 1u << at)
			return ask_invalid(ask, "a gallery is named twice");
		wish->bits |= 1u << at;
		wish->galleries[wish->n++] = ask->options->galleries[at];
	}
	return 0;
}

/* Refuses what the service would not keep, unless the options say that it is passed by. */
static int enrol_check_other(struct ask *ask)
{
	static const char *const known[] = {"encounterId",   "status",      "encounterType",
					    "createdDate",   "updatedDate", "galleries",
					    "biometricData", "integrity",   "encryption"};
	const char *key;
	json_t *value;

	if (ask->options->ignore_other)
		return 0;
	json_object_foreach(ask->body, key, value)
	{
		bool is_known = json_is_null(value);

		for (size_t i = 0; i < sizeof(known) / sizeof(known[0]); i++)
			is_known |= !strcmp(known[i], key);
		if (!is_known)
			return ask_invalid(ask, "contextual, biographic and client data are not "
						"kept here; send the encounter without them");
	}
	return 0;
}

static int enrol_read(struct ask *ask, struct enrol_wish *wish)
{
	const char *state = json_string_value(json_object_get(ask->body, "status"));
	const char *type = json_string_value(json_object_get(ask->body, "encounterType"));
	bool is_inactive = state && !strcmp(state, "INACTIVE");
	Google__Protobuf__Timestamp *captured;
	int status;

	*wish = (struct enrol_wish){.facts = BIOMATCH__V1__ENCOUNTER__INIT};
	if (!state || (!is_inactive && strcmp(state, "ACTIVE") != 0))
		return ask_invalid(ask, "status is neither ACTIVE nor INACTIVE");
	if (!type)
		return ask_invalid(ask, "the encounter has no encounterType");
	status = enrol_check_other(ask);
	if (!status)
		status = enrol_read_galleries(ask, json_object_get(ask->body, "galleries"), wish);
	if (!status)
		status = face_read(ask, json_object_get(ask->body, "biometricData"), &wish->probe,
				   &captured);
	if (status)
		return status;
	wish->facts.encounter_id = (char *)ask->values.encounter_id;
	wish->facts.encounter_type = (char *)type;
	wish->facts.captured_at = captured;
	wish->facts.status = is_inactive ? BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE
					 : BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE;
	return 0;
}

static int enrol_answer(struct ask *ask, const char *encounter_id)
{
	return ask_answer(ask, json_pack("{s:s, s:s}", "personId", ask->values.person_id,
					 "encounterId", encounter_id));
}

/* Asks a gallery that has the encounter to be in these and in no others. */
static int enrol_set_galleries(struct ask *ask, const struct enrol_wish *wish, const char *from,
			       const char *encounter_id)
{
	Biomatch__V1__UpdateEncounterGalleriesRequest request =
		BIOMATCH__V1__UPDATE_ENCOUNTER_GALLERIES_REQUEST__INIT;

	request.encounter_id = (char *)encounter_id;
	request.galleries = wish->galleries;
	request.n_galleries = wish->n;
	return rpc_write(ask, &enrol_place, from, &request.base, NULL);
}

/* The same person each time that the transaction is repeated, as a UUID of version 8. */
static int enrol_make_person(struct ask *ask)
{
	char hash[65], *id = ask_alloc(ask, 37);

	if (!id)
		return ask_no_memory(ask);
	rpc_derive_id(ask, "person", "", hash);
	snprintf(id, 37, "%.8s-%.4s-8%.3s-a%.3s-%.12s", hash, hash + 8, hash + 12, hash + 15,
		 hash + 18);
	ask->values.person_id = id;
	return 0;
}

/* A gallery alone refuses only an id that it has itself. */
static int enrol_check_id(struct ask *ask, const struct enrol_wish *wish)
{
	const struct person_encounter *found;
	struct person person;
	int first = enrol_find_gallery(ask, wish->galleries[0]), status;

	if (ask->options->n_galleries == 1 || !*ask->values.encounter_id)
		return 0;
	status = person_read(ask, ask->values.person_id, &person);
	if (status)
		return status;
	found = person_find(&person, ask->values.encounter_id);
	/* In the first gallery it may be what this transaction has stored before. */
	if (!found || found->galleries & 1u << first)
		return 0;
	return ask_refuse(ask, 409, bm_error_reason(BM_EEXISTS),
			  "the person has an encounter of this id");
}

/* Returns whether a gallery has refused the person, and no verdict is to come. */
static bool enrol_is_refused(const struct ask *ask)
{
	static const int refusals[] = {BM_EDUPLICATE, BM_EFACESDIFFER, BM_EEARLIER, BM_EIDPATTERN};

	for (size_t i = 0; i < sizeof(refusals) / sizeof(refusals[0]); i++) {
		if (!strcmp(ask->reason, bm_error_reason(refusals[i])))
			return !ask->is_waiting;
	}
	return false;
}

/*
 * Copies a new encounter to its further galleries, and erases it if one refuses it. It stays if it
 * has replaced the person's former picture, or if officers have allowed it: their case would be
 * erased with the person.
 */
static int enrol_spread(struct ask *ask, const struct enrol_wish *wish,
			const Biomatch__V1__EnrolResponse *made)
{
	Biomatch__V1__DeleteEncounterRequest request = BIOMATCH__V1__DELETE_ENCOUNTER_REQUEST__INIT;
	const int status = enrol_set_galleries(ask, wish, wish->galleries[0], made->encounter_id);
	const char *reason = ask->reason, *message = ask->message, *case_id = ask->case_id;

	if (!status || !enrol_is_refused(ask) || made->superseded || *made->case_id)
		return status;
	request.encounter_id = made->encounter_id;
	if (rpc_ask(ask, &enrol_undo, wish->galleries[0], &request.base, NULL) == 500)
		return 500;
	ask->case_id = case_id;
	return ask_refuse(ask, status, reason, message);
}

int encounter_create(struct ask *ask)
{
	Biomatch__V1__EnrolRequest request = BIOMATCH__V1__ENROL_REQUEST__INIT;
	Biomatch__V1__EnrolResponse *made;
	struct enrol_wish wish;
	int status = enrol_read(ask, &wish);

	if (!status && !wish.probe)
		status = ask_invalid(ask, "the biometric data has no face");
	if (!status && !*ask->values.person_id)
		status = enrol_make_person(ask);
	if (!status)
		status = enrol_check_id(ask, &wish);
	if (status)
		return status;
	request.encounter = &wish.facts;
	request.reference = wish.probe;
	status = rpc_write(ask, &enrol_new, wish.galleries[0], &request.base, &made);
	if (status)
		return status;
	if (wish.n > 1)
		status = enrol_spread(ask, &wish, made);
	return status ? status : enrol_answer(ask, made->encounter_id);
}

static int enrol_update_one(struct ask *ask, const struct enrol_wish *wish, const char *gallery)
{
	Biomatch__V1__UpdateEncounterRequest request = BIOMATCH__V1__UPDATE_ENCOUNTER_REQUEST__INIT;
	Biomatch__V1__Encounter facts = wish->facts;

	request.encounter = &facts;
	request.reference = wish->probe;
	return rpc_write(ask, &enrol_again, gallery, &request.base, NULL);
}

/* Updates it where it is to stay, or in one gallery that it leaves, and then moves it. */
int encounter_update(struct ask *ask)
{
	const struct person_encounter *found;
	struct enrol_wish wish;
	struct person person;
	unsigned where;
	int status = enrol_read(ask, &wish);

	if (!status)
		status = person_read(ask, ask->values.person_id, &person);
	if (status)
		return status;
	found = person_find(&person, ask->values.encounter_id);
	if (!found)
		return ask_refuse(ask, 404, bm_error_reason(BM_ENOENCOUNTER),
				  bm_error_text(BM_ENOENCOUNTER));
	where = found->galleries & wish.bits;
	if (!where)
		where = found->galleries & -found->galleries;
	for (unsigned i = 0; !status && i < ask->options->n_galleries; i++) {
		if (where & 1u << i)
			status = enrol_update_one(ask, &wish, ask->options->galleries[i]);
	}
	if (!status && found->galleries != wish.bits)
		status = enrol_set_galleries(ask, &wish,
					     ask->options->galleries[__builtin_ctz(where)],
					     ask->values.encounter_id);
	return status ? status : enrol_answer(ask, ask->values.encounter_id);
}

int encounter_update_galleries(struct ask *ask)
{
	struct enrol_wish wish = {0};
	int status = enrol_read_galleries(ask, ask->body, &wish);

	if (status)
		return status;
	status = 404;
	for (unsigned i = 0; status == 404 && i < ask->options->n_galleries; i++)
		status = enrol_set_galleries(ask, &wish, ask->options->galleries[i],
					     ask->values.encounter_id);
	return status ? status : 204;
}
