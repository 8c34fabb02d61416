#include "referrals.h"

#include "base/clock.h"
#include "service/core/ids.h"
#include "service/core/protections.h"

struct referrals_walk referrals_of(struct service_call *call, struct db_txn *txn,
				   const char *gallery, const char *subject)
{
	return (struct referrals_walk){call,    txn,     REFERRALS_PREFIX,
				       gallery, subject, .is_shared = true};
}

struct referrals_walk referrals_barring(struct service_call *call, struct db_txn *txn,
					const char *gallery, const char *subject)
{
	return (struct referrals_walk){call,    txn,     BARRED_PREFIX,
				       gallery, subject, .is_shared = false};
}

static bool referrals_next_gallery(struct referrals_walk *walk)
{
	if (walk->at && !walk->is_shared)
		return false;
	if (!ids_next_sharing(walk->call, walk->txn, walk->gallery, walk->subject, &walk->at,
			      &walk->place, &walk->error))
		return false;
	items_name_timed(walk->prefix, clock_earliest_ms(), "", walk->name);
	walk->error = gallery_owner(walk->call->service->options.store, walk->txn,
				    walk->place.gallery, walk->place.subject, walk->owner);
	return !walk->error;
}

bool referrals_next(struct referrals_walk *walk)
{
	bool found;

	if (walk->error)
		return false;
	if (!walk->subject) {
		found = items_next(walk->txn, walk->prefix, walk->name);
	} else {
		do {
			found = walk->at && gallery_next_item_of(walk->txn, walk->owner,
								 walk->prefix, walk->name);
		} while (!found && referrals_next_gallery(walk));
	}
	walk->error = walk->error ?: walk->txn->error;
	return found;
}

Biomatch__V1__StandingReferral *referrals_read(struct referrals_walk *walk)
{
	ProtobufCMessage *message;
	const int error = items_get(walk->call->service, walk->txn, walk->name,
				    &biomatch__v1__standing_referral__descriptor,
				    &walk->call->arena, &message);
	Biomatch__V1__StandingReferral *referral = error ? NULL : (void *)message;

	walk->error = error == BM_ECORRUPT ? walk->txn->error : error;
	/* Recovery repeats a referral without its id if the store has lost that. */
	if (referral && !*referral->subject_id && walk->place.subject)
		referral->subject_id = (char *)(uintptr_t)walk->place.subject;
	return referral;
}

/* A referral's name ends with the random part of its case's id. */
static bool referrals_is_of_case(const struct referrals_walk *walk, const char *case_id)
{
	return strstr(walk->name, case_id + ITEM_TIME_LEN);
}

bool referrals_have_case(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			 const char *case_id)
{
	struct referrals_walk walk = {0};

	items_name_timed(REFERRALS_PREFIX, clock_earliest_ms(), "", walk.name);
	while (gallery_next_item_of(txn, owner, REFERRALS_PREFIX, walk.name)) {
		if (referrals_is_of_case(&walk, case_id))
			return true;
	}
	return false;
}

void referrals_remove(struct referrals_walk *walk)
{
	const struct protection_people people = {walk->place.gallery, {walk->place.subject}};

	if (!walk->error)
		walk->error = protections_leave_message(walk->call->service, walk->txn, walk->name,
							people, NULL);
	if (!walk->error)
		walk->error = items_remove(walk->call->service, walk->txn, walk->name);
}

int referrals_end(struct referrals_walk walk, const char *case_id)
{
	while (referrals_next(&walk)) {
		if (referrals_is_of_case(&walk, case_id))
			referrals_remove(&walk);
	}
	return walk.error;
}

static int referrals_leave_entry(const struct service *service, struct db_txn *txn,
				 const char *name, Biomatch__V1__StandingReferral referral)
{
	const struct protection_people people = {referral.gallery, {referral.subject_id}};

	referral.subject_id = (char *)(uintptr_t) "";
	return protections_leave_message(service, txn, name, people, &referral.base);
}

int referrals_begin(const struct service *service, struct db_txn *txn,
		    Biomatch__V1__StandingReferral referral, int64_t since_ms, int64_t until_ms)
{
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT, until = since;
	const bool bars = referral.reason == BIOMATCH__V1__REASON__REASON_DUPLICATE;
	char name[ITEM_NAME_LEN], random[ITEM_RANDOM_LEN + 1];
	uint8_t owner[REQUESTS_OWNER_LEN];
	int error = gallery_owner(service->options.store, txn, referral.gallery,
				  referral.subject_id, owner);

	if (!error)
		error = items_name_random(random);
	if (error)
		return error;
	wire_set_time(&since, since_ms);
	wire_set_time(&until, until_ms);
	referral.since = &since;
	referral.until = &until;
	items_name_timed(bars ? BARRED_PREFIX : REFERRALS_PREFIX, until_ms,
			 *referral.case_id ? referral.case_id + ITEM_TIME_LEN : random, name);
	error = referrals_leave_entry(service, txn, name, referral);
	return error ? error : items_put_message(service, txn, name, owner, 1, &referral.base);
}
