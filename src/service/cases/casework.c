/* What the RPCs about cases share, and GetCase. */
#include "casework.h"

#include <sys/param.h>

#include "base/clock.h"
#include "holder.h"
#include "offer.h"
#include "on_file.h"
#include "service/core/ids.h"
#include "service/core/officer.h"
#include "service/core/times.h"
#include "service/enrolment/admission/pending.h"
#include "service/matching/standing/bars.h"
#include "service/matching/standing/links.h"
#include "service/matching/standing/referrals.h"

/* A move, a merge or a copy must not take a face away from its bar, so the source counts, too. */
static int case_find_bars(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__Case *message, struct bars_elsewhere *out)
{
	const char *source = message->write ? pending_source(message) : NULL;
	int error = 0;

	*out = (struct bars_elsewhere){0};
	if (source)
		error = bars_find_elsewhere(call, txn, message->write->gallery, source, out);
	if (error || !*message->subject_id)
		return error;
	return bars_find_elsewhere(call, txn, message->gallery, message->subject_id, out);
}

/* Raises *rank to a senior's if another case bars the id in this gallery. */
static int case_rank_own_bars(struct referrals_walk walk, const Biomatch__V1__Case *message,
			      uint32_t *rank)
{
	while (referrals_next(&walk)) {
		const Biomatch__V1__StandingReferral *bar = referrals_read(&walk);

		if (!referrals_is_of_case(&walk, message->case_id))
			*rank = MAX(*rank,
				    case_senior_rank(walk.call, bar ? bar->rank : POLICY_MAX_RANK));
	}
	return walk.error;
}

/* The bar may be newer than the case, and only the officer's purpose says who is a senior. */
int case_find_rank(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		   uint32_t *out)
{
	struct bars_elsewhere bars;
	const char *source = message->write ? pending_source(message) : NULL;
	int error = case_find_bars(call, txn, message, &bars);

	*out = MAX(message->min_rank, bars.last_ms ? case_senior_rank(call, bars.rank) : 0);
	if (!error && source)
		error = case_rank_own_bars(
			referrals_barring(call, txn, message->write->gallery, source), message,
			out);
	/* No finding about a pair lets anybody through. */
	if (error || !*message->subject_id || message->is_pair)
		return error;
	return case_rank_own_bars(
		referrals_barring(call, txn, message->gallery, message->subject_id), message, out);
}

/* Notes in the message where the case stands, and what its officer is asked. */
static int case_examine(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	const int error = case_find_file(call->service, txn, message);

	message->state = case_state_for_officer(message);
	if (message->is_application)
		message->question = QUESTION(APPLICATION);
	else if (message->is_pair)
		message->question = QUESTION(PAIR);
	else if (message->nobody_on_file)
		message->question = QUESTION(NOBODY_ON_FILE);
	else if (case_matter(message) == CASE_OF_FACE)
		message->question = QUESTION(FURTHER_FACE);
	else
		message->question = case_reason_row(message->reason).question;
	return error;
}

int case_find(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case **out)
{
	int error = case_read(call->service, txn, &call->arena, call->request.case_id, out);

	if (error == BM_ECASE)
		return call_fail(call, error, "case_id", NULL);
	if (!error)
		error = call_allow_subject(call, call->request.purpose, (*out)->gallery,
					   (*out)->subject_id);
	return error ? error : case_examine(call, txn, *out);
}

int case_respell(struct service_call *call, struct db_txn *txn, const Biomatch__V1__Case *message,
		 char **id)
{
	/* The case may name an older spelling that is no longer enrolled. */
	if (!strcmp(*id, message->subject_id) ||
	    case_lists(message->candidates, message->n_candidates, *id))
		return 0;
	return ids_respell(call, txn, message->gallery, id);
}

int case_find_first(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__Case *message;
	struct db_txn txn;
	int error = db_begin_read(call->service->options.db, &txn);

	(void)outcome;
	if (error)
		return error;
	error = case_find(call, &txn, &message);
	db_abort(&txn);
	return error;
}

int case_find_in(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case **out)
{
	const int error = case_read(call->service, txn, &call->arena, call->request.case_id, out);

	return error ? error : case_examine(call, txn, *out);
}

/* A second officer must not know what the first has found. */
static void case_hide_first_opinion(Biomatch__V1__Case *message)
{
	if (message->decided_at || message->n_opinions != 1)
		return;
	message->opinions[0]->finding = FINDING(UNSPECIFIED);
	message->opinions[0]->n_candidate_findings = 0;
	message->opinions[0]->bars_candidate = false;
	message->opinions[0]->note = (char *)(uintptr_t) "";
}

/* A damaged referral still refers, so its subject's cases have to stay decidable. */
static int case_show_latest(struct referrals_walk walk, Biomatch__V1__Case *message)
{
	while (referrals_next(&walk)) {
		Biomatch__V1__StandingReferral *found = referrals_read(&walk);
		const bool is_own = referrals_is_of_case(&walk, message->case_id);

		if (walk.stops == STOPS(WRITES) && is_own)
			continue;
		message->bars_subject |= walk.stops == STOPS(ENROLMENT) && is_own;
		if (found && (!message->referral ||
			      case_ms(found->until) >= case_ms(message->referral->until)))
			message->referral = found;
	}
	return walk.error;
}

static int case_show_own(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	const char *gallery = message->gallery, *subject = message->subject_id;
	int error = case_show_latest(referrals_of(call, txn, gallery, subject), message)
			    ?: case_show_latest(referrals_barring(call, txn, gallery, subject),
						message);

	/* A reservation lasts for years, and must not hide a finding. */
	if (error || (message->referral && (message->referral->finding || !message->write)))
		return error;
	error = case_show_latest(referrals_reserving(call, txn, gallery, subject), message);
	if (error || message->referral || message->reason != CASE_REASON(EARLIER_FINDING))
		return error;
	/* Something narrower has caused this case. */
	return case_show_latest(
		referrals_among(call, txn, gallery, subject,
				message->write ? SCOPE(WRITES) : SCOPE(FACE_AT_GATES)),
		message);
}

/* A bar that refers nobody must not hide the referral that has stopped this person. */
static int case_show_referral(struct service_call *call, struct db_txn *txn,
			      Biomatch__V1__Case *message)
{
	struct bars_elsewhere bars;
	const int error =
		case_find_bars(call, txn, message, &bars) ?: case_show_own(call, txn, message);

	if (bars.shown &&
	    (bars.last_ms || !message->referral || message->referral->stops == STOPS(WRITES)))
		message->referral = bars.shown;
	return error;
}

int case_present(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	struct case_question *question = call_alloc(call, sizeof(*question));
	int error = question ? case_examine(call, txn, message) : BM_ENOMEM;

	if (!error)
		error = case_find_rank(call, txn, message, &message->min_rank);
	if (error)
		return error;
	*question = case_question_row(message->question);
	message->question_text = (char *)(uintptr_t)question->text;
	message->findings = question->findings;
	message->n_findings = 0;
	for (size_t i = 0; i < CASE_FINDINGS_MAX && question->findings[i]; i++) {
		if (!case_withholds(call, message, question->findings[i]))
			message->findings[message->n_findings++] = question->findings[i];
	}
	if (call->purpose->office_of_one && !message->decided_at)
		message->needs_second_officer = false;
	if (message->is_pair)
		message->has_image = on_file_may_see(call->purpose);
	case_hide_first_opinion(message);
	for (size_t i = 0; !call->purpose->raw_scores && i < message->n_captures; i++)
		message->captures[i]->raw = NULL;
	message->state = case_state(message, clock_wall_ms());
	error = links_list(call, txn, message->gallery, message->subject_id, &message->linked_ids,
			   &message->n_linked_ids)
			?: holder_present(call, txn, message);
	return error ?: case_show_referral(call, txn, message);
}

/* The answer that is kept for the request id is erased with each person whom it names. */
static int case_own_reply(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__Case *message)
{
	const struct gallery_store *store = call->service->options.store;
	struct requests_owner *owners = call_alloc(
		call, (2 + message->n_candidates + message->n_linked_ids) * sizeof(*owners));
	const Biomatch__V1__StandingReferral *bar = message->referral;
	size_t n = 1;
	int error = owners ? gallery_owner(store, txn, message->gallery, message->subject_id,
					   owners->key)
			   : BM_ENOMEM;

	for (size_t i = 0; !error && i < message->n_candidates; i++) {
		/* After a merge the subject may be a candidate, too. An owner is listed once. */
		if (strcmp(message->candidates[i], message->subject_id) != 0)
			error = gallery_owner(store, txn, message->gallery, message->candidates[i],
					      owners[n++].key);
	}
	if (!error && bar && bar->stops == STOPS(ENROLMENT) && bar->n_candidates &&
	    strcmp(bar->gallery, message->gallery) != 0)
		error = gallery_owner(store, txn, bar->gallery, bar->candidates[0],
				      owners[n++].key);
	for (size_t i = 0; !error && i < message->n_linked_ids && n < REQUESTS_MAX_OWNERS; i++) {
		if (!case_lists(message->candidates, message->n_candidates, message->linked_ids[i]))
			error = gallery_owner(store, txn, message->gallery, message->linked_ids[i],
					      owners[n++].key);
	}
	call->job.owners = owners;
	call->job.n_owners = error ? 0 : n;
	return error;
}

int case_store(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *message)
{
	int error;

	message->state = case_state(message, clock_wall_ms());
	error = case_write(call->service, txn, &call->arena, message);
	if (!error)
		error = case_present(call, txn, message);
	return error ? error : case_own_reply(call, txn, message);
}

Biomatch__V1__CaseOpinion *case_new_opinion(struct service_call *call)
{
	Biomatch__V1__CaseOpinion *out =
		call_message(call, &biomatch__v1__case_opinion__descriptor);

	if (!out)
		return NULL;
	out->officer = call->request.officer->name;
	out->officer_key = officer_key(call);
	out->rank = call->request.officer->rank;
	out->endpoint = call->client.uri;
	out->given_at = time_to_wire(call, clock_wall_ms());
	return out->officer_key && out->given_at ? out : NULL;
}

void case_set_officer(Biomatch__V1__Case *message, const Biomatch__V1__CaseOpinion *of)
{
	message->officer = of->officer;
	message->officer_key = of->officer_key;
	message->rank = of->rank;
	message->claimed_at = of->endpoint;
}

void case_end_claim(Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseOpinion nobody = BIOMATCH__V1__CASE_OPINION__INIT;

	case_set_officer(message, &nobody);
	message->claimed_until = NULL;
	message->changed = false;
}

bool case_is_mine(const struct service_call *call, const Biomatch__V1__Case *message)
{
	return !strcmp(message->claimed_at, call->client.uri) &&
	       officer_is(call, message->officer, message->officer_key);
}

const Biomatch__V1__CaseOpinion *case_own_opinion(const struct service_call *call,
						  const Biomatch__V1__Case *message)
{
	for (size_t i = 0; !call->purpose->office_of_one && i < message->n_opinions; i++) {
		if (!officer_is_other(call, message->opinions[i]->officer,
				      message->opinions[i]->officer_key))
			return message->opinions[i];
	}
	return NULL;
}

int case_check_waiting(struct service_call *call, const Biomatch__V1__Case *message)
{
	if (message->state == CASE_STATE(CLOSED))
		return call_fail(call, BM_ECASEDECIDED, NULL,
				 message->passed_at
					 ? "the traveller has passed a gate, and needs no officer"
					 : "the case is closed, and needs no officer");
	if (message->state == CASE_STATE(EXPIRED))
		return BM_ECASELATE;
	return case_waits(message->state) ? 0 : BM_ECASEDECIDED;
}

static int case_check_officer(struct service_call *call, const Biomatch__V1__Case *message,
			      uint32_t rank)
{
	const Biomatch__V1__CaseOpinion *own = case_own_opinion(call, message);

	if (own)
		return officer_check_other(call, own->officer, own->officer_key, BM_ECASEOFFICER);
	return call->request.officer->rank < rank ? BM_ECASERANK : 0;
}

int case_check_work(struct service_call *call, struct db_txn *txn,
		    const Biomatch__V1__Case *message)
{
	uint32_t rank = 0;
	int error = case_check_waiting(call, message) ?: case_find_rank(call, txn, message, &rank);

	if (!error)
		error = case_check_officer(call, message, rank);
	if (!error && message->state == CASE_STATE(CLAIMED) && !case_is_mine(call, message))
		error = BM_ECASECLAIMED;
	return error;
}

/* Returns whether the officer may change the verdict, because nobody else had a part in it. */
static bool case_is_own_verdict(const struct service_call *call, const Biomatch__V1__Case *message)
{
	if (!call->purpose->own_reviews || message->needs_second_officer ||
	    message->finding == FINDING(ATTACK))
		return false;
	for (size_t i = 0; i < message->n_opinions; i++) {
		if (!officer_is(call, message->opinions[i]->officer,
				message->opinions[i]->officer_key))
			return false;
	}
	return officer_is(call, message->officer, message->officer_key);
}

int case_check_review(struct service_call *call, struct db_txn *txn,
		      const Biomatch__V1__Case *message)
{
	uint32_t rank = 0;
	int error =
		message->decided_at ? case_find_rank(call, txn, message, &rank) : BM_ECASEUNDECIDED;

	if (error || (call->request.officer->rank >= rank && case_is_own_verdict(call, message)))
		return error;
	error = case_check_officer(call, message, rank);
	/* A case that an earlier version has decided has an officer, but no opinion. */
	if (!error && !call->purpose->office_of_one)
		error = officer_check_other(call, message->officer, message->officer_key,
					    BM_ECASEOFFICER);
	return error ? error : case_check_senior(call, case_highest_rank(message));
}

/* A request for a picture states no name, so without authentication the endpoint has to do. */
static bool case_is_asked_by(const struct service_call *call, const char *endpoint,
			     const char *officer, const char *key)
{
	return !strcmp(endpoint, call->client.uri) &&
	       (!call->purpose->authenticates_officers || officer_is(call, officer, key));
}

bool case_shows_image(const struct service_call *call, const Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseOpinion *senior = message->reviewer;

	if (!message->decided_at && case_state_for_officer(message) != CASE_STATE(CLAIMED))
		return false;
	return case_is_asked_by(call, message->claimed_at, message->officer,
				message->officer_key) ||
	       (senior &&
		case_is_asked_by(call, senior->endpoint, senior->officer, senior->officer_key));
}

static int case_give_image(struct service_call *call, struct bytes image, Biomatch__V1__Image **out)
{
	if (!image.len)
		return 0;
	*out = call_message(call, &biomatch__v1__image__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->data = (ProtobufCBinaryData){image.len, (uint8_t *)(uintptr_t)image.data};
	return 0;
}

static int get_case(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__GetCaseResponse *out =
		call_message(call, &biomatch__v1__get_case_response__descriptor);
	struct bytes image = {0}, photograph = {0};
	struct db_txn txn;
	int error = out ? db_begin_read(call->service->options.db, &txn) : BM_ENOMEM;

	if (error)
		return error;
	error = case_find(call, &txn, &out->found);
	if (!error)
		error = case_present(call, &txn, out->found);
	if (!error && case_shows_image(call, out->found))
		error = case_read_image(call->service, &txn, &call->arena, call->request.case_id,
					out->found->latest_face, &image);
	if (!error && case_shows_image(call, out->found))
		error = case_read_photograph(call->service, &txn, &call->arena,
					     call->request.case_id, &photograph);
	db_abort(&txn);
	if (!error && out->found->is_pair && case_shows_image(call, out->found))
		error = on_file_read_pair(call, out->found, &image);
	if (!error)
		error = case_give_image(call, image, &out->image);
	if (!error)
		error = case_give_image(call, photograph, &out->photograph);
	/* Programs from before AwaitCase wait for their verdict with this call. */
	if (!error && offer_is_asked(call, out->found))
		outcome->change = &offer_change;
	outcome->response = &out->base;
	return error;
}

const struct rpc get_case_rpc = {
	RPC_OF(CaseService, GetCase), .operation = POLICY_CASES,
	.officer = OFFICER_NEEDED,    .audit = true,
	.prepare = case_prepare,      .read = get_case,
};
