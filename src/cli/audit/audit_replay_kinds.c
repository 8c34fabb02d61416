/* What becomes of a lost entry: whether the service gets it, and whether it is listed. */
#include "audit_replay.h"
#include "policy/replay.h"

enum replay_scope { OF_GALLERY, OF_SUBJECT, OF_ENCOUNTER, OF_ANY, OF_RECORD };

static const struct replay_kind {
	const char *operation;
	Biomatch__V1__LostAction action;
	enum replay_scope scope;
	const char *status; /* the encounter's new status; NULL if it does not matter */
} replay_kinds[] = {
	{"DeleteSubject", ACTION(ERASE), OF_SUBJECT, NULL},
	{"DeleteEncounter", ACTION(ERASE), OF_ENCOUNTER, NULL},
	{"DeleteGallery", ACTION(ERASE), OF_GALLERY, NULL},
	{"CreateGallery", ACTION(UNSPECIFIED), OF_GALLERY, NULL},
	{"retention", ACTION(ERASE), OF_ENCOUNTER, NULL},
	{AUDIT_ERASURE, ACTION(ERASE), OF_ANY, NULL},
	{"MergeSubjects", ACTION(MOVE), OF_SUBJECT, NULL},
	{"MoveEncounter", ACTION(MOVE), OF_ENCOUNTER, NULL},
	{"UpdateEncounterGalleries", ACTION(PLACE), OF_ENCOUNTER, NULL},
	{"PlaceLegalHold", ACTION(HOLD), OF_SUBJECT, NULL},
	{"ReleaseLegalHold", ACTION(RELEASE), OF_SUBJECT, NULL},
	{"hold", ACTION(HOLD), OF_SUBJECT, NULL},
	{"release", ACTION(RELEASE), OF_SUBJECT, NULL},
	{"UpdateEncounterStatus", ACTION(DEACTIVATE), OF_ENCOUNTER, "INACTIVE"},
	{"UpdateEncounterStatus", ACTION(ACTIVATE), OF_ENCOUNTER, "ACTIVE"},
	{"UpdateEncounter", ACTION(DEACTIVATE), OF_ENCOUNTER, "INACTIVE"},
	{"UpdateEncounter", ACTION(ACTIVATE), OF_ENCOUNTER, "ACTIVE"},
	{AUDIT_DEACTIVATION, ACTION(DEACTIVATE), OF_ENCOUNTER, NULL},
	{AUDIT_PROTECTION, ACTION(PROTECT), OF_RECORD, NULL},
};

static const struct replay_kind *replay_kind_of(const Biomatch__V1__AuditEntry *entry)
{
	const char *status = entry->replay ? entry->replay->encounter_status : entry->outcome;

	for (size_t i = 0; i < sizeof(replay_kinds) / sizeof(*replay_kinds); i++) {
		const struct replay_kind *kind = &replay_kinds[i];

		if (!strcmp(audit_method(entry->operation), kind->operation) &&
		    (kind->status ? !strcmp(status, kind->status)
				  : !strcmp(entry->outcome, "DONE")))
			return kind;
	}
	return NULL;
}

/* An entry that has lost a field must not erase more than it did. */
static bool replay_is_complete(const struct replay_kind *kind,
			       const Biomatch__V1__AuditEntry *entry)
{
	const enum replay_scope scope = !entry->subject.len    ? OF_GALLERY
					: entry->encounter.len ? OF_ENCOUNTER
							       : OF_SUBJECT;
	const bool moves = kind->action == ACTION(MOVE) || kind->action == ACTION(PLACE);

	for (size_t i = 0; i < entry->n_named_subjects; i++) {
		if (entry->named_subjects[i].len != KEYS_PSEUDONYM_LEN)
			return false;
	}
	if ((kind->action == ACTION(HOLD) || kind->action == ACTION(RELEASE)) &&
	    (!entry->n_inputs || entry->inputs[0].len != AUDIT_HASH_LEN))
		return false;
	if (kind->scope == OF_RECORD)
		return entry->replay && entry->replay->record.len == KEYS_PSEUDONYM_LEN &&
		       entry->n_galleries <= 1 &&
		       entry->subject.len == entry->n_galleries * KEYS_PSEUDONYM_LEN &&
		       entry->n_named_subjects <= entry->n_galleries;
	return entry->n_galleries && entry->n_named_subjects == (moves ? entry->n_galleries : 0) &&
	       (scope == OF_GALLERY || entry->subject.len == KEYS_PSEUDONYM_LEN) &&
	       (kind->scope == OF_ANY ? !entry->erased || scope == OF_ENCOUNTER
				      : scope == kind->scope);
}

/* Returns the advice for a lost write that the replay cannot repeat, or NULL if none is needed. */
static const char *replay_advice(const Biomatch__V1__AuditEntry *entry,
				 const struct replay_kind *kind)
{
	const struct policy_replay *row = policy_replay_of(entry->operation);
	const bool is_made = policy_replay_is_made(entry->outcome);

	if (!row)
		return is_made ? "this program does not know the operation; use a newer one" : NULL;
	if (row->how == POLICY_REPLAY_NOTHING)
		return NULL;
	if (!is_made || row->how == POLICY_REPLAY_CASE)
		return *entry->case_id && row->under != POLICY_CASES
			       ? "their cases are lost, or lack a capture; tell the officers"
			       : NULL;
	if (row->advice)
		return row->advice;
	/* An activation is never repeated, because the face would have to pass admission again. */
	if (row->how == POLICY_REPLAY_PROTECTIONS ? entry->replay && entry->replay->has_protections
						  : kind && kind->action != ACTION(ACTIVATE))
		return NULL;
	return "make these changes again";
}

struct replay_plan replay_plan_for(const Biomatch__V1__AuditEntry *entry)
{
	const struct replay_kind *kind =
		policy_replay_is_made(entry->outcome) ? replay_kind_of(entry) : NULL;

	return (struct replay_plan){.name = kind ? kind->operation : NULL,
				    .action = kind ? kind->action : ACTION(UNSPECIFIED),
				    .is_complete = kind && replay_is_complete(kind, entry),
				    .advice = replay_advice(entry, kind)};
}
