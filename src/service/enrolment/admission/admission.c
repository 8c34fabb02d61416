#include "checks.h"
#include "encounter_facts.h"
#include "former.h"
#include "matched.h"
#include "newest.h"
#include "policy/galleries.h"
#include "service/core/feature.h"
#include "service/core/ids.h"
#include "service/core/names.h"
#include "service/enrolment/models/staging.h"
#include "service/matching/decide/copies.h"
#include "service/matching/decide/kept.h"
#include "service/matching/decide/report.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/standing.h"
#include "service/matching/strictness/growth.h"

int admission_prepare(struct service_call *call, struct admission *write)
{
	char **galleries = write->n_galleries ? write->galleries : &write->gallery;

	if (!write->purpose) {
		write->purpose = call->purpose;
		write->endpoint = call->client.uri;
		write->method = call->rpc->path;
	}
	write->n_targets = write->n_galleries ?: 1;
	write->targets = call_alloc(call, write->n_targets * sizeof(*write->targets));
	if (!write->targets)
		return BM_ENOMEM;
	for (size_t i = 0; i < write->n_targets; i++) {
		write->targets[i].gallery = galleries[i];
		write->targets[i].rules =
			policy_admission(call->policy->policy, write->purpose, galleries[i]);
	}
	call->admission = write;
	/* Only an update that has no picture and activates nothing is sure to compare no face. */
	call->uses_stored_faces |=
		write->kind != WRITE_KIND(UPDATE) || write->probe || !write->encounter.inactive;
	return 0;
}

static int admission_load(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	int error = write->source
			    ? further_load(call, txn, write->gallery, write->source, &write->from)
			    : 0;

	for (size_t i = 0; !error && i < write->n_targets; i++)
		error = further_load(call, txn, write->targets[i].gallery, write->subject,
				     &write->targets[i].has);
	return error;
}

/*
 * Returns whether the write adds a face to the target. Reactivating an encounter counts as adding
 * one.
 */
static bool admission_brings_face(const struct admission *write,
				  const struct admission_target *target)
{
	const struct gallery_encounter *stored =
		gallery_faces_find(&target->has, write->encounter.id);

	if (write->kind == WRITE_KIND(COPY))
		return !stored;
	return write->kind != WRITE_KIND(UPDATE) || write->probe ||
	       (stored && stored->inactive && !write->encounter.inactive);
}

/* A search for morphs may be planned already. It then follows the one for duplicates. */
static void admission_plan_search(struct service_call *call, struct search *search)
{
	if (!search->probe)
		return;
	if (call->search) {
		search->further = call->search->further;
		search->further_ctx = call->search->further_ctx;
	}
	call->search = search;
}

/*
 * Returns false if an enrolment would open no case now: it needs no search, its id has neither
 * cases nor referrals, and its face is the first or matches. An error counts as a doubt.
 */
static bool admission_expects_case(struct service_call *call, struct db_txn *txn)
{
	const struct admission *write = call->admission;
	const struct admission_target *target = write->targets;
	struct referrals_walk walk =
		referrals_among(call, txn, target->gallery, write->subject, SCOPES_ALL);
	struct claim *claim = call_alloc(call, sizeof(*claim));
	struct history *cases;

	if (!claim || write->asks_search || target->rules.duplicate_check)
		return true;
	if (referrals_next(&walk) || walk.error ||
	    standing_check(call, txn, target->gallery, write->subject, 0) ||
	    history_read(call, txn, target->gallery, write->subject, &cases) || cases)
		return true;
	return admission_load(call, txn) || further_judge(call, txn, target, claim) ||
	       (claim->compared && !claim_matched(claim));
}

/*
 * The writer cannot draw, and few enrolments open a case. So the document is drawn if a case is
 * expected. If another call changes the subject meanwhile, the case lacks that portrait.
 */
static int admission_keep_document(struct service_call *call, struct faceworker *worker)
{
	const struct probe *document = kept_document(call);

	if (document && call->purpose->cases.keep_image && !kept_for_case(call, document).len) {
		struct db_txn txn;
		const int error = db_begin_read(call->service->options.db, &txn);
		bool is_expected;

		if (error)
			return error;
		is_expected = admission_expects_case(call, &txn);
		db_abort(&txn);
		if (is_expected)
			kept_draw_document(call, worker);
	}
	call->admission->document = kept_for_case(call, document);
	return 0;
}

int admission_face(struct service_call *call, struct faceworker *worker)
{
	struct admission *write = call->admission;
	struct db_txn txn;
	int error;

	if (write->probe && !write->probe->embedding)
		return 0;
	if (write->probe && write->probe->report)
		write->picture = kept_for_encounter(call, write->probe);
	error = admission_keep_document(call, worker);
	if (error || !write->purpose->max_candidates)
		return error;
	error = db_begin_read(call->service->options.db, &txn);
	if (error)
		return error;
	error = admission_load(call, &txn);
	/* The writer may be able to correct a damaged subject, so the call continues. */
	if (error == BM_ECORRUPT)
		error = 0;
	for (size_t i = 0; !error && i < write->n_targets; i++) {
		if (admission_brings_face(write, &write->targets[i]))
			error = doubles_plan(call, &txn, &write->targets[i]);
		admission_plan_search(call, &write->targets[i].search);
	}
	db_abort(&txn);
	return error == BM_ENOGALLERY ? 0 : error;
}

/* These RPCs have no scan_alike, so `calls` holds exactly one call. */
void admission_scan(struct service *service, struct service_call *const *calls, size_t n,
		    int *errors)
{
	struct service_call *call = calls[0];
	const struct policy_purpose *own = call->purpose;
	struct admission *write = call->admission;

	*errors = 0;
	call->purpose = write->purpose;
	for (size_t i = 0; !*errors && i < write->n_targets; i++) {
		call->search = &write->targets[i].search;
		if (call->search->probe)
			search_galleries(service, calls, n, errors);
	}
	call->purpose = own;
	call->search = NULL;
}

bool admission_refers(int error)
{
	return error == BM_EDUPLICATE || error == BM_EFACESDIFFER || error == BM_EEARLIER ||
	       error == BM_EUNCERTAIN || error == BM_ENEWER || error == BM_ENODOCUMENT;
}

/* Refers the write to an existing case. A suspected morph is reported only as UNCERTAIN. */
static int admission_refer_again(struct admission *write, Biomatch__V1__Case *earlier)
{
	write->result.case_id = earlier->case_id;
	write->result.is_final = earlier->decided_at;
	if (earlier->is_application)
		return BM_EUNCERTAIN;
	if (case_matter(earlier) == CASE_OF_DUPLICATE)
		return BM_EDUPLICATE;
	return report_finding(earlier->reason) == BM_EEARLIER ? BM_EEARLIER : BM_EFACESDIFFER;
}

/*
 * Opens a case for the write, and returns `reason` or an error. on_file is the gallery that has the
 * compared face, or NULL for the target's own.
 */
static int admission_refer(struct service_call *call, const struct admission_target *target,
			   int reason, const char *on_file)
{
	struct admission *write = call->admission;
	struct admission_result *result = &write->result;
	const bool is_duplicate = reason == BM_EDUPLICATE;
	Biomatch__V1__Candidate source = BIOMATCH__V1__CANDIDATE__INIT, *sources = &source;
	const struct referral referral = {
		.kind = is_duplicate ? POLICY_CASE_DUPLICATE : POLICY_CASE_FACES_DIFFER,
		.reason = is_duplicate ? 0 : reason,
		.probe = write->probe,
		.candidates = is_duplicate ? result->candidates : &sources,
		.n_candidates =
			is_duplicate ? result->n_candidates
				     : write->source && strcmp(write->source, write->subject) != 0,
		.case_id = &result->case_id,
		.gallery = target->gallery,
		.subject = write->subject,
		.gallery_on_file = on_file};
	Biomatch__V1__Case *earlier = earlier_unsettled(
		write, target, 1u << (is_duplicate ? CASE_OF_DUPLICATE : CASE_OF_FACE), false);

	source.subject_id = write->source;
	/*
	 * An undecided duplicate may have new candidates, so call_refers decides whether it joins.
	 */
	if (earlier && (!is_duplicate || earlier->decided_at))
		return admission_refer_again(write, earlier);
	return FEATURES_ASK(call->service, call_refers, call, &referral) ?: reason;
}

/* The audit entry has the score on which a refusal rests. */
static int admission_record(struct service_call *call, const struct claim *claim)
{
	struct outcome *outcome = &call->outcome;

	call->decider = claim->how.pack;
	outcome->score_models = NULL;
	outcome->scores = call_alloc(call, sizeof(*outcome->scores));
	if (!outcome->scores || !match_basis(call, &claim->how, claim->compared, outcome))
		return BM_ENOMEM;
	outcome->threshold = claim->judged.threshold;
	outcome->scores[0] = (struct outcome_score){claim->terms.gallery, claim->subject,
						    claim->judged.score, claim->judged.deduction};
	outcome->n_scores = claim->judged.band != 0;
	return 0;
}

/* Returns BM_EFACESDIFFER if the rules refer this face, and no officer has found it the same. */
static int admission_check_match(struct service_call *call, const struct admission_target *target,
				 const struct claim *claim, const Biomatch__V1__Case *allowing)
{
	const bool is_stranger =
		claim->judged.band == BIOMATCH__V1__SCORE_BAND__SCORE_BAND_STRANGER;

	if (!claim->compared || claim_matched(claim) ||
	    (target->corrects_file && claim->with_set_aside) ||
	    (target->rules.stores_other_face && !is_stranger))
		return 0;
	call->outcome.reason = BM_EFACESDIFFER;
	if (target->rules.stores_other_face)
		call->admission->result.faces_differ = true;
	else if (!allowing || allowing->finding != FINDING(SAME))
		return admission_record(call, claim) ?: BM_EFACESDIFFER;
	return 0;
}

/*
 * Checks the face against its subject. A face that officers have refused gets no new case, since a
 * single officer could then overrule them.
 */
static int admission_check_subject(struct service_call *call, struct db_txn *txn,
				   struct admission_target *target)
{
	struct admission *write = call->admission;
	Biomatch__V1__Case *allowing = NULL, *refusing = NULL;
	int64_t allowed_ms;
	struct claim *claim = call_alloc(call, sizeof(*claim));
	int error = claim ? further_judge(call, txn, target, claim) : BM_ENOMEM;

	if (!error)
		error = earlier_allowing(call, txn, target, &allowing);
	if (!error)
		error = earlier_refusing(call, txn, target,
					 !claim_matched(claim) ||
						 match_is_narrow(&claim->how, &claim->judged),
					 &refusing);
	if (error || refusing)
		return error ?: admission_refer_again(write, refusing);
	allowed_ms = allowing ? case_latest_ms(allowing) : 0;
	target->corrects_file = allowing && allowing->finding == FINDING(FILE_WRONG) &&
				!further_has_reference(&target->has);
	error = admission_check_match(call, target, claim, allowing)
			?: earlier_check_standing(call, txn, target, allowed_ms);
	if (!error)
		error = reserved_check(call, txn, target, claim_matched(claim), allowed_ms);
	if (admission_refers(error))
		return admission_refer(call, target, error,
				       claim->compared && claim->terms.gallery != target->gallery
					       ? claim->terms.gallery
					       : NULL);
	if (allowing)
		write->result.case_id = allowing->case_id;
	return error;
}

/* No officer is asked about a write that the store would refuse. */
static int admission_check_possible(const struct admission *write,
				    const struct admission_target *target)
{
	if (write->kind == WRITE_KIND(UPDATE))
		return write->probe && target->has.is_held ? BM_EHELD : 0;
	if (write->kind == WRITE_KIND(ENROL))
		return gallery_faces_find(&target->has, write->encounter.id) ? BM_EEXISTS : 0;
	for (size_t i = 0; i < write->from.n; i++) {
		const struct gallery_encounter *e = &write->from.encounters[i];

		if (further_is_written(write, e) && gallery_faces_find(&target->has, e->id))
			return BM_EEXISTS;
	}
	return 0;
}

static int admission_check_newest(const struct service_call *call, const struct admission *write,
				  const struct admission_target *target)
{
	if (target->corrects_file)
		return 0;
	if (write->probe)
		return newest_check(call, &target->has, &write->encounter);
	if (write->kind != WRITE_KIND(MOVE) || write->from.is_held)
		return 0;
	return newest_check(call, &target->has,
			    gallery_faces_find(&write->from, write->encounter.id));
}

/* Returns whether the write leaves its gallery with one more reference. */
static bool admission_grows(const struct admission *write, const struct admission_target *target)
{
	if (former_is_in_way(write))
		return true;
	if (write->kind != WRITE_KIND(ENROL))
		return write->kind == WRITE_KIND(COPY);
	if (!target->rules.supersede || target->has.is_held || target->corrects_file)
		return true;
	for (size_t i = 0; i < target->has.n; i++) {
		if (!strcmp(target->has.encounters[i].type, write->encounter.type))
			return false;
	}
	return true;
}

static int admission_check(struct service_call *call, struct db_txn *txn,
			   struct admission_target *target)
{
	struct admission *write = call->admission;
	int error = admission_check_possible(write, target);

	write->result.case_id = (char *)(uintptr_t) "";
	if (!error && write->kind == WRITE_KIND(COPY))
		error = ids_check_subject(call, txn, target->gallery, "galleries", write->subject);
	if (!error && admission_grows(write, target))
		error = growth_check_write(call, txn, target->gallery, write->may_outgrow);
	if (!error)
		error = doubles_check(call, txn, target);
	if (error == BM_EDUPLICATE && !write->result.is_barred && write->result.n_candidates)
		return admission_refer(call, target, error, NULL);
	if (!error)
		error = admission_check_subject(call, txn, target);
	return error ?: admission_check_newest(call, write, target);
}

/*
 * Finds the case whose verdict has already stored this encounter. If the request has another
 * picture than that case, the picture must match the subject.
 */
static int admission_find_applied(struct service_call *call, struct db_txn *txn,
				  const struct admission_target *target, int finding,
				  Biomatch__V1__Case **out)
{
	struct claim claim = {0};
	int error;

	*out = earlier_applied(call->admission, target);
	if (!*out || case_same_digest((*out)->write->digest, call->admission->asked) ||
	    earlier_is_about(call->admission, target, *out))
		return 0;
	error = finding ? 0 : further_judge(call, txn, target, &claim);
	if (!claim_matched(&claim))
		*out = NULL;
	bytes_wipe(&claim, sizeof(claim));
	return error;
}

/*
 * Answers a repeated request with the outcome of its case. Endpoints resend the same picture to
 * learn that outcome, so the picture does not count as stale.
 */
static int admission_recall(struct service_call *call, struct db_txn *txn,
			    const struct admission_target *target, int finding)
{
	struct admission *write = call->admission;
	const bool is_resent = finding == BM_ENOTFRESH || finding == BM_ENODOCUMENT;
	Biomatch__V1__Case *applied, *earlier;
	const int error = admission_find_applied(call, txn, target, finding, &applied);

	if (error)
		return error;
	earlier = applied ?: earlier_unsettled(write, target, ~0u, is_resent);
	if (!earlier || (is_resent ? strcmp(earlier->endpoint, write->endpoint) != 0 : !applied))
		return finding;
	for (struct probe *probe = call->request.probes; probe; probe = probe->next)
		probe->stale = FRESH_OK;
	call->outcome.change = NULL;
	if (!applied)
		return admission_refer_again(write, earlier);
	write->result.is_repeated = true;
	write->result.case_id = applied->case_id;
	write->result.encounter = applied->write->encounter_id;
	write->result.encounters = applied->write->encounters;
	return 0;
}

/* Most subjects have no case, and their writes need no digests. */
static int admission_read(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	int error = 0;

	if (write->kind != WRITE_KIND(UPDATE) && write->kind != WRITE_KIND(COPY))
		error = names_check_subject(call, txn,
					    write->source ? "target_subject_id" : "subject_id",
					    write->subject);
	if (!error)
		error = admission_load(call, txn);
	for (size_t i = 0; !error && i < write->n_targets; i++) {
		struct admission_target *target = &write->targets[i];

		target->is_reserved = target->has_new_holder = false;
		error = blocking_read(call, txn, target->gallery, write->subject, &target->history,
				      &target->blocks);
		if (!error && target->history)
			error = earlier_make_digests(call);
	}
	return error;
}

/*
 * Returns the subject's encounter that has the picture of the write, or NULL. One that lacks its
 * image is preferred. Only ExamineFile can compare pixels, and so find a much smaller copy.
 */
static struct gallery_encounter *admission_find_known(const struct service_call *call)
{
	const struct admission *write = call->admission;
	const struct gallery_faces *has = &write->targets->has;
	struct gallery_encounter *known = NULL;

	for (size_t i = 0; has->pack == call->pack && i < has->n; i++) {
		if ((!known || known->has_image) &&
		    copies_are_templates(call->pack, write->probe->embedding,
					 has->templates + i * call->pack->dim))
			known = &has->encounters[i];
	}
	return known;
}

/* This adds no face, so it needs no checks: the picture is the one that the reference came from. */
static int admission_add_image(struct service_call *call, struct db_txn *txn,
			       struct gallery_encounter *known)
{
	struct admission *write = call->admission;

	if (known->has_image || !write->picture.len ||
	    known->expires_ms <= write->encounter.enrolled_ms)
		return BM_EEXISTS;
	write->result.image_added = true;
	call->outcome.encounter = write->result.encounter = known->id;
	return encounter_facts_check_room(call) ?: write_picture(call, txn, known->id);
}

static int admission_admit(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	struct gallery_encounter *known = write->skips_known ? admission_find_known(call) : NULL;
	int error = 0;

	/* The writer may run a call again, after a round of the shared log was undone. */
	call->outcome.change = NULL;
	if (known)
		return admission_add_image(call, txn, known);
	if (write->source && write->kind != WRITE_KIND(MERGE) &&
	    !gallery_faces_find(&write->from, write->encounter.id))
		return write->from.n ? BM_ENOENCOUNTER : BM_ENOREFERENCE;
	if (write->kind == WRITE_KIND(MERGE))
		error = reserved_check_source(call, txn);
	if (write->probe)
		write->encounter.recognisability = write->probe->recognisability;
	/* That tells a camera's picture from a file without a date (cases/pair_bar.c). */
	if (write->probe && !write->is_undated &&
	    write->purpose->pictures != POLICY_PICTURES_FILES &&
	    write->encounter.enrolled_ms == write->encounter.captured_ms)
		write->encounter.enrolled_ms++;
	for (size_t i = 0; !error && i < write->n_targets; i++) {
		if (admission_brings_face(write, &write->targets[i]))
			error = admission_check(call, txn, &write->targets[i]);
	}
	call->outcome.verdict = write->verdict;
	if (!error && write->kind == WRITE_KIND(UPDATE) && !write->verdict)
		call->outcome.encounter_status = write->encounter.inactive ? "INACTIVE" : "ACTIVE";
	return error ?: write_make(call, txn) ?: doubles_note_near_misses(call, txn);
}

int admission_apply(struct service_call *call, struct db_txn *txn, int finding)
{
	struct admission *write = call->admission;
	struct admission_result *result = &write->result;
	int error = admission_read(call, txn);

	*result = (struct admission_result){.case_id = (char *)(uintptr_t) ""};
	call->outcome.reason = 0;
	call->outcome.verdict = NULL;
	if (!error && !finding && write->needs_match)
		finding = matched_take(call, txn, write->probe);
	for (size_t i = 0; !error && !result->is_repeated && i < write->n_targets; i++)
		error = admission_recall(call, txn, &write->targets[i], finding);
	if (!error && !result->is_repeated)
		error = admission_admit(call, txn);
	if (*result->case_id)
		call->outcome.case_id = result->case_id;
	if (!error)
		return 0;
	call->outcome.reason = error;
	result->is_final |= result->is_barred;
	if (admission_refers(error) && *result->case_id)
		return result->is_final ? call_fail_refused(call, error, result->case_id)
					: call_fail_case(call, error, result->case_id);
	return error == finding && !call->outcome.change ? standing_suspect(call, txn, "") ?: error
							 : error;
}

void admission_settle(struct service_call *call)
{
	const struct admission *write = call->admission;

	if (write && write->probe && write->result.encounter && !write->result.is_repeated &&
	    !call->job.repeated)
		staging_offer_reference(call, write->probe);
}
