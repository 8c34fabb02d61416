#include "operations.h"

#include <string.h>

#define WRITE    "abis.encounter.write"
#define READ     "abis.encounter.read"
#define BODY     OPERATION_BODY
#define FILTER   (OPERATION_BODY | OPERATION_BODY_OPTIONAL)
#define UNKNOWN  OPERATION_UNKNOWN
#define CONFLICT OPERATION_CONFLICT

#define ENCOUNTERS "/v1/persons/{personId}/encounters"
#define ENCOUNTER  ENCOUNTERS "/{encounterId}"

const struct operation operation_table[OPERATIONS] = {
	{"createEncounterNoIds", "POST", "/v1/persons", WRITE, encounter_create, BODY},
	{"createEncounterNoId", "POST", ENCOUNTERS, WRITE, encounter_create, BODY},
	{"createEncounter", "POST", ENCOUNTER, WRITE, encounter_create, BODY | CONFLICT},
	{"readAllEncounters", "GET", ENCOUNTERS, READ, encounter_read_all, UNKNOWN},
	{"readEncounter", "GET", ENCOUNTER, READ, encounter_read, UNKNOWN},
	{"updateEncounter", "PUT", ENCOUNTER, WRITE, encounter_update, BODY | UNKNOWN},
	{"deleteEncounter", "DELETE", ENCOUNTER, WRITE, encounter_delete, UNKNOWN},
	{"deleteAll", "DELETE", "/v1/persons/{personId}", WRITE, encounter_delete_all, UNKNOWN},
	{"mergeEncounter", "POST", "/v1/persons/{personIdTarget}/merge/{personIdSource}", WRITE,
	 encounter_merge, UNKNOWN | CONFLICT},
	{"moveEncounter", "POST",
	 "/v1/persons/{personIdTarget}/move/{personIdSource}/encounters/{encounterId}", WRITE,
	 encounter_move, UNKNOWN | CONFLICT},
	{"updateEncounterStatus", "PUT", ENCOUNTER "/status", WRITE, encounter_update_status, 0},
	{"updateEncounterGalleries", "PUT", ENCOUNTER "/galleries", WRITE,
	 encounter_update_galleries, BODY},
	{"readTemplate", "GET", ENCOUNTER "/templates", READ, encounter_template, UNKNOWN},
	{"identify", "POST", "/v1/identify/{galleryId}", "abis.identify", search_identify,
	 BODY | UNKNOWN},
	{"identifyFromId", "POST", "/v1/identify/{galleryId}/{personId}", "abis.identify",
	 search_identify_person, FILTER | UNKNOWN},
	{"identifyFromEncounterId", "POST",
	 "/v1/identify/{galleryId}/{personId}/encounters/{encounterId}", "abis.identify",
	 search_identify_encounter, FILTER | UNKNOWN},
	{"verifyFromId", "POST", "/v1/verify/{galleryId}/{personId}", "abis.verify", search_verify,
	 BODY | UNKNOWN},
	{"verifyFromBio", "POST", "/v1/verify", "abis.verify", search_compare, BODY},
	{"readGalleries", "GET", "/v1/galleries", "abis.gallery.read", gallery_names, 0},
	{"readGalleryContent", "GET", "/v1/galleries/{galleryId}", "abis.gallery.read",
	 gallery_content, UNKNOWN},
	{"readTaskStatus", "GET", "/v1/tasks/{taskId}/status", "abis.task.read", task_status,
	 UNKNOWN},
	{"redeliverTaskResult", "POST", "/v1/tasks/{taskId}/redeliver", "abis.task.update",
	 task_redeliver, UNKNOWN},
};

/* Where the value of a path's {name} goes. */
static const char **operation_value(struct ask_values *values, const char *name, size_t len)
{
	const struct {
		const char *name;
		const char **value;
	} places[] = {
		{"{personId}", &values->person_id},       {"{personIdSource}", &values->person_id},
		{"{personIdTarget}", &values->target_id}, {"{encounterId}", &values->encounter_id},
		{"{galleryId}", &values->gallery_id},     {"{taskId}", &values->task_id},
	};

	for (size_t i = 0; i < sizeof(places) / sizeof(places[0]); i++) {
		if (strlen(places[i].name) == len && !memcmp(places[i].name, name, len))
			return places[i].value;
	}
	return NULL;
}

/* Compares segment by segment; a value is a segment that is not empty. */
static bool operation_matches(const char *pattern, const char *path)
{
	while (*pattern && *path) {
		size_t wanted = strcspn(pattern + 1, "/"), found = strcspn(path + 1, "/");

		if (!found || (pattern[1] != '{' &&
			       (wanted != found || memcmp(pattern, path, found + 1) != 0)))
			return false;
		pattern += 1 + wanted;
		path += 1 + found;
	}
	return !*pattern && !*path;
}

const struct operation *operation_find(const char *method, const char *path)
{
	for (size_t i = 0; i < OPERATIONS; i++) {
		const struct operation *each = &operation_table[i];

		if (!strcmp(each->method, method) && operation_matches(each->path, path))
			return each;
	}
	return NULL;
}

int operation_read_path(struct ask *ask)
{
	const char *pattern = ask->operation->path, *path = ask->path;
	int status = 0;

	while (!status && *pattern) {
		size_t wanted = strcspn(pattern + 1, "/"), found = strcspn(path + 1, "/");
		const char **value = operation_value(&ask->values, pattern + 1, wanted);

		if (value)
			status = ask_decode(ask, path + 1, found, value);
		pattern += 1 + wanted;
		path += 1 + found;
	}
	return status;
}
