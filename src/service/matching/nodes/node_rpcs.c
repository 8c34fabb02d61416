/* What other nodes ask: who is here, and what is found among some of a gallery's rows. */
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "nodes.h"
#include "service/core/audit_entry.h"
#include "service/core/times.h"
#include "service/matching/decide/search.h"

#define ROWS_ENTRY_MAX ((size_t)64 << 10)

struct rows {
	struct gallery_info staged;
	struct search search; /* tells the route that there is one */
	struct gallery_filter filters[GALLERY_MAX_SEARCHES];
	struct gallery_search searches[GALLERY_MAX_SEARCHES];
	Biomatch__Node__V1__SearchRowsResponse *response;
};

static int rows_check_here(struct service_call *call)
{
	return call->service->nodes ? 0
				    : call_fail(call, BM_EUNIMPL, NULL,
						"this node shares no searches: "
						"store.postgresql.peers is not set");
}

static int greet_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__GreetRequest *request = CALL_REQUEST(call, Greet);
	int error = call_allow(call, request->purpose, NULL);

	return error ? error : rows_check_here(call);
}

static int greet_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__Node__V1__GreetResponse *out =
		call_message(call, &biomatch__node__v1__greet_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	out->node = (char *)(uintptr_t)call->service->options.cluster.node;
	outcome->response = &out->base;
	return 0;
}

const struct rpc greet_rpc = {
	RPC_OF(NodeService, Greet),
	.operation = POLICY_SHARE,
	.prepare = greet_prepare,
	.decide = greet_decide,
};

static void rows_read_search(struct service_call *call, const Biomatch__Node__V1__RowSearch *from,
			     struct gallery_filter *filter, struct gallery_search *to)
{
	*filter = (struct gallery_filter){
		.types = (const char *const *)from->encounter_types,
		.n_types = from->n_encounter_types,
		.sites = (const char *const *)from->sites,
		.n_sites = from->n_sites,
		.subjects = (const char *const *)from->subject_ids,
		.n_subjects = from->n_subject_ids,
		.captured_from_ms = from->captured_from_ms,
		.captured_before_ms = from->captured_before_ms,
	};
	*to = (struct gallery_search){
		.probe = (const float *)(const void *)from->probe.data,
		.dim = from->probe.len / sizeof(float),
		.recognisability = from->recognisability,
		.threshold = from->threshold,
		.max_candidates = from->max_candidates,
		.now_ms = from->now_ms,
		.filter = filter,
		.other_than = *from->other_than ? from->other_than : NULL,
		.with_lookalikes = from->with_look_alikes,
		.fast = from->fast,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = &call->arena,
	};
}

static bool rows_is_template(const struct service_call *call, size_t len)
{
	const struct pack *staged = call->service->options.staged;

	return len == call->pack->dim * sizeof(float) ||
	       (staged && len == staged->dim * sizeof(float));
}

static int rows_prepare(struct service_call *call)
{
	const Biomatch__Node__V1__SearchRowsRequest *request = CALL_REQUEST(call, SearchRows);
	struct rows *rows = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (!error)
		error = rows_check_here(call);
	if (!error && (!request->n_searches || request->n_searches > GALLERY_MAX_SEARCHES))
		error = call_fail(call, BM_EINVAL, "searches", "1 to 16 searches");
	for (size_t i = 0; !error && i < request->n_searches; i++) {
		const Biomatch__Node__V1__RowSearch *search = request->searches[i];

		if (!rows_is_template(call, search->probe.len) || !search->max_candidates ||
		    search->max_candidates > GALLERY_MAX_CANDIDATES)
			error = call_fail(call, BM_EINVAL, "searches", NULL);
		else
			rows_read_search(call, search, &rows->filters[i], &rows->searches[i]);
	}
	if (error)
		return error;
	/* Of several searches the log keeps the first one's. */
	call->request.input =
		(struct bytes){request->searches[0]->probe.data, request->searches[0]->probe.len};
	call->search = &rows->search;
	return 0;
}

static int rows_add_hit(struct service_call *call, const struct gallery_hit *from,
			Biomatch__Node__V1__RowHit **out)
{
	Biomatch__Node__V1__RowHit *to =
		call_message(call, &biomatch__node__v1__row_hit__descriptor);
	uint8_t *subject = call_alloc(call, KEYS_PSEUDONYM_LEN);

	if (!to || !subject)
		return BM_ENOMEM;
	memcpy(subject, from->subject, KEYS_PSEUDONYM_LEN);
	to->subject = (ProtobufCBinaryData){KEYS_PSEUDONYM_LEN, subject};
	to->row = from->row;
	to->score = from->score;
	to->captured_ms = from->captured_ms;
	*out = to;
	return 0;
}

static int rows_add_result(struct service_call *call, const struct gallery_pass *pass, size_t i)
{
	struct rows *rows = call->state;
	Biomatch__Node__V1__RowSearchResult *to =
		call_message(call, &biomatch__node__v1__row_search_result__descriptor);
	const struct gallery_hit *hits;
	size_t n;
	int error = 0;

	if (!to)
		return BM_ENOMEM;
	n = gallery_pass_hits(pass, i, &hits, &to->compared);
	to->hits = call_alloc(call, (n + 1) * sizeof(*to->hits));
	if (!to->hits)
		return BM_ENOMEM;
	for (; !error && to->n_hits < n; to->n_hits++)
		error = rows_add_hit(call, &hits[to->n_hits], &to->hits[to->n_hits]);
	rows->response->results[rows->response->n_results++] = to;
	rows->search.compared += to->compared;
	return error;
}

static int rows_search(struct service_call *call, struct gallery_snapshot *snapshot,
		       const struct gallery_info *gallery)
{
	const Biomatch__Node__V1__SearchRowsRequest *request = CALL_REQUEST(call, SearchRows);
	const struct gallery_crew crew = {search_share, call->service->share};
	const struct gallery_rows range = {request->from, request->before};
	struct gallery_search *list[GALLERY_MAX_SEARCHES];
	struct rows *rows = call->state;
	struct gallery_pass *pass;
	int error = 0;

	for (size_t i = 0; i < request->n_searches; i++)
		list[i] = &rows->searches[i];
	pass = gallery_pass_open(snapshot, gallery, list, request->n_searches, &crew);
	if (!pass)
		return BM_ENOMEM;
	gallery_pass_scan(pass, &range);
	for (size_t i = 0; !error && i < request->n_searches; i++)
		error = rows_add_result(call, pass, i);
	gallery_pass_close(pass);
	for (size_t i = 0; !error && i < request->n_searches; i++)
		error = rows->searches[i].error;
	return error;
}

/*
 * The asker's sum is that of the gallery's own templates, or of its staged ones. Both added up mean
 * the references without a staged template. Returns the set to search, or NULL if no sum fits.
 */
static const struct gallery_info *rows_choose_set(struct rows *rows,
						  struct gallery_snapshot *snapshot,
						  const struct gallery_info *gallery, uint64_t sum)
{
	if (sum == gallery->rows_sum)
		return gallery;
	if (!gallery_staged(snapshot, gallery, &rows->staged))
		return NULL;
	if (sum == rows->staged.rows_sum)
		return &rows->staged;
	for (size_t i = 0; i < GALLERY_MAX_SEARCHES; i++)
		rows->searches[i].without = &rows->staged;
	return sum == gallery->rows_sum + rows->staged.rows_sum ? gallery : NULL;
}

static int rows_answer(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const Biomatch__Node__V1__SearchRowsRequest *request = CALL_REQUEST(call, SearchRows);
	struct rows *rows = call->state;
	const struct gallery_info *set;
	struct gallery_info gallery;
	int error = find_gallery(call, snapshot, request->gallery, "gallery", &gallery);

	rows->response = call_message(call, &biomatch__node__v1__search_rows_response__descriptor);
	if (error || !rows->response)
		return error ? error : BM_ENOMEM;
	rows->response->results =
		call_alloc(call, request->n_searches * sizeof(*rows->response->results));
	set = rows_choose_set(rows, snapshot, &gallery, request->rows_sum);
	rows->response->rows_sum = set ? request->rows_sum : gallery.rows_sum;
	if (!rows->response->results)
		return BM_ENOMEM;
	return set ? rows_search(call, snapshot, set) : 0;
}

static void rows_scan(struct service *service, struct service_call *const *calls, size_t n,
		      int *errors)
{
	(void)service;
	(void)n;
	errors[0] = search_alone(calls[0], rows_answer);
}

/*
 * The answer does not wait for this entry: the decision has one of its own, at the node that was
 * asked, which is on disk before anybody learns of it.
 */
struct rows_entry {
	struct writer_job job;
	struct arena arena;
	ProtobufCMessage *entry;
};

static int rows_apply_entry(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	const struct rows_entry *entry = (void *)job;
	struct audit_receipt receipt;

	(void)store;
	return audit_append(txn, (const void *)entry->entry, &receipt);
}

static void rows_done_entry(struct writer_job *job, int error)
{
	struct rows_entry *entry = (void *)job;

	if (error)
		log_error("share_not_recorded", "reason=%s", bm_error_reason(error));
	arena_deinit(&entry->arena);
	free(entry);
}

/* The entry outlives the call. */
static int rows_copy_entry(const Biomatch__V1__AuditEntry *from, struct rows_entry *to)
{
	to->entry = wire_copy(&from->base, &to->arena);
	return to->entry ? 0 : BM_ENOMEM;
}

static int rows_record(struct service_call *call)
{
	struct rows_entry *entry = calloc(1, sizeof(*entry));
	int error = audit_entry_make(call);

	if (!entry)
		return BM_ENOMEM;
	arena_init(&entry->arena, ROWS_ENTRY_MAX);
	entry->job = (struct writer_job){
		.apply = rows_apply_entry, .done = rows_done_entry, .deadline_ns = CLOCK_FOREVER};
	if (!error) {
		call->entry->time = time_to_wire(call, clock_wall_ms());
		error = call->entry->time ? rows_copy_entry(call->entry, entry) : BM_ENOMEM;
	}
	if (!error)
		error = writer_submit(call->service->options.writer, &entry->job);
	if (error)
		rows_done_entry(&entry->job, error);
	return error;
}

static int rows_decide(struct service_call *call, struct outcome *outcome)
{
	const struct rows *rows = call->state;

	outcome->response = &rows->response->base;
	outcome->threshold = rows->searches[0].threshold;
	outcome->compared = rows->search.compared;
	return rows_record(call);
}

const struct rpc search_rows_rpc = {
	RPC_OF(NodeService, SearchRows),
	.operation = POLICY_SHARE,
	.state_size = sizeof(struct rows),
	.prepare = rows_prepare,
	.scan = rows_scan,
	.for_node = true,
	.decide = rows_decide,
};
