#include "search_plan.h"

#include "base/clock.h"
#include "duplicate_search.h"
#include "filter.h"
#include "service/matching/expected/lists.h"
#include "small_gallery.h"

int search_name_subjects(struct service_call *call, struct db_txn *txn, const char *gallery,
			 uint8_t (**out)[REQUESTS_OWNER_LEN], size_t *n)
{
	const struct call_request *request = &call->request;
	int error = 0;

	if (request->expected_list)
		return list_read_for_search(call, txn, gallery, out, n);
	*n = request->n_subjects;
	*out = call_alloc(call, *n * sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < *n; i++)
		error = gallery_owner(call->service->options.store, txn, gallery,
				      request->subjects[i], (*out)[i]);
	return error;
}

/*
 * Finds the newest references of those who are named: at most so many of each. The size also counts
 * the references of which this model has no template.
 */
static int search_collect_named(struct service_call *call, struct gallery_snapshot *snapshot,
				const struct search *search, const struct search_part *part,
				unsigned most, struct search_size *size)
{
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
						   &part->named[i]);
		if (error)
			return error;
		size->subjects += part->named[i].subjects;
		size->references += part->named[i].n;
		if (part->galleries[i].is_staged && part->galleries[i].set)
			error = gallery_named_rows(snapshot, &part->galleries[i], subjects, n, most,
						   clock_latest_ms(), &call->arena,
						   &part->named[i]);
		if (error)
			return error;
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
static int search_find_named(struct service_call *call, struct gallery_snapshot *snapshot,
			     const struct search *search, const struct gallery_info *galleries,
			     struct search_part *part)
{
	const uint64_t room =
		strictness_room(call_pack(call), call->purpose->target_fpir, probe_attempts(call));
	struct search_size size;
	int error;

	part->named = call_alloc(call, search->n_names * sizeof(*part->named));
	if (!part->named)
		return BM_ENOMEM;
	error = search_collect_named(call, snapshot, search, part, GALLERY_MAX_ENCOUNTERS, &size);
	if (!error)
		error = strictness_of_named(call, galleries, search->n_names, &size, &part->how);
	if (error != BM_ETARGET || !size.subjects || size.subjects > room ||
	    search_selects_encounters(search->filter))
		return error;
	/* Two models would leave out different references, so then only one of them searches. */
	for (size_t i = 0; i < search->n_names; i++) {
		if (part == &search->parts[SEARCH_FIRST] &&
		    search_plan_has(search, SEARCH_FIRST, i))
			search->parts[SEARCH_SECOND] = (struct search_part){0};
		else if (search_plan_has(search, SEARCH_FIRST, i))
			return error;
	}
	call->error = (struct wire_error){0};
	error = search_collect_named(call, snapshot, search, part, (unsigned)(room / size.subjects),
				     &size);
	return error ?: strictness_of_named(call, galleries, search->n_names, &size, &part->how);
}

bool search_plan_has(const struct search *search, enum search_model model, size_t at)
{
	const struct search_part *first = &search->parts[SEARCH_FIRST];
	const struct search_part *second = &search->parts[SEARCH_SECOND];

	if (!second->view.pack || !second->galleries[at].set)
		return model == SEARCH_FIRST;
	if (model == SEARCH_SECOND)
		return true;
	return second->galleries[at].encounters != first->galleries[at].encounters;
}

/* Returns whether a search admits somebody, or looks for the duplicates of an enrolment. */
static bool search_plan_is_guarded(const struct service_call *call, const struct search *search)
{
	return !search->is_for_rivals && !search->is_for_entry && !duplicate_search_is(call) &&
	       call->rpc->operation != POLICY_IDENTIFY_STORED;
}

/* Returns whether a model has no threshold for the search, now or for good. */
static bool search_plan_lacks(int error)
{
	return error == BM_ETARGET || error == BM_EMEASURING;
}

/* `galleries` have the sizes that the threshold is for. */
static int search_plan_threshold(struct service_call *call, struct gallery_snapshot *snapshot,
				 const struct search *search, const struct gallery_info *galleries,
				 struct search_part *part)
{
	int error;

	call->decider = part->view.pack;
	call->error = (struct wire_error){0};
	error = search->is_named
			? search_find_named(call, snapshot, search, galleries, part)
			: strictness_of_search(call, galleries, search->n_names, &part->how);
	if (error)
		return part == &search->parts[SEARCH_SECOND] && search_plan_lacks(error)
			       ? BM_ETARGET
			       : error;
	strictness_count_attempts(&part->how, search->attempts);
	if (search_plan_is_guarded(call, search))
		small_gallery_guard_search(call, galleries, search->n_names, &part->how);
	return 0;
}

/*
 * Finds the second model's threshold for its galleries from `begin` to before `end`. Returns
 * BM_ETARGET if it has none there.
 */
static int search_plan_try(struct service_call *call, struct gallery_snapshot *snapshot,
			   const struct search *search, size_t begin, size_t end)
{
	struct search_part *part = &search->parts[SEARCH_SECOND];
	struct gallery_info whole[CALL_MAX_GALLERIES];
	bool has_any = false;

	for (size_t i = 0; i < search->n_names; i++) {
		whole[i] = part->galleries[i];
		whole[i].encounters = search->galleries[i].encounters;
		if (i < begin || i >= end)
			whole[i].set = 0;
		has_any = has_any || whole[i].set;
	}
	return has_any ? search_plan_threshold(call, snapshot, search, whole, part) : BM_ETARGET;
}

/* Returns BM_ETARGET if the second model can search none of the galleries. */
static int search_plan_second(struct service_call *call, struct gallery_snapshot *snapshot,
			      const struct search *search)
{
	struct search_part *part = &search->parts[SEARCH_SECOND];
	const size_t n = search->n_names;
	int error;

	part->galleries = call_alloc(call, n * sizeof(*part->galleries));
	if (!part->galleries)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		struct gallery_info *staged = &part->galleries[i];

		if (match_templates_of(part->view.pack, snapshot, &search->galleries[i], staged) ||
		    (!staged->encounters && search->galleries[i].encounters))
			staged->set = 0;
	}
	error = search_plan_try(call, snapshot, search, 0, n);
	if (error != BM_ETARGET || n == 1)
		return error;
	for (size_t i = 0; i < n; i++) {
		error = search_plan_try(call, snapshot, search, i, i + 1);
		if (error == BM_ETARGET)
			part->galleries[i].set = 0;
		else if (error)
			return error;
	}
	return search_plan_try(call, snapshot, search, 0, n);
}

/* The first model always gets its threshold: a write may meet newcomers that only it knows. */
static int search_plan_first(struct service_call *call, struct gallery_snapshot *snapshot,
			     const struct search *search)
{
	struct search_part *part = &search->parts[SEARCH_FIRST];

	part->galleries = search->galleries;
	part->error = search_plan_threshold(call, snapshot, search, part->galleries, part);
	for (size_t i = 0; i < search->n_names; i++) {
		if (!search_plan_lacks(part->error) || search_plan_has(search, SEARCH_FIRST, i))
			return part->error;
	}
	call->error = (struct wire_error){0};
	return 0;
}

/* The rate is over all galleries together, so they are all found before any is searched. */
int search_plan(struct service_call *call, struct gallery_snapshot *snapshot, struct search *search)
{
	struct model_view views[PROBE_VIEWS];
	const size_t n = probe_views(call, snapshot, search->probe, views);
	int error = 0;

	search->galleries = call_alloc(call, search->n_names * sizeof(*search->galleries));
	search->parts = call_alloc(call, SEARCH_MODELS * sizeof(*search->parts));
	if (!search->galleries || !search->parts)
		return BM_ENOMEM;
	for (size_t i = 0; !error && i < search->n_names; i++)
		error = find_gallery(call, snapshot, search->names[i], search->field,
				     &search->galleries[i]);
	if (!error && search->filter)
		error = filter_check(call, snapshot, search->galleries, search->n_names,
				     search->filter);
	if (error)
		return error;
	search->parts[SEARCH_FIRST].view = views[n - 1];
	if (n > 1) {
		search->parts[SEARCH_SECOND].view = views[0];
		error = search_plan_second(call, snapshot, search);
	}
	if (error)
		search->parts[SEARCH_SECOND] = (struct search_part){0};
	return error && error != BM_ETARGET ? error : search_plan_first(call, snapshot, search);
}
