#include "event.h"

#include <stdio.h>

#include "service/cases/cases.h"
#include "service/core/times.h"

#define EVENT_KIND(name) BIOMATCH__V1__HISTORY_KIND__HISTORY_KIND_##name

static const struct {
	const char *method;
	Biomatch__V1__HistoryKind kind;
} event_kinds[] = {
	{"Verify", EVENT_KIND(DECISION)},
	{"Identify", EVENT_KIND(DECISION)},
	{"Walk", EVENT_KIND(DECISION)},
	{"Enrol", EVENT_KIND(ENROLMENT)},
	{"BulkEnrol", EVENT_KIND(ENROLMENT)},
	{"UpdateEncounter", EVENT_KIND(ENROLMENT)},
	{"DecideCase", EVENT_KIND(VERDICT)},
	{"ReviewCase", EVENT_KIND(VERDICT)},
	{"LiftReferral", EVENT_KIND(REFERRAL_LIFTED)},
	{"lifting", EVENT_KIND(REFERRAL_LIFTED)},
	{"closing", EVENT_KIND(CASE_CLOSED)},
	{"MergeSubjects", EVENT_KIND(MERGE)},
};

static bool event_has_outcome(const Biomatch__V1__AuditEntry *entry, const char *outcome)
{
	return !strcmp(entry->outcome, outcome);
}

static Biomatch__V1__HistoryKind event_kind(const Biomatch__V1__AuditEntry *entry)
{
	const bool has_failed = event_has_outcome(entry, "FAILED") ||
				event_has_outcome(entry, "DENIED") ||
				event_has_outcome(entry, "REFUSED");
	Biomatch__V1__HistoryKind kind = EVENT_KIND(UNSPECIFIED);

	for (size_t i = 0; i < sizeof(event_kinds) / sizeof(*event_kinds); i++) {
		if (!strcmp(audit_method(entry->operation), event_kinds[i].method))
			kind = event_kinds[i].kind;
	}
	/* An officer's failed call is not listed, since it did not affect the traveller. */
	if (kind != EVENT_KIND(DECISION) && kind != EVENT_KIND(ENROLMENT))
		return has_failed ? EVENT_KIND(UNSPECIFIED) : kind;
	if (has_failed)
		return EVENT_KIND(FAILURE);
	/* Neither a search that decides nothing nor an update without a picture is an event. */
	if (event_has_outcome(entry, "UNDECIDED") || event_has_outcome(entry, "NEAREST") ||
	    (event_has_outcome(entry, "DONE") && !entry->n_inputs && !*entry->case_id))
		return EVENT_KIND(UNSPECIFIED);
	return kind;
}

/* A search is about its best candidate, or else about the only person whom it names. */
static const struct trail_name *event_find_person(const struct trail *trail,
						  const Biomatch__V1__AuditEntry *entry,
						  Biomatch__V1__HistoryKind kind)
{
	const struct trail_name *name = NULL;

	if (entry->subject.len && kind != EVENT_KIND(MERGE))
		return trail_find(trail, entry->subject);
	if (entry->n_scores && kind == EVENT_KIND(DECISION))
		return trail_find(trail, entry->scores[0]->subject);
	if (entry->n_named_subjects != entry->n_galleries)
		return NULL;
	for (size_t i = 0; !name && i < entry->n_named_subjects; i++)
		name = trail_find(trail, entry->named_subjects[i]);
	return name;
}

static const char *event_explain(const char *reason)
{
	for (int code = -1; code >= BM_EINTERNAL; code--) {
		if (!strcmp(bm_error_reason(code), reason))
			return bm_error_text(code);
	}
	return "";
}

static Biomatch__V1__HintKind event_hint(const Biomatch__V1__AuditEntry *entry)
{
	const ProtobufCEnumValue *value;
	char name[64];

	snprintf(name, sizeof(name), "HINT_KIND_%s", entry->hint);
	value = protobuf_c_enum_descriptor_get_value_by_name(&biomatch__v1__hint_kind__descriptor,
							     name);
	return (Biomatch__V1__HintKind)(value ? value->value : 0);
}

static int event_copy_texts(struct service_call *call, const Biomatch__V1__AuditEntry *entry,
			    const struct trail_name *name, Biomatch__V1__HistoryEvent *event)
{
	/* The reasons of a verdict are findings about other people. */
	const char *reason =
		entry->n_reasons && event->kind != EVENT_KIND(VERDICT) ? entry->reasons[0] : "";
	const struct {
		char **to;
		const char *from;
	} texts[] = {
		{&event->method, audit_method(entry->operation)},
		{&event->outcome, entry->outcome},
		{&event->reason, reason},
		{&event->reason_text, event_explain(reason)},
		{&event->gallery, name->gallery},
		{&event->purpose, entry->purpose},
		{&event->endpoint, entry->endpoint},
		{&event->officer, entry->officer},
		{&event->case_id, entry->case_id},
	};

	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++) {
		*texts[i].to = arena_strndup(&call->arena, texts[i].from, strlen(texts[i].from));
		if (!*texts[i].to)
			return BM_ENOMEM;
	}
	return 0;
}

/* A second officer must not know what the first has found. */
static int event_hide_first_opinion(const struct service_call *call, struct db_txn *txn,
				    Biomatch__V1__HistoryEvent *event)
{
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	const int error = case_read(call->service, txn, &arena, event->case_id, &message);

	if (error ? error == BM_ECORRUPT : !message->decided_at && message->n_opinions == 1)
		*event->outcome = '\0';
	arena_deinit(&arena);
	return error == BM_ECASE || error == BM_ECORRUPT ? txn->error : error;
}

int event_make(struct service_call *call, struct db_txn *txn, const struct trail *trail,
	       const Biomatch__V1__AuditEntry *entry, Biomatch__V1__HistoryEvent **out)
{
	const Biomatch__V1__HistoryKind kind = event_kind(entry);
	const struct trail_name *name = kind ? event_find_person(trail, entry, kind) : NULL;
	Biomatch__V1__HistoryEvent *event;
	int error;

	*out = event = name ? call_message(call, &biomatch__v1__history_event__descriptor) : NULL;
	if (!event)
		return name ? BM_ENOMEM : 0;
	event->sequence = entry->sequence;
	event->time = time_to_wire(call, case_ms(entry->time));
	event->kind = kind;
	event->hint = event_hint(entry);
	event->under_former_id = name->is_former;
	/* The entry of a search lacks the threshold that its candidate had to reach. */
	if (call->purpose->raw_scores && !strcmp(audit_method(entry->operation), "Verify") &&
	    entry->n_scores) {
		event->score = entry->scores[0]->score;
		event->threshold = entry->threshold;
	}
	error = event->time ? event_copy_texts(call, entry, name, event) : BM_ENOMEM;
	return error || kind != EVENT_KIND(VERDICT) ? error
						    : event_hide_first_opinion(call, txn, event);
}
