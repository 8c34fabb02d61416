/*
 * The travellers of the last hour, by site and class, at this daemon and at its peers. It adds up
 * what transactions.h counts, and keeps the latest travellers of each site and class for the alert.
 * Nothing is stored. The table grows with the sites and classes whose certificates have called.
 *
 * The callers' times are steady: they begin as the wall clock, and do not follow its leaps. So a
 * leap neither hides a stoppage nor empties the hour. Lists and messages have the wall clock's
 * times.
 *
 * Thread: any.  Errors: BM_ENOMEM; a traveller who finds no memory is not counted.
 */
#ifndef SERVICE_TRAVELLERS_TRAFFIC_H
#define SERVICE_TRAVELLERS_TRAFFIC_H

#include "base/bytes.h"
#include "service/roll.h"
#include "stoppage.h"
#include "transactions.h"

#define TRAFFIC_MINUTE_MS INT64_C(60000)
/* A stoppage is reported once it has lasted so long. Until then, retakes may end it. */
#define TRAFFIC_HOLD_MS 20000

/* A traveller's latest result, for the alert. Its reason must be static. */
struct traffic_try {
	struct visit visit;
	uint64_t traveller; /* the serial of the transaction */
	uint64_t face;      /* if nobody has the id, the number of the face that gave it; else 0 */
	uint32_t id;        /* the table's own: with a face, the person as they were given */
};

/* origin tells this process from the other daemons. Returns NULL if memory is out. */
struct traffic *traffic_new(uint64_t origin);
void traffic_free(struct traffic *traffic);

/* These two are the callbacks of struct transactions. */
void traffic_note(struct traffic *traffic, const struct traveller *before,
		  const struct traveller *now);
void traffic_add_final(struct traffic *traffic, const struct traveller_place *place,
		       const char *result);
/* Shows a traveller to the alert. peers is the result of policy_count_peers. */
void traffic_watch(struct traffic *traffic, const struct traveller_place *place, uint32_t peers,
		   const struct traffic_try *try);
void traffic_unwatch(struct traffic *traffic, const struct traveller_place *place,
		     uint64_t traveller);
/* Says how far the wall clock is ahead of the steady time. */
void traffic_set_leap(struct traffic *traffic, int64_t leap_ms);
void traffic_note_reload(struct traffic *traffic, const char *policy, int64_t now_ms);
/* Looks for stoppages, and forgets the peers that have been silent for an hour. */
void traffic_judge(struct traffic *traffic, int64_t now_ms);
/* Lists the sites, with the stoppages of the last judgement. */
int traffic_list(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct traffic_site **out) BM_MUST_CHECK;
int traffic_list_totals(struct traffic *traffic, struct arena *arena,
			struct traffic_site **out) BM_MUST_CHECK;

/* Packs this daemon's own travellers for its peers. The result is empty if there are none. */
int traffic_pack(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct bytes *out) BM_MUST_CHECK;
/* Replaces what a peer has sent before. Returns BM_EPROTO if the bytes are malformed. */
int traffic_take(struct traffic *traffic, struct bytes packed, int64_t now_ms) BM_MUST_CHECK;

#endif
