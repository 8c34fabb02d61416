/*
 * ListHistory: the decisions, failed calls and verdicts about one person. They are read from the
 * audit log through its index, so this feature stores nothing.
 *
 * Page: docs/data.md
 * Tests: e2e/events_test
 */
#include "base/clock.h"
#include "event.h"
#include "service/core/feature.h"
#include "service/core/times.h"
#include "service/enrolment/register/subject.h"

#define EVENTS_PAGE_DEFAULT 50
#define EVENTS_PAGE_MAX     200
#define EVENTS_GAPS         32
/* A page ends early if the disk is slow, or the log has no index yet. */
#define EVENTS_NS CLOCK_NS_PER_SEC

struct events {
	struct trail begun, trail;
	Biomatch__V1__ListHistoryResponse out;
	Biomatch__V1__HistoryGap gaps[EVENTS_GAPS];
	size_t max;
	struct evidence *evidence;
	struct arena arena; /* of one entry */
	bool has_new_names; /* the search has to continue with another filter */
};

static int events_prepare(struct service_call *call)
{
	const Biomatch__V1__ListHistoryRequest *request = CALL_REQUEST(call, ListHistory);
	struct events *events = call->state;
	const int error =
		subject_check(call, request->purpose, request->gallery, request->subject_id);

	events->max = request->page_size ? request->page_size : EVENTS_PAGE_DEFAULT;
	if (!error && events->max > EVENTS_PAGE_MAX)
		return call_failf(call, BM_EINVAL, "page_size", "at most %d events a page",
				  EVENTS_PAGE_MAX);
	return error;
}

static int events_add(struct service_call *call, const Biomatch__V1__AuditEntry *entry)
{
	struct events *events = call->state;
	Biomatch__V1__HistoryEvent *event;
	int error;

	events->has_new_names = trail_pass(&events->trail, entry);
	error = event_make(call, events->evidence->txn, &events->trail, entry, &event);
	if (error)
		return error;
	if (event) {
		event->node = (char *)(uintptr_t)events->evidence->logs.current->node;
		events->out.events[events->out.n_events++] = event;
	}
	return events->has_new_names ? AUDIT_NEW_FILTER : 0;
}

static int events_take(void *ctx, struct bytes packed)
{
	struct service_call *call = ctx;
	struct events *events = call->state;
	const Biomatch__V1__AuditEntry *entry;
	ProtobufCMessage *message;
	bool is_withdrawn = false;
	int error;

	if (events->out.n_events == events->max)
		return AUDIT_PAGE_FULL;
	arena_reset(&events->arena);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &events->arena, packed,
			    &message);
	if (error) {
		events->trail.gaps |= TRAIL_GAP(DAMAGED);
		return error == BM_ENOMEM ? error : 0;
	}
	entry = (const void *)message;
	/* A MATCH is never withdrawn, so most entries need no further search. */
	if (strcmp(entry->outcome, "MATCH") != 0)
		error = evidence_is_withdrawn(events->evidence, entry->sequence, packed,
					      &is_withdrawn);
	return error || is_withdrawn ? error : events_add(call, entry);
}

/* Searches until the page is full or the names change. */
static int events_search(struct service_call *call, int64_t until_ns)
{
	struct events *events = call->state;
	struct trail *trail = &events->trail;
	struct audit_filter filter = {
		.from_ms = INT64_MIN, .before_ms = INT64_MAX, .n_pseudonyms = trail->n_names};
	struct audit_search search = {.filter = &filter,
				      .take = events_take,
				      .ctx = call,
				      .newest_first = true,
				      .max_looks = UINT64_MAX,
				      .until_ns = until_ns};
	int error;

	for (size_t i = 0; i < trail->n_names; i++)
		memcpy(filter.pseudonyms[i], trail->names[i].pseudonym, KEYS_PSEUDONYM_LEN);
	events->has_new_names = false;
	error = audit_logs_search(&events->evidence->logs, &search);
	if (search.has_met_damage)
		trail->gaps |= TRAIL_GAP(DAMAGED);
	return error;
}

static bool events_have_more(const struct events *events)
{
	return events->trail.n_names && audit_logs_have_more(&events->evidence->logs);
}

static int events_report_gaps(struct service_call *call, struct events *events)
{
	const struct evidence *evidence = events->evidence;
	const struct coverage *coverage = &evidence->coverage;
	Biomatch__V1__ListHistoryResponse *out = &events->out;
	uint32_t *gaps = &events->trail.gaps;

	*gaps |= evidence->pruned ? TRAIL_GAP(ARCHIVED) : 0;
	*gaps |= coverage->has_lost ? TRAIL_GAP(RESTORED) : 0;
	*gaps |= coverage->n_missing || coverage->has_unknown ? TRAIL_GAP(OTHER_NODES) : 0;
	out->gaps = events->gaps;
	for (unsigned gap = 0; gap < EVENTS_GAPS; gap++) {
		if (*gaps >> gap & 1)
			out->gaps[out->n_gaps++] = (Biomatch__V1__HistoryGap)gap;
	}
	if (evidence->begins_ms && !(out->log_begins_at = time_to_wire(call, evidence->begins_ms)))
		return BM_ENOMEM;
	return coverage_to_wire(call, coverage, &out->coverage);
}

static int events_fill_page(struct service_call *call, struct events *events)
{
	const int64_t until_ns = clock_monotonic_ns() + EVENTS_NS;
	const char *token = call_text(call, "page_token");
	struct evidence *evidence = events->evidence;
	struct trail *trail = &events->trail;
	int error = trail_begin(call, evidence->txn, &events->begun)
			    ?: evidence_survey(evidence, INT64_MIN);

	*trail = events->begun;
	if (!error && *token)
		error = trail_read_token(evidence, &events->begun, token, trail);
	if (error)
		return error;
	do {
		error = events_search(call, until_ns);
	} while (!error && events->has_new_names && events_have_more(events));
	if (!error)
		error = events_report_gaps(call, events);
	if (!error && events_have_more(events))
		error = trail_write_token(evidence, &events->begun, trail,
					  &events->out.next_page_token);
	return error;
}

static int events_read(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__ListHistoryRequest *request = CALL_REQUEST(call, ListHistory);
	struct events *events = call->state;
	Biomatch__V1__ListHistoryResponse *out = &events->out;
	int error;

	biomatch__v1__list_history_response__init(out);
	out->events = call_alloc(call, events->max * sizeof(*out->events));
	if (!out->events)
		return BM_ENOMEM;
	arena_init(&events->arena, 16 * AUDIT_ENTRY_MAX);
	error = evidence_open(call, request->await_nodes ? EVIDENCE_ALL : EVIDENCE_RECENT,
			      &events->evidence)
			?: events_fill_page(call, events);
	arena_deinit(&events->arena);
	evidence_close(events->evidence);
	outcome->response = &out->base;
	outcome->listed = out->n_events;
	return error;
}

static const struct rpc list_history_rpc = {
	RPC_OF(OfficerService, ListHistory),
	.operation = POLICY_HISTORY,
	.officer = OFFICER_NEEDED,
	.audit = true,
	.state_size = sizeof(struct events),
	.prepare = events_prepare,
	.read = events_read,
};

static const struct rpc *const rpcs[] = {&list_history_rpc, NULL};

const struct feature events_feature = {.rpcs = rpcs};
