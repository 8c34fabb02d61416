#include "referrals.h"

#include <stdio.h>

#include "base/clock.h"
#include "links.h"
#include "service/core/ids.h"
#include "service/core/protections.h"
#include "store/gallery/kinds.h"

/* In the order of `stops`. */
const char *const referrals_prefixes[] = {
	REFERRALS_PREFIX, BARRED_PREFIX,           RESERVED_PREFIX,   BLOCKED_PREFIX,
	REFUSED_PREFIX,   REFUSED_AT_GATES_PREFIX, BARRED_FOR_PREFIX, NULL};

static const char *referrals_prefix(Biomatch__V1__ReferralStops stops)
{
	return referrals_prefixes[stops - STOPS(MATCHES)];
}

struct referrals_walk referrals_among(struct service_call *call, struct db_txn *txn,
				      const char *gallery, const char *subject, unsigned scopes)
{
	return (struct referrals_walk){
		call, txn, scopes, gallery, subject, .is_shared = true, .stops = STOPS(MATCHES)};
}

struct referrals_walk referrals_of(struct service_call *call, struct db_txn *txn,
				   const char *gallery, const char *subject)
{
	return referrals_among(call, txn, gallery, subject, SCOPE(MATCHES));
}

struct referrals_walk referrals_barring(struct service_call *call, struct db_txn *txn,
					const char *gallery, const char *subject)
{
	return referrals_unshared(referrals_among(call, txn, gallery, subject, SCOPE(ENROLMENT)));
}

struct referrals_walk referrals_reserving(struct service_call *call, struct db_txn *txn,
					  const char *gallery, const char *subject)
{
	return referrals_among(call, txn, gallery, subject, SCOPE(OTHER_FACES));
}

struct referrals_walk referrals_unshared(struct referrals_walk walk)
{
	walk.is_shared = false;
	return walk;
}

/* A referral also belongs to its candidates, but stops only its first owner. */
static bool referrals_is_own(const struct referrals_walk *walk)
{
	const struct kind *kind = kind_of(bytes_of_text(walk->name));
	uint8_t first[REQUESTS_OWNER_LEN];
	char own[ITEM_NAME_LEN];
	size_t n;

	if (!kind || kind->owners == OWNERS_PERSON)
		return true;
	strcpy(own, walk->name);
	if (walk->stops == STOPS(OTHER_FACES))
		return kind_name_owners(kind, walk->owner, 1, own) || !strcmp(own, walk->name);
	return gallery_item_owners(walk->txn, walk->name, &first, 1, &n) || !n ||
	       !memcmp(first, walk->owner, sizeof(first));
}

/* What stops matches follows the person to linked ids. The other scopes protect one id. */
static bool referrals_next_place(struct referrals_walk *walk)
{
	const struct gallery_target own = {walk->gallery, walk->subject};

	if (walk->stops == STOPS(MATCHES) || walk->stops == STOPS(FACE_AT_GATES))
		return links_next_sharing(walk->call, walk->txn, own, &walk->linked, &walk->at,
					  &walk->place, &walk->error);
	return ids_next_sharing(walk->call, walk->txn, own.gallery, own.subject, &walk->at,
				&walk->place, &walk->error);
}

static bool referrals_next_gallery(struct referrals_walk *walk)
{
	if (walk->at && !walk->is_shared)
		return false;
	if (!referrals_next_place(walk))
		return false;
	items_name_timed(referrals_prefix(walk->stops), clock_earliest_ms(), "", walk->name);
	walk->error = gallery_owner(walk->call->service->options.store, walk->txn,
				    walk->place.gallery, walk->place.subject, walk->owner);
	return !walk->error;
}

static bool referrals_next_of_subject(struct referrals_walk *walk)
{
	const char *prefix = referrals_prefix(walk->stops);

	do {
		while (walk->at &&
		       gallery_next_item_of(walk->txn, walk->owner, prefix, walk->name)) {
			if (referrals_is_own(walk))
				return true;
		}
	} while (referrals_next_gallery(walk));
	walk->at = 0;
	return false;
}

static bool referrals_next_of_anybody(struct referrals_walk *walk)
{
	const char *prefix = referrals_prefix(walk->stops);
	char now[ITEM_NAME_LEN];

	if (*walk->name && strncmp(walk->name, prefix, strlen(prefix)) != 0)
		return false;
	items_name_timed(prefix, clock_earliest_ms(), "", now);
	if (strcmp(walk->name, now) < 0)
		strcpy(walk->name, now);
	walk->place = (struct gallery_target){0};
	if (items_next(walk->txn, prefix, walk->name))
		return true;
	*walk->name = '\0';
	return false;
}

bool referrals_next(struct referrals_walk *walk)
{
	for (; !walk->error && walk->stops <= STOPS(FACE_AT_GATES); walk->stops++) {
		const bool found = walk->scopes >> walk->stops & 1 &&
				   (walk->subject ? referrals_next_of_subject(walk)
						  : referrals_next_of_anybody(walk));

		walk->error = walk->error ?: walk->txn->error;
		if (found)
			return true;
	}
	return false;
}

Biomatch__V1__StandingReferral *referrals_read(struct referrals_walk *walk)
{
	ProtobufCMessage *message;
	const int error = items_get(walk->call->service, walk->txn, walk->name,
				    &biomatch__v1__standing_referral__descriptor,
				    &walk->call->arena, &message);
	Biomatch__V1__StandingReferral *referral = error ? NULL : (void *)message;

	walk->error = error == BM_ECORRUPT ? walk->txn->error : error;
	if (!referral)
		return NULL;
	referral->stops = walk->stops;
	if (!walk->subject)
		walk->place = (struct gallery_target){referral->gallery, referral->subject_id};
	else /* Recovery may have lost the id, and a merge by 1.3.0 leaves the former one. */
		referral->subject_id = (char *)(uintptr_t)walk->place.subject;
	return referral;
}

/* A referral's name ends with the random part of its case's id. */
bool referrals_is_of_case(const struct referrals_walk *walk, const char *case_id)
{
	return strstr(walk->name, case_id + ITEM_TIME_LEN);
}

bool referrals_have_case(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			 const char *case_id)
{
	static const char *const keeping[] = {REFERRALS_PREFIX, BLOCKED_PREFIX, REFUSED_PREFIX,
					      REFUSED_AT_GATES_PREFIX, NULL};
	struct referrals_walk walk = {0};

	for (const char *const *prefix = keeping; *prefix; prefix++) {
		items_name_timed(*prefix, clock_earliest_ms(), "", walk.name);
		while (gallery_next_item_of(txn, owner, *prefix, walk.name)) {
			if (referrals_is_of_case(&walk, case_id))
				return true;
		}
	}
	return false;
}

void referrals_name_link(const struct referrals_walk *bar, char out[ITEM_NAME_LEN])
{
	snprintf(out, ITEM_NAME_LEN, BARRED_FOR_PREFIX "%.*s", ITEM_TIME_LEN + ITEM_RANDOM_LEN,
		 bar->name + strlen(BARRED_PREFIX));
}

int referrals_find_elsewhere(struct service_call *call, struct db_txn *txn, const char *gallery,
			     const char *subject, struct gallery_target *out)
{
	bool is_enrolled = false;
	size_t at = 1;
	int error = 0;

	while (!is_enrolled && ids_next_sharing(call, txn, gallery, subject, &at, out, &error))
		error = gallery_is_enrolled(call->service->options.store, txn, out->gallery,
					    out->subject, &is_enrolled);
	if (!is_enrolled)
		*out = (struct gallery_target){0};
	return error;
}

/* The block of an undecided case begins and ends with that case, which recovery does not repeat. */
static bool referrals_is_protection(struct referrals_walk *walk)
{
	const Biomatch__V1__StandingReferral *block =
		walk->stops == STOPS(WRITES) ? referrals_read(walk) : NULL;

	return !walk->error && protections_kind(walk->name) && (!block || block->finding);
}

void referrals_remove(struct referrals_walk *walk)
{
	const struct protection_people people = {walk->place.gallery, {walk->place.subject}};
	const struct service *service = walk->call->service;
	char link[ITEM_NAME_LEN];

	if (!walk->error && referrals_is_protection(walk))
		walk->error =
			protections_leave_message(service, walk->txn, walk->name, people, NULL);
	if (!walk->error)
		walk->error = items_remove(service, walk->txn, walk->name);
	if (walk->error || walk->stops != STOPS(ENROLMENT))
		return;
	referrals_name_link(walk, link);
	walk->error = items_remove(service, walk->txn, link);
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
	referral.n_candidates = 0;
	return protections_leave_message(service, txn, name, people, &referral.base);
}

int referrals_find_owners(const struct service *service, struct db_txn *txn,
			  const Biomatch__V1__StandingReferral *referral,
			  struct referrals_owners *out)
{
	int error = referral->n_candidates < GALLERY_ITEM_OWNERS ? 0 : BM_ECORRUPT;

	for (out->n = 0; !error && out->n <= referral->n_candidates; out->n++)
		error = gallery_owner(service->options.store, txn, referral->gallery,
				      out->n ? referral->candidates[out->n - 1]
					     : referral->subject_id,
				      out->keys + out->n * REQUESTS_OWNER_LEN);
	return error;
}

static int referrals_put(const struct service *service, struct db_txn *txn,
			 Biomatch__V1__StandingReferral referral, int64_t since_ms,
			 int64_t until_ms, bool is_logged)
{
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT, until = since;
	char name[ITEM_NAME_LEN], random[ITEM_RANDOM_LEN + 1];
	struct referrals_owners owners;
	int error = referrals_find_owners(service, txn, &referral, &owners);

	if (!error)
		error = items_name_random(random);
	if (error)
		return error;
	wire_set_time(&since, since_ms);
	wire_set_time(&until, until_ms);
	referral.stops = referral.stops ?: STOPS(MATCHES);
	referral.since = &since;
	referral.until = &until;
	items_name_timed(referrals_prefix(referral.stops), until_ms,
			 *referral.case_id ? referral.case_id + ITEM_TIME_LEN : random, name);
	error = is_logged ? referrals_leave_entry(service, txn, name, referral) : 0;
	return error
		       ?: items_put_message(service, txn, name, owners.keys, owners.n,
					    &referral.base);
}

int referrals_begin(const struct service *service, struct db_txn *txn,
		    Biomatch__V1__StandingReferral referral, int64_t since_ms, int64_t until_ms)
{
	return referrals_put(service, txn, referral, since_ms, until_ms, true);
}

int referrals_begin_unlogged(const struct service *service, struct db_txn *txn,
			     Biomatch__V1__StandingReferral referral, int64_t since_ms,
			     int64_t until_ms)
{
	return referrals_put(service, txn, referral, since_ms, until_ms, false);
}

/* This is no protection for recovery to repeat: a restore that loses it has lost the merge, too. */
int referrals_reserve(const struct service *service, struct db_txn *txn,
		      Biomatch__V1__StandingReferral reservation, int64_t for_ms)
{
	Google__Protobuf__Timestamp since = GOOGLE__PROTOBUF__TIMESTAMP__INIT, until = since;
	const int64_t now_ms = clock_wall_ms();
	struct referrals_owners owners;
	char name[ITEM_NAME_LEN];
	int error = referrals_find_owners(service, txn, &reservation, &owners);

	wire_set_time(&since, now_ms);
	wire_set_time(&until, now_ms + for_ms);
	reservation.since = &since;
	reservation.until = &until;
	reservation.stops = STOPS(OTHER_FACES);
	reservation.reason = BIOMATCH__V1__REASON__REASON_FACES_DIFFER;
	items_name_timed(RESERVED_PREFIX, now_ms + for_ms, "/" KIND_SUBJECT, name);
	if (!error)
		error = kind_name_owners(kind_of(bytes_of_text(name)), owners.keys, owners.n, name);
	return error
		       ?: items_put_message(service, txn, name, owners.keys, owners.n,
					    &reservation.base);
}
