/* ListCases: the queue, the latest findings, a person's cases, or all that are stored. */
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>

#include "base/clock.h"
#include "casework.h"
#include "queue.h"

#define PAGE_DEFAULT 100
#define PAGE_MAX     1000
/* A page of large cases ends early, so that it fits a stock client and the memory of its call. */
#define PAGE_BYTES  ((size_t)3 << 20)
#define PAGE_MEMORY ((size_t)32 << 20)
/* Cases that one call looks at. */
#define LOOKED_AT_MAX 10000
/* A token is the last case's id. If the list is ordered by a time, that time comes first. */
#define TIMED_TOKEN_LEN (CASE_TIME_LEN + CASE_ID_LEN)
/* A place after all findings, with a time and an id that fit into a token. */
#define LIST_AFTER_FINDINGS                                                                        \
	((struct case_place){.ms = INT64_C(0xffffffffffff), .id = "ffffffffffff-ffffffffffffffff"})

/* The state of a call. */
struct case_list {
	const Biomatch__V1__ListCasesRequest *request;
	struct queue_filter filter;
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct case_place place;
	char token[sizeof(uint64_t) * 2 + CASE_ID_LEN + 1];
};

static bool list_cases_is_timed(const Biomatch__V1__ListCasesRequest *request)
{
	return request->queue || request->latest_findings;
}

static int list_cases_prepare(struct service_call *call)
{
	const Biomatch__V1__ListCasesRequest *request = CALL_REQUEST(call, ListCases);
	struct case_list *list = call->state;
	const bool is_timed = list_cases_is_timed(request);
	const int error = case_prepare_list(call, is_timed ? TIMED_TOKEN_LEN : CASE_ID_LEN);

	if (error)
		return error;
	if (request->page_size > PAGE_MAX)
		return call_failf(call, BM_EINVAL, "page_size", "at most %d", PAGE_MAX);
	if (request->queue && *request->subject_id)
		return call_fail(call, BM_EINVAL, "queue", "leave it out with subject_id");
	if (request->peek && !request->queue)
		return call_fail(call, BM_EINVAL, "peek", "it needs queue");
	if (request->latest_findings && (request->queue || *request->subject_id))
		return call_fail(call, BM_EINVAL, "latest_findings",
				 "leave it out with queue or subject_id");
	if (request->latest_findings)
		list->place = LIST_AFTER_FINDINGS;
	if (*request->page_token) {
		list->place.ms = case_id_ms(request->page_token);
		snprintf(list->place.id, sizeof(list->place.id), "%s",
			 request->page_token + (is_timed ? CASE_TIME_LEN : 0));
	}
	list->request = request;
	list->filter = (struct queue_filter){.purpose = call->purpose,
					     .gallery = request->gallery,
					     .sites = request->sites,
					     .n_sites = request->n_sites,
					     .opened_for = request->opened_for,
					     .n_opened_for = request->n_opened_for,
					     .rank = UINT32_MAX,
					     .only_unclaimed = request->state == CASE_STATE(OPEN)};
	return queue_check_filter(call, &list->filter);
}

/*
 * Returns whether an answer has had this case as its `case_id`. Programs expect such a case in the
 * list.
 */
static bool list_cases_is_referral(const Biomatch__V1__Case *message)
{
	for (size_t i = 0; i < message->n_captures; i++) {
		if (message->captures[i]->reason)
			return true;
	}
	return !message->retrying;
}

static bool list_cases_wants(const void *ctx, const Biomatch__V1__Case *message)
{
	const struct case_list *list = ctx;

	return (!list->request->state || message->state == list->request->state) &&
	       (!list->request->queue || case_is_queued(message, clock_wall_ms())) &&
	       (!list->request->latest_findings || latest_ms_of(message) == list->place.ms) &&
	       (*list->request->subject_id || list_cases_is_referral(message)) &&
	       queue_admits(&list->filter, message);
}

/* Where the cases asked for are stored. */
static unsigned list_cases_sets(Biomatch__V1__CaseState state)
{
	/* A merge closes the case of a pair without moving it. */
	if (!state || state == CASE_STATE(CLOSED))
		return CASES_ALL;
	return state == CASE_STATE(DECIDED) ? CASES_DECIDED : CASES_WAITING;
}

static bool list_cases_next(struct service_call *call, struct db_txn *txn, struct case_list *list)
{
	struct case_queue *queue = call->service->case_queue;
	const unsigned sets = list_cases_sets(list->request->state);
	bool is_held;

	if (call->request.subject)
		return case_next_naming(txn, list->owner, sets, list->place.id);
	if (list->request->latest_findings)
		return latest_before(queue_latest(queue), &list->place);
	if (!list->request->queue)
		return case_next(txn, sets, list->place.id, &is_held);
	while (queue_next(queue, &list->filter, &list->place)) {
		if (!queue_forget_gone(queue, txn, &list->place))
			return true;
	}
	return false;
}

static char *list_cases_token(struct case_list *list)
{
	snprintf(list->token, sizeof(list->token), "%0*" PRIx64 "%s", CASE_TIME_LEN,
		 (uint64_t)list->place.ms, list->place.id);
	return list_cases_is_timed(list->request) ? list->token : list->place.id;
}

static int list_cases_fill(struct service_call *call, struct db_txn *txn,
			   Biomatch__V1__ListCasesResponse *out)
{
	struct case_list *list = call->state;
	const size_t max = list->request->page_size ?: PAGE_DEFAULT;
	size_t bytes = 0;
	int error = 0;

	out->cases = call_alloc(call, max * sizeof(*out->cases));
	if (!out->cases)
		return BM_ENOMEM;
	for (unsigned n = 0; !error && out->n_cases < max && n < LOOKED_AT_MAX; n++) {
		if (!list_cases_next(call, txn, list))
			return txn->error;
		error = case_read_if(call, txn, list->place.id, list_cases_wants, list,
				     &out->cases[out->n_cases]);
		if (!error && out->cases[out->n_cases]) {
			error = case_present(call, txn, out->cases[out->n_cases]);
			bytes += protobuf_c_message_get_packed_size(
				&out->cases[out->n_cases++]->base);
		}
		if (bytes >= PAGE_BYTES || call->arena.used >= PAGE_MEMORY)
			break;
	}
	out->next_page_token = list_cases_token(list);
	return error;
}

/* It reads no case, so that every desk can ask every second. */
static int list_cases_peek(struct service_call *call, struct db_txn *txn,
			   Biomatch__V1__ListCasesResponse *out)
{
	struct case_list *list = call->state;
	const size_t max = list->request->page_size ?: PAGE_DEFAULT;
	const int64_t now_ms = clock_wall_ms();

	for (size_t n = 0; n < max && list_cases_next(call, txn, list); n++) {
		const uint64_t marks[] = {out->page_mark, list->place.mark,
					  list->place.value > now_ms};

		out->page_mark = bytes_checksum(marks, sizeof(marks));
	}
	return txn->error;
}

static int list_cases_queued(struct service_call *call, Biomatch__V1__ListCasesResponse *out)
{
	const struct case_list *list = call->state;
	struct db_txn txn;
	int error = queue_begin(call->service, &txn);

	if (error)
		return error;
	error = list->request->peek ? list_cases_peek(call, &txn, out)
				    : list_cases_fill(call, &txn, out);
	db_abort(&txn);
	if (!error)
		error = queue_describe(call, &list->filter, out);
	/* A list is the same at every node. */
	if (!list->request->peek)
		out->arrival_mark = 0;
	return error;
}

static int list_cases_latest(struct service_call *call, Biomatch__V1__ListCasesResponse *out)
{
	struct db_txn txn;
	bool is_filled;
	int error = queue_begin(call->service, &txn);

	if (error)
		return error;
	error = latest_fill(queue_latest(call->service->case_queue), call->service, &txn,
			    LOOKED_AT_MAX, &is_filled);
	if (!error && is_filled)
		error = list_cases_fill(call, &txn, out);
	else
		out->next_page_token = list_cases_token(call->state);
	db_abort(&txn);
	return error;
}

static int list_cases_stored(struct service_call *call, Biomatch__V1__ListCasesResponse *out)
{
	struct case_list *list = call->state;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	if (call->request.subject)
		error = gallery_owner(call->service->options.store, &txn, list->request->gallery,
				      call->request.subject, list->owner);
	if (!error)
		error = list_cases_fill(call, &txn, out);
	db_abort(&txn);
	return error;
}

/* The least ranks that purposes ask for, each once, in rising order. */
static int list_cases_ranks(struct service_call *call, Biomatch__V1__ListCasesResponse *out)
{
	const struct policy_purpose *purposes;
	unsigned last = 0, next;
	size_t n;

	purposes = policy_purposes(call->policy->policy, &n);
	out->ranks = call_alloc(call, (n + 1) * sizeof(*out->ranks));
	if (!out->ranks)
		return BM_ENOMEM;
	do {
		next = UINT_MAX;
		for (size_t i = 0; i < n; i++) {
			const struct policy_cases *cases = &purposes[i].cases;

			if (cases->open && cases->min_rank > last && cases->min_rank < next)
				next = cases->min_rank;
		}
		last = next;
		if (next != UINT_MAX)
			out->ranks[out->n_ranks++] = next;
	} while (next != UINT_MAX);
	return 0;
}

static int list_cases(struct service_call *call, struct outcome *outcome)
{
	const struct case_list *list = call->state;
	Biomatch__V1__ListCasesResponse *out =
		call_message(call, &biomatch__v1__list_cases_response__descriptor);
	int error = out ? list_cases_ranks(call, out) : BM_ENOMEM;

	if (error)
		return error;
	if (list->request->queue)
		error = list_cases_queued(call, out);
	else if (list->request->latest_findings)
		error = list_cases_latest(call, out);
	else
		error = list_cases_stored(call, out);
	outcome->is_unlogged = list->request->peek;
	out->senior_rank = call->purpose->senior_rank;
	outcome->response = &out->base;
	outcome->listed = out->n_cases;
	return error;
}

const struct rpc list_cases_rpc = {
	RPC_OF(CaseService, ListCases),
	.operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,
	.state_size = sizeof(struct case_list),
	.audit = true,
	.prepare = list_cases_prepare,
	.read = list_cases,
};
