/* The other ids under which a person is in the audit logs. */
#include "base/clock.h"
#include "evidence.h"
#include "service/matching/standing/history.h"
#include "service/matching/standing/links.h"

struct aliases {
	struct evidence *evidence;
	struct audit_filter merges;
	struct arena arena; /* of one entry */
};

static bool aliases_have(const struct audit_filter *filter, const uint8_t *pseudonym)
{
	for (size_t i = 0; i < filter->n_pseudonyms; i++) {
		if (!memcmp(filter->pseudonyms[i], pseudonym, KEYS_PSEUDONYM_LEN))
			return true;
	}
	return false;
}

static void aliases_add(struct aliases *aliases, const uint8_t *pseudonym, int64_t until_ms)
{
	struct audit_filter *filter = &aliases->merges;

	if (filter->n_pseudonyms == AUDIT_MAX_PSEUDONYMS) {
		aliases->evidence->coverage.lacks_ids = true;
		return;
	}
	filter->named_until_ms[filter->n_pseudonyms] = until_ms;
	memcpy(filter->pseudonyms[filter->n_pseudonyms++], pseudonym, KEYS_PSEUDONYM_LEN);
}

/* A deleted gallery has no links, but still has entries. */
static int aliases_add_linked(struct aliases *aliases)
{
	struct service_call *call = aliases->evidence->call;
	const char *gallery = call->request.galleries[0];
	uint8_t pseudonym[KEYS_PSEUDONYM_LEN];
	struct linked_id *linked = NULL;
	int error =
		links_read(call, aliases->evidence->txn, gallery, call->request.subject, &linked);

	for (; !error && linked; linked = linked->next) {
		error = audit_pseudonym(call->service->options.keys, gallery, linked->id.subject,
					NULL, pseudonym);
		if (!error)
			aliases_add(aliases, pseudonym, 0);
	}
	return error == BM_ENOGALLERY ? 0 : error;
}

/* After its merge, the former id may be given to somebody else. */
static int aliases_take_merge(void *ctx, struct bytes packed)
{
	struct aliases *aliases = ctx;
	const Biomatch__V1__AuditEntry *entry;
	ProtobufCMessage *message;
	bool is_withdrawn;
	int error;

	arena_reset(&aliases->arena);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &aliases->arena, packed,
			    &message);
	if (error)
		return error;
	entry = (const void *)message;
	if (entry->subject.len != KEYS_PSEUDONYM_LEN ||
	    aliases_have(&aliases->merges, entry->subject.data) || !entry->n_named_subjects ||
	    entry->named_subjects[0].len != KEYS_PSEUDONYM_LEN ||
	    !aliases_have(&aliases->merges, entry->named_subjects[0].data))
		return 0;
	error = evidence_is_withdrawn(aliases->evidence, entry->sequence, packed, &is_withdrawn);
	if (error || is_withdrawn)
		return error;
	aliases_add(aliases, entry->subject.data, case_ms(entry->time));
	return AUDIT_NEW_FILTER;
}

/* With an index, the search takes a few reads. */
static int aliases_add_merged(struct aliases *aliases)
{
	struct audit_logs *logs = &aliases->evidence->logs;
	const struct audit_logs page = *logs;
	struct audit_search search = {.filter = &aliases->merges,
				      .take = aliases_take_merge,
				      .ctx = aliases,
				      .newest_first = true,
				      .max_looks = UINT64_MAX,
				      .until_ns = clock_monotonic_ns() + CLOCK_NS_PER_SEC};
	int error = 0;

	for (size_t i = 0; i < logs->n; i++)
		logs->at[i].place = (struct audit_place){0};
	while (!error && !search.has_paused && audit_logs_have_more(logs))
		error = audit_logs_search(logs, &search);
	aliases->evidence->coverage.lacks_ids |= search.has_paused;
	*logs = page;
	return error;
}

int evidence_add_aliases(struct evidence *evidence, struct audit_filter *filter)
{
	char *merge = (char *)(uintptr_t) "MergeSubjects", *done = (char *)(uintptr_t) "DONE";
	struct aliases aliases = {.evidence = evidence,
				  .merges = {.from_ms = filter->from_ms,
					     .before_ms = INT64_MAX,
					     .operations = &merge,
					     .outcomes = &done,
					     .n_operations = 1,
					     .n_outcomes = 1,
					     .n_pseudonyms = filter->n_pseudonyms}};
	int error;

	memcpy(aliases.merges.pseudonyms, filter->pseudonyms, sizeof(filter->pseudonyms));
	arena_init(&aliases.arena, 64 * AUDIT_ENTRY_MAX);
	error = aliases_add_linked(&aliases) ?: aliases_add_merged(&aliases);
	arena_deinit(&aliases.arena);
	memcpy(filter->pseudonyms, aliases.merges.pseudonyms, sizeof(filter->pseudonyms));
	memcpy(filter->named_until_ms, aliases.merges.named_until_ms,
	       sizeof(filter->named_until_ms));
	filter->n_pseudonyms = aliases.merges.n_pseudonyms;
	return error;
}
