/* The operations that compare faces: identifications and verifications. */
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "biomatch/v1/matching_service.pb-c.h"
#include "face.h"
#include "operations.h"
#include "rpc.h"

#define MAX_TYPES 16

static const struct endpoint_method search_one_to_many = {WIRE_RPC(MatchingService, Identify)};
static const struct endpoint_method search_stored = {WIRE_RPC(MatchingService, IdentifySubject)};
static const struct endpoint_method search_encounter = {
	WIRE_RPC(MatchingService, IdentifyEncounter)};
static const struct endpoint_method search_one_to_one = {WIRE_RPC(MatchingService, Verify)};
static const struct endpoint_method search_two = {WIRE_RPC(MatchingService, Compare)};

/* The galleries that the path's name means: all for ALL. */
static int search_galleries(struct ask *ask, char ***names, size_t *n)
{
	const struct osia_options *o = ask->options;

	*names = (char **)o->galleries;
	*n = o->n_galleries;
	if (!strcmp(ask->values.gallery_id, "ALL"))
		return 0;
	*n = 1;
	for (unsigned i = 0; i < o->n_galleries; i++, ++*names) {
		if (!strcmp(**names, ask->values.gallery_id))
			return 0;
	}
	return ask_refuse(ask, 404, bm_error_reason(BM_ENOGALLERY), bm_error_text(BM_ENOGALLERY));
}

/* Whether a value is the text, or a list with it. */
static bool search_has(const json_t *value, const char *text)
{
	for (size_t i = 0; i < json_array_size(value); i++) {
		const char *each = json_string_value(json_array_get(value, i));

		if (each && !strcmp(each, text))
			return true;
	}
	return json_is_string(value) && !strcmp(json_string_value(value), text);
}

/* A type of encounter, or a list of them. */
static int search_read_types(struct ask *ask, const json_t *value,
			     Biomatch__V1__IdentifyFilter *out)
{
	size_t n = json_is_array(value) ? json_array_size(value) : 1;

	if (n > MAX_TYPES)
		return ask_invalid(ask, "the filter names too many types of encounters");
	out->encounter_types = ask_alloc(ask, (n + 1) * sizeof(*out->encounter_types));
	if (!out->encounter_types)
		return ask_no_memory(ask);
	for (size_t i = 0; i < n; i++) {
		const json_t *each = json_is_array(value) ? json_array_get(value, i) : value;

		if (!json_is_string(each))
			return ask_invalid(ask, "encounterType of the filter is not a text");
		out->encounter_types[out->n_encounter_types++] = (char *)json_string_value(each);
	}
	return 0;
}

static int search_read_filter(struct ask *ask, json_t *filter, Biomatch__V1__IdentifyFilter *out)
{
	const char *key;
	json_t *value;
	int status = 0;

	if (!json_is_object(filter))
		return ask_invalid(ask, "the filter is not an object");
	json_object_foreach(filter, key, value)
	{
		if (!strcmp(key, "encounterType"))
			status = search_read_types(ask, value, out);
		else if (!strcmp(key, "biometricType") && !search_has(value, "FACE"))
			status = ask_invalid(ask, "only faces are searched here");
		else if (strcmp(key, "biometricType") != 0 && !ask->options->ignore_other)
			status = ask_invalid(ask, "the filter has other properties than "
						  "encounterType and biometricType");
		if (status)
			return status;
	}
	return 0;
}

static double search_score(const Biomatch__V1__RawScore *raw, Biomatch__V1__ScoreBand band)
{
	return raw ? (double)raw->score : (double)band;
}

/* A person may be found in several galleries: one candidate then has several scores. */
static json_t *search_known(json_t *list, const char *person_id)
{
	for (size_t i = 0; i < json_array_size(list); i++) {
		json_t *each = json_array_get(list, i);

		if (!strcmp(json_string_value(json_object_get(each, "personId")), person_id))
			return each;
	}
	return NULL;
}

static json_t *search_detail(const Biomatch__V1__Candidate *found)
{
	return json_pack("{s:f, s:s, s:[s], s:s}", "score", search_score(found->raw, found->band),
			 "encounterId", found->encounter_id, "galleries", found->gallery,
			 "biometricType", "FACE");
}

static int search_add_candidate(struct ask *ask, json_t *list, const Biomatch__V1__Candidate *found)
{
	json_t *known = search_known(list, found->subject_id), *detail = search_detail(found);

	if (known)
		return json_array_append_new(json_object_get(known, "scores"), detail)
			       ? ask_no_memory(ask)
			       : 0;
	known = json_pack("{s:s, s:i, s:f, s:[o]}", "personId", found->subject_id, "rank",
			  (int)json_array_size(list) + 1, "score",
			  search_score(found->raw, found->band), "scores", detail);
	return json_array_append_new(list, known) ? ask_no_memory(ask) : 0;
}

/* The candidates, as many as the caller wants; the service has bounded them by the purpose. */
static int search_answer(struct ask *ask, Biomatch__V1__Candidate **found, size_t n)
{
	json_t *list = json_array();
	uint64_t most = UINT32_MAX;
	int status = 0;

	ask->result = list;
	if (*ask->values.max_candidates && parse_uint(ask->values.max_candidates, 1, 10000, &most))
		return ask_invalid(ask, "maxNbCand is not a number from 1 to 10000");
	for (size_t i = 0; !status && i < n; i++) {
		if (json_array_size(list) < most || search_known(list, found[i]->subject_id))
			status = search_add_candidate(ask, list, found[i]);
	}
	return status ? status : 200;
}

int search_identify(struct ask *ask)
{
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	Biomatch__V1__IdentifyRequest request = BIOMATCH__V1__IDENTIFY_REQUEST__INIT;
	Biomatch__V1__IdentifyResponse *found;
	int status = search_galleries(ask, &request.galleries, &request.n_galleries);

	if (!status)
		status = search_read_filter(ask, json_object_get(ask->body, "filter"), &filter);
	if (!status)
		status = face_read_probe(ask, "biometricData", &request.probe);
	if (status)
		return status;
	request.filter = &filter;
	status = rpc_ask(ask, &search_one_to_many, "", &request.base, &found);
	if (status)
		return status;
	/* An empty list would say that nobody was found. */
	if (found->decision == BIOMATCH__V1__DECISION__DECISION_REFER)
		return ask_refuse(ask, 400, endpoint_reason(found->reason),
				  endpoint_objection(found->reason)
					  ?: "the picture cannot be searched with");
	return search_answer(ask, found->candidates, found->n_candidates);
}

/* Searches with the references of the first gallery that has the person. */
int search_identify_person(struct ask *ask)
{
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	Biomatch__V1__IdentifySubjectRequest request = BIOMATCH__V1__IDENTIFY_SUBJECT_REQUEST__INIT;
	Biomatch__V1__IdentifySubjectResponse *found;
	int status = search_galleries(ask, &request.galleries, &request.n_galleries);

	if (!status)
		status = search_read_filter(ask, ask->body, &filter);
	if (status)
		return status;
	request.filter = &filter;
	status = 404;
	for (unsigned i = 0; status == 404 && i < ask->options->n_galleries; i++) {
		request.gallery = ask->options->galleries[i];
		status = rpc_ask(ask, &search_stored, "", &request.base, &found);
	}
	return status ? status : search_answer(ask, found->candidates, found->n_candidates);
}

int search_identify_encounter(struct ask *ask)
{
	Biomatch__V1__IdentifyFilter filter = BIOMATCH__V1__IDENTIFY_FILTER__INIT;
	Biomatch__V1__IdentifyEncounterRequest request =
		BIOMATCH__V1__IDENTIFY_ENCOUNTER_REQUEST__INIT;
	Biomatch__V1__IdentifyEncounterResponse *found;
	int status = search_galleries(ask, &request.galleries, &request.n_galleries);

	if (!status)
		status = search_read_filter(ask, ask->body, &filter);
	if (status)
		return status;
	request.filter = &filter;
	status = 404;
	for (unsigned i = 0; status == 404 && i < ask->options->n_galleries; i++) {
		request.gallery = ask->options->galleries[i];
		status = rpc_ask(ask, &search_encounter, "", &request.base, &found);
	}
	return status ? status : search_answer(ask, found->candidates, found->n_candidates);
}

/* REFER is no match in OSIA; the reason says why an officer should look. */
static int search_decide(struct ask *ask, Biomatch__V1__Decision decision, int reason,
			 json_t *score)
{
	if (decision == BIOMATCH__V1__DECISION__DECISION_REFER)
		ask->referred = endpoint_reason(reason);
	return ask_answer(ask, json_pack("{s:b, s:o*}", "decision",
					 decision == BIOMATCH__V1__DECISION__DECISION_MATCH,
					 "scores", score));
}

int search_verify(struct ask *ask)
{
	Biomatch__V1__VerifyRequest request = BIOMATCH__V1__VERIFY_REQUEST__INIT;
	Biomatch__V1__VerifyResponse *found = NULL;
	char **galleries;
	json_t *score = NULL;
	size_t n;
	int status = search_galleries(ask, &galleries, &n);

	if (!status)
		status = face_read_probe(ask, "biometricData", &request.probe);
	for (size_t i = 0; !status && i < n; i++) {
		request.gallery = galleries[i];
		status = rpc_ask(ask, &search_one_to_one, "", &request.base, &found);
		if (status || found->reason != BIOMATCH__V1__REASON__REASON_NO_REFERENCE)
			break;
	}
	if (status)
		return status;
	if (!found || found->reason == BIOMATCH__V1__REASON__REASON_NO_REFERENCE)
		return ask_refuse(ask, 404, bm_error_reason(BM_ENOREFERENCE),
				  bm_error_text(BM_ENOREFERENCE));
	ask->case_id = found->case_id;
	if (found->band)
		score = json_pack("[{s:f, s:s, s:s}]", "score",
				  search_score(found->raw, found->band), "encounterId",
				  found->encounter_id, "biometricType", "FACE");
	return search_decide(ask, found->decision, found->reason, score);
}

int search_compare(struct ask *ask)
{
	Biomatch__V1__CompareRequest request = BIOMATCH__V1__COMPARE_REQUEST__INIT;
	Biomatch__V1__CompareResponse *found;
	json_t *score = NULL;
	int status = face_read_probe(ask, "biometricData1", &request.probe);

	if (!status)
		status = face_read_probe(ask, "biometricData2", &request.reference);
	if (!status)
		status = rpc_ask(ask, &search_two, "", &request.base, &found);
	if (status)
		return status;
	ask->case_id = found->case_id;
	if (found->band)
		score = json_pack("[{s:f, s:s}]", "score", search_score(found->raw, found->band),
				  "biometricType", "FACE");
	return search_decide(ask, found->decision, found->reason, score);
}
