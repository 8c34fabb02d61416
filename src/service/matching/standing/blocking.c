#include "blocking.h"

#include <stdio.h>

#include "bars.h"
#include "base/clock.h"

#define BLOCKING_SCOPES (SCOPE(WRITES) | SCOPE(FACE) | SCOPE(FACE_AT_GATES))

/* A note holds one of these values. */
enum blocking_state {
	BLOCKING_NONE,
	BLOCKING_WAITS,
	BLOCKING_UNDECIDED,
	BLOCKING_REFUSES,
	BLOCKING_ALLOWS
};

static bool blocking_is_of_write(const Biomatch__V1__Case *cause)
{
	return case_matter(cause) != CASE_OF_GATE && !cause->is_pair &&
	       (!cause->is_application || cause->write);
}

/* At a gate, only DIFFERENT refuses a face. The print in an attack has the holder's. */
static enum blocking_state blocking_state_of(const Biomatch__V1__Case *cause)
{
	if (cause->closed_at)
		return BLOCKING_NONE;
	if (case_matter(cause) == CASE_OF_GATE)
		return cause->finding == FINDING(DIFFERENT) ? BLOCKING_REFUSES : BLOCKING_NONE;
	if (!cause->decided_at)
		return BLOCKING_WAITS;
	if (case_allows(cause))
		return BLOCKING_ALLOWS;
	return case_refuses(cause) ? BLOCKING_REFUSES : BLOCKING_UNDECIDED;
}

struct blocking_note {
	char name[ITEM_NAME_LEN];
	enum blocking_state state;
};

/* A damaged note counts as missing, so its blocks are written again. */
static int blocking_read_note(struct service_call *call, struct db_txn *txn, const char *case_id,
			      struct blocking_note *out)
{
	struct bytes content;
	int error;

	*out = (struct blocking_note){0};
	snprintf(out->name, sizeof(out->name), BLOCKING_NOTE_PREFIX "%s", case_id);
	error = gallery_item(call->service->options.store, txn, out->name, &call->arena, &content);
	if (error || !content.len)
		return error == BM_ECORRUPT ? txn->error : error;
	out->state = (enum blocking_state)content.data[0];
	return 0;
}

static int blocking_write_note(struct service_call *call, struct db_txn *txn,
			       const Biomatch__V1__Case *cause, const struct blocking_note *note)
{
	const Biomatch__V1__StandingReferral people = blocking_describe(cause, STOPS(WRITES));
	const uint8_t state = (uint8_t)note->state;
	struct referrals_owners owners;

	if (!state)
		return items_remove(call->service, txn, note->name);
	return referrals_find_owners(call->service, txn, &people, &owners)
		       ?: items_put(call->service, txn, note->name, owners.keys, owners.n,
				    (struct bytes){&state, 1});
}

Biomatch__V1__StandingReferral blocking_describe(const Biomatch__V1__Case *cause,
						 Biomatch__V1__ReferralStops stops)
{
	Biomatch__V1__StandingReferral referral = BIOMATCH__V1__STANDING_REFERRAL__INIT;

	referral.stops = stops;
	referral.gallery = cause->gallery;
	referral.subject_id = cause->subject_id;
	referral.case_id = cause->case_id;
	referral.endpoint = cause->endpoint;
	/* These two need their case, so they are erased with the same people. */
	if (stops == STOPS(WRITES) || stops == STOPS(FACE)) {
		referral.candidates = cause->candidates;
		referral.n_candidates = cause->n_candidates;
	}
	if (!cause->decided_at)
		return referral;
	referral.finding = cause->finding;
	referral.officer = cause->officer;
	referral.rank = case_highest_rank(cause);
	return referral;
}

/*
 * A block lasts for its case's `keep`. A conversion is no new finding, so it leaves nothing for
 * recovery to repeat. Nor does a refused face, which cannot be recognised without its case.
 */
static int blocking_begin(struct service_call *call, struct db_txn *txn,
			  const Biomatch__V1__Case *cause, Biomatch__V1__ReferralStops stops,
			  bool is_new)
{
	const Biomatch__V1__StandingReferral block = blocking_describe(cause, stops);
	const int64_t since_ms = history_time_ms(cause), until_ms = case_id_ms(cause->case_id);

	if (until_ms <= clock_earliest_ms())
		return 0;
	if (is_new && cause->finding && stops == STOPS(WRITES))
		return referrals_begin(call->service, txn, block, since_ms, until_ms);
	return referrals_begin_unlogged(call->service, txn, block, since_ms, until_ms);
}

static int blocking_replace(struct service_call *call, struct db_txn *txn,
			    const Biomatch__V1__Case *cause, enum blocking_state state, bool is_new)
{
	const unsigned ended =
		state == BLOCKING_REFUSES ? SCOPE(WRITES) | SCOPE(FACE) : BLOCKING_SCOPES;
	int error =
		referrals_end(referrals_among(call, txn, cause->gallery, cause->subject_id, ended),
			      cause->case_id);

	if (error || state == BLOCKING_NONE || state == BLOCKING_ALLOWS)
		return error;
	if (blocking_is_of_write(cause))
		error = blocking_begin(call, txn, cause, STOPS(WRITES), is_new);
	if (error || state != BLOCKING_REFUSES)
		return error;
	return case_matter(cause) == CASE_OF_DUPLICATE
		       ? bars_link(call, txn, cause)
		       : blocking_begin(call, txn, cause, STOPS(FACE), is_new);
}

/* Brings one case's blocks up to date. Sets *has_changed if they were not. */
static int blocking_update(struct service_call *call, struct db_txn *txn,
			   const Biomatch__V1__Case *cause, bool is_new, bool *has_changed)
{
	const enum blocking_state state = blocking_state_of(cause);
	struct blocking_note note;
	const int error = blocking_read_note(call, txn, cause->case_id, &note);

	if (error || note.state == state)
		return error;
	*has_changed = true;
	note.state = state;
	return blocking_replace(call, txn, cause, state, is_new)
		       ?: blocking_write_note(call, txn, cause, &note);
}

/* Reads the referral at hand. A damaged one still stops, and a verdict can still end it. */
static struct block blocking_at(struct referrals_walk *walk, const struct history *cases)
{
	const Biomatch__V1__StandingReferral *found = referrals_read(walk);
	struct block block = {.stops = walk->stops, .since_ms = found ? case_ms(found->since) : 1};

	for (; cases && !block.cause; cases = cases->next) {
		if (referrals_is_of_case(walk, cases->message->case_id))
			block.cause = cases->message;
	}
	if (!found && block.cause)
		block.since_ms = history_time_ms(block.cause);
	return block;
}

/*
 * A verdict about a face clears the id, but it does not answer whether that is a duplicate. An
 * applicant who fails against the document also raises a suspicion, and one SAME has to end both.
 */
static bool blocking_is_ended_by(const struct block *block, const Biomatch__V1__Case *verdict)
{
	const enum case_matter matter = block->cause ? case_matter(block->cause) : CASE_OF_FACE;

	if (!case_allows(verdict) || verdict->is_pair || history_time_ms(verdict) < block->since_ms)
		return false;
	if (case_matter(verdict) == CASE_OF_FACE)
		return matter != CASE_OF_DUPLICATE;
	if (case_matter(verdict) == CASE_OF_GATE && matter == CASE_OF_APPLICATION)
		return verdict->finding == FINDING(SAME);
	return block->cause && case_matter(verdict) == matter &&
	       !strcmp(verdict->gallery, block->cause->gallery);
}

/* is_first_new says that this call has changed the first of the cases. */
static int blocking_update_all(struct service_call *call, struct db_txn *txn,
			       const struct gallery_target *id, const struct history *cases,
			       bool is_first_new)
{
	struct referrals_walk walk =
		referrals_among(call, txn, id->gallery, id->subject, SCOPE(WRITES));
	bool has_changed = is_first_new;

	for (const struct history *h = cases; !walk.error && h; h = h->next)
		walk.error = blocking_update(call, txn, h->message, is_first_new && h == cases,
					     &has_changed);
	while (has_changed && referrals_next(&walk)) {
		const struct block block = blocking_at(&walk, cases);
		const struct history *h = cases;

		while (h && !blocking_is_ended_by(&block, h->message))
			h = h->next;
		if (h)
			referrals_remove(&walk);
	}
	return walk.error;
}

int blocking_record(struct service_call *call, struct db_txn *txn, Biomatch__V1__Case *changed)
{
	const struct gallery_target id = {changed->gallery, changed->subject_id};
	struct history cases = {.message = changed};
	int error;

	if (!*id.subject)
		return 0;
	error = history_read(call, txn, id.gallery, id.subject, &cases.next);
	for (struct history *h = &cases; h && h->next; h = h->next) {
		if (!strcmp(h->next->message->case_id, changed->case_id))
			h->next = h->next->next;
	}
	return error ?: blocking_update_all(call, txn, &id, &cases, true);
}

int blocking_convert(struct service_call *call, struct db_txn *txn, const char *gallery,
		     const char *subject)
{
	const struct gallery_target id = {gallery, subject};
	struct history *cases;

	if (!*subject)
		return 0;
	return history_read(call, txn, gallery, subject, &cases)
		       ?: blocking_update_all(call, txn, &id, cases, false);
}

int blocking_read(struct service_call *call, struct db_txn *txn, const char *gallery,
		  const char *subject, struct history **cases, struct block **out)
{
	struct referrals_walk walk = referrals_among(call, txn, gallery, subject, BLOCKING_SCOPES);
	const struct gallery_target id = {gallery, subject};
	const int error = history_read(call, txn, gallery, subject, cases);

	*out = NULL;
	if (error)
		return error;
	walk.error = blocking_update_all(call, txn, &id, *cases, false);
	while (referrals_next(&walk)) {
		struct block *block = call_alloc(call, sizeof(*block));

		if (!block)
			return BM_ENOMEM;
		*block = blocking_at(&walk, *cases);
		block->next = *out;
		*out = block;
	}
	return walk.error;
}

bool blocking_is_lifted(struct service_call *call, struct db_txn *txn,
			const Biomatch__V1__Case *cause)
{
	uint8_t owner[REQUESTS_OWNER_LEN];
	struct blocking_note note;

	return case_refuses(cause) && !blocking_read_note(call, txn, cause->case_id, &note) &&
	       note.state == BLOCKING_REFUSES &&
	       !gallery_owner(call->service->options.store, txn, cause->gallery, cause->subject_id,
			      owner) &&
	       !referrals_have_case(txn, owner, cause->case_id) && !txn->error;
}
