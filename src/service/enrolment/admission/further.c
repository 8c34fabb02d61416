/* Judges a further face of a subject with the matcher of Verify, so that two people stay two. */
#include "further.h"

#include "base/clock.h"
#include "checks.h"
#include "policy/galleries.h"
#include "service/core/ids.h"
#include "service/core/packs.h"
#include "service/matching/decide/naming.h"

int further_load(struct service_call *call, struct db_txn *txn, const char *gallery,
		 const char *subject, struct gallery_faces *out)
{
	return gallery_faces(call->service->options.store, txn, gallery, subject, &call->arena,
			     out);
}

bool further_is_written(const struct admission *write, const struct gallery_encounter *encounter)
{
	return write->kind == WRITE_KIND(MERGE) || !strcmp(encounter->id, write->encounter.id);
}

static bool further_has(const struct gallery_faces *faces, const char *except, bool set_aside)
{
	for (size_t i = 0; i < faces->n; i++) {
		const struct gallery_encounter *e = &faces->encounters[i];

		if (e->expires_ms > clock_earliest_ms() && (set_aside || !e->inactive) &&
		    (!except || strcmp(except, e->id) != 0))
			return true;
	}
	return false;
}

bool further_has_reference(const struct gallery_faces *faces)
{
	return further_has(faces, NULL, false);
}

/*
 * Compares with references of every type. The policy's loader checks a rate for several references
 * only if the purpose has Verify, so a rate beyond the calibration is limited here.
 */
static int further_decide(struct claim *claim, struct gallery_snapshot *snapshot,
			  const struct gallery_info *gallery, const struct model_view *view)
{
	const struct policy_purpose *stated = claim->terms.purpose;
	const double least = view->pack->calibration[view->pack->calibration_len - 1].fmr;
	struct policy_purpose rules = *stated;
	int error;

	rules.n_reference_types = 0;
	rules.refer_fmr = 0;
	claim->terms.purpose = &rules;
	claim->guards_write = true;
	error = naming_judge(claim, snapshot, gallery, view);
	if (error == BM_ETARGET) {
		rules.target_fmr = least * (double)claim->how.attempts;
		error = naming_judge(claim, snapshot, gallery, view);
	}
	claim->terms.purpose = stated;
	return error;
}

int further_is_on_file(struct service_call *call, struct db_txn *txn, const struct terms *terms,
		       const char *subject, const struct model_view *face, bool *out)
{
	struct gallery_snapshot *snapshot =
		gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	struct claim claim = {.terms = *terms, .subject = subject};
	struct gallery_info gallery;
	int error = snapshot ? gallery_find(snapshot, terms->gallery, &gallery) : BM_ENOMEM;

	if (!error)
		error = further_decide(&claim, snapshot, &gallery, face);
	*out = !error && claim_matched(&claim);
	bytes_wipe(&claim, sizeof(claim));
	return claim_is_undecided(error) || error == BM_ECORRUPT || error == BM_ENOGALLERY
		       ? txn->error
		       : error;
}

static int further_decide_new(const struct service_call *call, struct gallery_snapshot *snapshot,
			      const struct gallery_info *gallery, struct claim *claim)
{
	const struct probe *probe = call->admission->probe;
	const struct model_view first = probe_face(call->pack, probe);
	int error = BM_EMODEL;

	if (probe->second.pack && packs_second_decides(call, snapshot))
		error = further_decide(claim, snapshot, gallery, &probe->second);
	return claim_is_undecided(error) ? further_decide(claim, snapshot, gallery, &first) : error;
}

/* Inactive encounters are judged, too, because they can be activated later. */
static int further_decide_stored(const struct admission *write, struct gallery_snapshot *snapshot,
				 const struct gallery_info *gallery, struct claim *worst)
{
	const struct gallery_faces *from = &write->from;
	const struct claim asked = *worst;
	int error = 0;

	for (size_t i = 0; !error && i < from->n; i++) {
		const struct gallery_encounter *e = &from->encounters[i];
		const struct model_view view = {from->pack, from->templates + i * from->pack->dim,
						e->recognisability};
		struct claim claim = asked;

		if (!further_is_written(write, e) || e->expires_ms <= clock_earliest_ms())
			continue;
		error = further_decide(&claim, snapshot, gallery, &view);
		if (!worst->compared || claim_matched(worst) ||
		    (!claim_matched(&claim) && claim.judged.score < worst->judged.score))
			*worst = claim;
		bytes_wipe(&claim, sizeof(claim));
	}
	return error;
}

int further_compare(struct service_call *call, struct db_txn *txn,
		    const struct policy_purpose *rules, const struct gallery_faces *with,
		    const char *except, struct claim *out)
{
	const struct admission *write = call->admission;
	struct gallery_snapshot *snapshot;
	struct gallery_info gallery;
	int error;

	/* A picture that was set aside may be wrong, so it counts only if there is no other. */
	*out = (struct claim){.terms = {call->service, rules, write->endpoint, with->gallery,
					probe_attempts(call)},
			      .subject = with->subject,
			      .except = except,
			      .with_set_aside = !further_has(with, except, false)};
	/* The store refuses templates of different models. */
	if (!further_has(with, except, true) || !with->pack ||
	    with->pack != (write->probe ? call->pack : write->from.pack))
		return 0;
	snapshot = gallery_snapshot_of(call->service->options.store, txn, &call->arena);
	error = snapshot ? gallery_find(snapshot, with->gallery, &gallery) : BM_ENOMEM;
	if (error)
		return error;
	return write->probe ? further_decide_new(call, snapshot, &gallery, out)
			    : further_decide_stored(write, snapshot, &gallery, out);
}

/*
 * Returns the encounter to skip. An update's own encounter is compared only if the subject has no
 * other.
 */
static const char *further_left_out(const struct admission *write, const struct gallery_faces *has)
{
	const char *id = write->encounter.id;

	if (write->kind != WRITE_KIND(UPDATE))
		return NULL;
	return further_has(has, id, !write->probe) ? id : NULL;
}

/*
 * A picture in another gallery is compared at that gallery's rate. A stricter one would only stop
 * honest people, because a face that passes there can become the reference there.
 */
static int further_judge_elsewhere(struct service_call *call, struct db_txn *txn,
				   const struct admission_target *target,
				   const struct gallery_target *place, struct claim *out)
{
	struct policy_purpose *rules = call_alloc(call, sizeof(*rules));
	struct gallery_faces other;

	if (!rules)
		return BM_ENOMEM;
	*rules = target->rules;
	rules->target_fmr = 0;
	rules->target_fmr =
		policy_admission(call->policy->policy, rules, place->gallery).target_fmr;
	return further_load(call, txn, place->gallery, place->subject, &other)
		       ?: further_compare(call, txn, rules, &other, NULL, out);
}

int further_matches(struct service_call *call, struct db_txn *txn,
		    const struct admission_target *target, const struct gallery_target *place,
		    bool *out)
{
	struct claim claim = {0};
	const int error = further_judge_elsewhere(call, txn, target, place, &claim);

	*out = claim_matched(&claim);
	bytes_wipe(&claim, sizeof(claim));
	return error;
}

int further_find_elsewhere(struct service_call *call, struct db_txn *txn,
			   const struct admission_target *target, struct gallery_target *out)
{
	struct gallery_faces faces;
	size_t at = 1;
	int error = 0;

	while (ids_next_sharing(call, txn, target->gallery, call->admission->subject, &at, out,
				&error)) {
		error = further_load(call, txn, out->gallery, out->subject, &faces);
		if (!error && faces.pack == call->pack && further_has_reference(&faces))
			return 0;
	}
	*out = (struct gallery_target){0};
	return error;
}

int further_judge(struct service_call *call, struct db_txn *txn,
		  const struct admission_target *target, struct claim *out)
{
	const struct admission *write = call->admission;
	struct gallery_target place;
	size_t at = 1;
	int error = further_compare(call, txn, &target->rules, &target->has,
				    further_left_out(write, &target->has), out);

	while (!out->compared &&
	       ids_next_sharing(call, txn, target->gallery, write->subject, &at, &place, &error))
		error = further_judge_elsewhere(call, txn, target, &place, out);
	/* A copy would only be compared with itself. */
	if (error || !out->compared || !out->with_set_aside ||
	    (write->kind == WRITE_KIND(COPY) && !claim_matched(out)))
		return error;
	/* Whoever is in a wrong picture must not return by it, once the holder is on file. */
	error = further_find_elsewhere(call, txn, target, &place);
	return error || !place.gallery ? error
				       : further_judge_elsewhere(call, txn, target, &place, out);
}
