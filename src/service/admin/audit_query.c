/* Entries of the audit log by time, operation, outcome, endpoint and subject. */
#include <string.h>

#include "base/names.h"
#include "base/text/spelling.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/core/audit_entry.h"
#include "service/core/call.h"
#include "service/core/feature.h"
#include "service/core/names.h"
#include "service/core/times.h"
#include "store/audit/audit.h"
#include "store/db/db.h"

#define QUERY_PAGE_DEFAULT 100
#define QUERY_PAGE_MAX     1000
#define QUERY_MAX_NAMES    512
#define QUERY_NAME_MAX     96
/* A page ends behind the entry that reaches this, far below what clients take at once. */
#define QUERY_BYTES ((size_t)1 << 20)
/* Entries that one call looks at: some tenths of a second. */
#define QUERY_LOOKS 50000
/* Entries are in the order of their times but for clocks that were set back: by a day at most. */
#define QUERY_CLOCK_MS (INT64_C(24) * 3600 * 1000)

struct query {
	int64_t from_ms, before_ms;
	uint8_t subject[KEYS_PSEUDONYM_LEN];
	/* Entries from before the gallery's rule for ids name the subject as it was written. */
	uint8_t as_written[KEYS_PSEUDONYM_LEN];
	struct arena scratch; /* of the entry that is looked at */
};

static int query_check_subject(struct service_call *call,
			       const Biomatch__V1__QueryAuditRequest *request, struct query *query)
{
	int error =
		call_check_text(call, "subject_id", request->subject_id, 0, GALLERY_SUBJECT_MAX);

	if (!error)
		error = call_check_text(call, "gallery", request->gallery,
					*request->subject_id ? 1 : 0, GALLERY_NAME_MAX);
	if (error || !*request->subject_id)
		return error;
	/* Whom an auditor asked about is in the log, too, also where policy denies it. */
	call->request.subject = request->subject_id;
	call->request.galleries[call->request.n_galleries++] = request->gallery;
	error = audit_entry_pseudonym(call->service->options.keys, request->gallery,
				      request->subject_id, NULL, query->subject);
	return error ? error
		     : audit_entry_pseudonym(call->service->options.keys, request->gallery,
					     call->request.written_subject, NULL,
					     query->as_written);
}

/* Of entries that no call has left. */
static const char *const query_events[] = {"checkpoint", "closing",   "denials",  "load",
					   "policy",     "retention", "withdrawn"};
static const char *const query_outcomes[] = {"MATCH",     "NO_MATCH",    "REFER",     "CREATED",
					     "DUPLICATE", "SAME",        "DIFFERENT", "UNDECIDED",
					     "ENROL",     "TURNED_AWAY", "ACTIVE",    "INACTIVE",
					     "DENIED",    "REFUSED",     "DONE",      NULL};

/* Each method by its name and with its service's, and the events; ending with NULL. */
static void query_list_operations(const struct service *service, const char *out[QUERY_MAX_NAMES])
{
	size_t n = sizeof(query_events) / sizeof(query_events[0]);

	memcpy(out, query_events, sizeof(query_events));
	for (const struct feature *const *feature = service->features; *feature; feature++) {
		for (const struct rpc *const *rpc = (*feature)->rpcs; *rpc; rpc++) {
			assert(n + 2 < QUERY_MAX_NAMES);
			out[n++] = strrchr((*rpc)->path, '/') + 1;
			out[n++] = (*rpc)->path + 1;
		}
	}
	out[n] = NULL;
}

/* Replaces each word by its spelling in the log. */
static int query_resolve(struct service_call *call, const char *field, char **words, size_t n,
			 const char *const *known)
{
	for (size_t i = 0; i < n; i++) {
		const char *const *name = known;
		int error = call_check_text(call, field, words[i], 0, QUERY_NAME_MAX);

		if (error)
			return error;
		while (*name && !spelling_alike(words[i], *name))
			name++;
		if (!*name)
			return names_refuse(call, field, "no entry can have", words[i], known);
		words[i] = (char *)(uintptr_t)*name;
	}
	return 0;
}

/* What no entry can have is a mistake, and must not look like an empty log. */
static int query_check_names(struct service_call *call,
			     const Biomatch__V1__QueryAuditRequest *request)
{
	const char *operations[QUERY_MAX_NAMES];
	int error = names_check_spelling(call, "endpoint", request->endpoint);

	if (*request->gallery && !name_is_of_gallery(request->gallery))
		return call_fail(call, BM_EINVAL, "gallery", NAME_OF_GALLERY_RULE);
	if (*request->endpoint && !strchr(request->endpoint, ':'))
		return call_fail(
			call, BM_EINVAL, "endpoint",
			"an endpoint is a URI, as in biomatch://DEPLOYMENT/SITE/CLASS/NUMBER");
	query_list_operations(call->service, operations);
	if (!error)
		error = query_resolve(call, "operations", request->operations,
				      request->n_operations, operations);
	return error ? error
		     : query_resolve(call, "outcomes", request->outcomes, request->n_outcomes,
				     query_outcomes);
}

/* A deleted gallery still has entries. So its absence is an error only where the log has none. */
static int query_check_gallery(struct service_call *call, const char *name)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = gallery_find(snapshot, name, &gallery);
	gallery_snapshot_close(snapshot);
	return error == BM_ENOGALLERY ? call_fail(call, error, "gallery", "and no entry matches")
				      : error;
}

static int query_prepare(struct service_call *call)
{
	const Biomatch__V1__QueryAuditRequest *request = (const void *)call->request.message;
	struct query *query = call->state;
	int error = query_check_subject(call, request, query);

	if (!error)
		error = call_allow(call, request->purpose, NULL);
	if (!error)
		error = query_check_names(call, request);
	if (!error && request->page_size > QUERY_PAGE_MAX)
		error = call_failf(call, BM_EINVAL, "page_size", "at most %d entries a page",
				   QUERY_PAGE_MAX);
	if (!error)
		error = time_from_wire(call, "from", request->from, INT64_MIN, &query->from_ms);
	if (!error)
		error = time_from_wire(call, "before", request->before, INT64_MAX,
				       &query->before_ms);
	if (!error && query->from_ms > query->before_ms)
		error = call_fail(call, BM_EINVAL, "before", "the period ends before it begins");
	return error;
}

static int query_unpack(struct query *query, struct bytes packed,
			const Biomatch__V1__AuditEntry **out)
{
	ProtobufCMessage *message;
	int error;

	arena_reset(&query->scratch);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &query->scratch, packed,
			    &message);
	*out = (const void *)message;
	return error ? BM_EAUDIT : 0;
}

static int query_time(const Biomatch__V1__AuditEntry *entry, int64_t *ms)
{
	return entry->time && !wire_time_ms(entry->time, ms) ? 0 : BM_EAUDIT;
}

/* The first entry from here on that was made at this time or later, as far as they are in order. */
static int query_find(struct query *query, struct db_txn *txn, uint64_t first, uint64_t last,
		      int64_t ms, uint64_t *out)
{
	const Biomatch__V1__AuditEntry *entry;
	struct bytes packed;
	int64_t made_ms = 0;
	int error = 0;

	while (!error && first <= last) {
		uint64_t middle = first + (last - first) / 2;

		if (!audit_get(txn, middle, &packed))
			return txn->error ? txn->error : BM_EAUDIT;
		error = query_unpack(query, packed, &entry);
		if (!error)
			error = query_time(entry, &made_ms);
		if (made_ms < ms)
			first = middle + 1;
		else
			last = middle - 1;
	}
	*out = first;
	return error;
}

static bool query_names(char *const *list, size_t n, const char *text)
{
	const char *method = strrchr(text, '/');

	for (size_t i = 0; i < n; i++) {
		if (!strcmp(list[i], text) || (method && !strcmp(list[i], method + 1)))
			return true;
	}
	return !n;
}

static int query_matches(const Biomatch__V1__QueryAuditRequest *request, struct query *query,
			 struct bytes packed, bool *matches)
{
	const Biomatch__V1__AuditEntry *entry;
	int64_t made_ms;
	int error;

	/* A pseudonym is 32 bytes that only the subject's entries have, wherever in them. */
	*matches = !*request->subject_id ||
		   memmem(packed.data, packed.len, query->subject, sizeof(query->subject)) ||
		   memmem(packed.data, packed.len, query->as_written, sizeof(query->as_written));
	if (!*matches)
		return 0;
	error = query_unpack(query, packed, &entry);
	if (!error)
		error = query_time(entry, &made_ms);
	if (error)
		return error;
	*matches = made_ms >= query->from_ms && made_ms < query->before_ms &&
		   query_names(request->operations, request->n_operations, entry->operation) &&
		   query_names(request->outcomes, request->n_outcomes, entry->outcome) &&
		   (!*request->endpoint || !strcasecmp(request->endpoint, entry->endpoint));
	return 0;
}

/* The numbers between which all that match are. */
static int query_bounds(const Biomatch__V1__QueryAuditRequest *request, struct query *query,
			struct db_txn *txn, uint64_t *first, uint64_t *last)
{
	struct audit_receipt head;
	uint64_t end;
	int error = audit_first(txn, first);

	if (!error)
		error = audit_head(txn, &head);
	if (error)
		return error;
	*last = head.sequence;
	if (!*first)
		return 0;
	if (query->before_ms < INT64_MAX - QUERY_CLOCK_MS) {
		error = query_find(query, txn, *first, *last, query->before_ms + QUERY_CLOCK_MS,
				   &end);
		if (!error)
			*last = end - 1;
	}
	if (!error && query->from_ms > INT64_MIN + QUERY_CLOCK_MS)
		error = query_find(query, txn, *first, *last, query->from_ms - QUERY_CLOCK_MS,
				   first);
	if (*first < request->first)
		*first = request->first;
	return error;
}

static int query_page(struct service_call *call, struct db_txn *txn,
		      Biomatch__V1__QueryAuditResponse *out)
{
	const Biomatch__V1__QueryAuditRequest *request = (const void *)call->request.message;
	size_t bytes = 0, max = request->page_size ? request->page_size : QUERY_PAGE_DEFAULT;
	struct query *query = call->state;
	uint64_t at = 0, last = 0, looks = 0;
	struct bytes entry;
	bool matches;
	int error = query_bounds(request, query, txn, &at, &last);

	out->entries = call_alloc(call, max * sizeof(*out->entries));
	if (!out->entries)
		return BM_ENOMEM;
	for (; !error && at && at <= last && out->n_entries < max && bytes < QUERY_BYTES &&
	       looks < QUERY_LOOKS;
	     at++, looks++) {
		if (looks % 1024 == 1023 && call_should_stop(call))
			return BM_ECANCELLED;
		if (!audit_get(txn, at, &entry))
			return txn->error ? txn->error : BM_EAUDIT;
		error = query_matches(request, query, entry, &matches);
		if (error || !matches)
			continue;
		out->entries[out->n_entries].data =
			(uint8_t *)arena_strndup(&call->arena, (const char *)entry.data, entry.len);
		if (!out->entries[out->n_entries].data)
			return BM_ENOMEM;
		out->entries[out->n_entries++].len = entry.len;
		bytes += entry.len;
	}
	out->next = at <= last ? at : 0;
	return error;
}

static int query_audit(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__QueryAuditRequest *request = (const void *)call->request.message;
	Biomatch__V1__QueryAuditResponse *out =
		call_message(call, &biomatch__v1__query_audit_response__descriptor);
	struct query *query = call->state;
	struct db_txn txn;
	int error;

	if (!out)
		return BM_ENOMEM;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	arena_init(&query->scratch, 16 * AUDIT_ENTRY_MAX);
	error = query_page(call, &txn, out);
	arena_deinit(&query->scratch);
	db_abort(&txn);
	if (!error && *request->gallery && !request->first && !out->next && !out->n_entries)
		error = query_check_gallery(call, request->gallery);
	outcome->response = &out->base;
	outcome->listed = out->n_entries;
	outcome->listed_from = request->first;
	return error;
}

const struct rpc query_audit_rpc = {
	.path = "/biomatch.v1.AdminService/QueryAudit",
	.operation = POLICY_AUDIT,
	.request = &biomatch__v1__query_audit_request__descriptor,
	.audit = true,
	.state_size = sizeof(struct query),
	.prepare = query_prepare,
	.read = query_audit,
};
