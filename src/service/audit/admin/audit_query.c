/* Entries of the audit log by time, operation, outcome, endpoint and subject. */
#include <string.h>

#include "base/clock.h"
#include "base/names.h"
#include "base/text/spelling.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "policy/replay.h"
#include "service/audit/evidence/evidence.h"
#include "service/core/audit_entry.h"
#include "service/core/call.h"
#include "service/core/feature.h"
#include "service/core/names.h"
#include "service/core/times.h"

#define QUERY_PAGE_DEFAULT 100
#define QUERY_PAGE_MAX     1000
#define QUERY_MAX_NAMES    512
#define QUERY_NAME_MAX     96
/* A page ends behind the entry that reaches this, far below what clients take at once. */
#define QUERY_BYTES ((size_t)1 << 20)
/* One call reads at most this many entries and index records, and ends early on a slow disk. */
#define QUERY_LOOKS 50000
#define QUERY_NS    (500 * CLOCK_NS_PER_MS)

struct query {
	struct evidence *evidence;
	struct audit_filter filter;
	Biomatch__V1__QueryAuditResponse *page;
	size_t max, bytes; /* the page's limit of entries, and its bytes so far */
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
	return audit_entry_filter_subject(call, request->gallery, request->subject_id,
					  &query->filter);
}

/* Each method by its name and with its service's, and the events; ending with NULL. */
static void query_list_operations(const struct service *service, const char *out[QUERY_MAX_NAMES])
{
	size_t n = 0;

	for (size_t i = 0; i < policy_n_replays; i++) {
		if (!strchr(policy_replays[i].operation, '/'))
			out[n++] = policy_replays[i].operation;
	}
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
				     policy_outcomes);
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
	const Biomatch__V1__QueryAuditRequest *request = CALL_REQUEST(call, QueryAudit);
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
		error = time_from_wire(call, "from", request->from, INT64_MIN,
				       &query->filter.from_ms);
	if (!error)
		error = time_from_wire(call, "before", request->before, INT64_MAX,
				       &query->filter.before_ms);
	if (!error && query->filter.from_ms > query->filter.before_ms)
		error = call_fail(call, BM_EINVAL, "before", "the period ends before it begins");
	return error;
}

static int query_take(void *ctx, struct bytes entry)
{
	struct service_call *call = ctx;
	struct query *query = call->state;
	Biomatch__V1__QueryAuditResponse *page = query->page;
	uint8_t *copy;

	if (page->n_entries == query->max || query->bytes >= QUERY_BYTES)
		return AUDIT_PAGE_FULL;
	copy = (uint8_t *)arena_strndup(&call->arena, (const char *)entry.data, entry.len);
	if (!copy)
		return BM_ENOMEM;
	page->entries[page->n_entries++] = (ProtobufCBinaryData){entry.len, copy};
	if (call->service->audit_copies)
		page->nodes[page->n_nodes++] =
			(char *)(uintptr_t)query->evidence->logs.current->node;
	query->bytes += entry.len;
	return 0;
}

static int query_check_first(struct service_call *call, uint64_t first)
{
	const struct query *query = call->state;
	bool skips = false;
	const int error = evidence_would_skip(query->evidence, &query->filter, first, &skips);

	if (error || !skips)
		return error;
	return call_fail(
		call, BM_EINVAL, "first",
		"this number is not from this node's log, so entries would be skipped; continue "
		"with `next`");
}

static int query_search(struct service_call *call)
{
	const Biomatch__V1__QueryAuditRequest *request = CALL_REQUEST(call, QueryAudit);
	struct query *query = call->state;
	struct audit_search search = {.filter = &query->filter,
				      .take = query_take,
				      .ctx = call,
				      .keys = call->service->options.keys,
				      .arena = &call->arena,
				      .max_looks = QUERY_LOOKS,
				      .until_ns = clock_monotonic_ns() + QUERY_NS};

	query->filter.operations = request->operations;
	query->filter.n_operations = request->n_operations;
	query->filter.outcomes = request->outcomes;
	query->filter.n_outcomes = request->n_outcomes;
	query->filter.endpoint = *request->endpoint ? request->endpoint : NULL;
	return query_check_first(call, request->first) ?: evidence_search_page(query->evidence, &search, &query->page->next) ?: evidence_note_ends(query->evidence);
}

static int query_page(struct service_call *call, Biomatch__V1__QueryAuditResponse *out)
{
	const Biomatch__V1__QueryAuditRequest *request = CALL_REQUEST(call, QueryAudit);
	struct query *query = call->state;
	struct audit_filter *filter = &query->filter;
	int error = evidence_survey(query->evidence, filter->from_ms);

	if (!error && filter->n_pseudonyms)
		error = evidence_add_aliases(query->evidence, filter);
	if (error)
		return error;
	out->entries_moved = query->evidence->pruned;
	if (out->entries_moved &&
	    !(out->entries_moved_before = time_to_wire(call, query->evidence->begins_ms)))
		return BM_ENOMEM;
	query->page = out;
	query->max = request->page_size ? request->page_size : QUERY_PAGE_DEFAULT;
	out->entries = call_alloc(call, query->max * sizeof(*out->entries));
	out->pseudonyms = call_alloc(call, (filter->n_pseudonyms + 1) * sizeof(*out->pseudonyms));
	out->nodes = call_alloc(call, query->max * sizeof(*out->nodes));
	if (!out->entries || !out->pseudonyms || !out->nodes)
		return BM_ENOMEM;
	for (; out->n_pseudonyms < filter->n_pseudonyms; out->n_pseudonyms++)
		out->pseudonyms[out->n_pseudonyms] = (ProtobufCBinaryData){
			KEYS_PSEUDONYM_LEN, filter->pseudonyms[out->n_pseudonyms]};
	return query_search(call)
		       ?: coverage_to_wire(call, &query->evidence->coverage, &out->coverage);
}

static int query_audit(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__QueryAuditRequest *request = CALL_REQUEST(call, QueryAudit);
	Biomatch__V1__QueryAuditResponse *out =
		call_message(call, &biomatch__v1__query_audit_response__descriptor);
	struct query *query = call->state;
	int error;

	if (!out)
		return BM_ENOMEM;
	error = evidence_open_page(call, EVIDENCE_ALL, "first", &query->evidence)
			?: query_page(call, out);
	evidence_close(query->evidence);
	if (!error && *request->gallery && !request->first && !out->next && !out->n_entries)
		error = query_check_gallery(call, request->gallery);
	outcome->response = &out->base;
	outcome->listed = out->n_entries;
	outcome->listed_from = request->first;
	return error;
}

const struct rpc query_audit_rpc = {
	RPC_OF(AdminService, QueryAudit),   .operation = POLICY_AUDIT, .audit = true,
	.state_size = sizeof(struct query), .prepare = query_prepare,  .read = query_audit,
};
