/*
 * A request names its page by one number, but a search through several logs has a place in each.
 * So the call's own audit entry lists these places, and the number names that entry. Any node can
 * then continue, also after a restart. The number stays below 2^53, which JSON readers keep exact.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "evidence.h"

#define PAGES_OF_SEVERAL (UINT64_C(1) << 52)
#define PAGES_SEQUENCE   ((UINT64_C(1) << 40) - 1)
#define PAGES_PLACE_LEN  (21 + AUDIT_NODE_LEN)
/* With its index, a log of any size needs far fewer reads. */
#define PAGES_LOOKS 20000

/* Returns the bits above the entry's number. Twelve of them are a hash of the node's name. */
static uint64_t pages_tag(const char *node)
{
	return PAGES_OF_SEVERAL |
	       (bytes_checksum(node, strlen(node)) & (PAGES_OF_SEVERAL - 1) & ~PAGES_SEQUENCE);
}

static const Biomatch__V1__AuditEntry *pages_find_entry(const struct evidence *evidence,
							uint64_t page)
{
	struct service_call *call = evidence->call;

	for (size_t i = 0; i < evidence->logs.n; i++) {
		const struct audit_log *log = &evidence->logs.at[i];
		const Biomatch__V1__AuditEntry *entry;
		ProtobufCMessage *message;
		struct bytes packed;

		if (pages_tag(log->node) != (page & ~PAGES_SEQUENCE) ||
		    !audit_get(log->txn, page & PAGES_SEQUENCE, &packed) ||
		    wire_unpack(&biomatch__v1__audit_entry__descriptor, &call->arena, packed,
				&message))
			continue;
		entry = (const void *)message;
		if (entry->n_listed_until && !strcmp(entry->operation, call->rpc->path + 1))
			return entry;
	}
	return NULL;
}

static uint64_t pages_find_place(const Biomatch__V1__AuditEntry *entry, const char *node)
{
	for (size_t i = 0; i < entry->n_listed_until; i++) {
		char *end;
		const uint64_t next = strtoull(entry->listed_until[i], &end, 10);

		if (*end == ':' && !strcmp(end + 1, node))
			return next;
	}
	return AUDIT_LOG_END;
}

static int pages_continue_all(struct evidence *evidence, const char *field, uint64_t page)
{
	const Biomatch__V1__AuditEntry *entry = pages_find_entry(evidence, page);

	if (!entry)
		return call_fail(evidence->call, BM_EINVAL, field,
				 "this node does not know that page; ask for the first one again");
	for (size_t i = 0; i < evidence->logs.n; i++)
		evidence->logs.at[i].place.next =
			pages_find_place(entry, evidence->logs.at[i].node);
	return 0;
}

/* Limits the answer to the daemon's own log, from an entry on, or with 0 from the oldest one. */
static void evidence_narrow(struct evidence *evidence, uint64_t sequence)
{
	for (size_t i = 0; i < evidence->logs.n; i++) {
		struct audit_log *log = &evidence->logs.at[i];

		log->place.next = log->txn == evidence->txn ? sequence : AUDIT_LOG_END;
	}
	evidence->is_own_alone = true;
	evidence->coverage.has_unknown |= evidence->logs.n > 1;
}

/* The first page has waited for the other nodes. A later one does if it comes from one of them. */
int evidence_open_page(struct service_call *call, enum evidence_reach reach, const char *field,
		       struct evidence **out)
{
	const struct service *service = call->service;
	const uint64_t page = *(const uint64_t *)call_field(call->request.message, field);
	const bool is_of_several = service->audit_copies && page / PAGES_OF_SEVERAL == 1;
	int error;

	if (is_of_several && (page & ~PAGES_SEQUENCE) != pages_tag(service->options.cluster.node))
		reach = EVIDENCE_ALL;
	else if (page)
		reach = MIN(reach, EVIDENCE_RECENT);
	error = evidence_open(call, reach, out);
	if (error || !page)
		return error;
	(*out)->coverage.until_ms = 0;
	if (is_of_several)
		return pages_continue_all(*out, field, page);
	evidence_narrow(*out, page);
	return 0;
}

static int pages_add_place(struct service_call *call, const char *node, uint64_t sequence,
			   char ***list, size_t *n)
{
	char *place = call_alloc(call, PAGES_PLACE_LEN);

	if (!*list)
		*list = call_alloc(call, AUDIT_MAX_LOGS * sizeof(**list));
	if (!place || !*list)
		return BM_ENOMEM;
	snprintf(place, PAGES_PLACE_LEN, "%" PRIu64 ":%s", sequence, node);
	(*list)[(*n)++] = place;
	return 0;
}

static int pages_list_places(const struct evidence *evidence, uint64_t *next)
{
	struct service_call *call = evidence->call;
	struct outcome *outcome = &call->outcome;
	int error = 0;

	outcome->n_listed_until = 0;
	for (size_t i = 0; !error && i < evidence->logs.n; i++) {
		const struct audit_log *log = &evidence->logs.at[i];

		if (log->place.next != AUDIT_LOG_END)
			error = pages_add_place(call, log->node, log->place.next,
						&outcome->listed_until, &outcome->n_listed_until);
	}
	outcome->next_page = next;
	*next = outcome->page_tag = pages_tag(call->service->options.cluster.node);
	return error;
}

int evidence_search_page(struct evidence *evidence, struct audit_search *search, uint64_t *next)
{
	struct audit_logs *logs = &evidence->logs;
	const int error = audit_logs_search(logs, search);

	*next = 0;
	evidence->coverage.has_lost |= search->has_met_damage;
	if (error || !audit_logs_have_more(logs))
		return error;
	if (logs->n > 1 && !evidence->is_own_alone)
		return pages_list_places(evidence, next);
	*next = logs->at[evidence->txn - evidence->txns].place.next;
	return 0;
}

int evidence_note_ends(const struct evidence *evidence)
{
	struct outcome *outcome = &evidence->call->outcome;
	int error = 0;

	if (evidence->logs.n == 1 || evidence->is_own_alone)
		return 0;
	for (size_t i = 0; !error && i < evidence->logs.n; i++) {
		const struct audit_log *log = &evidence->logs.at[i];

		if (log->place.untaken)
			error = pages_add_place(evidence->call, log->node, log->place.untaken,
						&outcome->listed_ends, &outcome->n_listed_ends);
	}
	return error;
}

/* Finds the endpoint's last answered call of this RPC at this node. *out may stay NULL. */
static int pages_find_last_call(const struct evidence *evidence, ProtobufCMessage **out)
{
	struct service_call *call = evidence->call;
	char *operation = (char *)(uintptr_t)call->rpc->path + 1,
	     *done = (char *)(uintptr_t) "DONE";
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = &operation,
					    .outcomes = &done,
					    .n_operations = 1,
					    .n_outcomes = 1,
					    .endpoint = call->client.uri};
	struct bytes found = {0};
	struct audit_search search = {.filter = &filter,
				      .take = audit_take_first,
				      .ctx = &found,
				      .newest_first = true,
				      .max_looks = PAGES_LOOKS,
				      .until_ns = CLOCK_FOREVER};
	const int error = audit_search(evidence->txn, &search);

	if (error || !found.len)
		return error;
	return wire_unpack(&biomatch__v1__audit_entry__descriptor, &call->arena, found, out);
}

/* Returns whether a page has ended before `first` in another log. Sets its end in the own one. */
static bool pages_ended_elsewhere(const Biomatch__V1__AuditEntry *page, const char *own,
				  uint64_t first, uint64_t *own_end)
{
	bool has_ended = false;

	for (size_t i = 0; i < page->n_listed_ends; i++) {
		char *node;
		const uint64_t end = strtoull(page->listed_ends[i], &node, 10);

		if (*node == ':' && !strcmp(node + 1, own))
			*own_end = end;
		else
			has_ended |= end == first;
	}
	return has_ended;
}

int evidence_would_skip(const struct evidence *evidence, const struct audit_filter *filter,
			uint64_t first, bool *out)
{
	const char *own = evidence->call->service->options.cluster.node;
	ProtobufCMessage *page = NULL;
	struct bytes found = {0};
	struct audit_search search = {.filter = filter,
				      .take = audit_take_first,
				      .ctx = &found,
				      .max_looks = PAGES_LOOKS,
				      .until_ns = CLOCK_FOREVER};
	uint64_t oldest, newest = 0;
	int error;

	*out = false;
	if (evidence->logs.n == 1 || !evidence->is_own_alone)
		return 0;
	error = audit_range(evidence->txn, &oldest, &newest)
			?: pages_find_last_call(evidence, &page);
	if (!error && page && pages_ended_elsewhere((const void *)page, own, first, &search.next))
		error = audit_search(evidence->txn, &search);
	*out = first > newest + 1 || (found.len && search.next < first);
	return error;
}
