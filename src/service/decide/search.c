#include "search.h"

#include <stdlib.h>

#include "base/clock.h"
#include "service/core/packs.h"
#include "service/nodes/shared_search.h"

static int search_by_score(const void *a, const void *b)
{
	float x = ((const struct found *)a)->candidate->score;
	float y = ((const struct found *)b)->candidate->score;

	return (x < y) - (x > y);
}

/*
 * Adds a candidate to a list of n. A subject that was found before, by the search and again
 * among newcomers, stays there once, with the better score. Returns the length.
 */
static size_t search_add_found(struct found *all, size_t n, const char *gallery,
			       struct gallery_candidate *candidate)
{
	for (size_t i = 0; i < n; i++) {
		if (strcmp(all[i].gallery, gallery) != 0 ||
		    strcmp(all[i].candidate->subject, candidate->subject) != 0)
			continue;
		if (candidate->score > all[i].candidate->score)
			all[i].candidate = candidate;
		return n;
	}
	all[n] = (struct found){gallery, candidate};
	return n + 1;
}

int search_merge(struct service_call *call, struct search *search, const char *gallery,
		 const struct gallery_result *result)
{
	size_t n = search->n_found;
	struct found *all = call_alloc(call, (n + result->n) * sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	if (n)
		memcpy(all, search->found, n * sizeof(*all));
	for (size_t i = 0; i < result->n; i++)
		n = search_add_found(all, n, gallery, &result->candidates[i]);
	qsort(all, n, sizeof(*all), search_by_score);
	search->found = all;
	search->n_found = n < search->max_candidates ? n : search->max_candidates;
	search->compared += result->compared;
	return 0;
}

bool search_alike(const struct search *a, const struct search *b)
{
	if (a->alone || b->alone || a->n_names != b->n_names)
		return false;
	for (size_t i = 0; i < a->n_names; i++) {
		if (strcmp(a->names[i], b->names[i]))
			return false;
	}
	return true;
}

/*
 * Once the second model decides, it does so for a search, too, if it has a template of every
 * reference in the galleries and its calibration supports the target.
 */
static int search_by_second(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct search *search = call->search;
	struct gallery_info *staged = call_alloc(call, search->n_names * sizeof(*staged));
	int error;

	if (!staged)
		return BM_ENOMEM;
	for (size_t i = 0; i < search->n_names; i++) {
		if (!gallery_staged(snapshot, &search->galleries[i], &staged[i]) ||
		    staged[i].encounters != search->galleries[i].encounters)
			return 0;
	}
	call->decider = call->service->options.staged;
	error = strictness_of_search(call, staged, search->n_names, &search->how);
	if (error) {
		call->decider = NULL;
		call->error = (struct wire_error){0};
		return error == BM_ETARGET ? 0 : error;
	}
	search->galleries = staged;
	search->embedding = search->probe->second;
	search->recognisability = search->probe->second_recognisability;
	return 0;
}

/* The rate is over all galleries together, so they are all found before any is searched. */
static int search_find_galleries(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct search *search = call->search;
	int error = 0;

	search->embedding = search->probe->embedding;
	search->recognisability = search->probe->recognisability;
	search->galleries = call_alloc(call, search->n_names * sizeof(*search->galleries));
	if (!search->galleries)
		return BM_ENOMEM;
	for (size_t i = 0; i < search->n_names; i++) {
		struct gallery_info *gallery = &search->galleries[i];

		error = find_gallery(call, snapshot, search->names[i], search->field, gallery);
		if (error)
			return error;
		search->next_row = gallery->next_row;
	}
	/* A write also has to meet newcomers, which may have no staged template yet. */
	if (search->probe->second && !call->rpc->apply && packs_second_decides(call, snapshot))
		error = search_by_second(call, snapshot);
	return error || call->decider ? error
				      : strictness_of_search(call, search->galleries,
							     search->n_names, &search->how);
}

static struct gallery_search search_options(struct service_call *call, size_t dim)
{
	const struct search *search = call->search;

	return (struct gallery_search){
		.probe = search->embedding,
		.dim = dim,
		.recognisability = search->recognisability,
		.threshold = search->how.threshold,
		.max_candidates = search->max_candidates,
		.now_ms = clock_wall_ms(),
		.filter = search->filter,
		.other_than = search->other_than,
		.fast = call->purpose->fast_search,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = &call->arena,
	};
}

void search_share(void *ctx, void (*part)(void *arg), void *arg)
{
	batch_pool_share(ctx, part, arg);
}

/* Whether a call takes part in a pass over its galleries by one of the models. */
static bool search_takes_part(const struct service_call *call, int error, bool by_second)
{
	return !error && !call->decider == !by_second;
}

/* One of the galleries by one of the models, for the calls that have met no error yet. */
static void search_gallery(struct gallery_snapshot *snapshot, struct service_call *const *calls,
			   size_t n, size_t at, bool by_second, int *errors)
{
	const struct gallery_crew crew = {search_share, calls[0]->service->scan};
	struct gallery_search how[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];
	const struct gallery_info *gallery = NULL;
	size_t m = 0;

	for (size_t i = 0; i < n; i++) {
		if (!search_takes_part(calls[i], errors[i], by_second))
			continue;
		gallery = &calls[i]->search->galleries[at];
		how[i] = search_options(calls[i], gallery->dim);
		list[m++] = &how[i];
	}
	if (!m)
		return;
	shared_search_identify(calls[0]->service, snapshot, gallery, list, m, &crew);
	for (size_t i = 0; i < n; i++) {
		struct search *search = calls[i]->search;

		if (!search_takes_part(calls[i], errors[i], by_second))
			continue;
		errors[i] = how[i].error ? how[i].error
					 : search_merge(calls[i], search, search->names[at],
							&how[i].result);
	}
}

/* Counts the time of a search, and says what ended it: it stops at a deadline, too. */
static int search_end(struct service_call *call, int64_t began_ns, int error)
{
	int64_t now_ns = clock_monotonic_ns();

	call->times.match_ns += now_ns - began_ns;
	return error == BM_ECANCELLED && now_ns >= call->client.deadline_ns ? BM_EDEADLINE : error;
}

void search_galleries(struct service *service, struct service_call *const *calls, size_t n,
		      int *errors)
{
	int64_t began_ns = clock_monotonic_ns();
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	for (size_t i = 0; i < n; i++)
		errors[i] = error ? error : search_find_galleries(calls[i], snapshot);
	for (size_t i = 0; !error && i < calls[0]->search->n_names; i++) {
		search_gallery(snapshot, calls, n, i, false, errors);
		search_gallery(snapshot, calls, n, i, true, errors);
	}
	if (!error)
		gallery_snapshot_close(snapshot);
	for (size_t i = 0; i < n; i++)
		errors[i] = search_end(calls[i], began_ns, errors[i]);
}

int search_alone(struct service_call *call,
		 int (*search)(struct service_call *call, struct gallery_snapshot *snapshot))
{
	int64_t began_ns = clock_monotonic_ns();
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(call->service->options.store, &snapshot);

	if (error)
		return error;
	error = search(call, snapshot);
	gallery_snapshot_close(snapshot);
	return search_end(call, began_ns, error);
}

Biomatch__V1__Candidate *search_candidate(struct service_call *call, const struct strictness *rate,
					  float recognisability, const char *gallery,
					  const struct gallery_candidate *from)
{
	const struct strictness how =
		strictness_of_pair(call, *rate, recognisability, from->recognisability);
	Biomatch__V1__Candidate *to = call_message(call, &biomatch__v1__candidate__descriptor);

	if (!to)
		return NULL;
	to->gallery = (char *)(uintptr_t)gallery;
	to->subject_id = (char *)(uintptr_t)from->subject;
	to->encounter_id = (char *)(uintptr_t)from->encounter;
	to->band = score_band(call, &how, from->score);
	return raw_score(call, &how, from->score, &to->raw) ? NULL : to;
}

int search_candidates(struct service_call *call, const struct search *search,
		      struct outcome *outcome, Biomatch__V1__Candidate ***out)
{
	*out = call_alloc(call, (search->n_found + 1) * sizeof(**out));
	outcome->scores = call_alloc(call, (search->n_found + 1) * sizeof(*outcome->scores));
	if (!*out || !outcome->scores)
		return BM_ENOMEM;
	for (size_t i = 0; i < search->n_found; i++) {
		const struct gallery_candidate *from = search->found[i].candidate;
		const char *gallery = search->found[i].gallery;

		(*out)[i] = search_candidate(call, &search->how, search->recognisability, gallery,
					     from);
		if (!(*out)[i])
			return BM_ENOMEM;
		outcome->scores[outcome->n_scores++] =
			(struct outcome_score){gallery, from->subject, from->score};
	}
	return 0;
}
