#include "search.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "filter.h"
#include "service/core/feature.h"
#include "service/standing/links.h"
#include "sieve.h"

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
	if (a->is_named || b->is_named || a->n_names != b->n_names)
		return false;
	for (size_t i = 0; i < a->n_names; i++) {
		if (strcmp(a->names[i], b->names[i]))
			return false;
	}
	return true;
}

int search_name_subjects(struct service_call *call, struct db_txn *txn, const char *gallery,
			 uint8_t (**out)[REQUESTS_OWNER_LEN], size_t *n)
{
	const struct call_request *request = &call->request;
	int error = 0;

	if (request->expected_list)
		return FEATURES_ASK(call->service, search_list, call, txn, gallery, out, n);
	*n = request->n_subjects;
	*out = call_alloc(call, *n * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < *n; i++)
		error = gallery_owner(call->service->options.store, txn, gallery,
				      request->subjects[i], (*out)[i]);
	return error;
}

/* Finds the newest references of those who are named: at most so many of each. */
static int search_collect_named(struct service_call *call, struct gallery_snapshot *snapshot,
				unsigned most, struct search_size *size)
{
	struct search *search = call->search;
	bool is_known = false;

	*size = (struct search_size){0};
	for (size_t i = 0; i < search->n_names; i++) {
		uint8_t(*subjects)[REQUESTS_OWNER_LEN] = NULL;
		size_t n = 0;
		int error = search_name_subjects(call, gallery_snapshot_txn(snapshot),
						 search->names[i], &subjects, &n);

		if (error == BM_ENOLIST)
			continue;
		if (!error)
			error = gallery_named_rows(snapshot, &search->galleries[i], subjects, n,
						   most, clock_latest_ms(), &call->arena,
						   &search->named[i]);
		if (error)
			return error;
		size->subjects += search->named[i].subjects;
		size->references += search->named[i].n;
		is_known = true;
	}
	return is_known ? 0 : BM_ENOLIST;
}

static bool search_selects_encounters(const struct gallery_filter *filter)
{
	return filter &&
	       (filter->n_types || filter->n_sites || filter->captured_from_ms != INT64_MIN ||
		filter->captured_before_ms != INT64_MAX);
}

/*
 * Finds the references of those who are named, and how strict a search of so many has to be. If the
 * calibration does not reach that far, older references are left out, unless a filter may ask for
 * just these.
 */
static int search_find_named(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct search *search = call->search;
	const uint64_t room =
		strictness_room(call_pack(call), call->purpose->target_fpir, probe_attempts(call));
	struct search_size size;
	int error;

	search->named = call_alloc(call, search->n_names * sizeof(*search->named));
	if (!search->named)
		return BM_ENOMEM;
	error = search_collect_named(call, snapshot, GALLERY_MAX_ENCOUNTERS, &size);
	if (!error)
		error = strictness_of_named(call, search->galleries, search->n_names, &size,
					    &search->how);
	if (error != BM_ETARGET || !size.subjects || size.subjects > room ||
	    search_selects_encounters(search->filter))
		return error;
	call->error = (struct wire_error){0};
	error = search_collect_named(call, snapshot, (unsigned)(room / size.subjects), &size);
	return error ? error
		     : strictness_of_named(call, search->galleries, search->n_names, &size,
					   &search->how);
}

/* BM_EMODEL where the model lacks the template of a reference. */
static int search_by(struct service_call *call, struct gallery_snapshot *snapshot,
		     const struct gallery_info *galleries, const struct model_view *view)
{
	struct search *search = call->search;
	int error;

	for (size_t i = 0; i < search->n_names; i++) {
		if (match_templates_of(view->pack, snapshot, &galleries[i],
				       &search->galleries[i]) ||
		    search->galleries[i].encounters != galleries[i].encounters)
			return BM_EMODEL;
	}
	search->view = *view;
	call->decider = view->pack;
	call->error = (struct wire_error){0};
	error = search->is_named ? search_find_named(call, snapshot)
				 : strictness_of_search(call, search->galleries, search->n_names,
							&search->how);
	if (!error)
		strictness_count_attempts(&search->how, search->attempts);
	return error;
}

/* The rate is over all galleries together, so they are all found before any is searched. */
static int search_find_galleries(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct search *search = call->search;
	struct gallery_info *galleries = call_alloc(call, search->n_names * sizeof(*galleries));
	struct model_view views[PROBE_VIEWS];
	const size_t n = probe_views(call, snapshot, search->probe, views);
	int error;

	search->galleries = call_alloc(call, search->n_names * sizeof(*search->galleries));
	if (!galleries || !search->galleries)
		return BM_ENOMEM;
	for (size_t i = 0; i < search->n_names; i++) {
		error = find_gallery(call, snapshot, search->names[i], search->field,
				     &galleries[i]);
		if (error)
			return error;
		search->next_row = galleries[i].next_row;
	}
	error = search->filter
			? filter_check(call, snapshot, galleries, search->n_names, search->filter)
			: 0;
	if (error)
		return error;
	error = BM_EMODEL;
	for (size_t i = 0; i < n && (error == BM_EMODEL || error == BM_ETARGET); i++)
		error = search_by(call, snapshot, galleries, &views[i]);
	return error;
}

static struct gallery_search search_options(struct service_call *call, size_t at,
					    const struct sieve *sieve)
{
	const struct search *search = call->search;

	return (struct gallery_search){
		.probe = search->view.embedding,
		.dim = search->galleries[at].dim,
		.recognisability = search->view.recognisability,
		.threshold = search->how.threshold,
		.max_candidates = sieve_room(sieve, search->max_candidates),
		/* A reference that may have expired names nobody, but still shows a duplicate. */
		.now_ms = call->admission ? clock_earliest_ms() : clock_latest_ms(),
		.filter = search->filter,
		.other_than = search->other_than,
		.with_lookalikes = search->with_lookalikes,
		.named = search->is_named ? &search->named[at] : NULL,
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
static bool search_takes_part(const struct service_call *call, int error, const struct pack *pack)
{
	return !error && call->decider == pack;
}

/* Adds the subjects that match in one of the galleries to what a call has found. */
static int search_take(struct service_call *call, struct gallery_snapshot *snapshot, size_t at,
		       struct sieve *sieve, struct gallery_search *done)
{
	struct search *search = call->search;
	int error = sieve_apply(sieve, snapshot, done, search->max_candidates);

	search->dropped = fmaxf(search->dropped, sieve->dropped);
	sieve_close(sieve);
	return error ? error : search_merge(call, search, search->names[at], &done->result);
}

/* One of the galleries by one of the models, for the calls that have met no error yet. */
static void search_gallery(struct gallery_snapshot *snapshot, struct service_call *const *calls,
			   size_t n, size_t at, const struct pack *pack, int *errors)
{
	struct service *service = calls[0]->service;
	const struct gallery_crew crew = {search_share, service->scan};
	struct gallery_search how[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];
	struct sieve sieves[GALLERY_MAX_SEARCHES] = {0};
	const struct gallery_info *gallery = NULL;
	size_t m = 0;

	for (size_t i = 0; i < n; i++) {
		if (!search_takes_part(calls[i], errors[i], pack))
			continue;
		gallery = &calls[i]->search->galleries[at];
		if (!calls[i]->search->is_for_rivals)
			sieve_open(&sieves[i], calls[i], gallery, &calls[i]->search->how);
		how[i] = search_options(calls[i], at, &sieves[i]);
		list[m++] = &how[i];
	}
	if (!m)
		return;
	if (list[0]->named ||
	    !FEATURES_ASK(service, search, service, snapshot, gallery, list, m, &crew))
		gallery_identify(snapshot, gallery, list, m, &crew);
	for (size_t i = 0; i < n; i++) {
		if (search_takes_part(calls[i], errors[i], pack))
			errors[i] = search_take(calls[i], snapshot, at, &sieves[i], &how[i]);
	}
}

int search_for_entry(struct service_call *call, const struct search *asked, struct model_view face)
{
	struct probe *probe;

	call->search = NULL;
	if (!call->purpose->records_refused || !face.embedding)
		return 0;
	probe = call_alloc(call, sizeof(*probe));
	call->search = call_alloc(call, sizeof(*call->search));
	if (!probe || !call->search)
		return BM_ENOMEM;
	probe->embedding = face.embedding;
	probe->recognisability = face.recognisability;
	*call->search = (struct search){.names = asked->names,
					.n_names = asked->n_names,
					.field = asked->field,
					.filter = asked->filter,
					.is_named = asked->is_named,
					.probe = probe,
					.max_candidates = 1,
					.is_for_entry = true};
	return 0;
}

/* The answer shows nothing of this search: neither its time, nor its failure. */
static int search_end_for_entry(struct service_call *call, int error)
{
	Biomatch__V1__Candidate **unanswered;

	error = error ? 0 : search_candidates(call, call->search, &call->outcome, &unanswered);
	call->error = (struct wire_error){0};
	call->decider = NULL;
	call->search = NULL;
	return error;
}

/* Counts the time of a search, and says what ended it: it stops at a deadline, too. */
static int search_end(struct service_call *call, int64_t began_ns, int error)
{
	int64_t now_ns = clock_monotonic_ns();

	if (call->search && call->search->is_for_entry)
		return search_end_for_entry(call, error);
	call->times.match_ns += now_ns - began_ns;
	return error == BM_ECANCELLED && now_ns >= call->client.deadline_ns ? BM_EDEADLINE : error;
}

static void search_pass(struct gallery_snapshot *snapshot, struct service_call *const *calls,
			size_t n, int *errors)
{
	const struct service *service = calls[0]->service;

	for (size_t i = 0; i < n; i++)
		errors[i] =
			calls[i]->search->n_names ? search_find_galleries(calls[i], snapshot) : 0;
	for (size_t i = 0; i < calls[0]->search->n_names; i++) {
		search_gallery(snapshot, calls, n, i, service->options.pack, errors);
		search_gallery(snapshot, calls, n, i, service->options.staged, errors);
	}
}

struct search search_for_rivals(char **gallery, const char *field, const struct probe *probe,
				const char *subject)
{
	return (struct search){.names = gallery,
			       .n_names = 1,
			       .field = field,
			       .probe = probe,
			       .max_candidates = 1,
			       .other_than = subject,
			       .is_for_rivals = true};
}

struct judgement search_judge_first(const struct search *search)
{
	const struct gallery_candidate *first = search->found[0].candidate;

	return match_judge(&search->how, first->score, first->deduction,
			   search->view.recognisability, first->recognisability);
}

/* After a narrow match among named subjects, somebody else in the gallery may fit better. */
static int search_find_rivals(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct search *search = call->search;
	struct judgement judged;
	int error;

	if (!call->purpose->better_fit || !search->gives_name || !search->is_named ||
	    !search->n_found)
		return 0;
	judged = search_judge_first(search);
	if (!match_is_narrow(&search->how, &judged))
		return 0;
	search->rivals = call_alloc(call, sizeof(*search->rivals));
	if (!search->rivals)
		return BM_ENOMEM;
	*search->rivals =
		search_for_rivals((char **)(uintptr_t)&search->found[0].gallery, search->field,
				  search->probe, search->found[0].candidate->subject);
	call->search = search->rivals;
	search_pass(snapshot, &call, 1, &error);
	call->search = search;
	call->decider = search->view.pack;
	return error;
}

int search_past_links(struct service_call *call, struct gallery_snapshot *snapshot, void *unused)
{
	struct search *search = call->search, rest = *search;
	struct linked_id *linked;
	int error;

	(void)unused;
	if (!search->n_found || (search->n_found == 1 && !search->dropped))
		return 0;
	rest.other_than = search->found[0].candidate->subject;
	error = links_read(call, gallery_snapshot_txn(snapshot), search->found[0].gallery,
			   rest.other_than, &linked);
	if (error || !linked)
		return error;
	rest.with_lookalikes = true;
	rest.n_found = 1;
	rest.dropped = 0;
	call->search = &rest;
	search_pass(snapshot, &call, 1, &error);
	call->search = search;
	search->found = rest.found;
	search->n_found = rest.n_found;
	search->dropped = rest.dropped;
	return error;
}

static int search_further(struct service_call *call, struct gallery_snapshot *snapshot)
{
	const struct search *search = call->search;

	return search->further ? search->further(call, snapshot, search->further_ctx) : 0;
}

void search_galleries(struct service *service, struct service_call *const *calls, size_t n,
		      int *errors)
{
	int64_t began_ns = clock_monotonic_ns();
	struct gallery_snapshot *snapshot;
	int error = gallery_snapshot_open(service->options.store, &snapshot);

	if (!error) {
		search_pass(snapshot, calls, n, errors);
		for (size_t i = 0; i < n; i++)
			errors[i] = errors[i] ? errors[i] : search_find_rivals(calls[i], snapshot);
		for (size_t i = 0; i < n; i++)
			errors[i] = errors[i] ? errors[i] : search_further(calls[i], snapshot);
		gallery_snapshot_close(snapshot);
	}
	for (size_t i = 0; i < n; i++)
		errors[i] = search_end(calls[i], began_ns, error ? error : errors[i]);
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
	const struct judgement judged = match_judge(rate, from->score, from->deduction,
						    recognisability, from->recognisability);
	Biomatch__V1__Candidate *to = call_message(call, &biomatch__v1__candidate__descriptor);

	if (!to)
		return NULL;
	to->gallery = (char *)(uintptr_t)gallery;
	to->subject_id = (char *)(uintptr_t)from->subject;
	to->encounter_id = (char *)(uintptr_t)from->encounter;
	to->band = judged.band;
	return raw_score(call, &judged, &to->raw) ? NULL : to;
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

		(*out)[i] = search_candidate(call, &search->how, search->view.recognisability,
					     gallery, from);
		if (!(*out)[i])
			return BM_ENOMEM;
		outcome->scores[outcome->n_scores++] = (struct outcome_score){
			gallery, from->subject, from->score, from->deduction};
	}
	return 0;
}
