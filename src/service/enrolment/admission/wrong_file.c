#include "wrong_file.h"

#include "base/clock.h"
#include "checks.h"
#include "service/core/audit_entry.h"
#include "service/core/ids.h"

/* The entry is the one that a registrar would leave, so a recovery repeats the deactivation. */
static int wrong_file_leave_entry(struct service_call *call, struct db_txn *txn,
				  const struct gallery_change *change)
{
	const struct call_request request = call->request;
	const struct outcome outcome = call->outcome;
	int error;

	call->outcome =
		(struct outcome){.verdict = change->encounter.inactive ? "INACTIVE" : "ACTIVE"};
	call->request.galleries[0] = change->gallery;
	call->request.n_galleries = 1;
	call->request.subject = change->subject;
	call->request.encounter = change->encounter.id;
	call->request.n_subjects = 0;
	error = audit_entry_make(call);
	if (!error) {
		call->entry->operation =
			(char *)(uintptr_t)WIRE_METHOD(EnrolmentService, UpdateEncounterStatus);
		error = audit_entry_append(call, txn);
	}
	call->request = request;
	call->outcome = outcome;
	return error;
}

/* Makes an active encounter inactive, and an inactive one active. An expired one stays as it is. */
static int wrong_file_turn(struct service_call *call, struct db_txn *txn,
			   const struct gallery_faces *faces, const struct gallery_encounter *one)
{
	struct gallery_change change = admission_deactivation(faces->gallery, faces->subject, *one);
	struct gallery_outcome made;

	if (one->expires_ms <= clock_earliest_ms())
		return 0;
	change.encounter.inactive = !one->inactive;
	return gallery_apply(call->service->options.store, txn, &change, &made)
		       ?: wrong_file_leave_entry(call, txn, &change);
}

/* FILE_WRONG is about pictures, so it spares those that came after the case. */
int wrong_file_set_aside(struct service_call *call, struct db_txn *txn,
			 const struct gallery_faces *faces, Biomatch__V1__Case *decided)
{
	Biomatch__V1__SetAside **all =
		call_alloc(call, (decided->n_set_aside + faces->n + 1) * sizeof(*all));
	int error = 0;

	if (!all)
		return BM_ENOMEM;
	for (size_t i = 0; i < decided->n_set_aside; i++)
		all[i] = decided->set_aside[i];
	decided->set_aside = all;
	for (size_t i = 0; !error && i < faces->n; i++) {
		struct gallery_encounter *one = &faces->encounters[i];
		Biomatch__V1__SetAside *entry;

		if (one->inactive ||
		    (!decided->is_pair && one->enrolled_ms > case_latest_ms(decided)))
			continue;
		entry = call_message(call, &biomatch__v1__set_aside__descriptor);
		if (!entry)
			return BM_ENOMEM;
		entry->gallery = (char *)(uintptr_t)faces->gallery;
		entry->encounter_id = one->id;
		all[decided->n_set_aside++] = entry;
		error = wrong_file_turn(call, txn, faces, one);
	}
	return error;
}

/*
 * The officers saw one gallery's picture. In another gallery, a record stays if the holder matches.
 */
int wrong_file_correct(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *decided)
{
	const char *seen = case_gallery_on_file(decided);
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (ids_next_sharing(call, txn, decided->gallery, decided->subject_id, &at, &place,
				&error)) {
		struct gallery_faces faces;
		bool stays = false;

		if (strcmp(place.gallery, seen) != 0)
			error = further_matches(call, txn, call->admission->targets, &place,
						&stays);
		if (!error && !stays)
			error = further_load(call, txn, place.gallery, place.subject, &faces)
					?: wrong_file_set_aside(call, txn, &faces, decided);
	}
	return error;
}

static bool wrong_file_is_undone(const Biomatch__V1__Case *reviewed, const char *gallery,
				 const struct gallery_encounter *one)
{
	if (!reviewed->is_pair && one->enrolled_ms >= case_ms(reviewed->decided_at))
		return !one->inactive && !case_allows(reviewed);
	for (size_t i = 0; one->inactive && i < reviewed->n_set_aside; i++) {
		if (!strcmp(reviewed->set_aside[i]->gallery, gallery) &&
		    !strcmp(reviewed->set_aside[i]->encounter_id, one->id))
			return true;
	}
	return false;
}

int wrong_file_undo(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *reviewed)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (ids_next_sharing(call, txn, reviewed->gallery, reviewed->subject_id, &at, &place,
				&error)) {
		struct gallery_faces faces;

		error = further_load(call, txn, place.gallery, place.subject, &faces);
		for (size_t i = 0; !error && i < faces.n; i++) {
			if (wrong_file_is_undone(reviewed, place.gallery, &faces.encounters[i]))
				error = wrong_file_turn(call, txn, &faces, &faces.encounters[i]);
		}
	}
	reviewed->n_set_aside = 0;
	return error;
}
