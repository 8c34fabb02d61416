/* Finds what the audit logs lack: entries that were pruned, lost or withdrawn. */
#include <sys/param.h>

#include "base/clock.h"
#include "evidence.h"

/* With its index, a log of any size needs far fewer reads. */
#define SURVEY_LOOKS 20000

struct survey {
	struct evidence *evidence;
	size_t index;
	struct audit_search search;
};

static bool survey_is(struct bytes value, const char *text)
{
	return value.len == strlen(text) && !memcmp(value.data, text, value.len);
}

/* A new node that begins with the backup of an older one has lost nothing by that restore. */
static bool survey_is_branch(const struct survey *survey, const struct audit_facts *restore)
{
	struct audit_receipt before = {.sequence = survey->search.next - 1};

	if (restore->previous.len != sizeof(before.hash))
		return false;
	memcpy(before.hash, restore->previous.data, sizeof(before.hash));
	for (size_t i = 0; i < survey->index; i++) {
		if (!audit_continues(survey->evidence->logs.at[i].txn, &before))
			return true;
	}
	return false;
}

static int survey_take_mark(void *ctx, struct bytes packed)
{
	const struct survey *survey = ctx;
	struct evidence *evidence = survey->evidence;
	struct audit_facts facts;
	const int error = audit_read_facts(packed, &facts);

	if (error)
		return error;
	if (survey_is(facts.operation, AUDIT_WITHDRAWN))
		evidence->has_withdrawn[survey->index] = true;
	else if (survey_is(facts.operation, AUDIT_RESTORE))
		evidence->coverage.has_lost |= !survey_is_branch(survey, &facts);
	else
		evidence->coverage.has_lost |= !survey_is(facts.outcome, "DONE");
	return 0;
}

static int survey_marks(struct evidence *evidence, size_t index, int64_t from_ms)
{
	static const char *const marks[] = {AUDIT_RESTORE, AUDIT_RETIREMENT, AUDIT_WITHDRAWN};
	const struct audit_filter filter = {.from_ms = from_ms,
					    .before_ms = INT64_MAX,
					    .operations = (char *const *)(uintptr_t)marks,
					    .n_operations = sizeof(marks) / sizeof(*marks)};
	struct survey survey = {evidence,
				index,
				{.filter = &filter,
				 .take = survey_take_mark,
				 .ctx = &survey,
				 .newest_first = true,
				 .max_looks = SURVEY_LOOKS,
				 .until_ns = CLOCK_FOREVER}};
	const int error = audit_search(evidence->logs.at[index].txn, &survey.search);

	evidence->has_withdrawn[index] |=
		survey.search.has_paused && evidence->call->service->audit_copies;
	return error;
}

static int survey_beginning(struct evidence *evidence, struct db_txn *txn, int64_t from_ms)
{
	struct audit_facts facts;
	struct bytes packed;
	int64_t before_ms;
	uint64_t pruned;
	const int error = audit_pruned(txn, &pruned, &before_ms);

	if (pruned && from_ms <= before_ms) {
		evidence->begins_ms = MAX(evidence->pruned ? evidence->begins_ms : 0, before_ms);
		evidence->pruned += pruned;
	} else if (!evidence->pruned && audit_get(txn, 1, &packed) &&
		   !audit_read_facts(packed, &facts)) {
		evidence->begins_ms = MIN(evidence->begins_ms ?: INT64_MAX, facts.time_ms);
	}
	return error;
}

int evidence_survey(struct evidence *evidence, int64_t from_ms)
{
	int error = 0;

	for (size_t i = 0; !error && i < evidence->logs.n; i++) {
		struct db_txn *txn = evidence->logs.at[i].txn;

		if (!evidence->is_own_alone || txn == evidence->txn)
			error = survey_beginning(evidence, txn, from_ms)
					?: survey_marks(evidence, i, from_ms);
	}
	return error;
}

static int survey_take_withdrawal(void *hash, struct bytes packed)
{
	return memmem(packed.data, packed.len, hash, AUDIT_HASH_LEN) ? AUDIT_PAGE_FULL : 0;
}

int evidence_is_withdrawn(const struct evidence *evidence, uint64_t sequence, struct bytes packed,
			  bool *out)
{
	const struct audit_log *log = evidence->logs.current;
	char *operation = (char *)(uintptr_t)AUDIT_WITHDRAWN;
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = &operation,
					    .n_operations = 1};
	uint8_t hash[AUDIT_HASH_LEN];
	struct audit_search search = {.filter = &filter,
				      .take = survey_take_withdrawal,
				      .ctx = hash,
				      .next = sequence + 1,
				      .max_looks = SURVEY_LOOKS,
				      .until_ns = CLOCK_FOREVER};
	int error;

	*out = false;
	if (!evidence->has_withdrawn[log - evidence->logs.at])
		return 0;
	error = audit_hash(packed, hash) ?: audit_search(log->txn, &search);
	*out = search.next && !search.has_paused;
	return error;
}
