/* Joins the travellers of all daemons, judges them, and lists them by site. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "traffic_state.h"

#define TRAFFIC_RECENT_MS (TRAFFIC_RECENT * TRAFFIC_MINUTE_MS)

/* Inserts by time. Of two visits at one time, the one that is inserted later stays later. */
static void traffic_insert(struct visit *list, size_t n, const struct visit *visit)
{
	for (; n && list[n - 1].at_ms > visit->at_ms; n--)
		list[n] = list[n - 1];
	list[n] = *visit;
}

/* A person who is refused at one daemon may try again at another. Returns how many are left. */
static size_t traffic_drop_replaced(struct visit *list, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		size_t later = list[i].reason ? i + 1 : n;

		while (later < n && !visit_replaces(&list[later], &list[i]))
			later++;
		if (later == n)
			list[kept++] = list[i];
	}
	return kept;
}

/* Fills traffic->merged with the last hour's visits of a site and class. Returns how many. */
static size_t traffic_merge(struct traffic *traffic, const struct traffic_group *like,
			    int64_t now_ms, uint32_t *endpoints)
{
	size_t n = 0;

	*endpoints = 0;
	for (size_t s = 0; s < traffic->n_sources; s++) {
		const struct traffic_group *group =
			traffic_find_group(&traffic->sources[s], like->site, like->class);

		for (size_t i = 0; group && i < group->n; i++) {
			if (!traffic_is_within(group->tries[i].visit.at_ms, now_ms,
					       TRAFFIC_HOUR_MS))
				continue;
			traffic_insert(traffic->merged, n++, &group->tries[i].visit);
			*endpoints = MAX(*endpoints, group->endpoints);
		}
	}
	return traffic_drop_replaced(traffic->merged, n);
}

static bool traffic_has_recent_stop(const struct traffic_group *group, int64_t now_ms)
{
	for (size_t i = 0; i < group->n; i++) {
		const struct visit *visit = &group->tries[i].visit;

		if (visit_is_stop(visit) &&
		    traffic_is_within(visit->at_ms, now_ms, TRAFFIC_RECENT_MS))
			return true;
	}
	return false;
}

/* Returns the link that points to the group's alarm, or that would. */
static struct traffic_alarm **traffic_find_alarm(struct traffic *traffic,
						 const struct traffic_group *group)
{
	struct traffic_alarm **at = &traffic->alarms;

	while (*at && (strcmp((*at)->site, group->site) != 0 ||
		       strcmp((*at)->stop.class, group->class) != 0))
		at = &(*at)->next;
	return at;
}

/* Returns NULL if memory is out. The next judgement then tries again. */
static struct traffic_alarm *traffic_new_alarm(const struct traffic *traffic,
					       const struct traffic_group *group,
					       const struct stoppage *found, int64_t now_ms)
{
	struct traffic_alarm *alarm = calloc(1, sizeof(*alarm));

	if (!alarm)
		return NULL;
	strcpy(alarm->site, group->site);
	strcpy(alarm->stop.class, group->class);
	alarm->found_ms = now_ms;
	alarm->stop.since_ms = found->since_ms;
	for (size_t i = 0; i < traffic->n_sources; i++) {
		const struct traffic_source *source = &traffic->sources[i];

		if (source->reload_ms >
			    MAX(alarm->stop.reload_ms, found->since_ms - TRAFFIC_RECENT_MS) &&
		    source->reload_ms <= found->halfway_ms) {
			alarm->stop.reload_ms = source->reload_ms;
			strcpy(alarm->stop.reload_policy, source->reload_policy);
		}
	}
	return alarm;
}

static void traffic_judge_group(struct traffic *traffic, const struct traffic_group *group,
				int64_t now_ms)
{
	struct traffic_alarm **at = traffic_find_alarm(traffic, group);
	struct stoppage found;
	uint32_t endpoints;
	size_t n;

	if (*at && (*at)->holds)
		return;
	n = traffic_merge(traffic, group, now_ms, &endpoints);
	if (!stoppage_find(traffic->merged, n, endpoints, *at && (*at)->is_reported, &found))
		return;
	if (!*at && !(*at = traffic_new_alarm(traffic, group, &found, now_ms)))
		return;
	(*at)->holds = true;
	(*at)->is_reported |= llabs(now_ms - (*at)->found_ms) >= TRAFFIC_HOLD_MS;
	snprintf((*at)->stop.reason, sizeof((*at)->stop.reason), "%s", found.reason);
}

static void traffic_forget(struct traffic *traffic, int64_t now_ms)
{
	for (struct traffic_alarm **at = &traffic->alarms, *alarm; (alarm = *at);) {
		if (alarm->holds) {
			at = &alarm->next;
		} else {
			*at = alarm->next;
			free(alarm);
		}
	}
	for (size_t i = traffic->n_sources; --i;) {
		if (traffic_is_within(traffic->sources[i].heard_ms, now_ms, TRAFFIC_HOUR_MS))
			continue;
		arena_deinit(&traffic->sources[i].arena);
		traffic->sources[i] = traffic->sources[--traffic->n_sources];
	}
}

void traffic_judge(struct traffic *traffic, int64_t now_ms)
{
	pthread_mutex_lock(&traffic->lock);
	for (struct traffic_alarm *alarm = traffic->alarms; alarm; alarm = alarm->next)
		alarm->holds = false;
	for (size_t i = 0; i < traffic->n_sources; i++) {
		for (const struct traffic_group *g = traffic->sources[i].groups; g; g = g->next) {
			if (traffic_has_recent_stop(g, now_ms))
				traffic_judge_group(traffic, g, now_ms);
		}
	}
	traffic_forget(traffic, now_ms);
	pthread_mutex_unlock(&traffic->lock);
}

/* Adds the site if it is new. Returns NULL if memory is out. */
static struct traffic_site *traffic_get_site(struct traffic_site **at, const char *name,
					     struct arena *arena)
{
	struct traffic_site *site;

	while (*at && strcmp((*at)->name, name) < 0)
		at = &(*at)->next;
	if (*at && !strcmp((*at)->name, name))
		return *at;
	site = arena_alloc(arena, sizeof(*site));
	if (!site)
		return NULL;
	strcpy(site->name, name);
	site->next = *at;
	return *at = site;
}

static void traffic_sum(struct traffic_counts *to, struct traffic_counts more)
{
	to->passed += more.passed;
	to->stopped += more.stopped;
}

static int traffic_list_group(const struct traffic_group *group, int64_t now_ms,
			      struct arena *arena, struct traffic_site **sites)
{
	struct traffic_site *site = traffic_get_site(sites, group->site, arena);

	if (!site)
		return BM_ENOMEM;
	for (int ago = 0; ago < TRAFFIC_MINUTES; ago++) {
		const struct traffic_counts counts =
			traffic_read_minute(group, now_ms / TRAFFIC_MINUTE_MS - ago);

		traffic_sum(&site->minutes[ago], counts);
		/* The present minute has only begun, so one more completes the span. */
		if (ago <= TRAFFIC_RECENT)
			traffic_sum(&site->recent, counts);
	}
	return 0;
}

static int traffic_list_alarm(const struct traffic_alarm *alarm, struct arena *arena,
			      struct traffic_site **sites)
{
	struct traffic_site *site = traffic_get_site(sites, alarm->site, arena);
	struct traffic_stop *stop = arena_alloc(arena, sizeof(*stop));

	if (!site || !stop)
		return BM_ENOMEM;
	*stop = alarm->stop;
	stop->next = site->stops;
	site->stops = stop;
	return 0;
}

int traffic_list(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct traffic_site **out)
{
	int error = 0;

	*out = NULL;
	pthread_mutex_lock(&traffic->lock);
	for (size_t i = 0; i < traffic->n_sources; i++) {
		for (const struct traffic_group *g = traffic->sources[i].groups; g; g = g->next) {
			if (!error && traffic_is_current(g, now_ms))
				error = traffic_list_group(g, now_ms, arena, out);
		}
	}
	for (const struct traffic_alarm *alarm = traffic->alarms; alarm; alarm = alarm->next) {
		if (!error && alarm->is_reported)
			error = traffic_list_alarm(alarm, arena, out);
	}
	pthread_mutex_unlock(&traffic->lock);
	return error;
}
