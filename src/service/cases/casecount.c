/* How many cases wait for officers, for the metrics. */
#include <stdio.h>

#include "base/clock.h"
#include "cases.h"
#include "store/db/db.h"

#define CASE_MEMORY ((size_t)1 << 20)

/* The purpose's row; beyond the last place all are "other". */
static struct service_cases *count_find(struct service_cases rows[SERVICE_CASES_MAX], size_t *n,
					const char *purpose)
{
	for (size_t i = 0; i < *n; i++) {
		if (!strncmp(rows[i].purpose, purpose, sizeof(rows[i].purpose) - 1))
			return &rows[i];
	}
	if (*n == SERVICE_CASES_MAX)
		return &rows[SERVICE_CASES_MAX - 1];
	if (*n == SERVICE_CASES_MAX - 1)
		purpose = "other";
	snprintf(rows[*n].purpose, sizeof(rows[*n].purpose), "%s", purpose);
	return &rows[(*n)++];
}

/* So that there is a 0 before there is a case. */
static void count_add_purposes(struct service *service,
			       struct service_cases rows[SERVICE_CASES_MAX], size_t *n)
{
	const struct policy_purpose *purposes;
	size_t all;

	pthread_mutex_lock(&service->lock);
	purposes = policy_purposes(service->policy->policy, &all);
	for (size_t i = 0; i < all; i++) {
		if (purposes[i].cases.open)
			count_find(rows, n, purposes[i].name);
	}
	pthread_mutex_unlock(&service->lock);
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

static void count_add(struct service_cases *row, const Biomatch__V1__Case *message, int64_t now_ms)
{
	Biomatch__V1__CaseState state = case_state(message, now_ms);
	double used;

	if (state == BIOMATCH__V1__CASE_STATE__CASE_STATE_EXPIRED) {
		row->expired++;
		return;
	}
	row->open += state == BIOMATCH__V1__CASE_STATE__CASE_STATE_OPEN;
	row->claimed += state == BIOMATCH__V1__CASE_STATE__CASE_STATE_CLAIMED;
	used = count_time_used(message, now_ms);
	if (used > row->time_used)
		row->time_used = used;
}

int service_count_cases(struct service *service, struct service_cases out[SERVICE_CASES_MAX],
			size_t *n)
{
	char id[CASE_ID_LEN + 1] = "";
	int64_t now_ms = clock_wall_ms();
	struct db_txn txn;
	bool is_held;
	int error;

	*n = 0;
	memset(out, 0, SERVICE_CASES_MAX * sizeof(*out));
	count_add_purposes(service, out, n);
	error = db_begin_read(service->options.db, &txn);
	if (error)
		return error;
	while (!error && case_next(&txn, CASES_WAITING, id, &is_held)) {
		Biomatch__V1__Case *message;
		struct arena arena;

		arena_init(&arena, CASE_MEMORY);
		error = case_read(service, &txn, &arena, id, &message);
		if (!error && !message->retrying)
			count_add(count_find(out, n, message->opened_for), message, now_ms);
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
