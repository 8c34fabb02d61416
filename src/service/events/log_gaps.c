#include "log_gaps.h"

#include "base/clock.h"
#include "service/core/times.h"
#include "service/standby/feeder.h"
#include "store/changes/changes.h"

/* With its index, a log of any size needs far fewer reads. */
#define LOG_GAPS_LOOKS 20000
#define LOG_GAPS_MAX   32

struct log_gaps_search {
	const uint8_t *hash; /* that the entry has to contain; NULL for any entry */
	bool is_found;
};

static int log_gaps_take(void *ctx, struct bytes packed)
{
	struct log_gaps_search *wanted = ctx;

	wanted->is_found =
		!wanted->hash || memmem(packed.data, packed.len, wanted->hash, AUDIT_HASH_LEN);
	return wanted->is_found ? AUDIT_PAGE_FULL : 0;
}

/* Looks for an operation from the entry `first` on, or with 0 from the newest entry back. */
static int log_gaps_find(struct db_txn *txn, const char *operation, uint64_t first,
			 struct log_gaps_search *wanted)
{
	const struct audit_filter filter = {.from_ms = INT64_MIN,
					    .before_ms = INT64_MAX,
					    .operations = (char *const *)(uintptr_t)&operation,
					    .n_operations = 1};
	struct audit_search search = {.filter = &filter,
				      .take = log_gaps_take,
				      .ctx = wanted,
				      .next = first,
				      .newest_first = !first,
				      .max_looks = LOG_GAPS_LOOKS,
				      .until_ns = CLOCK_FOREVER};

	return audit_search(txn, &search);
}

static bool log_gaps_is_shared(const struct service *service)
{
	struct writer_log_stat log;

	writer_log_stat(service->options.writer, &log);
	return log.is_shared;
}

int log_gaps_is_withdrawn(const struct service *service, struct db_txn *txn, uint64_t sequence,
			  struct bytes packed, bool *out)
{
	uint8_t hash[AUDIT_HASH_LEN];
	struct log_gaps_search wanted = {hash, false};
	int error;

	*out = false;
	if (!log_gaps_is_shared(service))
		return 0;
	error = audit_hash(packed, hash);
	if (!error)
		error = log_gaps_find(txn, "withdrawn", sequence + 1, &wanted);
	*out = wanted.is_found;
	return error;
}

/* A later epoch shows that another daemon has led, even if it is gone. */
static int log_gaps_add_nodes(const struct service *service, struct db_txn *txn, uint32_t *gaps)
{
	struct changes_place head;
	const int error = changes_head(txn, &head);

	if (!error && (head.epoch > 1 || service->options.leader.target ||
		       feeder_streams(service->feeder) || log_gaps_is_shared(service)))
		*gaps |= TRAIL_GAP(OTHER_NODES);
	return error;
}

int log_gaps_add(const struct service *service, struct db_txn *txn, uint32_t *gaps)
{
	struct log_gaps_search restore = {0};
	uint64_t first = 0;
	const int error =
		log_gaps_find(txn, AUDIT_RESTORE, 0, &restore) ?: audit_first(txn, &first);

	if (restore.is_found)
		*gaps |= TRAIL_GAP(RESTORED);
	if (first > 1)
		*gaps |= TRAIL_GAP(ARCHIVED);
	return error ?: log_gaps_add_nodes(service, txn, gaps);
}

static int log_gaps_add_beginning(struct service_call *call, struct db_txn *txn,
				  Biomatch__V1__ListHistoryResponse *out)
{
	struct audit_facts facts;
	struct bytes packed;
	uint64_t first;
	const int error = audit_first(txn, &first);

	if (error)
		return error;
	if (!audit_get(txn, first, &packed) || audit_read_facts(packed, &facts))
		return txn->error;
	out->log_begins_at = time_to_wire(call, facts.time_ms);
	return out->log_begins_at ? 0 : BM_ENOMEM;
}

int log_gaps_report(struct service_call *call, struct db_txn *txn, const struct trail *trail,
		    Biomatch__V1__ListHistoryResponse *out)
{
	uint32_t gaps = trail->gaps;
	const int error =
		log_gaps_add(call->service, txn, &gaps) ?: log_gaps_add_beginning(call, txn, out);

	out->gaps = call_alloc(call, LOG_GAPS_MAX * sizeof(*out->gaps));
	if (!out->gaps)
		return BM_ENOMEM;
	for (unsigned gap = 0; gap < LOG_GAPS_MAX; gap++) {
		if (gaps >> gap & 1)
			out->gaps[out->n_gaps++] = (Biomatch__V1__HistoryGap)gap;
	}
	return error;
}
