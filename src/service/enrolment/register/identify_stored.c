/* Searches with what is stored: who else looks like this subject? */
#include "base/clock.h"
#include "service/matching/decide/identify.h"
#include "service/matching/decide/nearest.h"
#include "service/matching/decide/report.h"
#include "subject.h"

/* What the two requests have in common. */
struct identify_stored {
	const char *purpose, *gallery, *subject, *encounter; /* the last is NULL for all */
	char **galleries;
	size_t n_galleries;
	uint32_t max_candidates, nearest;
	const Biomatch__V1__IdentifyFilter *from;

	struct search search;
	struct probe probe;
	struct nearest list;
};

static int identify_stored_add_gallery(struct service_call *call, struct identify_stored *r,
				       size_t i)
{
	char *name = r->galleries[i];
	int error = call_check_text(call, "galleries", name, 1, GALLERY_NAME_MAX);

	for (size_t j = 0; !error && j < i; j++) {
		if (!strcmp(name, r->galleries[j]))
			error = call_fail(call, BM_EINVAL, "galleries", "a gallery is named twice");
	}
	return error || !strcmp(name, r->gallery) ? error : call_allow(call, r->purpose, name);
}

static int identify_stored_prepare_galleries(struct service_call *call, struct identify_stored *r)
{
	int error = 0;

	if (r->n_galleries >= CALL_MAX_GALLERIES)
		return call_failf(call, BM_EINVAL, "galleries", "at most %d galleries at once",
				  CALL_MAX_GALLERIES - 1);
	for (size_t i = 0; !error && i < r->n_galleries; i++)
		error = identify_stored_add_gallery(call, r, i);
	if (r->n_galleries) {
		r->search.names = r->galleries;
		r->search.n_names = r->n_galleries;
	} else {
		r->search.names = (char **)(uintptr_t)&r->gallery;
		r->search.n_names = 1;
	}
	r->search.field = r->n_galleries ? "galleries" : "gallery";
	return error;
}

/* The subject itself is not looked for. */
static int identify_stored_prepare(struct service_call *call, struct identify_stored *r)
{
	int error = 0;

	/* Before policy is asked: the log names the filter's subjects also where it denies. */
	if (r->from)
		error = identify_prepare_filter(call, r->from, 1 + r->n_galleries, &r->search);
	if (!error)
		error = subject_prepare(call);
	/* Who may enrol would approach somebody's face by this, uncounted. */
	if (!error && policy_limits_attempts(call->purpose, POLICY_IDENTIFY) && r->search.is_named)
		error = call_fail(call, BM_EINVAL, "filter.subject_ids",
				  "the purpose limits attempts: no search with what is stored may "
				  "name subjects");
	if (!error)
		error = identify_stored_prepare_galleries(call, r);
	call->search = &r->search;
	if (!error)
		error = nearest_prepare(call, r->nearest, r->max_candidates, &r->list);
	if (!error)
		error = identify_prepare_max(call, r->max_candidates, &r->search);
	r->search.other_than = r->subject;
	r->search.with_lookalikes = true;
	r->search.probe = &r->probe;
	return error;
}

static int identify_stored_load(struct service_call *call, struct gallery_snapshot *snapshot,
				struct identify_stored *r, const struct gallery_info *gallery,
				float *embedding)
{
	struct gallery_encounter facts;
	int64_t now = clock_wall_ms();
	int error;

	if (!r->encounter)
		return gallery_template_fused(snapshot, gallery, r->subject, now, embedding,
					      &r->probe.recognisability);
	error = gallery_template(snapshot, gallery, r->subject, r->encounter, embedding, &facts);
	r->probe.recognisability = facts.recognisability;
	if (!error && facts.inactive)
		error = call_fail(call, BM_EINACTIVE, "encounter_id", NULL);
	return error || facts.expires_ms > now ? error : BM_EEXPIRED;
}

static int identify_stored_read(struct service_call *call, struct outcome *outcome)
{
	struct identify_stored *r = call->state;
	float *embedding = call_alloc(call, PACK_MAX_DIM * sizeof(*embedding));
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error = embedding ? gallery_snapshot_open(call->service->options.store, &snapshot)
			      : BM_ENOMEM;

	(void)outcome;
	if (error)
		return error;
	error = find_gallery(call, snapshot, r->gallery, "gallery", &gallery);
	if (!error)
		error = identify_stored_load(call, snapshot, r, &gallery, embedding);
	if (!error)
		error = probe_load_second(call, snapshot, r->gallery, r->subject, r->encounter,
					  &r->probe);
	gallery_snapshot_close(snapshot);
	r->probe.embedding = embedding;
	return error;
}

/* Where a response has what both have. */
struct identify_stored_answer {
	ProtobufCMessage *base;
	Biomatch__V1__Candidate ***candidates;
	size_t *n_candidates;
	Biomatch__V1__Decision *decision;
	Biomatch__V1__MatchBasis **basis;
	Biomatch__V1__StageTimes **times;
	Biomatch__V1__Candidate ***nearest;
	size_t *n_nearest;
};

static int identify_stored_list(struct service_call *call, struct outcome *outcome,
				const struct identify_stored_answer *out)
{
	const struct identify_stored *r = call->state;

	*out->times = report_times(call);
	if (!*out->times)
		return BM_ENOMEM;
	outcome->response = out->base;
	return nearest_answer(call, &r->list, outcome, out->nearest, out->n_nearest, out->basis);
}

static int identify_stored_decide(struct service_call *call, struct outcome *outcome,
				  const struct identify_stored_answer *out)
{
	struct identify_stored *r = call->state;
	int error;

	if (r->nearest)
		return identify_stored_list(call, outcome, out);
	error = search_candidates(call, &r->search, outcome, out->candidates);
	if (error)
		return error;
	*out->n_candidates = r->search.n_found;
	*out->decision = r->search.n_found ? BIOMATCH__V1__DECISION__DECISION_MATCH
					   : BIOMATCH__V1__DECISION__DECISION_NO_MATCH;
	*out->basis = match_basis(call, &r->search.how, r->search.compared, outcome);
	*out->times = report_times(call);
	outcome->verdict = decision_text(*out->decision);
	outcome->response = out->base;
	return *out->basis && *out->times ? 0 : BM_ENOMEM;
}

static int identify_subject_prepare(struct service_call *call)
{
	const Biomatch__V1__IdentifySubjectRequest *request = CALL_REQUEST(call, IdentifySubject);
	struct identify_stored *r = call->state;

	r->purpose = request->purpose;
	r->gallery = request->gallery;
	r->subject = request->subject_id;
	r->galleries = request->galleries;
	r->n_galleries = request->n_galleries;
	r->max_candidates = request->max_candidates;
	r->nearest = request->nearest;
	r->from = request->filter;
	return identify_stored_prepare(call, r);
}

static int identify_subject_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__IdentifySubjectResponse *out =
		call_message(call, &biomatch__v1__identify_subject_response__descriptor);

	return out ? identify_stored_decide(call, outcome,
					    &(const struct identify_stored_answer){
						    &out->base, &out->candidates,
						    &out->n_candidates, &out->decision, &out->basis,
						    &out->times, &out->nearest, &out->n_nearest})
		   : BM_ENOMEM;
}

const struct rpc identify_subject_rpc = {
	RPC_OF(MatchingService, IdentifySubject),
	.operation = POLICY_IDENTIFY_STORED,
	.audit = true,
	.state_size = sizeof(struct identify_stored),
	.prepare = identify_subject_prepare,
	.read = identify_stored_read,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = identify_subject_decide,
};

static int identify_encounter_prepare(struct service_call *call)
{
	const Biomatch__V1__IdentifyEncounterRequest *request =
		CALL_REQUEST(call, IdentifyEncounter);
	struct identify_stored *r = call->state;

	r->purpose = request->purpose;
	r->gallery = request->gallery;
	r->subject = request->subject_id;
	r->encounter = request->encounter_id;
	r->galleries = request->galleries;
	r->n_galleries = request->n_galleries;
	r->max_candidates = request->max_candidates;
	r->nearest = request->nearest;
	r->from = request->filter;
	return identify_stored_prepare(call, r);
}

static int identify_encounter_decide(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__IdentifyEncounterResponse *out =
		call_message(call, &biomatch__v1__identify_encounter_response__descriptor);

	return out ? identify_stored_decide(call, outcome,
					    &(const struct identify_stored_answer){
						    &out->base, &out->candidates,
						    &out->n_candidates, &out->decision, &out->basis,
						    &out->times, &out->nearest, &out->n_nearest})
		   : BM_ENOMEM;
}

const struct rpc identify_encounter_rpc = {
	RPC_OF(MatchingService, IdentifyEncounter),
	.operation = POLICY_IDENTIFY_STORED,
	.audit = true,
	.state_size = sizeof(struct identify_stored),
	.prepare = identify_encounter_prepare,
	.read = identify_stored_read,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = identify_encounter_decide,
};
