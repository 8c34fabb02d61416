/* Turns a RepeatErasuresRequest into events and people. */
#include "lost.h"
#include "service/core/times.h"

static int lost_add_person(struct lost *lost, char *gallery, const uint8_t *pseudonym,
			   struct lost_person **out)
{
	for (*out = lost->people; *out; *out = (*out)->next) {
		if (!memcmp((*out)->pseudonym, pseudonym, KEYS_PSEUDONYM_LEN) &&
		    !strcmp((*out)->gallery, gallery))
			return 0;
	}
	*out = call_alloc(lost->call, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	(*out)->next = lost->people;
	(*out)->gallery = gallery;
	memcpy((*out)->pseudonym, pseudonym, KEYS_PSEUDONYM_LEN);
	lost->people = *out;
	lost->n_people++;
	return 0;
}

static bool lost_fits_action(const Biomatch__V1__LostEntry *entry)
{
	const bool has_subject = entry->subject.len == KEYS_PSEUDONYM_LEN;

	switch (entry->action) {
	case LOST_ACTION(ERASE):
		return has_subject || (!entry->subject.len && !entry->encounter.len);
	case LOST_ACTION(MOVE):
		return has_subject && entry->n_named_subjects == 1;
	case LOST_ACTION(PLACE):
		return has_subject && entry->encounter.len &&
		       entry->n_named_subjects == entry->n_galleries;
	case LOST_ACTION(HOLD):
	case LOST_ACTION(RELEASE):
		return has_subject && entry->matter.len == AUDIT_HASH_LEN;
	case LOST_ACTION(DEACTIVATE):
	case LOST_ACTION(ACTIVATE):
		return has_subject && entry->encounter.len;
	case LOST_ACTION(PROTECT):
		return entry->record.len == KEYS_PSEUDONYM_LEN &&
		       (has_subject || !entry->subject.len) &&
		       entry->n_galleries == (has_subject ? 1 : 0);
	default:
		return false;
	}
}

static bool lost_is_complete(const Biomatch__V1__LostEntry *entry)
{
	for (size_t i = 0; i < entry->n_named_subjects; i++) {
		if (entry->named_subjects[i].len != KEYS_PSEUDONYM_LEN)
			return false;
	}
	return entry->receipt && entry->receipt->sequence &&
	       entry->receipt->hash.len == AUDIT_HASH_LEN && entry->earliest && entry->latest &&
	       (entry->n_galleries || entry->action == LOST_ACTION(PROTECT)) &&
	       entry->n_galleries <= CALL_MAX_GALLERIES &&
	       entry->n_named_subjects <= entry->n_galleries &&
	       entry->n_left_galleries <= entry->n_galleries &&
	       (!entry->encounter.len || entry->encounter.len == KEYS_PSEUDONYM_LEN) &&
	       lost_fits_action(entry);
}

Biomatch__V1__AuditEntry lost_entry_of(const struct service_call *call,
				       const struct lost_event *event)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;

	entry.endpoint = call->client.uri;
	entry.purpose = (char *)(uintptr_t)call->request.purpose;
	entry.inputs = &event->entry->receipt->hash;
	entry.n_inputs = 1;
	return entry;
}

Biomatch__V1__AuditEntry lost_protection_entry(const struct service_call *call,
					       const struct lost_event *event)
{
	Biomatch__V1__AuditEntry entry = lost_entry_of(call, event);

	entry.subject = event->entry->subject;
	entry.named_subjects = event->entry->named_subjects;
	entry.n_named_subjects = event->entry->n_named_subjects;
	entry.replay = &event->protection->replay;
	return entry;
}

static int lost_parse_change(struct service_call *call, const struct lost_event *event)
{
	struct lost_protection *protection = event->protection;
	const ProtobufCBinaryData content = protection->change->content;
	const struct protection_kind *kind = protections_kind(protection->change->name);
	ProtobufCMessage *referral = NULL;
	int error = 0;

	if (!kind || kind->n_people != event->entry->n_galleries + event->entry->n_named_subjects ||
	    protection->change->owners.len != kind->n_people * REQUESTS_OWNER_LEN)
		return 0;
	if (kind->n_people == 1 && content.len)
		error = wire_unpack(&biomatch__v1__standing_referral__descriptor, &call->arena,
				    (struct bytes){content.data, content.len}, &referral);
	protection->kind = kind;
	protection->referral = (Biomatch__V1__StandingReferral *)referral;
	return error;
}

/* A change that was sealed under another key is no error. It becomes a task. */
static int lost_parse_protection(struct service_call *call, struct lost_event *event)
{
	struct lost_protection *protection = call_alloc(call, sizeof(*protection));
	Biomatch__V1__AuditEntry entry;
	int error;

	if (!protection)
		return BM_ENOMEM;
	event->protection = protection;
	biomatch__v1__audit_replay__init(&protection->replay);
	protection->replay.record = event->entry->record;
	protection->replay.sealed = event->entry->sealed;
	entry = lost_protection_entry(call, event);
	error = protections_unseal(call->service, &entry, &call->arena, &protection->change);
	if (error)
		return error == BM_ETEMPLATE ? 0 : error;
	return lost_parse_change(call, event);
}

static int lost_parse_entry(struct lost *lost, const Biomatch__V1__LostEntry *entry,
			    struct lost_event *event)
{
	struct service_call *call = lost->call;
	int error;

	if (!lost_is_complete(entry))
		return call_fail(call, BM_EINVAL, "entries",
				 "an entry lacks a field that its action needs");
	event->entry = entry;
	error = time_from_wire(call, "entries.earliest", entry->earliest, 0, &event->earliest_ms);
	if (!error)
		error = time_from_wire(call, "entries.latest", entry->latest, 0, &event->latest_ms);
	for (size_t i = 0; !error && i < entry->n_galleries; i++) {
		error = call_check_text(call, "entries.galleries", entry->galleries[i], 1,
					GALLERY_NAME_MAX);
		if (!error)
			error = recovery_allow(call, entry->galleries[i]);
	}
	if (!error && entry->subject.len)
		error = lost_add_person(lost, entry->galleries[0], entry->subject.data,
					&event->person);
	for (size_t i = 0; !error && i < entry->n_named_subjects; i++)
		error = lost_add_person(lost, entry->galleries[i], entry->named_subjects[i].data,
					&event->named[i]);
	if (!error && entry->action == LOST_ACTION(PROTECT))
		error = lost_parse_protection(call, event);
	return error;
}

static int lost_parse_handle(struct lost *lost, ProtobufCBinaryData sealed)
{
	Biomatch__V1__RecoveryHandle *handle;
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct lost_person *person;
	int error = recovery_unseal(lost->call, "handles", sealed, &handle);

	if (!error)
		error = recovery_allow(lost->call, handle->gallery);
	if (!error)
		error = audit_pseudonym(lost->call->service->options.keys, handle->gallery,
					handle->subject_id, NULL, pseudonym);
	if (!error)
		error = lost_add_person(lost, handle->gallery, pseudonym, &person);
	if (!error)
		person->id = handle->subject_id;
	return error;
}

int lost_parse(struct service_call *call, struct lost *lost)
{
	const Biomatch__V1__RepeatErasuresRequest *request = CALL_REQUEST(call, RepeatErasures);
	int error = 0;

	if (request->end) {
		*lost = (struct lost){.call = call};
		return request->n_entries || request->n_handles
			       ? call_fail(call, BM_EINVAL, "end",
					   "send it in a request of its own")
			       : 0;
	}
	if ((unsigned)request->part > LOST_PART(HOLDS))
		return call_fail(call, BM_EINVAL, "part", "it is no value of ReplayPart");
	if (!request->n_entries || request->n_entries > LOST_MAX)
		return call_failf(call, BM_EINVAL, "entries", "1 to %d entries a call", LOST_MAX);
	if (request->n_handles > LOST_MAX)
		return call_failf(call, BM_EINVAL, "handles", "at most %d handles a call",
				  LOST_MAX);
	*lost = (struct lost){.call = call, .n_events = request->n_entries};
	lost->events = call_alloc(call, lost->n_events * sizeof(*lost->events));
	if (!lost->events)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < lost->n_events; i++)
		error = lost_parse_entry(lost, request->entries[i], &lost->events[i]);
	for (size_t i = 0; !error && i < request->n_handles; i++)
		error = lost_parse_handle(lost, request->handles[i]);
	return error;
}
