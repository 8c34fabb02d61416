/* The Enrol RPC: checks a face, and adds it to a gallery as an encounter of a subject. */
#include "application.h"
#include "base/clock.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "encounter_facts.h"
#include "face/pack/pack.h"
#include "further.h"
#include "newest.h"
#include "service/core/feature.h"
#include "service/core/names.h"
#include "service/core/times.h"
#include "service/decide/hint.h"
#include "service/decide/kept.h"
#include "service/decide/probe.h"
#include "service/decide/report.h"
#include "service/decide/search.h"
#include "service/decide/sieve.h"
#include "store/changes/requests.h"
#include "store/db/db.h"

_Static_assert(POLICY_MAX_CANDIDATES <= REQUESTS_MAX_OWNERS, "each may own an answer");

struct enrol {
	struct probe reference;
	struct application application;
	struct search search;  /* the duplicate check */
	struct probe searched; /* the reference, as that check sees it */
	struct gallery_encounter encounter;
};

static int enrol_prepare_encounter(struct service_call *call, const Biomatch__V1__Encounter *from,
				   struct gallery_encounter *to)
{
	int64_t now = clock_wall_ms();
	int error = 0;

	/* One time, so that no later update finds more to keep than was allowed now. */
	to->captured_ms = to->enrolled_ms = now;
	to->expires_ms = GALLERY_NEVER;
	if (from)
		error = encounter_facts_read(call, from, now, to);
	return error ? error : encounter_facts_limit(call, now, to);
}

static int enrol_prepare(struct service_call *call)
{
	Biomatch__V1__EnrolRequest *request = (void *)call->request.message;
	struct enrol *enrol = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error)
		error = call_check_text(call, "subject_id", request->subject_id, 1,
					GALLERY_SUBJECT_MAX);
	if (!error)
		error = call_allow_subject(call, request->purpose, request->gallery,
					   request->subject_id);
	if (!error && request->refuse_duplicates && !call->purpose->max_candidates)
		error = call_fail(call, BM_EDENIED, "refuse_duplicates",
				  "the purpose allows no duplicate check");
	if (!error)
		error = call_check_request_id(call, request->request_id);
	if (!error)
		error = enrol_prepare_encounter(call, request->encounter, &enrol->encounter);
	if (!error)
		error = probe_prepare(call, request->reference, "reference",
				      request->capture ? PROBE_GIVEN : PROBE_CAPTURE,
				      &enrol->reference);
	if (!error)
		error = application_prepare(call, request->capture, &enrol->reference,
					    &enrol->application);
	if (error)
		return error;
	if (enrol->encounter.captured_ms < enrol->encounter.enrolled_ms)
		enrol->reference.age_ms =
			enrol->encounter.enrolled_ms - enrol->encounter.captured_ms;
	enrol->search = (struct search){
		.names = &request->gallery,
		.n_names = 1,
		.field = "gallery",
		.max_candidates = call->purpose->max_candidates,
		.other_than = request->subject_id,
	};
	call->search = request->refuse_duplicates || call->purpose->duplicate_check ? &enrol->search
										    : NULL;
	return 0;
}

/*
 * Skips the duplicate search for a known subject, if the request does not ask for the search and
 * the purpose requires it only for new subjects.
 */
static int enrol_spare_known(struct service_call *call)
{
	const Biomatch__V1__EnrolRequest *request = (const void *)call->request.message;
	struct gallery_faces has;
	struct db_txn txn;
	int error;

	if (request->refuse_duplicates ||
	    call->purpose->duplicate_check != POLICY_CHECK_NEW_SUBJECTS)
		return 0;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = further_load(call, &txn, request->gallery, call->request.subject, &has);
	db_abort(&txn);
	if (!error && has.n)
		call->search = NULL;
	/* The write may yet correct a damaged subject. */
	return error == BM_ECORRUPT ? 0 : error;
}

/*
 * A poor picture must not get a face past the check for duplicates. So a shortfall of quality does
 * not raise the threshold of that search, and an unreadable face is referred.
 */
static void enrol_plan_search(struct service_call *call, struct enrol *enrol)
{
	struct probe *reference = &enrol->reference;

	if (call->search && !reference->finding && reference->shortfall == BM_EUNRECOGNISABLE)
		probe_refer(reference, BM_EUNRECOGNISABLE);
	if (reference->finding)
		call->search = NULL;
	enrol->searched = *reference;
	if (reference->shortfall == BM_ELOWQUALITY)
		enrol->searched.recognisability = reference->report->recognisability;
	enrol->search.probe = &enrol->searched;
}

static int enrol_face(struct service_call *call, struct faceworker *worker)
{
	struct enrol *enrol = call->state;
	int error = probe_run(call, worker, &enrol->reference);

	if (!error && !enrol->reference.finding)
		error = enrol_spare_known(call);
	enrol_plan_search(call, enrol);
	return error ? error : application_face(call, worker, &enrol->application);
}

static int enrol_vet(struct service_call *call, struct outcome *outcome)
{
	(void)outcome;
	return application_decide(call, &((struct enrol *)call->state)->application);
}

/*
 * A duplicate that was deleted since the search does not count, and one that it kept out of the
 * list may: then everything is searched again.
 */
static int enrol_check_found(struct service_call *call, struct db_txn *txn, struct search *search)
{
	struct gallery_encounter encounter;
	int error = 0;

	for (size_t i = 0; !error && i < search->n_found; i++) {
		const struct gallery_candidate *candidate = search->found[i].candidate;

		error = gallery_encounter_in(call->service->options.store, txn, search->names[0],
					     candidate->subject, candidate->encounter, &encounter);
		if (!error && (encounter.inactive || encounter.expires_ms <= clock_wall_ms()))
			error = BM_ENOREFERENCE;
	}
	if (error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER)
		return error;
	search->n_found = 0;
	search->compared = search->next_row = 0;
	return 0;
}

/*
 * What was enrolled between the search and this transaction is searched now:
 * every such row is at or above next_row, and no other write can come between.
 */
static int enrol_search_newcomers(struct service_call *call, struct db_txn *txn,
				  struct search *search)
{
	struct gallery_search how = {
		.probe = search->probe->embedding,
		.dim = call->pack->dim,
		.digest = call->pack->digest,
		.recognisability = search->probe->recognisability,
		.threshold = search->how.threshold,
		.now_ms = clock_wall_ms(),
		.other_than = search->other_than,
		.from_row = search->next_row,
		.arena = &call->arena,
	};
	struct sieve sieve;
	int error;

	sieve_open(&sieve, call, &search->galleries[0], &search->how);
	how.max_candidates = sieve_room(&sieve, search->max_candidates);
	gallery_identify_in(call->service->options.store, txn, search->names[0], &how);
	error = sieve_apply_in(&sieve, txn, &how, search->max_candidates);
	sieve_close(&sieve);
	return error ? error : search_merge(call, search, search->names[0], &how.result);
}

static int enrol_add_candidates(struct service_call *call, struct db_txn *txn,
				const struct search *search)
{
	struct requests_owner *owners = call_alloc(call, search->n_found * sizeof(*owners));
	int error = owners ? 0 : BM_ENOMEM;

	for (size_t i = 0; !error && i < search->n_found; i++)
		error = encounter_facts_add_owner(call, txn, owners,
						  search->found[i].candidate->subject,
						  search->found[i].candidate->encounter);
	return error;
}

static int enrol_put(struct service_call *call, struct db_txn *txn, struct outcome *outcome,
		     Biomatch__V1__EnrolResponse *out)
{
	const Biomatch__V1__EnrolRequest *request = (const void *)call->request.message;
	struct enrol *enrol = call->state;
	struct gallery_outcome *made = call_alloc(call, sizeof(*made));
	struct requests_owner *owner = call_alloc(call, sizeof(*owner));
	struct gallery_change change = {
		.kind = GALLERY_PUT,
		.gallery = request->gallery,
		.subject = request->subject_id,
		.encounter = enrol->encounter,
		.embedding = enrol->reference.embedding,
		.dim = call->pack->dim,
		.digest = call->pack->digest,
		.now_ms = clock_wall_ms(),
		.supersede = call->purpose->supersede,
	};
	int error;

	if (!made || !owner)
		return BM_ENOMEM;
	error = gallery_apply(call->service->options.store, txn, &change, made);
	if (!error && call->purpose->keep_image)
		error = encounter_facts_keep_image(call, txn, &change, made->encounter,
						   kept_for_encounter(call, &enrol->reference));
	if (!error)
		error = FEATURES_ASK(call->service, reference_stored, call, txn, &change,
				     made->encounter, &enrol->reference);
	if (!error)
		error = encounter_facts_add_owner(call, txn, owner, request->subject_id,
						  made->encounter);
	if (error)
		return call_fail(call, error, NULL, NULL);
	out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_CREATED;
	out->encounter_id = made->encounter;
	out->image_kept = call->purpose->keep_image;
	if (change.supersede)
		out->superseded = outcome->erased = made->encounters;
	outcome->encounter = made->encounter;
	outcome->verdict = "CREATED";
	return hint_advise_renewal(call, &enrol->reference, &out->renew, &out->hint);
}

static int enrol_refuse_duplicate(struct service_call *call, struct db_txn *txn,
				  struct outcome *outcome, Biomatch__V1__EnrolResponse *out)
{
	const struct enrol *enrol = call->state;
	int error = search_candidates(call, &enrol->search, outcome, &out->candidates);
	const struct referral referral = {.kind = POLICY_CASE_DUPLICATE,
					  .probe = &enrol->reference,
					  .candidates = out->candidates,
					  .n_candidates = enrol->search.n_found,
					  .case_id = &out->case_id};

	out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_DUPLICATE;
	out->n_candidates = enrol->search.n_found;
	outcome->verdict = "DUPLICATE";
	if (!error)
		error = enrol_add_candidates(call, txn, &enrol->search);
	return error ? error : FEATURES_ASK(call->service, call_refers, call, &referral);
}

static int enrol_refer(struct service_call *call, int finding, struct outcome *outcome,
		       Biomatch__V1__EnrolResponse *out)
{
	const struct enrol *enrol = call->state;

	out->outcome = BIOMATCH__V1__ENROL_OUTCOME__ENROL_OUTCOME_REFER;
	out->reason = report_reason(finding);
	outcome->verdict = "REFER";
	outcome->reason = finding;
	out->hint = hint_make(call, hint_choose(call, &enrol->reference, finding));
	return out->hint ? 0 : BM_ENOMEM;
}

/* Compares the new encounter with what the subject has. */
static int enrol_check_subject(struct service_call *call, struct db_txn *txn,
			       Biomatch__V1__EnrolResponse *out)
{
	const struct enrol *enrol = call->state;
	struct gallery_faces has;
	const struct further further = {.has = &has,
					.probe = &enrol->reference,
					.differs = &out->faces_differ,
					.case_id = &out->case_id};
	int error =
		further_load(call, txn, call->request.galleries[0], call->request.subject, &has);

	if (!error && !has.n && call->purpose->duplicate_check && !call->search)
		error = call_fail(call, BM_EBUSY, NULL,
				  "the subject was deleted meanwhile, and needs the duplicate "
				  "check; try again");
	if (!error && gallery_faces_find(&has, enrol->encounter.id))
		error = BM_EEXISTS;
	if (!error)
		error = further_check(call, txn, &further);
	return error ? error : newest_check(call, &has, &enrol->encounter);
}

static int enrol_admit(struct service_call *call, struct db_txn *txn, struct outcome *outcome,
		       Biomatch__V1__EnrolResponse *out)
{
	struct enrol *enrol = call->state;
	struct requests_owner *owner = call_alloc(call, sizeof(*owner));
	int error, finding;

	enrol->encounter.recognisability = enrol->reference.recognisability;
	finding = owner ? enrol_check_subject(call, txn, out) : BM_ENOMEM;
	if (finding != BM_EFACESDIFFER && finding != BM_ENEWER) {
		error = finding ? finding : encounter_facts_check_room(call);
		return error ? error : enrol_put(call, txn, outcome, out);
	}
	/* The answer is about the subject, and is erased with it. */
	error = encounter_facts_add_owner(call, txn, owner, call->request.subject, "");
	return error ? error : enrol_refer(call, finding, outcome, out);
}

static int enrol_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	struct enrol *enrol = call->state;
	struct search *search = &enrol->search;
	Biomatch__V1__EnrolResponse *out =
		call_message(call, &biomatch__v1__enrol_response__descriptor);
	int error = names_check_subject(call, txn, "subject_id", call->request.subject);

	if (error)
		return error;
	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	if (enrol->reference.finding) {
		error = enrol_refer(call, enrol->reference.finding, outcome, out);
	} else if (!enrol->application.judged.finding) {
		if (call->search)
			error = enrol_check_found(call, txn, search);
		if (!error && call->search)
			error = enrol_search_newcomers(call, txn, search);
		if (!error && !search->n_found)
			error = enrol_admit(call, txn, outcome, out);
		if (!error && search->n_found)
			error = enrol_refuse_duplicate(call, txn, outcome, out);
	}
	if (error)
		return error;
	if (search->compared)
		out->basis = match_basis(call, &search->how, search->compared, outcome);
	out->probe = probe_report(call, &enrol->reference);
	out->times = report_times(call);
	return !out->probe || !out->times || (search->compared && !out->basis)
		       ? BM_ENOMEM
		       : application_answer(call, &enrol->application, outcome, out);
}

static void enrol_settle(struct service_call *call)
{
	const struct enrol *enrol = call->state;

	if (call->outcome.encounter && !call->job.repeated)
		FEATURES_CALL(call->service, reference_settled, call, &enrol->reference);
}

const struct rpc enrol_rpc = {
	.path = "/biomatch.v1.EnrolmentService/Enrol",
	.operation = POLICY_ENROL,
	.request = &biomatch__v1__enrol_request__descriptor,
	.audit = true,
	.state_size = sizeof(struct enrol),
	.prepare = enrol_prepare,
	.face = enrol_face,
	.scan = search_galleries,
	.scan_alike = search_alike,
	.decide = enrol_vet,
	.apply = enrol_apply,
	.settle = enrol_settle,
	.shared = true,
};
