/*
 * Finds people who are in a gallery under two names. Each reference is searched for among the later
 * references, so that every pair is compared once. One call does as much as fits into a slice of
 * time.
 */
#include <sys/param.h>

#include "base/clock.h"
#include "base/parse.h"
#include "report.h"
#include "search.h"
#include "sieve.h"
#include "store/gallery/alike.h"

/* A call's work where nobody else searches. */
#define DUPLICATES_SLICE_NS ((int64_t)1000000000)
/* Pairs of one page: they fit one entry of the audit log, and what clients take at once. */
#define DUPLICATES_PAGE 1000
/* Of one pass: its probes with their codes, and what it finds. */
#define DUPLICATES_ARENA ((size_t)16 << 20)
/* A screened pass compares about this many pairs. The next two limit its number of references. */
#define DUPLICATES_PASS_PAIRS 1000000000
#define DUPLICATES_PASS_LEAST 256
#define DUPLICATES_PASS_MOST  2048

struct duplicates {
	struct search search;   /* how strictly; it is shared with no other call */
	uint64_t next_row, set; /* of whose templates it is a row */
	struct sieve sieve;
	uint64_t searched;
	int64_t until_ns;
	bool at_end, is_full;
	/* What was found, with room for a page. */
	Biomatch__V1__DuplicatePair **pairs;
	struct outcome_score *scores; /* two for each pair */
	char **crowded;
	size_t n_pairs, n_crowded;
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
	const Biomatch__V1__FindDuplicatesRequest *request = CALL_REQUEST(call, FindDuplicates);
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

/* If a reference's pairs do not fit into the page, the next page searches for it again. */
static int duplicates_keep(struct service_call *call, struct gallery_snapshot *snapshot,
			   const struct gallery_reference *reference, struct gallery_search *search)
{
	struct duplicates *all = call->state;
	int error = sieve_apply(&all->sieve, snapshot, search, call->purpose->max_candidates);

	if (error)
		return error;
	all->is_full = all->n_pairs + search->result.n > DUPLICATES_PAGE;
	return all->is_full ? 0 : duplicates_keep_result(call, reference, &search->result);
}

static struct gallery_search duplicates_search(struct service_call *call,
					       const struct gallery_reference *reference,
					       struct arena *arena)
{
	const struct duplicates *all = call->state;

	return (struct gallery_search){
		.probe = reference->embedding,
		.from_reference = reference->row,
		.dim = all->search.galleries->dim,
		.recognisability = reference->recognisability,
		.threshold = all->search.how.threshold,
		.max_candidates = sieve_room(&all->sieve, call->purpose->max_candidates),
		.now_ms = clock_wall_ms(),
		.other_than = reference->subject,
		.from_row = reference->row + 1,
		.fast = call->purpose->fast_search,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = arena,
	};
}

/* Searches for the references in one pass over the gallery. */
static int duplicates_search_together(struct service_call *call, struct gallery_snapshot *snapshot,
				      const struct gallery_reference *references, size_t n,
				      struct arena *arena)
{
	const struct gallery_crew crew = {search_share, call->service->scan};
	struct gallery_search searches[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES] = {0};
	struct duplicates *all = call->state;
	int error = 0;

	for (size_t i = 0; i < n; i++) {
		searches[i] = duplicates_search(call, &references[i], arena);
		searches[i].bulk = true;
		list[i] = &searches[i];
	}
	gallery_identify(snapshot, all->search.galleries, list, n, &crew);
	for (size_t i = 0; !error && !all->is_full && i < n; i++)
		error = duplicates_keep(call, snapshot, &references[i], &searches[i]);
	return error;
}

/* Searches for one reference among the rows that are alike, or among all if those are too many. */
static int duplicates_search_alike(struct service_call *call, struct gallery_snapshot *snapshot,
				   const struct gallery_alike *alike, size_t i)
{
	struct duplicates *all = call->state;
	struct arena arena;
	struct gallery_search search = duplicates_search(call, &alike->references[i], &arena);
	int error;

	arena_init(&arena, DUPLICATES_ARENA);
	search.named = alike->found[i].n <= GALLERY_MAX_ALIKE ? &alike->found[i] : NULL;
	search.fast = false;
	if (alike->found[i].n)
		gallery_identify(snapshot, all->search.galleries,
				 (struct gallery_search *[]){&search}, 1, alike->crew);
	search.result.compared = alike->later - i;
	error = duplicates_keep(call, snapshot, &alike->references[i], &search);
	arena_deinit(&arena);
	/* A search of all rows takes long, and many of them may follow. */
	if (!search.named && clock_monotonic_ns() >= all->until_ns)
		all->is_full = true;
	return error;
}

/* Finds the few rows that are like each reference first, for all references at once. */
static int duplicates_search_screened(struct service_call *call, struct gallery_snapshot *snapshot,
				      const struct gallery_reference *references, size_t n,
				      struct arena *arena)
{
	const struct gallery_crew crew = {search_share, call->service->scan};
	const struct duplicates *all = call->state;
	struct gallery_alike alike = {.references = references,
				      .n = n,
				      .threshold = all->search.how.threshold,
				      .crew = &crew,
				      .stop = call_should_stop,
				      .stop_ctx = call};
	int error = gallery_alike_find(snapshot, all->search.galleries, &alike, arena);

	for (size_t i = 0; !error && !all->is_full && i < n; i++)
		error = duplicates_search_alike(call, snapshot, &alike, i);
	return error;
}

/* Loads the next references, up to max, which is a multiple of GALLERY_MAX_SEARCHES. */
static int duplicates_load(const struct duplicates *all, struct gallery_snapshot *snapshot,
			   struct arena *arena, struct gallery_reference *out, size_t max,
			   size_t *n)
{
	size_t more = GALLERY_MAX_SEARCHES;
	int error = 0;

	for (*n = 0; !error && *n < max && more == GALLERY_MAX_SEARCHES; *n += more)
		error = gallery_references_from(
			snapshot, all->search.galleries, *n ? out[*n - 1].row + 1 : all->next_row,
			clock_wall_ms(), arena, out + *n, GALLERY_MAX_SEARCHES, &more);
	return error;
}

static size_t duplicates_screened_at_once(const struct gallery_info *gallery)
{
	const size_t n = DUPLICATES_PASS_PAIRS / (gallery->encounters + 1);

	return MAX(MIN(n, DUPLICATES_PASS_MOST) / DUPLICATES_PASS_LEAST, 1) * DUPLICATES_PASS_LEAST;
}

static int duplicates_pass(struct service_call *call, struct gallery_snapshot *snapshot,
			   struct arena *arena)
{
	struct duplicates *all = call->state;
	const bool screens = gallery_alike_suits(snapshot, all->search.galleries);
	const size_t max =
		screens ? duplicates_screened_at_once(all->search.galleries) : GALLERY_MAX_SEARCHES;
	struct gallery_reference *references = arena_alloc(arena, max * sizeof(*references));
	size_t n = 0;
	int error =
		references ? duplicates_load(all, snapshot, arena, references, max, &n) : BM_ENOMEM;

	if (!error && n)
		error = screens ? duplicates_search_screened(call, snapshot, references, n, arena)
				: duplicates_search_together(call, snapshot, references, n, arena);
	all->at_end = !all->is_full && n < max;
	return error;
}

/*
 * Returns whether there is time for another pass. Other bulk work may be waiting for this thread.
 */
static bool duplicates_go_on(const struct service_call *call)
{
	const struct duplicates *all = call->state;
	struct batch_stat others;

	if (all->at_end || all->is_full || clock_monotonic_ns() >= all->until_ns)
		return false;
	batch_pool_stat(call->service->scan, &others);
	return !others.waiting;
}

static int duplicates_find(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct duplicates *all = call->state;
	struct gallery_info *gallery = call_alloc(call, sizeof(*gallery));
	struct arena arena;
	int error;

	if (!gallery)
		return BM_ENOMEM;
	all->until_ns = clock_monotonic_ns() + DUPLICATES_SLICE_NS;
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
		arena_init(&arena, DUPLICATES_ARENA);
		if (!error)
			error = duplicates_pass(call, snapshot, &arena);
		arena_deinit(&arena);
	} while (!error && duplicates_go_on(call));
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
	RPC_OF(MatchingService, FindDuplicates),
	.operation = POLICY_DUPLICATES,
	.audit = true,
	.state_size = sizeof(struct duplicates),
	.prepare = duplicates_prepare,
	.scan = duplicates_scan,
	.decide = duplicates_decide,
};
