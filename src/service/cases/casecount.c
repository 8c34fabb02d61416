/* How many cases wait for officers, for the metrics. */

#include "base/clock.h"
#include "base/log.h"
#include "cases.h"
#include "store/db/db.h"
#include "watch/metrics/scrape.h"

#define CASE_MEMORY ((size_t)1 << 20)

/* The undecided cases that one purpose has opened. */
struct count_row {
	struct count_row *next;
	const char *purpose;
	unsigned open, claimed, expired; /* expired: nobody decided them in time */
	double time_used;                /* the most of its time that one still has used, 0 to 1 */
};

struct count_table {
	struct arena arena;
	struct count_row *first;
};

/* Adds the purpose's row if it is new. Returns NULL if memory is out. */
static struct count_row *count_find(struct count_table *table, const char *purpose)
{
	struct count_row *row;

	for (row = table->first; row; row = row->next) {
		if (!strcmp(row->purpose, purpose))
			return row;
	}
	purpose = arena_strndup(&table->arena, purpose, strlen(purpose));
	row = purpose ? arena_alloc(&table->arena, sizeof(*row)) : NULL;
	if (row) {
		*row = (struct count_row){.next = table->first, .purpose = purpose};
		table->first = row;
	}
	return row;
}

/* So that there is a 0 before there is a case. */
static int count_add_purposes(struct service *service, struct count_table *table)
{
	struct policy_ref *ref = service_ref_policy(service);
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(ref->policy, &n);
	int error = 0;

	for (size_t i = 0; i < n; i++) {
		if (purposes[i].cases.open && !count_find(table, purposes[i].name))
			error = BM_ENOMEM;
	}
	policy_unref(ref);
	return error;
}

/* Nobody waits for the case of a pair, and the next search opens it again if it has expired. */
static double count_time_used(const Biomatch__V1__Case *message, int64_t now_ms)
{
	const int64_t from_ms = case_queued_ms(message);
	const int64_t by_ms = case_ms(message->decide_by);

	if (message->passed_at || message->is_pair || !from_ms || by_ms <= from_ms ||
	    now_ms <= from_ms)
		return 0;
	return (double)(now_ms - from_ms) / (double)(by_ms - from_ms);
}

static int count_add(struct count_table *table, const Biomatch__V1__Case *message, int64_t now_ms)
{
	Biomatch__V1__CaseState state = case_state(message, now_ms);
	struct count_row *row = count_find(table, message->opened_for);
	double used;

	if (!row)
		return BM_ENOMEM;
	if (state == BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED) {
		row->expired++;
		return 0;
	}
	row->open += state == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN;
	row->claimed += state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED;
	used = count_time_used(message, now_ms);
	if (used > row->time_used)
		row->time_used = used;
	return 0;
}

/* Reads all undecided cases, which takes milliseconds for a thousand. */
static int count_add_cases(struct service *service, struct count_table *table)
{
	char id[CASE_ID_LEN + 1] = "";
	int64_t now_ms = clock_wall_ms();
	struct db_txn txn;
	bool is_held;
	int error = db_begin_read(service->options.db, &txn);

	if (error)
		return error;
	while (!error && case_next(&txn, CASES_WAITING, id, &is_held)) {
		Biomatch__V1__Case *message;
		struct arena arena;

		arena_init(&arena, CASE_MEMORY);
		error = case_read(service, &txn, &arena, id, &message);
		if (!error && !message->retrying)
			error = count_add(table, message, now_ms);
		/* The store has counted a damaged case, and the others still wait. */
		if (error == BM_ECORRUPT)
			error = 0;
		arena_deinit(&arena);
	}
	if (!error)
		error = txn.error;
	db_abort(&txn);
	return error;
}

void cases_write_metrics(struct service *service, struct scrape *out)
{
	struct count_table table = {0};
	const int error = count_add_purposes(service, &table) ?: count_add_cases(service, &table);

	if (error)
		log_error("cases_not_counted", "reason=%s", bm_error_reason(error));
	for (const struct count_row *row = table.first; !error && row; row = row->next) {
		metric_cases(out, row->purpose, "open", row->open);
		metric_cases(out, row->purpose, "claimed", row->claimed);
		metric_cases(out, row->purpose, "expired", row->expired);
		metric_cases_time_used_ratio(out, row->purpose, row->time_used);
	}
	arena_deinit(&table.arena);
}
