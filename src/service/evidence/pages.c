/*
 * A request names its page by one number, but a search through several logs has a place in each.
 * So the call's own audit entry lists these places, and the number names that entry. Any node can
 * then continue, also after a restart. The number stays below 2^53, which JSON readers keep exact.
 */
#include <inttypes.h>
#include <stdlib.h>
#include <sys/param.h>

#include "evidence.h"

#define PAGES_OF_SEVERAL (UINT64_C(1) << 52)
#define PAGES_SEQUENCE   ((UINT64_C(1) << 40) - 1)
#define PAGES_PLACE_LEN  (21 + AUDIT_NODE_LEN)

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

static void pages_continue_own(struct evidence *evidence, uint64_t sequence)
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
	pages_continue_own(*out, page);
	return 0;
}

static int pages_list_places(const struct evidence *evidence, uint64_t *next)
{
	struct service_call *call = evidence->call;
	struct outcome *outcome = &call->outcome;
	char(*places)[PAGES_PLACE_LEN] = call_alloc(call, evidence->logs.n * sizeof(*places));

	outcome->listed_until = call_alloc(call, evidence->logs.n * sizeof(*outcome->listed_until));
	if (!places || !outcome->listed_until)
		return BM_ENOMEM;
	outcome->n_listed_until = 0;
	for (size_t i = 0; i < evidence->logs.n; i++) {
		const struct audit_log *log = &evidence->logs.at[i];

		snprintf(places[i], sizeof(*places), "%" PRIu64 ":%s", log->place.next, log->node);
		if (log->place.next != AUDIT_LOG_END)
			outcome->listed_until[outcome->n_listed_until++] = places[i];
	}
	outcome->next_page = next;
	*next = outcome->page_tag = pages_tag(call->service->options.cluster.node);
	return 0;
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
