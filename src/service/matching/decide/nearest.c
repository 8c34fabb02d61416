#include "nearest.h"

#include "base/clock.h"
#include "filter.h"
#include "policy/galleries.h"
#include "service/core/packs.h"
#include "service/matching/nodes/shared_search.h"

/* Returns whether the second model decides, and has every reference of the gallery in `staged`. */
static bool nearest_second_covers(const struct service_call *call,
				  struct gallery_snapshot *snapshot,
				  const struct gallery_info *gallery, struct gallery_info *staged)
{
	return packs_second_decides(call, snapshot) &&
	       !match_templates_of(call->service->options.staged, snapshot, gallery, staged) &&
	       staged->encounters == gallery->encounters;
}

/*
 * Scores of two models have no common order, so one model makes the whole list. Returns the probe
 * by that model, and replaces the galleries with its templates.
 */
static struct model_view nearest_choose_model(const struct service_call *call,
					      struct gallery_snapshot *snapshot,
					      const struct search *asked,
					      struct gallery_info *galleries)
{
	const struct probe *probe = asked->probe;
	struct gallery_info staged[CALL_MAX_GALLERIES];
	bool by_second = probe->second.pack;

	for (size_t i = 0; by_second && i < asked->n_names; i++)
		by_second = nearest_second_covers(call, snapshot, &galleries[i], &staged[i]);
	if (!by_second)
		return (struct model_view){call->pack, probe->embedding, probe->recognisability};
	memcpy(galleries, staged, asked->n_names * sizeof(*staged));
	return probe->second;
}

/* An id means the same person in galleries of one standing. */
static bool nearest_is_listed(const struct policy *policy, const struct found *people, size_t n,
			      const struct found *one)
{
	const char *standing = policy_standing(policy, one->gallery);

	for (size_t i = 0; i < n; i++) {
		if (people[i].gallery != one->gallery &&
		    !strcmp(people[i].candidate->subject, one->candidate->subject) &&
		    !strcmp(policy_standing(policy, people[i].gallery), standing))
			return true;
	}
	return false;
}

/* Merges one gallery's people into the list. At equal scores, the earlier gallery comes first. */
static int nearest_merge(struct service_call *call, struct nearest *list, const char *gallery,
			 const struct gallery_result *result)
{
	struct found *merged = call_alloc(call, list->wanted * sizeof(*merged));
	size_t n = 0, kept = 0, added = 0;

	if (!merged)
		return BM_ENOMEM;
	while (n < list->wanted && (kept < list->n || added < result->n)) {
		if (added == result->n ||
		    (kept < list->n &&
		     list->people[kept].candidate->score >= result->candidates[added].score))
			merged[n] = list->people[kept++];
		else
			merged[n] = (struct found){.gallery = gallery,
						   .candidate = &result->candidates[added++]};
		n += !nearest_is_listed(call->policy->policy, merged, n, &merged[n]);
	}
	list->people = merged;
	list->n = n;
	list->compared += result->compared;
	return 0;
}

/* Returns BM_ENOLIST if the gallery lacks the call's list of expected travellers. */
static int nearest_find_named(struct service_call *call, struct gallery_snapshot *snapshot,
			      const struct gallery_info *gallery, struct gallery_named *out)
{
	uint8_t(*subjects)[REQUESTS_OWNER_LEN] = NULL;
	size_t n = 0;
	const int error = search_name_subjects(call, gallery_snapshot_txn(snapshot), gallery->name,
					       &subjects, &n);

	return error
		       ?: gallery_named_rows(snapshot, gallery, subjects, n, GALLERY_MAX_ENCOUNTERS,
					     clock_latest_ms(), &call->arena, out);
}

/* No other scan thread helps, so they all stay free for the searches of gates. */
static int nearest_search_gallery(struct service_call *call, struct gallery_snapshot *snapshot,
				  struct nearest *list, const struct gallery_info *gallery,
				  const struct model_view *view)
{
	const struct search *asked = list->asked;
	struct gallery_named named = {0};
	struct gallery_search search = {
		.probe = view->embedding,
		.dim = gallery->dim,
		.recognisability = view->recognisability,
		.threshold = GALLERY_NO_THRESHOLD,
		.max_candidates = list->wanted,
		.now_ms = clock_latest_ms(),
		.filter = asked->filter,
		.other_than = asked->other_than,
		.with_lookalikes = true,
		.named = asked->is_named ? &named : NULL,
		.stop = call_should_stop,
		.stop_ctx = call,
		.arena = &call->arena,
	};
	struct gallery_search *const searches[] = {&search};
	const int error = asked->is_named ? nearest_find_named(call, snapshot, gallery, &named) : 0;

	if (error)
		return error;
	if (asked->is_named ||
	    !shared_search_identify(call->service, snapshot, gallery, searches, 1, NULL))
		gallery_identify(snapshot, gallery, searches, 1, NULL);
	return search.error ?: nearest_merge(call, list, gallery->name, &search.result);
}

static int nearest_search(struct service_call *call, struct gallery_snapshot *snapshot, void *ctx)
{
	struct nearest *list = ctx;
	const struct search *asked = list->asked;
	struct gallery_info *galleries = call_alloc(call, asked->n_names * sizeof(*galleries));
	struct model_view view;
	bool is_known = false;
	int error = galleries ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < asked->n_names; i++)
		error = find_gallery(call, snapshot, asked->names[i], asked->field, &galleries[i]);
	if (!error && asked->filter)
		error = filter_check(call, snapshot, galleries, asked->n_names, asked->filter);
	if (error)
		return error;
	view = nearest_choose_model(call, snapshot, asked, galleries);
	call->decider = view.pack;
	for (size_t i = 0; i < asked->n_names; i++) {
		error = nearest_search_gallery(call, snapshot, list, &galleries[i], &view);
		if (error && error != BM_ENOLIST)
			return error;
		is_known = is_known || !error;
	}
	return is_known ? 0 : BM_ENOLIST;
}

int nearest_prepare(struct service_call *call, uint32_t wanted, uint32_t max_candidates,
		    struct nearest *list)
{
	if (!wanted)
		return 0;
	if (wanted > GALLERY_MAX_CANDIDATES)
		return call_failf(call, BM_EINVAL, "nearest",
				  "nearest is %u; it must be from 1 to %d", wanted,
				  GALLERY_MAX_CANDIDATES);
	if (max_candidates)
		return call_fail(call, BM_EINVAL, "max_candidates",
				 "nearest is the length of the list; leave out max_candidates");
	/* Like a search among named subjects, it takes no other call along. */
	*list = (struct nearest){
		.wanted = wanted,
		.asked = call->search,
		.stage = {.is_named = true, .further = nearest_search, .further_ctx = list},
	};
	call->search = &list->stage;
	return 0;
}

static int nearest_describe(struct service_call *call, const struct found *from,
			    Biomatch__V1__Candidate **out)
{
	Biomatch__V1__Candidate *to = call_message(call, &biomatch__v1__candidate__descriptor);

	if (!to)
		return BM_ENOMEM;
	to->gallery = (char *)(uintptr_t)from->gallery;
	to->subject_id = from->candidate->subject;
	to->encounter_id = from->candidate->encounter;
	*out = to;
	return raw_score(call, &(struct judgement){.score = from->candidate->score}, &to->raw);
}

int nearest_answer(struct service_call *call, const struct nearest *list, struct outcome *outcome,
		   Biomatch__V1__Candidate ***people, size_t *n, Biomatch__V1__MatchBasis **basis)
{
	int error = 0;

	*people = call_alloc(call, (list->n + 1) * sizeof(**people));
	*basis = call_message(call, &biomatch__v1__match_basis__descriptor);
	outcome->scores = call_alloc(call, (list->n + 1) * sizeof(*outcome->scores));
	if (!*people || !*basis || !outcome->scores)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < list->n; i++) {
		const struct found *one = &list->people[i];

		error = nearest_describe(call, one, &(*people)[i]);
		outcome->scores[i] = (struct outcome_score){one->gallery, one->candidate->subject,
							    one->candidate->score, 0};
	}
	if (error)
		return error;
	*n = outcome->n_scores = list->n;
	(*basis)->model = (char *)(uintptr_t)call_pack(call)->model;
	(*basis)->compared = outcome->compared = list->compared;
	outcome->verdict = "NEAREST";
	return 0;
}
