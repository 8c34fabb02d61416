/* Makes a write that has passed its checks. No other file of the service stores or moves a face. */
#include "base/clock.h"
#include "checks.h"
#include "encounter_facts.h"
#include "former.h"
#include "newest.h"
#include "policy/galleries.h"
#include "service/core/allow.h"
#include "service/core/feature.h"
#include "service/core/marks.h"
#include "service/enrolment/models/staging.h"
#include "service/matching/standing/bars.h"
#include "service/matching/standing/erasure.h"

static struct gallery_change write_describe(const struct admission *write,
					    enum gallery_change_kind kind, const char *gallery)
{
	return (struct gallery_change){.kind = kind,
				       .gallery = gallery,
				       .subject = write->source ?: write->subject,
				       .encounter = write->encounter,
				       .now_ms = clock_wall_ms()};
}

static int write_apply(struct service_call *call, struct db_txn *txn,
		       const struct gallery_change *change)
{
	struct gallery_outcome made;
	const int error = gallery_apply(call->service->options.store, txn, change, &made);

	if (error || !change->to.gallery)
		return error;
	call->admission->result.encounters = made.encounters;
	staging_follow(call, change);
	return 0;
}

int write_picture(struct service_call *call, struct db_txn *txn, const char *encounter)
{
	const struct admission *write = call->admission;
	struct gallery_change change = write_describe(write, GALLERY_KEEP_IMAGE, write->gallery);

	change.encounter = (struct gallery_encounter){0};
	strcpy(change.encounter.id, encounter);
	change.image = write->picture;
	return write->picture.len && write->purpose->keep_image ? write_apply(call, txn, &change)
								: 0;
}

static int write_face(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	struct admission_result *result = &write->result;
	const bool is_new = write->kind == WRITE_KIND(ENROL);
	/* A wrong picture stays for a review, or for a registrar who moves it to its owner. */
	const bool supersedes = write->targets->rules.supersede && !write->targets->corrects_file;
	const bool spares = former_is_in_way(write);
	struct gallery_change change =
		write_describe(write, is_new ? GALLERY_PUT : GALLERY_REPLACE, write->gallery);
	struct gallery_outcome *made = call_alloc(call, sizeof(*made));
	int error = made ? encounter_facts_check_room(call) : BM_ENOMEM;

	change.embedding = write->probe->embedding;
	change.dim = call->pack->dim;
	change.digest = call->pack->digest;
	change.supersede = is_new && supersedes && !spares;
	if (!error && spares && !is_new)
		error = former_copy(call, txn);
	if (!error)
		error = gallery_apply(call->service->options.store, txn, &change, made);
	if (error)
		return error;
	result->encounter = is_new ? made->encounter : write->encounter.id;
	if (change.supersede)
		result->superseded = call->outcome.erased = made->encounters;
	if (is_new)
		call->outcome.encounter = made->encounter;
	if (!is_new || (supersedes && spares))
		error = newest_keep(call, txn, write->subject, &write->encounter, 1,
				    &result->superseded);
	if (!error)
		error = write_picture(call, txn, result->encounter);
	return error
		       ?: FEATURES_ASK(call->service, reference_stored, call, txn, &change,
				       result->encounter, write->probe);
}

static int write_move(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	const struct gallery_faces *from = &write->from;
	const bool is_merge = write->kind == WRITE_KIND(MERGE);
	const bool empties = is_merge || from->n == 1;
	struct gallery_change change =
		write_describe(write, is_merge ? GALLERY_MERGE : GALLERY_MOVE, write->gallery);
	int error = encounter_facts_check_room(call);

	change.to = (struct gallery_target){write->gallery, write->subject};
	if (!error && empties && from->n)
		error = bars_end(call, txn, write->gallery, write->source, write->subject)
				?: bars_end(call, txn, write->gallery, write->subject,
					    write->source);
	if (!error && empties && policy_new_documents(call->policy->policy, write->gallery))
		error = erasure_pass_on(call, txn,
					(struct gallery_target){write->gallery, write->source},
					change.to, true);
	if (!error && empties)
		error = erasure_hand_over(call, txn, write->gallery, write->source);
	if (!error)
		error = write_apply(call, txn, &change);
	if (!error && empties)
		error = reserved_begin(call, txn);
	return error
		       ?: newest_keep(call, txn, write->subject,
				      is_merge ? from->encounters
					       : gallery_faces_find(from, write->encounter.id),
				      is_merge ? from->n : 1, &write->result.superseded);
}

/* A copy is kept no longer than its new gallery allows. */
static int write_limit_copy(struct service_call *call, struct db_txn *txn,
			    const struct admission_target *target)
{
	const struct admission *write = call->admission;
	const struct gallery_encounter *copied =
		gallery_faces_find(&write->from, write->encounter.id);
	struct gallery_change change = write_describe(write, GALLERY_REVISE, target->gallery);
	int error;

	if (!copied || target->rules.retention_ms == write->purpose->retention_ms)
		return 0;
	change.encounter = *copied;
	error = encounter_facts_limit(call, &target->rules, change.now_ms, &change.encounter);
	return error || change.encounter.expires_ms == copied->expires_ms
		       ? error
		       : write_apply(call, txn, &change);
}

/*
 * Copies the encounter to each gallery that lacks it. If it is to leave its source, the last copy
 * is a move, because a legal hold would prevent a deletion.
 */
static int write_copies(struct service_call *call, struct db_txn *txn, bool *moved)
{
	struct admission *write = call->admission;
	const struct admission_target *lacking[CALL_MAX_GALLERIES];
	size_t n = 0;
	int error;

	for (size_t i = 0; i < write->n_targets; i++) {
		if (!gallery_faces_find(&write->targets[i].has, write->encounter.id))
			lacking[n++] = &write->targets[i];
	}
	*moved = n && !case_lists(write->galleries, write->n_galleries, write->gallery);
	error = n ? encounter_facts_check_room(call) : 0;
	for (size_t i = 0; !error && i < n; i++) {
		struct gallery_change change = write_describe(
			write, *moved && i + 1 == n ? GALLERY_MOVE : GALLERY_COPY, write->gallery);

		change.to = (struct gallery_target){lacking[i]->gallery, write->subject};
		write->result.added[write->result.n_added++] = lacking[i]->gallery;
		error = write_apply(call, txn, &change) ?: write_limit_copy(call, txn, lacking[i]);
		if (error == BM_EMODEL)
			call_failf(call, error, "galleries",
				   "gallery %.64s holds templates of another model",
				   change.to.gallery);
	}
	return !error && *moved && write->from.n == 1 ? reserved_begin(call, txn) : error;
}

/*
 * Deletes the encounter from a gallery. That needs the operation `delete`, since another picture
 * may be enrolled there under the same ids.
 */
static int write_leave(struct service_call *call, struct db_txn *txn, const char *gallery,
		       bool *was_there)
{
	const struct admission *write = call->admission;
	const struct gallery_change change =
		write_describe(write, GALLERY_DELETE_ENCOUNTER, gallery);
	struct gallery_encounter found;
	struct gallery_outcome left;
	int error = gallery_encounter_in(call->service->options.store, txn, gallery, write->subject,
					 write->encounter.id, &found);

	*was_there = !error;
	if (error)
		return error == BM_ENOREFERENCE || error == BM_ENOENCOUNTER ? 0 : error;
	if (!policy_has_operation(write->purpose, POLICY_DELETE))
		error = allow_operation(call, POLICY_DELETE, NULL);
	return error ?: erasure_apply(call, txn, &change, &left);
}

static int write_leave_others(struct service_call *call, struct db_txn *txn, bool moved)
{
	struct admission *write = call->admission;
	struct call_request *request = &call->request;
	int error = 0;

	for (size_t i = 0; !error && i < write->n_others; i++) {
		char *gallery = write->others[i];
		const bool is_source = !strcmp(gallery, write->gallery);
		bool was_there;

		error = write_leave(call, txn, gallery, &was_there);
		if (error || (!was_there && !(is_source && moved)))
			continue;
		write->result.removed[write->result.n_removed++] = gallery;
		/* The log names every gallery that was changed. */
		if (!is_source && request->n_galleries == CALL_MAX_GALLERIES)
			return call_fail(call, BM_ELIMIT, "galleries",
					 "the encounter is in too many galleries to leave them at "
					 "once");
		if (!is_source)
			request->galleries[request->n_galleries++] = gallery;
	}
	return error;
}

static int write_spread(struct service_call *call, struct db_txn *txn)
{
	struct admission *write = call->admission;
	struct admission_result *result = &write->result;
	bool moved;
	int error;

	result->added = call_alloc(call, write->n_targets * sizeof(*result->added));
	result->removed = call_alloc(call, (write->n_others + 1) * sizeof(*result->removed));
	if (!result->added || !result->removed)
		return BM_ENOMEM;
	error = write_copies(call, txn, &moved) ?: write_leave_others(call, txn, moved);
	call->outcome.erased = (uint32_t)result->n_removed;
	call->outcome.left_galleries = result->removed;
	call->outcome.n_left_galleries = result->n_removed;
	return error;
}

int write_make(struct service_call *call, struct db_txn *txn)
{
	const struct admission *write = call->admission;
	const struct gallery_change revision =
		write_describe(write, GALLERY_REVISE, write->gallery);
	int error = 0;

	for (size_t i = 0; !error && i < write->n_targets; i++) {
		const struct gallery_target subject = {write->targets[i].gallery, write->subject};

		error = reserved_end(call, txn, &write->targets[i])
				?: linking_apply(call, txn, &write->targets[i]);
		if (!error)
			error = marks_keep_expiry(call->service, txn, subject);
	}
	if (error)
		return error;
	if (write->probe)
		return write_face(call, txn);
	if (write->kind == WRITE_KIND(UPDATE))
		return write_apply(call, txn, &revision);
	return write->kind == WRITE_KIND(COPY) ? write_spread(call, txn) : write_move(call, txn);
}
