/*
 * Finds out whether an arrival that was not stored has come again. The audit logs show every later
 * answer. A standby lacks its leader's log, so the subject's encounters count, too.
 */
#include "base/clock.h"
#include "outage.h"
#include "service/matching/standing/history.h"
#include "store/gallery/faces.h"

struct arrivals_search {
	const struct arrival *arrival;
	bool has_met_own; /* the arrival's own entry */
	bool is_missing;
};

static bool arrivals_have_same_bytes(ProtobufCBinaryData a, ProtobufCBinaryData b)
{
	return a.len == b.len && (!a.len || !memcmp(a.data, b.data, a.len));
}

static bool arrivals_are_same(const Biomatch__V1__AuditEntry *a, const Biomatch__V1__AuditEntry *b)
{
	bool is_same =
		a->n_inputs == b->n_inputs && arrivals_have_same_bytes(a->subject, b->subject);

	for (size_t i = 0; is_same && i < a->n_inputs; i++)
		is_same = arrivals_have_same_bytes(a->inputs[i], b->inputs[i]);
	return is_same;
}

/* Several daemons may have compared the request. Only its first entry of the period is listed. */
static int arrivals_judge_entry(struct arrivals_search *search,
				const Biomatch__V1__AuditEntry *entry, struct bytes packed)
{
	const struct arrival *arrival = search->arrival;

	if (!strcmp(entry->outcome, OUTAGE_NOT_STORED)) {
		search->has_met_own |= arrivals_have_same_bytes(entry->salt, arrival->entry->salt);
		search->is_missing = search->has_met_own || case_ms(entry->time) < arrival->from_ms;
		return 0;
	}
	if (entry->cut_off_since)
		return 0;
	return evidence_is_withdrawn(arrival->evidence, entry->sequence, packed,
				     &search->is_missing);
}

static int arrivals_take(void *ctx, struct bytes packed)
{
	struct arrivals_search *search = ctx;
	ProtobufCMessage *entry;
	struct arena arena;
	int error;

	arena_init(&arena, OUTAGE_ENTRY_MEMORY);
	error = wire_unpack(&biomatch__v1__audit_entry__descriptor, &arena, packed, &entry);
	if (!error && arrivals_are_same((const void *)entry, search->arrival->entry))
		error = arrivals_judge_entry(search, (const void *)entry, packed);
	arena_deinit(&arena);
	return error ?: search->is_missing ? 0 : AUDIT_PAGE_FULL;
}

/*
 * An earlier try may have been stored unnoticed, so the search begins before the entry. It runs
 * inside the search for the page, and puts that search's places back.
 */
static int arrivals_search_logs(const struct arrival *arrival, bool *is_missing)
{
	static const char *const outcomes[] = {"CREATED", "DUPLICATE", "REFER", OUTAGE_NOT_STORED};
	const Biomatch__V1__AuditEntry *entry = arrival->entry;
	struct audit_logs *logs = &arrival->evidence->logs;
	const struct audit_logs of_page = *logs;
	struct audit_filter filter = {.from_ms = case_ms(entry->time) - REQUESTS_REMEMBERED_MS,
				      .before_ms = INT64_MAX,
				      .n_pseudonyms = 1,
				      .operations = &entry->operation,
				      .n_operations = 1,
				      .outcomes = (char *const *)(uintptr_t)outcomes,
				      .n_outcomes = sizeof(outcomes) / sizeof(*outcomes),
				      .endpoint = entry->endpoint};
	struct arrivals_search found = {.arrival = arrival, .is_missing = true};
	struct audit_search search = {.filter = &filter,
				      .take = arrivals_take,
				      .ctx = &found,
				      .max_looks = UINT64_MAX,
				      .until_ns = CLOCK_FOREVER};
	int error;

	if (entry->subject.len != KEYS_PSEUDONYM_LEN)
		return BM_ECORRUPT;
	memcpy(filter.pseudonyms[0], entry->subject.data, KEYS_PSEUDONYM_LEN);
	for (size_t i = 0; i < logs->n; i++)
		logs->at[i].place = (struct audit_place){0};
	error = audit_logs_search(logs, &search);
	*logs = of_page;
	*is_missing = found.is_missing;
	return error;
}

static int arrivals_search_store(const struct arrival *arrival, bool *is_missing)
{
	const struct evidence *evidence = arrival->evidence;
	struct gallery_faces faces;
	struct arena arena;
	int error;

	arena_init(&arena, 0);
	error = gallery_faces(evidence->call->service->options.store, evidence->txn,
			      arrival->entry->galleries[0], arrival->subject, &arena, &faces);
	for (size_t i = 0; !error && *is_missing && i < faces.n; i++)
		*is_missing = faces.encounters[i].captured_ms < arrival->captured_ms;
	arena_deinit(&arena);
	return error;
}

int arrivals_is_missing(const struct arrival *arrival, bool *out)
{
	int error;

	*out = true;
	error = *arrival->subject ? arrivals_search_store(arrival, out) : 0;
	return error || !*out ? error : arrivals_search_logs(arrival, out);
}
