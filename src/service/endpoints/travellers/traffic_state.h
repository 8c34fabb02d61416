/* What the files of traffic.h share. */
#ifndef SERVICE_TRAVELLERS_TRAFFIC_STATE_H
#define SERVICE_TRAVELLERS_TRAFFIC_STATE_H

#include <pthread.h>

#include "traffic.h"

#define TRAFFIC_HOUR_MS (TRAFFIC_MINUTES * TRAFFIC_MINUTE_MS)
/* The most visits of a group, reloads of a daemon, and daemons. */
#define TRAFFIC_VISITS  64
#define TRAFFIC_RELOADS 32
#define TRAFFIC_DAEMONS 32

/* Travellers, by minute and result. */
struct traffic_cells {
	struct traffic_cell {
		int64_t minute; /* since 1970 */
		const char *result;
		uint64_t travellers;
	} * list;
	size_t n, room;
};

/* A stoppage that was found. It remembers its beginning, which the visits soon lose. */
struct traffic_alarm {
	struct traffic_stop stop;
	int64_t found_ms;
	bool holds;      /* at the last judgement */
	bool is_settled; /* its beginning no longer changes; the alert is then reported */
};

/* The travellers of one site and class at one daemon. */
struct traffic_group {
	char site[64], class[64];
	struct traffic_cells hour;
	uint32_t endpoints;
	size_t n;
	struct traffic_try tries[TRAFFIC_VISITS]; /* oldest first */

	/* Only in this daemon's groups. It also has a group for each one of its peers. */
	struct traffic_cells totals;     /* the final results since the start, all in minute 0 */
	uint32_t seen[STOPPAGE_SEVERAL]; /* the first endpoints, in place of an estate */
	unsigned n_seen;
	struct traffic_alarm alarm; /* by the rule of the alert */
	struct traffic_alarm run;   /* without its exemptions */
};

/* A daemon, since its start. */
struct traffic_source {
	struct arena arena; /* of a peer's message, to which its groups point */
	uint64_t origin;
	int64_t heard_ms;
	struct traffic_reload reloads[TRAFFIC_RELOADS]; /* newest first */
	struct traffic_group **groups;                  /* by site and class */
	size_t n_groups, room;
};

struct traffic {
	pthread_mutex_t lock;
	struct traffic_source sources[TRAFFIC_DAEMONS]; /* the first is this daemon */
	size_t n_sources;
	_Atomic int64_t leap_ms;
	struct visit merged[TRAFFIC_DAEMONS * TRAFFIC_VISITS]; /* of the group that is judged */
};

/* Clocks differ a little. A time further ahead is from before a clock was set back. */
static inline bool traffic_is_within(int64_t at_ms, int64_t now_ms, int64_t span_ms)
{
	return at_ms > now_ms - span_ms && at_ms < now_ms + 5 * TRAFFIC_MINUTE_MS;
}

/* Returns NULL if the daemon has no such group. */
struct traffic_group *traffic_find_group(const struct traffic_source *source, const char *site,
					 const char *class);
/* Adds the group if it is new. Returns NULL if memory is out. */
struct traffic_group *traffic_get_group(struct traffic_source *source, const char *site,
					const char *class);
int traffic_add_cell(struct traffic_cells *cells, int64_t minute, const char *result,
		     uint64_t travellers) BM_MUST_CHECK;
void traffic_deinit_source(struct traffic_source *source);

#endif
