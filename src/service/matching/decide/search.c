#include "search.h"

#include <math.h>
#include <stdlib.h>

#include "base/clock.h"
#include "search_plan.h"
#include "service/matching/nodes/shared_search.h"
#include "service/matching/standing/links.h"
#include "sieve.h"

/*
 * Scores of two models cannot be compared. So candidates are ordered by how far they exceed their
 * model's threshold, as a share of the way from that model's strangers to its mates.
 */
static double search_lead_of(const struct found *found)
{
	const struct strictness *how = &found->by->how;

	return (double)(found->candidate->score - how->threshold) /
	       (double)(how->pack->band_mate - how->pack->band_stranger);
}

static int search_by_score(const void *a, const void *b)
{
	const struct found *one = a, *other = b;
	const bool is_mixed = one->by->view.pack != other->by->view.pack;
	const double x = is_mixed ? search_lead_of(one) : (double)one->candidate->score;
	const double y = is_mixed ? search_lead_of(other) : (double)other->candidate->score;

	return (x < y) - (x > y);
}

/*
 * Adds a candidate to a list of n. A subject that was found before, by the other model or before
 * the newcomers, stays there once, with the better score. Returns the length.
 */
static size_t search_add_found(struct found *all, size_t n, struct found one)
{
	for (size_t i = 0; i < n; i++) {
		if (strcmp(all[i].gallery, one.gallery) != 0 ||
		    strcmp(all[i].candidate->subject, one.candidate->subject) != 0)
			continue;
		if (search_by_score(&one, &all[i]) < 0)
			all[i] = one;
		return n;
	}
	all[n] = one;
	return n + 1;
}

/* Adds one gallery's result to what was found, keeping the best. */
static int search_merge(struct service_call *call, struct search *search, enum search_model model,
			size_t at, const struct gallery_result *result)
{
	size_t n = search->n_found;
	struct found *all = call_alloc(call, (n + result->n) * sizeof(*all));

	if (!all)
		return BM_ENOMEM;
	if (n)
		memcpy(all, search->found, n * sizeof(*all));
	for (size_t i = 0; i < result->n; i++)
		n = search_add_found(all, n,
				     (struct found){search->names[at], &result->candidates[i],
						    &search->parts[model]});
	qsort(all, n, sizeof(*all), search_by_score);
	search->found = all;
	search->n_found = n < search->max_candidates ? n : search->max_candidates;
	/* The first model's pass counts the references that it leaves to the second, too. */
	if (model == SEARCH_FIRST || !search_plan_has(search, SEARCH_FIRST, at))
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

/* Returns the set whose references a model leaves out of a gallery, or NULL. */
static const struct gallery_info *search_without(const struct search *search,
						 enum search_model model, size_t at)
{
	return model == SEARCH_FIRST && search_plan_has(search, SEARCH_SECOND, at)
		       ? &search->parts[SEARCH_SECOND].galleries[at]
		       : NULL;
}

static struct gallery_search search_options(struct service_call *call, const struct search *search,
					    enum search_model model, size_t at,
					    const struct sieve *sieve)
{
	const struct search_part *part = &search->parts[model];

	return (struct gallery_search){
		.probe = part->view.embedding,
		.dim = part->galleries[at].dim,
		.recognisability = part->view.recognisability,
		.threshold = part->how.threshold - part->how.tightened,
		.without = search_without(search, model, at),
		.max_candidates = sieve_room(sieve, search->max_candidates),
		/* A reference that may have expired names nobody, but still shows a duplicate. */
		.now_ms = call->admission ? clock_earliest_ms() : clock_latest_ms(),
		.filter = search->filter,
		.other_than = search->other_than,
		.with_lookalikes = search->with_lookalikes,
		.named = search->is_named ? &part->named[at] : NULL,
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

/* Calls share a pass if they search the same references by the same model. */
struct search_round {
	enum search_model model;
	bool is_rest; /* the first model leaves out what the second has searched */
};

static const struct search_round search_rounds[] = {
	{SEARCH_SECOND, false}, {SEARCH_FIRST, true}, {SEARCH_FIRST, false}};

static bool search_takes_part(const struct search *search, int error, struct search_round round,
			      size_t at)
{
	return !error && search_plan_has(search, round.model, at) &&
	       round.is_rest == (search_without(search, round.model, at) != NULL);
}

/* Adds the subjects that match in one of the galleries to what a call has found. */
static int search_take(struct service_call *call, struct gallery_snapshot *snapshot,
		       struct search *search, enum search_model model, size_t at,
		       struct sieve *sieve, struct gallery_search *done)
{
	struct search_part *part = &search->parts[model];
	int error;

	sieve->near = call->admission ? search : NULL;
	error = sieve_apply(sieve, snapshot, done, search->max_candidates);
	part->dropped = fmaxf(part->dropped, sieve->dropped);
	sieve_close(sieve);
	return error ? error : search_merge(call, search, model, at, &done->result);
}

/* One of the galleries by one of the models, for the calls that have met no error yet. */
static void search_gallery(struct gallery_snapshot *snapshot, struct service_call *const *calls,
			   size_t n, size_t at, struct search_round round, int *errors)
{
	struct service *service = calls[0]->service;
	const struct gallery_crew crew = {search_share, service->scan};
	struct gallery_search how[GALLERY_MAX_SEARCHES], *list[GALLERY_MAX_SEARCHES];
	struct sieve sieves[GALLERY_MAX_SEARCHES] = {0};
	const struct gallery_info *gallery = NULL;
	size_t m = 0;

	for (size_t i = 0; i < n; i++) {
		const struct search *search = calls[i]->search;

		if (!search_takes_part(search, errors[i], round, at))
			continue;
		gallery = &search->parts[round.model].galleries[at];
		if (!search->is_for_rivals)
			sieve_open(&sieves[i], calls[i], gallery, &search->parts[round.model].how);
		how[i] = search_options(calls[i], search, round.model, at, &sieves[i]);
		list[m++] = &how[i];
	}
	if (!m)
		return;
	if (list[0]->named || !shared_search_identify(service, snapshot, gallery, list, m, &crew))
		gallery_identify(snapshot, gallery, list, m, &crew);
	for (size_t i = 0; i < n; i++) {
		if (search_takes_part(calls[i]->search, errors[i], round, at))
			errors[i] = search_take(calls[i], snapshot, calls[i]->search, round.model,
						at, &sieves[i], &how[i]);
	}
}

static bool search_has_second(const struct search *search)
{
	return search->parts && search->parts[SEARCH_SECOND].view.pack;
}

/* Chooses the model that the answer and the audit entry name. */
static void search_conclude(struct service_call *call, struct search *search)
{
	const struct search_part *part =
		search->n_found
			? search->found[0].by
			: &search->parts[search_has_second(search) ? SEARCH_SECOND : SEARCH_FIRST];

	search->how = part->how;
	search->view = part->view;
	call->decider = part->view.pack;
}

/*
 * Brings the parts up to the snapshot. If the second model has ended, its results stay, and the
 * first model searches the newcomers alone. If the gallery has been replaced, the search begins
 * anew.
 */
static int search_update_parts(struct service_call *call, struct gallery_snapshot *snapshot,
			       struct search *search, bool anew)
{
	struct search_part *second = &search->parts[SEARCH_SECOND];
	struct gallery_info now;
	const int error = find_gallery(call, snapshot, search->names[0], search->field, &now);

	if (error)
		return error;
	if (anew || now.set != search->galleries->set) {
		search->compared = search->n_found = 0;
		search->parts[SEARCH_FIRST].unseen_row = second->unseen_row = 0;
	}
	if (now.set != search->galleries->set)
		return search_plan(call, snapshot, search);
	*search->galleries = now;
	if (second->view.pack) {
		if (match_templates_of(second->view.pack, snapshot, search->galleries, &now) ||
		    now.set != second->galleries->set)
			now.set = 0;
		*second->galleries = now;
	}
	return 0;
}

static int search_newcomers(struct service_call *call, struct gallery_snapshot *snapshot,
			    struct search *search, enum search_model model)
{
	struct search_part *part = &search->parts[model];
	struct gallery_search how;
	struct sieve sieve;

	if (!search_plan_has(search, model, 0))
		return 0;
	if (part->error)
		return part->error;
	sieve_open(&sieve, call, part->galleries, &part->how);
	how = search_options(call, search, model, 0, &sieve);
	how.from_row = part->unseen_row;
	how.fast = false;
	how.stop = NULL;
	gallery_identify(snapshot, part->galleries, (struct gallery_search *[]){&how}, 1, NULL);
	return search_take(call, snapshot, search, model, 0, &sieve, &how);
}

int search_catch_up(struct service_call *call, struct db_txn *txn, struct search *search, bool anew)
{
	struct gallery_snapshot *snapshot =
		gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	int error = snapshot ? search_update_parts(call, snapshot, search, anew) : BM_ENOMEM;

	for (enum search_model model = SEARCH_FIRST; !error && model < SEARCH_MODELS; model++)
		error = search_newcomers(call, snapshot, search, model);
	if (!error)
		search_conclude(call, search);
	return error;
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
	/* The first model compares a write's document, before the writer ends the search. */
	if (call->admission)
		call->decider = NULL;
	call->times.match_ns += now_ns - began_ns;
	return error == BM_ECANCELLED && now_ns >= call->client.deadline_ns ? BM_EDEADLINE : error;
}

static void search_pass(struct gallery_snapshot *snapshot, struct service_call *const *calls,
			size_t n, int *errors)
{
	const size_t n_names = calls[0]->search->n_names;

	for (size_t i = 0; i < n; i++)
		errors[i] = n_names ? search_plan(calls[i], snapshot, calls[i]->search) : 0;
	for (size_t at = 0; at < n_names; at++) {
		for (size_t i = 0; i < sizeof(search_rounds) / sizeof(*search_rounds); i++)
			search_gallery(snapshot, calls, n, at, search_rounds[i], errors);
	}
	for (size_t i = 0; n_names && i < n; i++) {
		struct search_part *parts = calls[i]->search->parts;

		if (errors[i])
			continue;
		search_conclude(calls[i], calls[i]->search);
		for (size_t m = 0; m < SEARCH_MODELS && parts[m].view.pack; m++)
			parts[m].unseen_row = parts[m].galleries->next_row;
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

/*
 * Returns the runner-up's score on the first candidate's scale, or 0. A subject whom the correction
 * has dropped counts, too. The other model's scores say nothing on this scale. So its candidate
 * counts as a tie, and a subject whom it has dropped as being at the threshold.
 */
static float search_runner_up(const struct search *search)
{
	float score = 0;

	for (size_t i = 0; i < SEARCH_MODELS; i++) {
		const struct search_part *part = &search->parts[i];

		if (part->dropped > 0)
			score = fmaxf(score, part->view.pack == search->view.pack
						     ? part->dropped
						     : search->how.threshold);
	}
	if (search->n_found < 2)
		return score;
	if (search->found[1].by->view.pack != search->view.pack)
		return search->found[0].candidate->score;
	return fmaxf(score, search->found[1].candidate->score);
}

bool search_has_close_second(const struct search *search)
{
	const float second = search_runner_up(search);

	return second > 0 &&
	       search->found[0].candidate->score - second <= match_clearance(&search->how);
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
	if (!search->n_found || search_runner_up(search) <= 0)
		return 0;
	rest.other_than = search->found[0].candidate->subject;
	error = links_read(call, gallery_snapshot_txn(snapshot), search->found[0].gallery,
			   rest.other_than, &linked);
	if (error || !linked)
		return error;
	rest.with_lookalikes = true;
	rest.n_found = 1;
	call->search = &rest;
	search_pass(snapshot, &call, 1, &error);
	call->search = search;
	search->found = rest.found;
	search->n_found = rest.n_found;
	search->parts = rest.parts;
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
	if (raw_score(call, &judged, &to->raw))
		return NULL;
	/* The candidate's model need not be the call's. */
	if (to->raw)
		to->raw->fmr = pack_fmr(rate->pack, judged.score - judged.deduction);
	return to;
}

int search_candidates(struct service_call *call, const struct search *search,
		      struct outcome *outcome, Biomatch__V1__Candidate ***out)
{
	*out = call_alloc(call, (search->n_found + 1) * sizeof(**out));
	outcome->n_scores = 0;
	outcome->scores = call_alloc(call, (search->n_found + 1) * sizeof(*outcome->scores));
	outcome->score_models =
		search_has_second(search)
			? call_alloc(call, (search->n_found + 1) * sizeof(*outcome->score_models))
			: NULL;
	if (!*out || !outcome->scores || (search_has_second(search) && !outcome->score_models))
		return BM_ENOMEM;
	for (size_t i = 0; i < search->n_found; i++) {
		const struct gallery_candidate *from = search->found[i].candidate;
		const char *gallery = search->found[i].gallery;
		const struct search_part *by = search->found[i].by;

		(*out)[i] =
			search_candidate(call, &by->how, by->view.recognisability, gallery, from);
		if (!(*out)[i])
			return BM_ENOMEM;
		if (outcome->score_models)
			outcome->score_models[i] = (*out)[i]->model =
				(char *)(uintptr_t)by->view.pack->model;
		outcome->scores[outcome->n_scores++] = (struct outcome_score){
			gallery, from->subject, from->score, from->deduction};
	}
	return 0;
}
