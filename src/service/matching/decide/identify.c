#include "identify.h"
#include "filter.h"
#include "fresh.h"
#include "hint.h"
#include "naming.h"
#include "nearest.h"
#include "probe.h"
#include "report.h"
#include "search.h"
#include "service/core/times.h"
#include "service/matching/standing/attempts.h"

struct identify {
	struct probe probe;
	struct search search;
	struct nearest nearest;
};

static int identify_check_list(struct service_call *call, const char *field, char **list, size_t n,
			       size_t max_n, size_t max_len)
{
	int error = 0;

	if (n > max_n)
		return call_failf(call, BM_EINVAL, field, "%s has more than %zu entries", field,
				  max_n);
	for (size_t i = 0; !error && i < n; i++)
		error = call_check_text(call, field, list[i], 1, max_len);
	return error;
}

/* Whom the search is narrowed to: also who is denied has named them. */
static int identify_prepare_named(struct service_call *call,
				  const Biomatch__V1__IdentifyFilter *from, size_t n_galleries,
				  struct search *search)
{
	int error =
		identify_check_list(call, "filter.subject_ids", from->subject_ids,
				    from->n_subject_ids, GALLERY_MAX_NAMED, GALLERY_SUBJECT_MAX);

	/* The audit entry names each in every gallery. */
	if (!error && n_galleries <= CALL_MAX_GALLERIES &&
	    from->n_subject_ids * n_galleries > GALLERY_MAX_NAMED)
		error = call_failf(call, BM_EINVAL, "filter.subject_ids",
				   "at most %d subjects, counted in each gallery",
				   GALLERY_MAX_NAMED);
	if (!error)
		error = call_check_text(call, "filter.expected_list", from->expected_list, 0,
					SEARCH_LIST_MAX);
	if (!error && *from->expected_list && from->n_subject_ids)
		error = call_fail(call, BM_EINVAL, "filter.expected_list",
				  "name subjects or a list, not both");
	if (error)
		return error;
	call->request.subjects = (const char *const *)from->subject_ids;
	call->request.n_subjects = from->n_subject_ids;
	call->request.expected_list = *from->expected_list ? from->expected_list : NULL;
	search->is_named = call->request.n_subjects || call->request.expected_list;
	return 0;
}

int identify_prepare_filter(struct service_call *call, const Biomatch__V1__IdentifyFilter *from,
			    size_t n_galleries, struct search *search)
{
	struct gallery_filter *filter = search->filter = call_alloc(call, sizeof(*filter));
	int error;

	if (!filter)
		return BM_ENOMEM;
	*filter = (struct gallery_filter){
		.types = (const char *const *)from->encounter_types,
		.n_types = from->n_encounter_types,
		.sites = (const char *const *)from->sites,
		.n_sites = from->n_sites,
	};
	error = identify_check_list(call, "filter.encounter_types", from->encounter_types,
				    from->n_encounter_types, FILTER_MAX_LIST, GALLERY_TYPE_MAX);
	if (!error)
		error = identify_check_list(call, "filter.sites", from->sites, from->n_sites,
					    FILTER_MAX_LIST, GALLERY_SITE_MAX);
	if (!error)
		error = identify_prepare_named(call, from, n_galleries, search);
	if (!error)
		error = time_from_wire(call, "filter.captured_from", from->captured_from, INT64_MIN,
				       &filter->captured_from_ms);
	if (!error)
		error = time_from_wire(call, "filter.captured_before", from->captured_before,
				       INT64_MAX, &filter->captured_before_ms);
	return error;
}

int identify_check_expected(struct service_call *call, const struct search *search,
			    const char *field)
{
	if (call->purpose->expected_only && !search->is_named)
		return call_fail(
			call, BM_EDENIED, field,
			"the purpose searches only among expected travellers; name a list");
	return 0;
}

/* A flood of names would push the counts of others aside. */
static int identify_check_named(struct service_call *call, const struct search *search)
{
	if (policy_limits_attempts(call->purpose, POLICY_IDENTIFY) &&
	    call->request.n_subjects * search->n_names > ATTEMPTS_MAX)
		return call_failf(call, BM_EINVAL, "filter.subject_ids",
				  "the purpose limits attempts: at most %d subjects, counted in "
				  "each gallery",
				  ATTEMPTS_MAX);
	return identify_check_expected(call, search, "filter.expected_list");
}

static int identify_prepare_galleries(struct service_call *call,
				      const Biomatch__V1__IdentifyRequest *request,
				      struct search *search)
{
	if (!request->n_galleries)
		return call_fail(call, BM_EMISSING, "galleries", NULL);
	if (request->n_galleries > CALL_MAX_GALLERIES)
		return call_failf(call, BM_EINVAL, "galleries", "at most %d galleries at once",
				  CALL_MAX_GALLERIES);
	for (size_t i = 0; i < request->n_galleries; i++) {
		int error = call_check_text(call, "galleries", request->galleries[i], 1,
					    GALLERY_NAME_MAX);

		for (size_t j = 0; !error && j < i; j++) {
			if (!strcmp(request->galleries[i], request->galleries[j]))
				error = call_fail(call, BM_EINVAL, "galleries",
						  "a gallery is named twice");
		}
		if (!error)
			error = call_allow(call, request->purpose, request->galleries[i]);
		if (error)
			return error;
	}
	search->names = request->galleries;
	search->n_names = request->n_galleries;
	search->field = "galleries";
	return 0;
}

int identify_prepare_max(struct service_call *call, uint32_t wanted, struct search *search)
{
	unsigned max = call->purpose->max_candidates;

	if (wanted > max)
		return call_failf(call, BM_EINVAL, "max_candidates",
				  "the purpose allows at most %u candidates", max);
	search->max_candidates = wanted ? wanted : max;
	return 0;
}

static int identify_prepare(struct service_call *call)
{
	const Biomatch__V1__IdentifyRequest *request = CALL_REQUEST(call, Identify);
	struct identify *identify = call->state;
	int error = 0;

	if (request->filter)
		error = identify_prepare_filter(call, request->filter, request->n_galleries,
						&identify->search);
	if (!error)
		error = identify_prepare_galleries(call, request, &identify->search);
	if (error)
		return error;
	call->search = &identify->search;
	identify->search.gives_name = true;
	error = nearest_prepare(call, request->nearest, request->max_candidates,
				&identify->nearest);
	if (!error)
		error = identify_prepare_max(call, request->max_candidates, &identify->search);
	if (!error)
		error = identify_check_named(call, &identify->search);
	if (!error)
		error = probe_prepare(call, request->probe, "probe", PROBE_CAPTURE,
				      &identify->probe);
	return error;
}

/* A search among named subjects asks about each of them, as Verify does. */
static int identify_take_attempts(struct service_call *call, const struct search *search)
{
	const struct call_request *request = &call->request;
	int error = 0;

	for (size_t i = 0; i < search->n_names; i++) {
		for (size_t j = 0; !error && j < request->n_subjects; j++)
			error = attempts_take_subject(call, search->names[i], request->subjects[j]);
	}
	return error;
}

/* A search is as strict as if all earlier ones for this face were its frames. */
static int identify_plan_search(struct service_call *call, struct identify *identify)
{
	struct probe *probe = &identify->probe;
	const struct model_view face = probe_face(call->pack, probe);
	unsigned number = 0;
	const int error = probe->embedding ? attempts_take_search(call, probe, &number) : 0;

	if (call->attempts.wait_ms)
		probe_refer(probe, BM_EATTEMPTS);
	identify->search.probe = probe;
	identify->search.attempts = number * probe_attempts(call);
	return error || !probe->finding ? error : search_for_entry(call, &identify->search, face);
}

static int identify_face(struct service_call *call, struct faceworker *worker)
{
	struct identify *identify = call->state;
	int error = identify_take_attempts(call, &identify->search);

	if (!error && !call->attempts.wait_ms)
		error = probe_run(call, worker, &identify->probe);
	return error ?: identify_plan_search(call, identify);
}

/* Of those named, who was found is forgotten; an attempt on the others stays. */
static void identify_decide_attempts(struct service_call *call, const struct search *search,
				     int finding)
{
	const struct judgement referred = match_refer(finding);

	if (search->probe->finding)
		match_end_attempts(call, &referred);
	for (size_t i = 0; !finding && i < search->n_found; i++)
		attempts_match(call, search->found[i].gallery, search->found[i].candidate->subject);
}

/* If a rival fits better than the first candidate, the caller gets no name at all. */
static int identify_name(struct service_call *call, const struct search *search,
			 struct outcome *outcome, Biomatch__V1__IdentifyResponse *out, int *finding)
{
	int error = search_candidates(call, search, outcome, &out->candidates);

	if (!error && search->n_found)
		error = naming_decide_found(call, outcome, finding);
	/* That nobody was found says nothing about a face that cannot be read. */
	else if (search->probe->shortfall == BM_EUNRECOGNISABLE)
		*finding = BM_EUNRECOGNISABLE;
	out->n_candidates = *finding ? 0 : search->n_found;
	out->decision = search->n_found ? BIOMATCH__V1__DECISION__DECISION_MATCH
					: BIOMATCH__V1__DECISION__DECISION_NO_MATCH;
	return error;
}

static int identify_list(struct service_call *call, struct outcome *outcome,
			 Biomatch__V1__IdentifyResponse *out)
{
	const struct identify *identify = call->state;

	out->probe = probe_report(call, &identify->probe);
	out->times = report_times(call);
	if (!out->probe || !out->times)
		return BM_ENOMEM;
	outcome->response = &out->base;
	return nearest_answer(call, &identify->nearest, outcome, &out->nearest, &out->n_nearest,
			      &out->basis);
}

static int identify_decide(struct service_call *call, struct outcome *outcome)
{
	struct identify *identify = call->state;
	struct search *search = &identify->search;
	Biomatch__V1__IdentifyResponse *out =
		call_message(call, &biomatch__v1__identify_response__descriptor);
	Biomatch__V1__Candidate **unanswered;
	int finding, error = out ? 0 : BM_ENOMEM;

	if (!error && identify->nearest.wanted && !identify->probe.finding)
		return identify_list(call, outcome, out);
	for (size_t i = 0; !error && i < search->n_found; i++)
		error = fresh_check_subject(call, &identify->probe, search->found[i].gallery,
					    search->found[i].candidate->subject);
	finding = identify->probe.finding;
	if (finding)
		search->how.rate = call->purpose->target_fpir;
	else if (!error)
		error = identify_name(call, search, outcome, out, &finding);
	/* A copy of the reference is refused only after the search. */
	if (!error && identify->probe.finding && call->search && call->purpose->records_refused)
		error = search_candidates(call, search, outcome, &unanswered);
	if (error)
		return error;
	if (finding) {
		out->decision = BIOMATCH__V1__DECISION__DECISION_REFER;
		out->reason = report_reason(finding);
		out->hint = hint_make(call, hint_choose(call, &identify->probe, finding));
		if (!out->hint)
			return BM_ENOMEM;
	}
	identify_decide_attempts(call, search, finding);
	out->retry_after_ms = call->attempts.wait_ms;
	outcome->verdict = decision_text(out->decision);
	outcome->reason = finding;
	out->basis = match_basis(call, &search->how, search->compared, outcome);
	out->probe = probe_report(call, &identify->probe);
	out->times = report_times(call);
	outcome->response = &out->base;
	return !out->basis || !out->probe || !out->times ? BM_ENOMEM : 0;
}

const struct rpc identify_rpc = {
	RPC_OF(MatchingService, Identify),
	.operation = POLICY_IDENTIFY,
	.audit = true,
	.state_size = sizeof(struct identify),
	.prepare = identify_prepare,
	.face = identify_face,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = identify_decide,
};
