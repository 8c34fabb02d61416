/*
 * Who is in a gallery under two names? Each reference is searched for among those behind it, so
 * that every pair is compared once. One call does as much as fits into a slice of time, and makes
 * way for other searches after every pass.
 */
#include "base/clock.h"
#include "base/parse.h"
#include "report.h"
#include "search.h"
#include "sieve.h"

/* A call's work where nobody else searches. */
#define DUPLICATES_SLICE_NS ((int64_t)1000000000)
/* Pairs of one page: they fit one entry of the audit log, and what clients take at once. */
#define DUPLICATES_PAGE 1000
/* Of one pass: its probes with their codes, and what it finds. */
#define DUPLICATES_ARENA ((size_t)16 << 20)

struct duplicates {
	struct search search;   /* how strictly; it is shared with no other call */
	uint64_t next_row, set; /* of whose templates it is a row */
	struct sieve sieve;
	uint64_t searched;
	bool at_end, is_full;
	/* What was found, with room for a page. */
	Biomatch__V1__DuplicatePair **pairs;
	struct outcome_score *scores; /* two for each pair */
	char **crowded;
	size_t n_pairs, n_crowded;
};

/* One pass: references and the searches for what looks like them. */
struct duplicates_pass {
	struct arena arena;
	struct gallery_reference references[GALLERY_MAX_SEARCHES];
	struct gallery_search searches[GALLERY_MAX_SEARCHES];
	size_t n;
};

/* "set.row", as the response before gave it. */
static int duplicates_read_token(const char *token, struct duplicates *all)
{
	const size_t len = strcspn(token, ".");
	char set[16] = "";

	if (!token[len] || len >= sizeof(set))
		return BM_EINVAL;
	memcpy(set, token, len);
	return parse_uint(set, 1, UINT32_MAX, &all->set) ||
			       parse_uint(token + len + 1, 0, UINT64_MAX - 1, &all->next_row)
		       ? BM_EINVAL
		       : 0;
}

static int duplicates_prepare(struct service_call *call)
{
	const Biomatch__V1__FindDuplicatesRequest *request = (const void *)call->request.message;
	struct duplicates *all = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error && *request->page_token && duplicates_read_token(request->page_token, all))
		error = call_fail(call, BM_EINVAL, "page_token", "no response returned this token");
	if (!error)
		error = call_allow(call, request->purpose, request->gallery);
	if (error)
		return error;
	all->pairs = call_alloc(call, DUPLICATES_PAGE * sizeof(*all->pairs));
	all->scores = call_alloc(call, 2 * DUPLICATES_PAGE * sizeof(*all->scores));
	all->crowded = call_alloc(call, DUPLICATES_PAGE * sizeof(*all->crowded));
	call->search = &all->search;
	call->item.priority = BATCH_BULK;
	return all->pairs && all->scores && all->crowded ? 0 : BM_ENOMEM;
}

/* What is found lives as long as the call, the rest of a pass ends with it. */
static int duplicates_add(struct service_call *call, const struct gallery_reference *reference,
			  const struct gallery_candidate *found)
{
	struct duplicates *all = call->state;
	struct gallery_reference *one = call_alloc(call, sizeof(*one));
	struct gallery_candidate *other = call_alloc(call, sizeof(*other));
	Biomatch__V1__DuplicatePair *pair =
		call_message(call, &biomatch__v1__duplicate_pair__descriptor);
	const char *gallery = call->request.galleries[0];

	if (!one || !other || !pair)
		return BM_ENOMEM;
	*one = *reference;
	*other = *found;
	pair->subject_id = one->subject;
	pair->encounter_id = one->encounter;
	pair->duplicate =
		search_candidate(call, &all->search.how, one->recognisability, gallery, other);
	all->scores[2 * all->n_pairs] =
		(struct outcome_score){gallery, one->subject, found->score, found->deduction};
	all->scores[2 * all->n_pairs + 1] =
		(struct outcome_score){gallery, other->subject, found->score, found->deduction};
	all->pairs[all->n_pairs++] = pair;
	return pair->duplicate ? 0 : BM_ENOMEM;
}

static int duplicates_keep_result(struct service_call *call,
				  const struct gallery_reference *reference,
				  const struct gallery_result *result)
{
	struct duplicates *all = call->state;
	int error = 0;

	for (size_t i = 0; !error && i < result->n; i++)
		error = duplicates_add(call, reference, &result->candidates[i]);
	if (!error && result->n == call->purpose->max_candidates)
		all->crowded[all->n_crowded++] = all->pairs[all->n_pairs - 1]->subject_id;
	all->search.compared += result->compared;
	all->next_row = reference->row + 1;
	all->searched++;
	return error;
}

/* What no longer fits the page is searched for again with the next one. */
static int duplicates_keep(struct service_call *call, struct gallery_snapshot *snapshot,
			   struct duplicates_pass *pass)
{
	struct duplicates *all = call->state;
	int error = 0;

	for (size_t i = 0; !error && !all->is_full && i < pass->n; i++) {
		struct gallery_search *search = &pass->searches[i];

		error = sieve_apply(&all->sieve, snapshot, search, call->purpose->max_candidates);
		if (error)
			return error;
		all->is_full = all->n_pairs + search->result.n > DUPLICATES_PAGE;
		if (!all->is_full)
			error = duplicates_keep_result(call, &pass->references[i], &search->result);
	}
	all->at_end = !all->is_full && pass->n < GALLERY_MAX_SEARCHES;
	return error;
}

static struct gallery_search duplicates_search(struct service_call *call,
					       struct duplicates_pass *pass, size_t i, size_t dim)
{
	const struct duplicates *all = call->state;
	const struct gallery_reference *reference = &pass->references[i];

	return (struct gallery_search){
		.probe = reference->embedding,
		.from_reference = reference->row,
		.dim = dim,
		.recognisability = reference->recognisability,
		.threshold = all->search.how.threshold,
		.max_candidates = sieve_room(&all->sieve, call->purpose->max_candidates),
		.now_ms = clock_wall_ms(),
		.other_than = reference->subject,
		.from_row = reference->row + 1,
		.fast = call->purpose->fast_search,
		.bulk = true,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = &pass->arena,
	};
}

/* Searches for as many references as share a pass. */
static int duplicates_pass(struct service_call *call, struct gallery_snapshot *snapshot,
			   const struct gallery_info *gallery, struct duplicates_pass *pass)
{
	const struct gallery_crew crew = {search_share, call->service->scan};
	struct gallery_search *list[GALLERY_MAX_SEARCHES];
	struct duplicates *all = call->state;
	int error = gallery_references_from(snapshot, gallery, all->next_row, clock_wall_ms(),
					    &pass->arena, pass->references, GALLERY_MAX_SEARCHES,
					    &pass->n);

	if (error || !pass->n) {
		all->at_end = !pass->n;
		return error;
	}
	for (size_t i = 0; i < pass->n; i++) {
		pass->searches[i] = duplicates_search(call, pass, i, gallery->dim);
		list[i] = &pass->searches[i];
	}
	gallery_identify(snapshot, gallery, list, pass->n, &crew);
	return duplicates_keep(call, snapshot, pass);
}

/* Whether there is time for another pass. */
static bool duplicates_go_on(const struct service_call *call, int64_t until_ns)
{
	const struct duplicates *all = call->state;
	struct batch_stat others;

	if (all->at_end || all->is_full || clock_monotonic_ns() >= until_ns)
		return false;
	batch_pool_stat(call->service->scan, &others);
	return !others.waiting;
}

static int duplicates_find(struct service_call *call, struct gallery_snapshot *snapshot)
{
	int64_t until_ns = clock_monotonic_ns() + DUPLICATES_SLICE_NS;
	struct duplicates_pass *pass = call_alloc(call, sizeof(*pass));
	struct duplicates *all = call->state;
	struct gallery_info *gallery = call_alloc(call, sizeof(*gallery));
	int error;

	if (!pass || !gallery)
		return BM_ENOMEM;
	error = find_gallery(call, snapshot, call->request.galleries[0], "gallery", gallery);
	if (!error)
		error = strictness_of_search(call, gallery, 1, &all->search.how);
	if (!error)
		sieve_open(&all->sieve, call, gallery, &all->search.how);
	all->search.galleries = gallery;
	/* Another model has taken over, under which the rows are in another order. */
	if (!error && all->set != gallery->set)
		all->next_row = 0;
	do {
		arena_init(&pass->arena, DUPLICATES_ARENA);
		if (!error)
			error = duplicates_pass(call, snapshot, gallery, pass);
		arena_deinit(&pass->arena);
	} while (!error && duplicates_go_on(call, until_ns));
	sieve_close(&all->sieve);
	return error;
}

static void duplicates_scan(struct service *service, struct service_call *const *calls, size_t n,
			    int *errors)
{
	(void)service;
	(void)n;
	errors[0] = search_alone(calls[0], duplicates_find);
}

static int duplicates_decide(struct service_call *call, struct outcome *outcome)
{
	const struct duplicates *all = call->state;
	Biomatch__V1__FindDuplicatesResponse *out =
		call_message(call, &biomatch__v1__find_duplicates_response__descriptor);
	char token[32];

	if (!out)
		return BM_ENOMEM;
	out->pairs = all->pairs;
	out->n_pairs = all->n_pairs;
	out->more_than_listed = all->crowded;
	out->n_more_than_listed = all->n_crowded;
	out->searched = all->searched;
	out->references = all->search.galleries->encounters;
	if (!all->at_end) {
		snprintf(token, sizeof(token), "%u.%llu", all->search.galleries->set,
			 (unsigned long long)all->next_row);
		out->next_page_token = arena_strndup(&call->arena, token, strlen(token));
	}
	outcome->scores = all->scores;
	outcome->n_scores = 2 * all->n_pairs;
	out->basis = match_basis(call, &all->search.how, all->search.compared, outcome);
	out->times = report_times(call);
	outcome->response = &out->base;
	outcome->listed = all->searched;
	return out->next_page_token && out->basis && out->times ? 0 : BM_ENOMEM;
}

const struct rpc find_duplicates_rpc = {
	.path = "/biomatch.v1.MatchingService/FindDuplicates",
	.operation = POLICY_DUPLICATES,
	.request = &biomatch__v1__find_duplicates_request__descriptor,
	.audit = true,
	.state_size = sizeof(struct duplicates),
	.prepare = duplicates_prepare,
	.scan = duplicates_scan,
	.decide = duplicates_decide,
};
