/* What the files of traffic.h share. */
#ifndef SERVICE_TRAVELLERS_TRAFFIC_STATE_H
#define SERVICE_TRAVELLERS_TRAFFIC_STATE_H

#include <pthread.h>

#include "traffic.h"

#define TRAFFIC_MINUTE_MS INT64_C(60000)
#define TRAFFIC_HOUR_MS   (TRAFFIC_MINUTES * TRAFFIC_MINUTE_MS)
/* The most visits of a group, groups of a daemon, and daemons. */
#define TRAFFIC_VISITS  64
#define TRAFFIC_GROUPS  1024
#define TRAFFIC_DAEMONS 32

/* The travellers of one site and class at one daemon. */
struct traffic_group {
	struct traffic_group *next;
	char site[64], class[64];
	uint32_t endpoints;
	uint32_t seen[STOPPAGE_SEVERAL]; /* the first endpoints, in place of an estate */
	unsigned n_seen;
	struct traffic_minute {
		int64_t number;
		struct traffic_counts counts;
	} minutes[TRAFFIC_MINUTES]; /* by their number, modulo the length */
	size_t n;
	struct traffic_try tries[TRAFFIC_VISITS]; /* oldest first */
};

/* A daemon, since its start. */
struct traffic_source {
	struct arena arena; /* of the groups and a peer's reasons */
	uint64_t origin;
	int64_t heard_ms, reload_ms;
	char reload_policy[68];
	struct traffic_group *groups;
};

/* A stoppage that was found. It remembers its beginning, which the visits soon lose. */
struct traffic_alarm {
	struct traffic_alarm *next;
	char site[64];
	struct traffic_stop stop;
	int64_t found_ms;
	bool holds; /* at the last judgement */
	bool is_reported;
};

struct traffic {
	pthread_mutex_t lock;
	struct traffic_source sources[TRAFFIC_DAEMONS]; /* the first is this daemon */
	size_t n_sources;
	struct traffic_alarm *alarms;
	struct visit merged[TRAFFIC_DAEMONS * TRAFFIC_VISITS]; /* of the group that is judged */
};

/* Clocks differ a little. A time further ahead is from before a clock was set back. */
static inline bool traffic_is_within(int64_t at_ms, int64_t now_ms, int64_t span_ms)
{
	return at_ms > now_ms - span_ms && at_ms < now_ms + 5 * TRAFFIC_MINUTE_MS;
}

/* Returns whether the group has had a traveller in the last hour. */
static inline bool traffic_is_current(const struct traffic_group *group, int64_t now_ms)
{
	return group->n &&
	       traffic_is_within(group->tries[group->n - 1].visit.at_ms, now_ms, TRAFFIC_HOUR_MS);
}

/* Returns the counts of a minute since 1970. */
static inline struct traffic_counts traffic_read_minute(const struct traffic_group *group,
							int64_t number)
{
	const struct traffic_minute *minute = &group->minutes[(uint64_t)number % TRAFFIC_MINUTES];

	return minute->number == number ? minute->counts : (struct traffic_counts){0};
}

/* Returns NULL if the daemon has no such group. */
struct traffic_group *traffic_find_group(const struct traffic_source *source, const char *site,
					 const char *class);

#endif
