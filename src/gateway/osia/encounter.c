/* The operations on stored encounters that send no biometric data. */
#include <string.h>

#include "face.h"
#include "operations.h"
#include "person.h"
#include "rpc.h"

static const struct endpoint_method encounter_erase = {WIRE_RPC(EnrolmentService, DeleteEncounter)};
static const struct endpoint_method encounter_erase_all = {
	WIRE_RPC(EnrolmentService, DeleteSubject)};
static const struct endpoint_method encounter_set_status = {
	WIRE_RPC(EnrolmentService, UpdateEncounterStatus)};
static const struct endpoint_method encounter_move_one = {
	WIRE_RPC(EnrolmentService, MoveEncounter)};
static const struct endpoint_method encounter_merge_all = {
	WIRE_RPC(EnrolmentService, MergeSubjects)};
static const struct endpoint_method encounter_get_image = {WIRE_RPC(EnrolmentService, GetImage)};
static const struct endpoint_method encounter_get_template = {
	WIRE_RPC(EnrolmentService, ReadTemplate)};

static int encounter_unknown(struct ask *ask)
{
	return ask_refuse(ask, 404, bm_error_reason(BM_ENOENCOUNTER),
			  bm_error_text(BM_ENOENCOUNTER));
}

/* The stored picture, where the gateway may return it and there is one; else *out stays NULL. */
static int encounter_image(struct ask *ask, const struct person_encounter *encounter, json_t **out)
{
	Biomatch__V1__GetImageRequest request = BIOMATCH__V1__GET_IMAGE_REQUEST__INIT;
	const char *gallery = ask->options->galleries[__builtin_ctz(encounter->galleries)];
	Biomatch__V1__GetImageResponse *found;
	int status;

	if (!ask->options->data.images || !encounter->facts->has_image)
		return 0;
	request.encounter_id = encounter->facts->encounter_id;
	status = rpc_ask(ask, &encounter_get_image, gallery, &request.base, &found);
	if (status)
		return status;
	*out = face_encode(&found->data);
	return *out ? 0 : ask_no_memory(ask);
}

static json_t *encounter_galleries(const struct ask *ask, unsigned galleries)
{
	json_t *names = json_array();

	for (unsigned i = 0; i < ask->options->n_galleries; i++) {
		if (galleries & 1u << i)
			(void)json_array_append_new(names, json_string(ask->options->galleries[i]));
	}
	return names;
}

static int encounter_describe(struct ask *ask, const struct person_encounter *encounter,
			      json_t **out)
{
	const Biomatch__V1__Encounter *facts = encounter->facts;
	bool is_inactive =
		facts->status == BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
	json_t *image = NULL;
	int status = encounter_image(ask, encounter, &image);

	if (status)
		return status;
	*out = json_pack("{s:s, s:s, s:s, s:o*, s:o, s:[{s:s, s:s, s:o*, s:o*}]}", "encounterId",
			 facts->encounter_id, "status", is_inactive ? "INACTIVE" : "ACTIVE",
			 "encounterType", facts->encounter_type, "createdDate",
			 face_time(facts->enrolled_at), "galleries",
			 encounter_galleries(ask, encounter->galleries), "biometricData",
			 "biometricType", "FACE", "encounterId", facts->encounter_id, "captureDate",
			 face_time(facts->captured_at), "image", image);
	return *out ? 0 : ask_no_memory(ask);
}

int encounter_read(struct ask *ask)
{
	const struct person_encounter *found;
	struct person person;
	int status = person_read(ask, ask->values.person_id, &person);

	if (status)
		return status;
	found = person_find(&person, ask->values.encounter_id);
	if (!found)
		return encounter_unknown(ask);
	status = encounter_describe(ask, found, &ask->result);
	return status ? status : 200;
}

int encounter_read_all(struct ask *ask)
{
	struct person person;
	int status = person_read(ask, ask->values.person_id, &person);

	if (!status && !person.n)
		return ask_refuse(ask, 404, bm_error_reason(BM_ENOREFERENCE),
				  bm_error_text(BM_ENOREFERENCE));
	ask->result = json_array();
	for (size_t i = 0; !status && i < person.n; i++) {
		json_t *each = NULL;

		status = encounter_describe(ask, &person.encounters[i], &each);
		if (!status && json_array_append_new(ask->result, each))
			status = ask_no_memory(ask);
	}
	return status ? status : 200;
}

int encounter_delete(struct ask *ask)
{
	return rpc_each(ask, &encounter_erase, 0);
}

int encounter_delete_all(struct ask *ask)
{
	return rpc_each(ask, &encounter_erase_all, 0);
}

int encounter_update_status(struct ask *ask)
{
	bool is_active = !strcmp(ask->values.status, "ACTIVE"), done = false;

	if (!is_active && strcmp(ask->values.status, "INACTIVE") != 0)
		return ask_invalid(ask, "status is neither ACTIVE nor INACTIVE");
	for (unsigned i = 0; i < ask->options->n_galleries; i++) {
		Biomatch__V1__UpdateEncounterStatusRequest request =
			BIOMATCH__V1__UPDATE_ENCOUNTER_STATUS_REQUEST__INIT;
		int status;

		request.status =
			is_active ? BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE
				  : BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
		status = rpc_write(ask, &encounter_set_status, ask->options->galleries[i],
				   &request.base, NULL);
		if (status && status != 404)
			return status;
		done |= !status;
	}
	return done ? 204 : 404;
}

/*
 * Each gallery merges or moves by itself: a conflict in one must be found before any is changed. Of
 * those that an interrupted request has changed already, none has the encounters on both sides.
 * Galleries that have the target come first, because they can refuse the face.
 */
static int encounter_transfer(struct ask *ask, const struct endpoint_method *method)
{
	const char *only = ask->values.encounter_id;
	struct person source, target;
	unsigned first = 0;
	int status;

	if (ask->options->n_galleries == 1)
		return rpc_each(ask, method, 0);
	status = person_read(ask, ask->values.person_id, &source);
	if (!status)
		status = person_read(ask, ask->values.target_id, &target);
	for (size_t i = 0; !status && i < source.n; i++) {
		const char *id = source.encounters[i].facts->encounter_id;
		const struct person_encounter *other = person_find(&target, id);

		if (other && (!*only || !strcmp(only, id)) &&
		    other->galleries & source.encounters[i].galleries)
			status = ask_refuse(ask, 409, bm_error_reason(BM_EEXISTS),
					    "both persons have an encounter of this id");
	}
	for (size_t i = 0; !status && i < target.n; i++)
		first |= target.encounters[i].galleries;
	return status ? status : rpc_each(ask, method, first);
}

int encounter_merge(struct ask *ask)
{
	return encounter_transfer(ask, &encounter_merge_all);
}

int encounter_move(struct ask *ask)
{
	return encounter_transfer(ask, &encounter_move_one);
}

int encounter_template(struct ask *ask)
{
	int status = 404;

	if (*ask->values.biometric_type && strcmp(ask->values.biometric_type, "FACE") != 0)
		return encounter_unknown(ask);
	for (unsigned i = 0; status == 404 && i < ask->options->n_galleries; i++) {
		Biomatch__V1__ReadTemplateRequest request =
			BIOMATCH__V1__READ_TEMPLATE_REQUEST__INIT;
		Biomatch__V1__ReadTemplateResponse *found;

		status = rpc_ask(ask, &encounter_get_template, ask->options->galleries[i],
				 &request.base, &found);
		if (!status)
			return ask_answer(ask, json_pack("[{s:s, s:o, s:s, s:s}]", "biometricType",
							 "FACE", "template",
							 face_encode(&found->template_->data),
							 "algorithm", found->template_->model,
							 "vendor", "biomatchd"));
	}
	return status;
}
