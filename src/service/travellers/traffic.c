/* Counts this daemon's travellers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "traffic_state.h"

struct traffic_group *traffic_find_group(const struct traffic_source *source, const char *site,
					 const char *class)
{
	struct traffic_group *group = source->groups;

	while (group && (strcmp(group->site, site) != 0 || strcmp(group->class, class) != 0))
		group = group->next;
	return group;
}

/* If the table is full, the new group replaces an idle one. Returns NULL if there is no room. */
static struct traffic_group *traffic_add_group(struct traffic_source *own,
					       const struct policy_endpoint *at, int64_t now_ms)
{
	struct traffic_group *group = NULL;
	size_t n = 0;

	for (struct traffic_group *other = own->groups; other; other = other->next, n++) {
		if (!traffic_is_current(other, now_ms))
			group = other;
	}
	if (n < TRAFFIC_GROUPS && (group = arena_alloc(&own->arena, sizeof(*group)))) {
		group->next = own->groups;
		own->groups = group;
	}
	if (!group)
		return NULL;
	*group = (struct traffic_group){.next = group->next};
	strcpy(group->site, at->site);
	strcpy(group->class, at->class);
	return group;
}

static void traffic_note_endpoint(struct traffic_group *group, uint32_t endpoint, uint32_t peers)
{
	unsigned i = 0;

	while (i < group->n_seen && group->seen[i] != endpoint)
		i++;
	if (i == group->n_seen && i < STOPPAGE_SEVERAL)
		group->seen[group->n_seen++] = endpoint;
	group->endpoints = peers == POLICY_PEERS_UNKNOWN ? group->n_seen : peers;
}

static void traffic_count(struct traffic_group *group, const struct visit *visit, bool adds)
{
	const int64_t number = visit->at_ms / TRAFFIC_MINUTE_MS;
	struct traffic_minute *minute = &group->minutes[(uint64_t)number % TRAFFIC_MINUTES];
	unsigned *count = visit->reason ? &minute->counts.stopped : &minute->counts.passed;

	if (adds && minute->number != number)
		*minute = (struct traffic_minute){.number = number};
	if (adds)
		++*count;
	else if (minute->number == number && *count)
		--*count;
}

static void traffic_remove_try(struct traffic_group *group, size_t i)
{
	group->n--;
	memmove(&group->tries[i], &group->tries[i + 1], (group->n - i) * sizeof(*group->tries));
}

/* is_latest: the earlier try is the last one of the same endpoint. */
static bool traffic_replaces(const struct traffic_try *try, const struct traffic_try *earlier,
			     bool is_latest)
{
	/* A lane whose frames are read again has stopped nobody with those that failed. */
	if (try->is_frame && !try->visit.reason)
		return earlier->is_frame && earlier->visit.endpoint == try->visit.endpoint;
	if (try->traveller && try->traveller == earlier->traveller)
		return !try->visit.is_refused || !earlier->visit.is_refused;
	/* A denied call is in no transaction, but its traveller may have passed the step before. */
	if (!try->traveller && is_latest && earlier->goes_on && earlier->step < try->step)
		return true;
	return visit_replaces(&try->visit, &earlier->visit);
}

static void traffic_correct(struct traffic_group *group, const struct traffic_try *try)
{
	bool has_seen_own = false;

	for (size_t i = group->n; i--;) {
		const struct traffic_try *earlier = &group->tries[i];
		const bool is_own = earlier->visit.endpoint == try->visit.endpoint;

		if (traffic_replaces(try, earlier, is_own && !has_seen_own)) {
			traffic_count(group, &earlier->visit, false);
			traffic_remove_try(group, i);
		}
		has_seen_own |= is_own;
	}
}

/* An endpoint that fails without a pause must not push the others' travellers out. */
static void traffic_append(struct traffic_group *group, const struct traffic_try *try)
{
	size_t own = 0, oldest = 0;

	for (size_t i = group->n; i--;) {
		if (group->tries[i].visit.endpoint == try->visit.endpoint) {
			own++;
			oldest = i;
		}
	}
	if (own >= STOPPAGE_OF_ENDPOINT && group->endpoints >= STOPPAGE_SEVERAL)
		traffic_remove_try(group, oldest);
	else if (group->n == TRAFFIC_VISITS)
		traffic_remove_try(group, 0);
	group->tries[group->n++] = *try;
	traffic_count(group, &try->visit, true);
}

void traffic_add(struct traffic *traffic, const struct policy_endpoint *at, uint32_t peers,
		 const struct traffic_try *try)
{
	struct traffic_group *group;

	pthread_mutex_lock(&traffic->lock);
	group = traffic_find_group(traffic->sources, at->site, at->class)
			?: traffic_add_group(traffic->sources, at, try->visit.at_ms);
	if (group) {
		traffic_note_endpoint(group, try->visit.endpoint, peers);
		traffic_correct(group, try);
		if (!try->is_frame || try->visit.reason)
			traffic_append(group, try);
	}
	pthread_mutex_unlock(&traffic->lock);
}

void traffic_note_reload(struct traffic *traffic, const char *policy, int64_t now_ms)
{
	struct traffic_source *own = traffic->sources;

	pthread_mutex_lock(&traffic->lock);
	own->reload_ms = now_ms;
	snprintf(own->reload_policy, sizeof(own->reload_policy), "%s", policy);
	pthread_mutex_unlock(&traffic->lock);
}

struct traffic *traffic_new(uint64_t origin)
{
	struct traffic *traffic = calloc(1, sizeof(*traffic));

	if (!traffic)
		return NULL;
	pthread_mutex_init(&traffic->lock, NULL);
	traffic->sources[0].origin = origin;
	traffic->n_sources = 1;
	return traffic;
}

void traffic_free(struct traffic *traffic)
{
	if (!traffic)
		return;
	for (size_t i = 0; i < traffic->n_sources; i++)
		arena_deinit(&traffic->sources[i].arena);
	for (struct traffic_alarm *alarm = traffic->alarms, *next; alarm; alarm = next) {
		next = alarm->next;
		free(alarm);
	}
	pthread_mutex_destroy(&traffic->lock);
	free(traffic);
}
