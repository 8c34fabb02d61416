/*
 * The travellers of the last hour, by site and class, at this daemon and at its peers. Unlike the
 * statistics, it counts a traveller at once, corrects that after each further try, and includes
 * the calls that were denied or failed. Nothing is stored.
 *
 * Times are those of the wall clock, which daemons share.
 *
 * Thread: any.  Errors: BM_ENOMEM; a traveller who finds no memory is not counted.
 */
#ifndef SERVICE_TRAVELLERS_TRAFFIC_H
#define SERVICE_TRAVELLERS_TRAFFIC_H

#include "base/bytes.h"
#include "service/roll.h"
#include "stoppage.h"

/* A stoppage is reported once it has lasted so long. Until then, retakes may end it. */
#define TRAFFIC_HOLD_MS 20000

/* A call's result. Its reason must be static. */
struct traffic_try {
	struct visit visit;
	uint64_t traveller; /* the same in all tries of one transaction; 0 if it is in none */
	unsigned step;      /* an enum traveller_step */
	bool goes_on;       /* it has passed, and a later step may follow */
	bool is_frame;      /* of a walk-through lane: no traveller, unless it has failed */
};

/* origin tells this process from the other daemons. Returns NULL if memory is out. */
struct traffic *traffic_new(uint64_t origin);
void traffic_free(struct traffic *traffic);

/* peers is the result of policy_count_peers. */
void traffic_add(struct traffic *traffic, const struct policy_endpoint *at, uint32_t peers,
		 const struct traffic_try *try);
void traffic_note_reload(struct traffic *traffic, const char *policy, int64_t now_ms);
/* Looks for stoppages, and forgets the peers that have been silent for an hour. */
void traffic_judge(struct traffic *traffic, int64_t now_ms);
/* Lists the sites, with the stoppages of the last judgement. */
int traffic_list(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct traffic_site **out) BM_MUST_CHECK;

/* Packs this daemon's own travellers for its peers. The result is empty if there are none. */
int traffic_pack(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct bytes *out) BM_MUST_CHECK;
/* Replaces what a peer has sent before. Returns BM_EPROTO if the bytes are malformed. */
int traffic_take(struct traffic *traffic, struct bytes packed, int64_t now_ms) BM_MUST_CHECK;

#endif
