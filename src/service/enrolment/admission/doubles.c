/* The duplicate check: would this write give a face a second id? */
#include <sys/param.h>

#include "base/clock.h"
#include "checks.h"
#include "service/matching/standing/bars.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/links.h"
#include "store/gallery/kinds.h"
#include "store/gallery/lookalikes.h"

/* Candidates of earlier cases that an answer names beside those of its search. */
#define DOUBLES_EARLIER_MAX 16

/*
 * Returns whether the face is new to this id, so that no earlier search for duplicates covers it.
 */
static bool doubles_is_new(const struct admission_target *target)
{
	return target->is_vouched || !further_has_reference(&target->has);
}

static bool doubles_is_wanted(const struct admission *write, const struct admission_target *target)
{
	return write->asks_search || target->rules.duplicate_check == POLICY_CHECK_ALWAYS ||
	       (target->rules.duplicate_check && doubles_is_new(target));
}

/* A move or a merge brings no face into its gallery, so it needs no search. */
static bool doubles_is_internal(const struct admission *write)
{
	return write->kind == WRITE_KIND(MOVE) || write->kind == WRITE_KIND(MERGE);
}

static bool doubles_empties_source(const struct admission *write)
{
	return write->kind == WRITE_KIND(MERGE) ||
	       (doubles_is_internal(write) && write->from.n == 1);
}

static void doubles_ignore_shortfall(struct probe *probe)
{
	const struct probe *pictures;
	const size_t n = probe_pictures(probe, &pictures);

	probe->recognisability = probe->report->recognisability;
	for (size_t i = 0; i < n; i++) {
		const struct face_report *second = pictures[i].second_report;

		if (second && !second->finding)
			probe->second.recognisability =
				MAX(probe->second.recognisability, second->recognisability);
	}
}

/*
 * A poor picture must not get a face past the check for duplicates. So a shortfall of quality does
 * not raise the threshold of that search, and an unreadable face is referred.
 */
static int doubles_choose_face(struct service_call *call, struct db_txn *txn,
			       struct admission *write)
{
	const struct gallery_faces *from = &write->from;
	const struct gallery_encounter *stored = gallery_faces_find(from, write->encounter.id);
	struct probe *probe = write->probe;

	if (probe) {
		if (probe->shortfall == BM_EUNRECOGNISABLE)
			probe_refer(probe, BM_EUNRECOGNISABLE);
		write->searched = *probe;
		if (probe->shortfall == BM_ELOWQUALITY)
			doubles_ignore_shortfall(&write->searched);
	} else if (stored && from->pack == call->pack) {
		struct gallery_snapshot *snapshot =
			gallery_snapshot_of(call->service->options.store, txn, &call->arena);

		write->searched.embedding =
			from->templates + (size_t)(stored - from->encounters) * call->pack->dim;
		write->searched.recognisability = stored->recognisability;
		return snapshot ? probe_load_second(call, snapshot, write->gallery, write->source,
						    stored->id, &write->searched)
				: BM_ENOMEM;
	}
	return 0;
}

/*
 * Sets is_vouched if the face fails to match its subject, and only a verdict admits it. Such a face
 * is searched for duplicates, or one officer could give it a second id.
 */
static int doubles_find_vouched(struct service_call *call, struct db_txn *txn,
				struct admission_target *target)
{
	struct admission *write = call->admission;
	const bool is_resumed = write->method != call->rpc->path;
	Biomatch__V1__Case *allowing = NULL;
	struct claim claim = {0};
	int error = 0;

	if (!target->rules.duplicate_check || doubles_is_new(target))
		return 0;
	if (!is_resumed && write->probe)
		error = history_read(call, txn, target->gallery, write->subject, &target->history);
	if (!error && target->history)
		error = earlier_make_digests(call)
				?: earlier_allowing(call, txn, target, &allowing);
	if (error || !(is_resumed || allowing))
		return error;
	error = further_judge(call, txn, target, &claim);
	target->is_vouched = !claim_matched(&claim);
	bytes_wipe(&claim, sizeof(claim));
	return error;
}

int doubles_plan(struct service_call *call, struct db_txn *txn, struct admission_target *target)
{
	struct admission *write = call->admission;
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN] = "";
	size_t room = target->rules.max_candidates;
	int error;

	if (doubles_is_internal(write))
		return 0;
	error = doubles_find_vouched(call, txn, target);
	if (error || !doubles_is_wanted(write, target))
		return error;
	error = doubles_choose_face(call, txn, write)
			?: gallery_owner(call->service->options.store, txn, target->gallery,
					 write->subject, owner);
	if (error || !write->searched.embedding)
		return error;
	/* Candidates whom officers have cleared must not push the others off the list. */
	if (gallery_next_item_of(txn, owner, "", name))
		room = MIN(room + LOOKALIKES_MAX, POLICY_MAX_CANDIDATES);
	target->search = (struct search){.names = &target->gallery,
					 .n_names = 1,
					 .field = "gallery",
					 .probe = &write->searched,
					 .max_candidates = room,
					 .other_than = write->subject,
					 .with_lookalikes = target->rules.cases.second_officer &
							    1u << POLICY_CASE_DUPLICATE};
	return 0;
}

/*
 * Searches what was enrolled between the search and this transaction; no write can come between.
 * If a candidate was deleted since the search, it may have pushed a real duplicate off the list.
 * The whole gallery is then searched again.
 */
static int doubles_search_newcomers(struct service_call *call, struct db_txn *txn,
				    struct search *search)
{
	struct gallery_encounter encounter;
	int error = 0;

	for (size_t i = 0; !error && i < search->n_found; i++) {
		const struct gallery_candidate *candidate = search->found[i].candidate;

		error = gallery_encounter_in(call->service->options.store, txn, search->names[0],
					     candidate->subject, candidate->encounter, &encounter);
		if (!error && (encounter.inactive || encounter.expires_ms <= clock_earliest_ms()))
			error = BM_ENOREFERENCE;
	}
	if (error && error != BM_ENOREFERENCE && error != BM_ENOENCOUNTER)
		return error;
	return search_catch_up(call, txn, search, error != 0);
}

/*
 * If duplicates need two officers, only look-alikes from a case count, because a single officer can
 * call SetLookAlikes.
 */
static int doubles_are_lookalikes(struct service_call *call, struct db_txn *txn,
				  const struct admission_target *target, const char *other,
				  bool *out)
{
	const struct gallery_store *store = call->service->options.store;
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
	ProtobufCMessage *pair;
	int error = gallery_owner(store, txn, target->gallery, call->admission->subject, owners[0])
			    ?: gallery_owner(store, txn, target->gallery, other, owners[1]);

	if (error)
		return error;
	lookalikes_name(owners[0], owners[1], name);
	error = items_get(call->service, txn, name, &biomatch__v1__look_alikes__descriptor,
			  &call->arena, &pair);
	*out = !error && pair &&
	       (*((Biomatch__V1__LookAlikes *)pair)->case_id ||
		!(target->rules.cases.second_officer & 1u << POLICY_CASE_DUPLICATE));
	return error == BM_ECORRUPT ? txn->error : error;
}

static int doubles_is_cleared(struct service_call *call, struct db_txn *txn,
			      const struct admission_target *target, const char *other, bool *out)
{
	struct linked_id *linked;
	const int error = links_read(call, txn, target->gallery, call->admission->subject, &linked);

	*out = true;
	if (error || links_have(linked, other))
		return error;
	for (const struct history *h = target->history; h; h = h->next) {
		const Biomatch__V1__Case *c = h->message;

		if (case_matter(c) == CASE_OF_DUPLICATE && case_allows(c) &&
		    earlier_is_about(call->admission, target, c) &&
		    case_lists(c->candidates, c->n_candidates, other))
			return 0;
	}
	return doubles_are_lookalikes(call, txn, target, other, out);
}

static int doubles_search(struct service_call *call, struct db_txn *txn,
			  struct admission_target *target)
{
	struct admission_result *result = &call->admission->result;
	struct search *search = &target->search;
	size_t n = 0;
	int error;

	if (!search->probe)
		return call_fail(call, BM_EBUSY, NULL,
				 "the subject was deleted meanwhile, and needs the duplicate "
				 "check; try again");
	error = doubles_search_newcomers(call, txn, search);
	for (size_t i = 0; !error && i < search->n_found && n < target->rules.max_candidates; i++) {
		bool is_cleared;

		error = doubles_is_cleared(call, txn, target, search->found[i].candidate->subject,
					   &is_cleared);
		if (!is_cleared)
			search->found[n++] = search->found[i];
	}
	result->n_candidates = search->n_found = n;
	/* Without candidates, the entry keeps the first model's comparison with the document. */
	if (!n && call->outcome.n_scores)
		call->decider = NULL;
	return error || !n ? error
			   : search_candidates(call, search, &call->outcome, &result->candidates);
}

/* Adds a candidate whom no search has found, unless they are cleared or no longer enrolled. */
static int doubles_add(struct service_call *call, struct db_txn *txn,
		       const struct admission_target *target, char *other)
{
	struct admission_result *result = &call->admission->result;
	const size_t n = result->n_candidates;
	Biomatch__V1__Candidate **all;
	struct gallery_faces faces;
	bool is_cleared;
	int error;

	for (size_t i = 0; i < n; i++) {
		if (n >= DOUBLES_EARLIER_MAX || !strcmp(result->candidates[i]->subject_id, other))
			return 0;
	}
	error = doubles_is_cleared(call, txn, target, other, &is_cleared)
			?: further_load(call, txn, target->gallery, other, &faces);
	if (error || is_cleared || !faces.n || !strcmp(other, call->admission->subject))
		return error;
	all = call_alloc(call, (n + 1) * sizeof(*all));
	if (!all || !(all[n] = call_message(call, &biomatch__v1__candidate__descriptor)))
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++)
		all[i] = result->candidates[i];
	all[n]->gallery = target->gallery;
	all[n]->subject_id = other;
	result->candidates = all;
	result->n_candidates++;
	return 0;
}

static bool doubles_is_unanswered(const struct admission_target *target,
				  const Biomatch__V1__Case *message)
{
	for (const struct block *b = target->blocks; b; b = b->next) {
		if (b->cause == message)
			return blocking_is_of_duplicate(b, target->gallery);
	}
	return false;
}

/* The search may miss with another picture, so the id's earlier candidates stay. */
static int doubles_recall(struct service_call *call, struct db_txn *txn,
			  const struct admission_target *target)
{
	int error = 0;

	for (const struct history *h = target->history; !error && h; h = h->next) {
		const Biomatch__V1__Case *c = h->message;

		if (!doubles_is_unanswered(target, c))
			continue;
		for (size_t i = 0; !error && i < c->n_candidates; i++)
			error = doubles_add(call, txn, target, c->candidates[i]);
	}
	return error;
}

static int doubles_check_barred(struct service_call *call, struct db_txn *txn,
				const struct admission_target *target)
{
	struct admission *write = call->admission;
	struct referrals_walk walk = referrals_barring(call, txn, target->gallery, write->subject);

	while (referrals_next(&walk)) {
		if (doubles_empties_source(write) && bars_end_with(&walk, write->source))
			continue;
		write->result.is_barred = true;
		for (const struct history *h = target->history; h; h = h->next) {
			if (referrals_is_of_case(&walk, h->message->case_id))
				write->result.case_id = h->message->case_id;
		}
		return walk.error ?: BM_EDUPLICATE;
	}
	return walk.error;
}

/* A move makes a duplicate if the source keeps another picture of the same face. */
static int doubles_check_source(struct service_call *call, struct db_txn *txn,
				const struct admission_target *target)
{
	const struct admission *write = call->admission;
	struct claim *claim = call_alloc(call, sizeof(*claim));
	const int error = claim ? further_compare(call, txn, &target->rules, &write->from,
						  write->encounter.id, claim)
				: BM_ENOMEM;

	/* No later search would find this pair, so the rule for small galleries does not count. */
	return error || !claim->judged.band ||
			       claim->judged.score < claim->judged.threshold - claim->how.tightened
		       ? error
		       : doubles_add(call, txn, target, write->source);
}

int doubles_check(struct service_call *call, struct db_txn *txn, struct admission_target *target)
{
	const struct admission *write = call->admission;
	const bool is_new = doubles_is_new(target);
	const bool is_wanted = doubles_is_wanted(write, target);
	int error = 0;

	/* The source ceases to exist, so the face has no more ids than before. */
	if (doubles_empties_source(write))
		return is_new && write->from.n ? doubles_check_barred(call, txn, target) : 0;
	if (doubles_is_internal(write)) {
		error = is_wanted && is_new ? doubles_check_source(call, txn, target) : 0;
	} else {
		error = is_wanted ? doubles_search(call, txn, target) : 0;
		if (!error && is_new)
			error = doubles_recall(call, txn, target);
	}
	if (!error && is_new)
		error = doubles_check_barred(call, txn, target);
	return error || !write->result.n_candidates ? error : BM_EDUPLICATE;
}

/* The item is the draft of a case. cases/near_misses.c compares the two again later. */
static int doubles_note_near_miss(struct service_call *call, struct db_txn *txn, char *gallery,
				  char *other)
{
	struct gallery_store *store = call->service->options.store;
	const struct admission *write = call->admission;
	Biomatch__V1__Case draft = BIOMATCH__V1__CASE__INIT;
	char name[ITEM_NAME_LEN] = NEAR_MISS_PREFIX KIND_PAIR;
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	bool is_enrolled;
	const int error = gallery_is_enrolled(store, txn, gallery, other, &is_enrolled)
				  ?: gallery_owner(store, txn, gallery, write->subject, owners[0])
				  ?: gallery_owner(store, txn, gallery, other, owners[1]);

	/* The other one may have been erased since the search. */
	if (error || !is_enrolled)
		return error;
	kind_name_pair(owners[0], owners[1], name + strlen(NEAR_MISS_PREFIX));
	draft.gallery = gallery;
	draft.subject_id = write->subject;
	draft.candidates = &other;
	draft.n_candidates = 1;
	draft.opened_for = (char *)(uintptr_t)write->purpose->name;
	draft.endpoint = (char *)(uintptr_t)write->endpoint;
	return items_put_message(call->service, txn, name, (const uint8_t *)owners, 2, &draft.base);
}

int doubles_note_near_misses(struct service_call *call, struct db_txn *txn)
{
	const struct admission *write = call->admission;
	int error = 0;

	for (const struct admission_target *t = write->targets;
	     t < write->targets + write->n_targets; t++) {
		for (size_t i = 0; !error && i < t->search.n_near; i++)
			error = doubles_note_near_miss(call, txn, t->gallery, t->search.near[i]);
	}
	return error;
}
