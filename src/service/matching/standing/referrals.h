/*
 * Standing referrals: the one record of what stops a person, for a time.
 *
 * Each is an item "PREFIX/END-RANDOM" of its subject. The prefix says what it stops, and the name
 * has the end. So a gate's decision decrypts nothing, and the first in order is the first to be
 * erased.
 *
 * A node of 1.3.0 can neither merge nor expire a subject who has an item of an unknown kind. So the
 * kinds that need no new option are named below "case-face/", which that node carries unread.
 *
 * A merged id is reserved by an item "reserved/END/SUBJECT". That also belongs to the subject who
 * has the face now, so it follows their further merges, and is erased with them.
 */
#ifndef SERVICE_STANDING_REFERRALS_H
#define SERVICE_STANDING_REFERRALS_H

#include "biomatch/v1/case_service.pb-c.h"
#include "service/core/call.h"
#include "service/core/items.h"

#define REFERRALS_PREFIX        "referral/"
#define BARRED_PREFIX           "barred/"
#define RESERVED_PREFIX         "reserved/"
#define BLOCKED_PREFIX          "case-face/blocked/"
#define REFUSED_PREFIX          "case-face/refused/"
#define REFUSED_AT_GATES_PREFIX "refused-at-gates/"
/* No referral: it links a bar to the id that the person has already, and is erased with either. */
#define BARRED_FOR_PREFIX "case-face/barred-for/"
/* All of these, and NULL. */
extern const char *const referrals_prefixes[];
/* The id of a case follows. This copy of its template lasts as long as the case, beyond `keep`. */
#define REFUSED_TEMPLATE_PREFIX "case-face/of-refusal/"

#define STOPS(name) BIOMATCH__V1__REFERRAL_STOPS__REFERRAL_STOPS_##name
/* A set of scopes has a bit for each value of `stops`. */
#define SCOPE(name) (1u << STOPS(name))
#define SCOPES_ALL  (2 * SCOPE(FACE_AT_GATES) - SCOPE(MATCHES))

/*
 * A walk through the referrals in force, scope by scope. In each scope and gallery, those that end
 * first come first. A walk through everybody's continues behind `name`, if the caller sets that.
 */
struct referrals_walk {
	struct service_call *call;
	struct db_txn *txn;
	unsigned scopes;
	const char *gallery, *subject; /* with NULL for the subject, it meets everybody's */
	bool is_shared;                /* it continues in the galleries with the same standing */

	int error;
	Biomatch__V1__ReferralStops stops; /* of the referral at hand */
	size_t at;
	struct linked_id *linked;    /* the person's other id that is at hand, or NULL (links.h) */
	struct gallery_target place; /* the subject, as the gallery at hand writes it */
	uint8_t owner[REQUESTS_OWNER_LEN];
	char name[ITEM_NAME_LEN];
};

/* Begins a walk through some scopes. */
struct referrals_walk referrals_among(struct service_call *call, struct db_txn *txn,
				      const char *gallery, const char *subject, unsigned scopes);
/* Begins a walk through all that stops a subject's matches. */
struct referrals_walk referrals_of(struct service_call *call, struct db_txn *txn,
				   const char *gallery, const char *subject);
/* Begins a walk through all that bars an id in a gallery. */
struct referrals_walk referrals_barring(struct service_call *call, struct db_txn *txn,
					const char *gallery, const char *subject);
/* Begins a walk through all that reserves an id. */
struct referrals_walk referrals_reserving(struct service_call *call, struct db_txn *txn,
					  const char *gallery, const char *subject);
/* Limits a new walk to its own gallery. */
struct referrals_walk referrals_unshared(struct referrals_walk walk);
/* Returns false at the end, and once the walk has an error. */
bool referrals_next(struct referrals_walk *walk);
/* Returns NULL for a damaged referral, which still refers, and after an error. */
Biomatch__V1__StandingReferral *referrals_read(struct referrals_walk *walk);
/* Returns whether a referral of the subject with this pseudonym keeps a case stored. */
bool referrals_have_case(struct db_txn *txn, const uint8_t owner[REQUESTS_OWNER_LEN],
			 const char *case_id);
/* Returns whether the referral at hand belongs to a case. */
bool referrals_is_of_case(const struct referrals_walk *walk, const char *case_id);
/* Names the link of the bar at hand. */
void referrals_name_link(const struct referrals_walk *bar, char out[ITEM_NAME_LEN]);
/* Finds the id on file in another gallery of the standing. out->gallery is NULL if it is in none.
 */
int referrals_find_elsewhere(struct service_call *call, struct db_txn *txn, const char *gallery,
			     const char *subject, struct gallery_target *out) BM_MUST_CHECK;

/* The pseudonyms of a referral's subject and candidates. */
struct referrals_owners {
	uint8_t keys[GALLERY_ITEM_OWNERS * REQUESTS_OWNER_LEN];
	size_t n;
};
int referrals_find_owners(const struct service *service, struct db_txn *txn,
			  const Biomatch__V1__StandingReferral *referral,
			  struct referrals_owners *out) BM_MUST_CHECK;

/* The writer's thread: removes the referral at hand. Without a subject, read it first. */
void referrals_remove(struct referrals_walk *walk);
/* The same for all referrals that a case has begun. */
int referrals_end(struct referrals_walk walk, const char *case_id) BM_MUST_CHECK;
/*
 * The writer's thread: stores a referral with these times. If `stops` is unset, it stops
 * matches. It is erased with any of its candidates.
 */
int referrals_begin(const struct service *service, struct db_txn *txn,
		    Biomatch__V1__StandingReferral referral, int64_t since_ms,
		    int64_t until_ms) BM_MUST_CHECK;
/* The same without the audit entry from which recovery would repeat it. */
int referrals_begin_unlogged(const struct service *service, struct db_txn *txn,
			     Biomatch__V1__StandingReferral referral, int64_t since_ms,
			     int64_t until_ms) BM_MUST_CHECK;
/* The writer's thread: reserves an id from now on. The message has at most one candidate. */
int referrals_reserve(const struct service *service, struct db_txn *txn,
		      Biomatch__V1__StandingReferral reservation, int64_t for_ms) BM_MUST_CHECK;

#endif
