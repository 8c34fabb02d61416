/*
 * RankDuplicates and OpenDuplicateCase: cases about two subjects who are both on file.
 *
 * The caller only names the pairs. The service compares each pair again, as strictly as
 * FindDuplicates does, so nobody gets a case about strangers, and a pair may be hours old.
 */
#include "pair_cases.h"

#include <stdlib.h>
#include <sys/param.h>

#include "base/clock.h"
#include "opening.h"
#include "policy/galleries.h"
#include "service/core/ids.h"
#include "service/core/times.h"
#include "service/enrolment/admission/further.h"
#include "service/matching/decide/search.h"
#include "service/matching/decide/sieve.h"
#include "service/matching/standing/blocking.h"
#include "service/matching/standing/links.h"
#include "store/gallery/lookalikes.h"

/* As on a page of FindDuplicates: their scores fit one entry of the audit log. */
#define PAIR_CASES_MAX 1000

struct pair_case {
	char *ids[2]; /* pair_cases_examine puts the id with the later first picture first */
	uint32_t place;
	Biomatch__V1__PairState state;
	struct judgement judged; /* of their most similar references; no band if none matches */
};

/* The state of a call. */
struct pair_cases {
	struct search search; /* how strictly; it is shared with no other call */
	struct policy_cases terms;
	struct pair_case *pairs;
	size_t n;
	char id[CASE_ID_LEN + 1];
};

static int pair_cases_find_terms(struct service_call *call, struct policy_cases *out)
{
	*out = policy_duplicate_terms(call->policy->policy, call->request.galleries[0]);
	if (out->keep_ms)
		return 0;
	return call_fail(call, call_deny(call, BM_EDENIED), NULL,
			 "no purpose opens cases for duplicates in this gallery; give the purpose "
			 "that enrols there cases: {open: [duplicate], keep: 30d}");
}

/* The end of the prepare stage, once policy has allowed the call. */
static int pair_cases_prepare(struct service_call *call, size_t n)
{
	struct pair_cases *all = call->state;

	all->n = n;
	all->pairs = call_alloc(call, (n + 1) * sizeof(*all->pairs));
	call->search = &all->search;
	return all->pairs ? pair_cases_find_terms(call, &all->terms) : BM_ENOMEM;
}

/* An enrolment's case about the two counts, too. A case that has expired undecided does not. */
static bool pair_cases_is_about(const void *ctx, const Biomatch__V1__Case *message)
{
	const struct pair_case *pair = ctx;

	if (case_matter(message) != CASE_OF_DUPLICATE ||
	    !(message->decided_at || case_is_queued(message, clock_wall_ms())))
		return false;
	for (int side = 0; side < 2; side++) {
		if (!strcmp(message->subject_id, pair->ids[side]) &&
		    case_lists(message->candidates, message->n_candidates, pair->ids[!side]))
			return true;
	}
	return false;
}

/* Look-alikes, links and bars are what remains of a verdict once its case is erased. */
static int pair_cases_recall(struct service_call *call, struct db_txn *txn, struct pair_case *pair)
{
	const struct gallery_target one = {call->request.galleries[0], pair->ids[0]};
	uint8_t owners[2][REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
	struct history *cases = NULL;
	struct linked_id *linked = NULL;
	bool is_barred = false;
	int error = links_read(call, txn, one.gallery, one.subject, &linked)
			    ?: cases_among(call, txn, CASES_ALL, &one, pair_cases_is_about, pair,
					   &cases);

	for (int side = 0; !error && side < 2; side++) {
		struct referrals_walk bars =
			referrals_barring(call, txn, one.gallery, pair->ids[side]);

		is_barred |= referrals_next(&bars);
		error = bars.error
				?: gallery_owner(call->service->options.store, txn, one.gallery,
						 pair->ids[side], owners[side]);
	}
	if (error)
		return error;
	lookalikes_name(owners[0], owners[1], name);
	if (cases || is_barred || links_have(linked, pair->ids[1]) || items_have(txn, name))
		pair->state = PAIR(DECIDED);
	for (; cases; cases = cases->next) {
		if (!cases->message->decided_at)
			pair->state = PAIR(WAITING);
	}
	return txn->error;
}

static bool pair_cases_is_in_use(const struct gallery_encounter *one)
{
	return !one->inactive && one->expires_ms > clock_wall_ms();
}

static int pair_cases_find_picture(const struct service_call *call, struct db_txn *txn,
				   const struct gallery_faces *faces, bool *out)
{
	struct gallery_encounter found = {0};
	int error = 0;

	for (size_t i = 0; !error && !found.has_image && i < faces->n; i++) {
		if (pair_cases_is_in_use(&faces->encounters[i]))
			error = gallery_encounter_in(call->service->options.store, txn,
						     faces->gallery, faces->subject,
						     faces->encounters[i].id, &found);
	}
	*out = found.has_image;
	return error;
}

static int64_t pair_cases_first_ms(const struct gallery_faces *faces)
{
	int64_t first_ms = INT64_MAX;

	for (size_t i = 0; i < faces->n; i++)
		first_ms = MIN(first_ms, faces->encounters[i].captured_ms);
	return first_ms;
}

/* Sets the state that the pair has if its faces are alike, and reads these in the order of `ids`.
 */
static int pair_cases_examine(struct service_call *call, struct db_txn *txn, struct arena *arena,
			      struct pair_case *pair, struct gallery_faces faces[2])
{
	bool has_picture[2] = {false, false};
	int64_t later_ms;
	int error = 0;

	for (int side = 0; !error && side < 2; side++)
		error = gallery_faces(call->service->options.store, txn, call->request.galleries[0],
				      pair->ids[side], arena, &faces[side])
				?: pair_cases_find_picture(call, txn, &faces[side],
							   &has_picture[side]);
	if (error)
		return error;
	if (!further_has_reference(&faces[0]) || !further_has_reference(&faces[1])) {
		pair->state = PAIR(NOT_ALIKE);
		return pair_cases_recall(call, txn, pair);
	}
	later_ms = pair_cases_first_ms(&faces[0]) - pair_cases_first_ms(&faces[1]);
	if (later_ms ? later_ms < 0 : strcmp(pair->ids[0], pair->ids[1]) < 0) {
		const struct gallery_faces earlier = faces[0];
		char *id = pair->ids[0];

		faces[0] = faces[1];
		faces[1] = earlier;
		pair->ids[0] = pair->ids[1];
		pair->ids[1] = id;
	}
	pair->state = has_picture[0] && has_picture[1] ? PAIR(NEEDS_CASE) : PAIR(NO_PICTURE);
	return pair_cases_recall(call, txn, pair);
}

/* A poor picture and a common face have a higher threshold, so they count for less. */
static float pair_cases_margin(const struct judgement *judged)
{
	return judged->score - judged->threshold;
}

/* Searches for each reference of the first subject among those of the second. */
static int pair_cases_compare(struct service_call *call, struct gallery_snapshot *snapshot,
			      struct sieve *sieve, struct arena *arena,
			      const struct gallery_faces *faces, struct pair_case *pair)
{
	uint8_t other[1][REQUESTS_OWNER_LEN];
	struct gallery_named named;
	int error = gallery_owner(sieve->store, gallery_snapshot_txn(snapshot), faces->gallery,
				  pair->ids[1], other[0])
			    ?: gallery_named_rows(snapshot, sieve->gallery, other, 1,
						  GALLERY_MAX_ENCOUNTERS, clock_wall_ms(), arena,
						  &named);

	for (size_t i = 0; !error && i < faces->n; i++) {
		struct gallery_search search = {
			.probe = faces->templates + i * sieve->gallery->dim,
			.dim = sieve->gallery->dim,
			.recognisability = faces->encounters[i].recognisability,
			.threshold = sieve->how->threshold,
			.max_candidates = 2, /* a full list would be searched again */
			.now_ms = clock_wall_ms(),
			.other_than = pair->ids[0],
			.named = &named,
			.stop = call_should_stop,
			.stop_ctx = call,
			.arena = arena};
		const struct gallery_candidate *found;
		struct judgement judged;

		if (!pair_cases_is_in_use(&faces->encounters[i]))
			continue;
		gallery_identify(snapshot, sieve->gallery, (struct gallery_search *[]){&search}, 1,
				 NULL);
		error = sieve_apply(sieve, snapshot, &search, 1);
		if (error || !search.result.n)
			continue;
		found = search.result.candidates;
		judged = match_judge(sieve->how, found->score, found->deduction,
				     search.recognisability, found->recognisability);
		if (!pair->judged.band ||
		    pair_cases_margin(&judged) > pair_cases_margin(&pair->judged))
			pair->judged = judged;
	}
	return error;
}

static int pair_cases_weigh(struct service_call *call, struct gallery_snapshot *snapshot,
			    struct sieve *sieve, struct pair_case *pair)
{
	struct gallery_faces faces[2];
	struct arena arena = {0};
	int error = pair_cases_examine(call, gallery_snapshot_txn(snapshot), &arena, pair, faces);

	if (!error && (pair->state == PAIR(NEEDS_CASE) || pair->state == PAIR(NO_PICTURE))) {
		error = pair_cases_compare(call, snapshot, sieve, &arena, faces, pair);
		if (!pair->judged.band)
			pair->state = PAIR(NOT_ALIKE);
	}
	arena_deinit(&arena);
	return error;
}

static int pair_cases_weigh_all(struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct pair_cases *all = call->state;
	struct gallery_info gallery;
	struct sieve sieve;
	int error = find_gallery(call, snapshot, call->request.galleries[0], "gallery", &gallery)
			    ?: strictness_of_search(call, &gallery, 1, &all->search.how);

	if (error)
		return error;
	sieve_open(&sieve, call, &gallery, &all->search.how);
	for (size_t i = 0; !error && i < all->n; i++)
		error = pair_cases_weigh(call, snapshot, &sieve, &all->pairs[i]);
	sieve_close(&sieve);
	return error;
}

static void pair_cases_scan(struct service *service, struct service_call *const *calls, size_t n,
			    int *errors)
{
	(void)service;
	(void)n;
	errors[0] = search_alone(calls[0], pair_cases_weigh_all);
}

/* The audit entry has both subjects of each pair that was found alike, as that of the search has.
 */
static int pair_cases_record(struct service_call *call, struct outcome *outcome)
{
	const struct pair_cases *all = call->state;

	outcome->n_scores = 0;
	outcome->scores = call_alloc(call, (2 * all->n + 1) * sizeof(*outcome->scores));
	if (!outcome->scores || !match_basis(call, &all->search.how, all->n, outcome))
		return BM_ENOMEM;
	for (const struct pair_case *pair = all->pairs; pair < all->pairs + all->n; pair++) {
		for (int side = 0; pair->judged.band && side < 2; side++)
			outcome->scores[outcome->n_scores++] =
				(struct outcome_score){call->request.galleries[0], pair->ids[side],
						       pair->judged.score, pair->judged.deduction};
	}
	return 0;
}

static bool pair_cases_is_id(const char *text)
{
	return *text && strlen(text) <= GALLERY_SUBJECT_MAX;
}

static int rank_duplicates_respell(struct service_call *call,
				   const Biomatch__V1__RankDuplicatesRequest *request)
{
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	if (error)
		return error;
	for (size_t i = 0; !error && i < request->n_pairs; i++) {
		Biomatch__V1__DuplicatePair *pair = request->pairs[i];

		error = ids_respell(call, &txn, request->gallery, &pair->subject_id);
		if (!error && pair->duplicate)
			error = ids_respell(call, &txn, request->gallery,
					    &pair->duplicate->subject_id);
	}
	db_abort(&txn);
	return error;
}

static int rank_duplicates_prepare(struct service_call *call)
{
	const Biomatch__V1__RankDuplicatesRequest *request = CALL_REQUEST(call, RankDuplicates);
	const struct pair_cases *all = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX);

	if (!error && request->n_pairs > PAIR_CASES_MAX)
		error = call_failf(call, BM_EINVAL, "pairs",
				   "at most %d; rank more in several calls", PAIR_CASES_MAX);
	if (!error)
		error = call_allow(call, request->purpose, request->gallery)
				?: pair_cases_prepare(call, request->n_pairs) ?: rank_duplicates_respell(call, request);
	for (uint32_t i = 0; !error && i < request->n_pairs; i++) {
		const Biomatch__V1__DuplicatePair *pair = request->pairs[i];

		if (!pair->duplicate || !pair_cases_is_id(pair->subject_id) ||
		    !pair_cases_is_id(pair->duplicate->subject_id) ||
		    !strcmp(pair->subject_id, pair->duplicate->subject_id))
			return call_failf(call, BM_EINVAL, "pairs",
					  "pair number %u does not name two subjects; send it as "
					  "FindDuplicates has returned it",
					  i + 1);
		all->pairs[i] = (struct pair_case){
			.ids = {pair->subject_id, pair->duplicate->subject_id}, .place = i};
	}
	return error;
}

static int rank_duplicates_by_margin(const void *a, const void *b)
{
	const struct pair_case *one = a, *other = b;
	const float x = pair_cases_margin(&one->judged), y = pair_cases_margin(&other->judged);

	return (x < y) - (x > y) ?: (one->place > other->place) - (one->place < other->place);
}

static int rank_duplicates_decide(struct service_call *call, struct outcome *outcome)
{
	const struct pair_cases *all = call->state;
	Biomatch__V1__RankDuplicatesResponse *out =
		call_message(call, &biomatch__v1__rank_duplicates_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	out->states = call_alloc(call, (all->n + 1) * sizeof(*out->states));
	out->best = call_alloc(call, (all->n + 1) * sizeof(*out->best));
	if (!out->states || !out->best)
		return BM_ENOMEM;
	qsort(all->pairs, all->n, sizeof(*all->pairs), rank_duplicates_by_margin);
	for (const struct pair_case *pair = all->pairs; pair < all->pairs + all->n; pair++) {
		out->states[pair->place] = pair->state;
		if (pair->state == PAIR(NEEDS_CASE))
			out->best[out->n_best++] = pair->place;
	}
	outcome->listed = out->n_states = all->n;
	outcome->response = &out->base;
	return pair_cases_record(call, outcome);
}

const struct rpc rank_duplicates_rpc = {
	RPC_OF(MatchingService, RankDuplicates),
	.operation = POLICY_DUPLICATES,
	.audit = true,
	.state_size = sizeof(struct pair_cases),
	.prepare = rank_duplicates_prepare,
	.scan = pair_cases_scan,
	.decide = rank_duplicates_decide,
};

static int open_duplicate_case_prepare(struct service_call *call)
{
	const Biomatch__V1__OpenDuplicateCaseRequest *request =
		CALL_REQUEST(call, OpenDuplicateCase);
	const struct pair_cases *all = call->state;
	int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX)
		?: call_check_text(call, "subject_id", request->subject_id, 1, GALLERY_SUBJECT_MAX)
		?: call_check_text(call, "other_id", request->other_id, 1, GALLERY_SUBJECT_MAX);

	if (!error && !strcmp(request->subject_id, request->other_id))
		error = call_fail(call, BM_EINVAL, "other_id", "name two different subjects");
	if (error)
		return error;
	call->request.subjects = (const char *const *)&request->other_id;
	call->request.n_subjects = 1;
	error = call_allow_subject(call, request->purpose, request->gallery, request->subject_id)
			?: pair_cases_prepare(call, 1);
	if (error)
		return error;
	*all->pairs = (struct pair_case){.ids = {request->subject_id, request->other_id}};
	return call_check_request_id(call, request->request_id);
}

/*
 * The case gets the note of its blocks, but no block, so it stops nobody. It is due a moment before
 * it is erased, because urgency_is_office_work takes a case with equal times for a traveller's.
 */
static int open_duplicate_case_write(struct service_call *call, struct db_txn *txn,
				     struct pair_case *pair)
{
	struct pair_cases *all = call->state;
	const int64_t now_ms = clock_wall_ms(), erase_ms = now_ms + (int64_t)all->terms.keep_ms;
	Biomatch__V1__Case message = BIOMATCH__V1__CASE__INIT;
	struct db_room room;

	db_room(call->service->options.db, &room);
	if (!db_room_grows(&room))
		return BM_EFULL;
	message.case_id = all->id;
	message.is_pair = true;
	message.opened_for = (char *)(uintptr_t)call->request.purpose;
	message.endpoint = call->client.uri;
	message.gallery = (char *)(uintptr_t)call->request.galleries[0];
	message.subject_id = pair->ids[0];
	message.candidates = &pair->ids[1];
	message.n_candidates = message.revision = 1;
	message.min_rank = all->terms.min_rank;
	message.needs_second_officer = all->terms.second_officer != 0;
	message.opened_at = time_to_wire(call, now_ms);
	message.decide_by = time_to_wire(call, erase_ms - 1);
	if (!message.opened_at || !message.decide_by)
		return BM_ENOMEM;
	pair->state = PAIR(OPENED);
	return opening_make_id(erase_ms, all->id)
		?: case_write(call->service, txn, &call->arena, &message)
		?: blocking_record(call, txn, &message);
}

/* The writer examines the pair again, so two searches cannot both open its case. */
static int open_duplicate_case(struct service_call *call, struct db_txn *txn,
			       struct outcome *outcome)
{
	struct pair_cases *all = call->state;
	Biomatch__V1__OpenDuplicateCaseResponse *out =
		call_message(call, &biomatch__v1__open_duplicate_case_response__descriptor);
	struct pair_case pair = *all->pairs; /* the writer may run a call again */
	struct gallery_faces faces[2];
	int error = out ? 0 : BM_ENOMEM;

	if (!error && pair.state == PAIR(NEEDS_CASE))
		error = pair_cases_examine(call, txn, &call->arena, &pair, faces);
	if (!error && pair.state == PAIR(NEEDS_CASE))
		error = open_duplicate_case_write(call, txn, &pair);
	if (error)
		return error;
	out->state = pair.state;
	if (pair.state == PAIR(OPENED))
		out->case_id = all->id;
	outcome->case_id = pair.state == PAIR(OPENED) ? all->id : NULL;
	outcome->verdict = pair.state == PAIR(OPENED) ? NULL : "REFUSED";
	outcome->response = &out->base;
	return pair_cases_record(call, outcome);
}

int pair_cases_weigh_draft(struct service_call *call, struct gallery_snapshot *snapshot,
			   const Biomatch__V1__Case *draft, Biomatch__V1__PairState *out)
{
	struct pair_cases *all = call->state = call_alloc(call, sizeof(*all));
	int error;

	if (!all || !(all->pairs = call_alloc(call, sizeof(*all->pairs))))
		return BM_ENOMEM;
	call->rpc = &open_duplicate_case_rpc;
	all->n = 1;
	all->terms = policy_duplicate_terms(call->policy->policy, draft->gallery);
	*all->pairs = (struct pair_case){.ids = {draft->subject_id, draft->candidates[0]}};
	error = pair_cases_weigh_all(call, snapshot);
	*out = all->pairs->state;
	return error;
}

const struct rpc open_duplicate_case_rpc = {
	RPC_OF(MatchingService, OpenDuplicateCase),
	.operation = POLICY_DUPLICATES,
	.audit = true,
	.shared = true,
	.state_size = sizeof(struct pair_cases),
	.prepare = open_duplicate_case_prepare,
	.scan = pair_cases_scan,
	.apply = open_duplicate_case,
};
