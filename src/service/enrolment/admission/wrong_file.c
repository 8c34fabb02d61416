#include "wrong_file.h"

#include <sys/param.h>

#include "base/clock.h"
#include "checks.h"
#include "former.h"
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
			   const Biomatch__V1__Case *cause, const struct gallery_faces *faces,
			   const struct gallery_encounter *one)
{
	const Biomatch__V1__FormerPicture *former = former_find(cause, faces->gallery, one);
	struct gallery_change change = admission_deactivation(faces->gallery, faces->subject, *one);
	struct gallery_outcome made;

	if (one->expires_ms <= clock_earliest_ms())
		return 0;
	change.encounter.inactive = !one->inactive;
	/* A retired picture was to end with its case. An earlier end is somebody's order. */
	if (one->inactive && former && one->expires_ms >= case_id_ms(cause->case_id))
		change.encounter.expires_ms = MAX(one->expires_ms, former->expires_ms);
	return gallery_apply(call->service->options.store, txn, &change, &made)
		       ?: wrong_file_leave_entry(call, txn, &change);
}

typedef bool wrong_file_test(const Biomatch__V1__Case *decided, const char *gallery,
			     const struct gallery_encounter *one);

static int wrong_file_list(struct service_call *call, struct db_txn *txn,
			   const struct gallery_faces *faces, Biomatch__V1__Case *decided,
			   wrong_file_test *is_wrong)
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

		if (!is_wrong(decided, faces->gallery, one))
			continue;
		entry = call_message(call, &biomatch__v1__set_aside__descriptor);
		if (!entry)
			return BM_ENOMEM;
		entry->gallery = (char *)(uintptr_t)faces->gallery;
		entry->encounter_id = one->id;
		all[decided->n_set_aside++] = entry;
		error = wrong_file_turn(call, txn, decided, faces, one);
	}
	return error;
}

/* FILE_WRONG is about pictures, so it spares those that came after the case. */
static bool wrong_file_was_judged(const Biomatch__V1__Case *decided, const char *gallery,
				  const struct gallery_encounter *one)
{
	(void)gallery;
	return !one->inactive && (decided->is_pair || one->enrolled_ms <= case_latest_ms(decided));
}

int wrong_file_set_aside(struct service_call *call, struct db_txn *txn,
			 const struct gallery_faces *faces, Biomatch__V1__Case *decided)
{
	return wrong_file_list(call, txn, faces, decided, wrong_file_was_judged);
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

static bool wrong_file_is_listed(const Biomatch__V1__Case *reviewed, const char *gallery,
				 const struct gallery_encounter *one)
{
	for (size_t i = 0; i < reviewed->n_set_aside; i++) {
		if (!strcmp(reviewed->set_aside[i]->gallery, gallery) &&
		    !strcmp(reviewed->set_aside[i]->encounter_id, one->id))
			return true;
	}
	return false;
}

static bool wrong_file_is_former(const Biomatch__V1__Case *reviewed, const char *gallery,
				 const struct gallery_encounter *one)
{
	return former_find(reviewed, gallery, one);
}

/* `is_wrong` may be NULL. */
static int wrong_file_exchange(struct service_call *call, struct db_txn *txn,
			       Biomatch__V1__Case *reviewed, wrong_file_test *is_right,
			       wrong_file_test *is_wrong)
{
	struct gallery_target place;
	size_t at = 0;
	int error = 0;

	while (ids_next_sharing(call, txn, reviewed->gallery, reviewed->subject_id, &at, &place,
				&error)) {
		struct gallery_faces faces;

		error = further_load(call, txn, place.gallery, place.subject, &faces);
		for (size_t i = 0; !error && i < faces.n; i++) {
			const struct gallery_encounter *one = &faces.encounters[i];

			if (one->inactive && is_right(reviewed, place.gallery, one))
				error = wrong_file_turn(call, txn, reviewed, &faces, one);
		}
		if (!error && is_wrong)
			error = wrong_file_list(call, txn, &faces, reviewed, is_wrong);
	}
	return error;
}

int wrong_file_undo(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *reviewed)
{
	const int error = wrong_file_exchange(call, txn, reviewed, wrong_file_is_listed, NULL);

	reviewed->n_set_aside = 0;
	return error;
}

/* A picture that a move, a merge or a copy has brought keeps its time of enrolment. */
bool wrong_file_is_since(const Biomatch__V1__Case *decided, const char *gallery,
			 const struct gallery_encounter *one)
{
	const Biomatch__V1__CaseWrite *write = decided->write;

	if (one->inactive || former_find(decided, gallery, one))
		return false;
	if (one->enrolled_ms >= case_ms(decided->decided_at))
		return true;
	return !strcmp(gallery, decided->gallery) &&
	       (decided->n_former ||
		(write && write->applied_at && !strcmp(write->encounter_id, one->id)));
}

int wrong_file_withdraw(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *reviewed)
{
	return wrong_file_exchange(call, txn, reviewed, wrong_file_is_former, wrong_file_is_since);
}
