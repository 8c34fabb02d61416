#include "encounter_facts.h"

#include "base/text/spelling.h"
#include "service/core/names.h"
#include "service/core/times.h"

/*
 * How far the clock of a lane may be ahead. A capture from beyond it would stay the newest
 * reference of its subject for as long as its clock was wrong.
 */
#define CAPTURE_AHEAD_MS (5 * 60 * 1000)
/* 1900-01-01. An earlier capture is a year of two digits, or a time that was never set. */
#define CAPTURE_FIRST_MS INT64_C(-2208988800000)

static int encounter_facts_read_times(struct service_call *call,
				      const Biomatch__V1__Encounter *from, int64_t now,
				      struct gallery_encounter *to)
{
	int error = time_from_wire(call, "encounter.captured_at", from->captured_at,
				   to->captured_ms, &to->captured_ms);

	if (!error && from->captured_at && to->captured_ms > now + CAPTURE_AHEAD_MS)
		error = call_fail(call, BM_EINVAL, "encounter.captured_at",
				  "the capture is in the future; set the clock of the camera");
	if (!error && from->captured_at && to->captured_ms < CAPTURE_FIRST_MS)
		error = call_fail(call, BM_EINVAL, "encounter.captured_at",
				  "the capture is before 1900; write the year with four digits");
	if (!error)
		error = time_from_wire(call, "encounter.expires_at", from->expires_at,
				       to->expires_ms, &to->expires_ms);
	return error;
}

int encounter_facts_read(struct service_call *call, const Biomatch__V1__Encounter *from,
			 int64_t now, struct gallery_encounter *to)
{
	int error = call_check_text(call, "encounter.encounter_id", from->encounter_id, 0,
				    GALLERY_ENCOUNTER_MAX);

	if (!error)
		error = call_check_text(call, "encounter.encounter_type", from->encounter_type, 0,
					GALLERY_TYPE_MAX);
	if (!error)
		error = call_check_text(call, "encounter.site", from->site, 0, GALLERY_SITE_MAX);
	/* No filter would find "airport\r". Names in other scripts have their own punctuation. */
	if (!error && spelling_is_ascii(from->encounter_type))
		error = names_check_spelling(call, "encounter.encounter_type",
					     from->encounter_type);
	if (!error && spelling_is_ascii(from->site))
		error = names_check_spelling(call, "encounter.site", from->site);
	if (!error)
		error = encounter_facts_read_times(call, from, now, to);
	if (error)
		return error;
	strcpy(to->id, from->encounter_id);
	if (*from->encounter_type)
		strcpy(to->type, from->encounter_type);
	if (*from->site)
		strcpy(to->site, from->site);
	return encounter_facts_read_status(call, "encounter.status", from->status, &to->inactive);
}

int encounter_facts_read_status(struct service_call *call, const char *field,
				Biomatch__V1__EncounterStatus status, bool *inactive)
{
	switch (status) {
	case BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_UNSPECIFIED:
		return 0;
	case BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_ACTIVE:
	case BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE:
		*inactive = status == BIOMATCH__V1__ENCOUNTER_STATUS__ENCOUNTER_STATUS_INACTIVE;
		return 0;
	default:
		return call_fail(call, BM_EINVAL, field,
				 "the status is neither ACTIVE nor INACTIVE");
	}
}

int encounter_facts_limit(struct service_call *call, const struct policy_purpose *purpose,
			  int64_t now, struct gallery_encounter *to)
{
	int64_t from = to->captured_ms < to->enrolled_ms ? to->captured_ms : to->enrolled_ms;
	int64_t latest = from + (int64_t)purpose->retention_ms;

	if (purpose->retention_ms && to->expires_ms > latest)
		to->expires_ms = latest;
	if (to->expires_ms > now)
		return 0;
	return call_failf(call, BM_EINVAL, "encounter.expires_at",
			  "the encounter would already be expired%s",
			  purpose->retention_ms && latest <= now
				  ? ": its capture is older than the purpose's retention"
				  : "");
}

/* What is left is for decisions, erasure and upkeep. */
int encounter_facts_check_room(struct service_call *call)
{
	struct db_room room;

	db_room(call->service->options.db, &room);
	if (db_room_grows(&room))
		return 0;
	return call_failf(call, BM_EFULL, NULL,
			  "the store takes nothing new: %llu MiB of store.map_size are left and "
			  "%llu MiB are reserved, %llu MiB of its disk and %llu MiB; raise the one "
			  "or free the other",
			  (unsigned long long)(room.map.left >> 20),
			  (unsigned long long)(room.map.reserve >> 20),
			  (unsigned long long)(room.disk.left >> 20),
			  (unsigned long long)(room.disk.reserve >> 20));
}

int encounter_facts_add_owner(struct service_call *call, struct db_txn *txn,
			      struct requests_owner *owners, const char *subject,
			      const char *encounter)
{
	struct requests_owner *owner = &owners[call->job.n_owners];
	int error = gallery_owner(call->service->options.store, txn, call->request.galleries[0],
				  subject, owner->key);

	if (error)
		return error;
	strcpy(owner->tag, encounter);
	call->job.owners = owners;
	call->job.n_owners++;
	return 0;
}
