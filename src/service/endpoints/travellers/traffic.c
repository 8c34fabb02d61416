/* Adds up this daemon's travellers. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/partition.h"
#include "traffic_state.h"

#define TRAFFIC_LEAP_MS 500

static int traffic_order(const struct traffic_group *group, const char *site, const char *class)
{
	return strcmp(group->site, site) ?: strcmp(group->class, class);
}

/* Returns the index that the group has, or would have. */
static size_t traffic_seek_group(const struct traffic_source *source, const char *site,
				 const char *class)
{
	return PARTITION_POINT(i, 0, source->n_groups,
			       traffic_order(source->groups[i], site, class) < 0);
}

struct traffic_group *traffic_find_group(const struct traffic_source *source, const char *site,
					 const char *class)
{
	const size_t at = traffic_seek_group(source, site, class);

	if (at == source->n_groups || traffic_order(source->groups[at], site, class))
		return NULL;
	return source->groups[at];
}

struct traffic_group *traffic_get_group(struct traffic_source *source, const char *site,
					const char *class)
{
	struct traffic_group *group = traffic_find_group(source, site, class);
	size_t at;

	if (group)
		return group;
	if (source->n_groups == source->room) {
		const size_t room = 2 * source->room + 16;
		struct traffic_group **groups = reallocarray(source->groups, room, sizeof(*groups));

		if (!groups)
			return NULL;
		source->groups = groups;
		source->room = room;
	}
	group = calloc(1, sizeof(*group));
	if (!group)
		return NULL;
	snprintf(group->site, sizeof(group->site), "%s", site);
	snprintf(group->class, sizeof(group->class), "%s", class);
	at = traffic_seek_group(source, group->site, group->class);
	memmove(source->groups + at + 1, source->groups + at,
		(source->n_groups++ - at) * sizeof(*source->groups));
	source->groups[at] = group;
	return group;
}

static struct traffic_cell *traffic_find_cell(const struct traffic_cells *cells, int64_t minute,
					      const char *result)
{
	for (size_t i = cells->n; i--;) {
		if (cells->list[i].minute == minute && !strcmp(cells->list[i].result, result))
			return &cells->list[i];
	}
	return NULL;
}

int traffic_add_cell(struct traffic_cells *cells, int64_t minute, const char *result,
		     uint64_t travellers)
{
	if (cells->n == cells->room) {
		const size_t room = 2 * cells->room + 4;
		struct traffic_cell *list = reallocarray(cells->list, room, sizeof(*list));

		if (!list)
			return BM_ENOMEM;
		cells->list = list;
		cells->room = room;
	}
	cells->list[cells->n++] = (struct traffic_cell){minute, result, travellers};
	return 0;
}

/* Before a new cell is made, this drops those that are empty, or an hour away from it. */
static void traffic_count_one(struct traffic_cells *cells, int64_t minute, const char *result)
{
	struct traffic_cell *cell = traffic_find_cell(cells, minute, result);
	size_t kept = 0;

	if (cell) {
		cell->travellers++;
		return;
	}
	for (size_t i = 0; i < cells->n; i++) {
		if (cells->list[i].travellers &&
		    llabs(minute - cells->list[i].minute) < TRAFFIC_MINUTES)
			cells->list[kept++] = cells->list[i];
	}
	cells->n = kept;
	(void)!traffic_add_cell(cells, minute, result, 1);
}

void traffic_note(struct traffic *traffic, const struct traveller *before,
		  const struct traveller *now)
{
	const struct traveller_place *place = now ? &now->place : &before->place;
	struct traffic_group *group;
	struct traffic_cell *cell = NULL;

	pthread_mutex_lock(&traffic->lock);
	group = traffic_get_group(traffic->sources, place->site, place->class);
	if (group && before)
		cell = traffic_find_cell(&group->hour, before->place.steady_ms / TRAFFIC_MINUTE_MS,
					 before->result);
	if (cell && cell->travellers)
		cell->travellers--;
	if (group && now)
		traffic_count_one(&group->hour, place->steady_ms / TRAFFIC_MINUTE_MS, now->result);
	pthread_mutex_unlock(&traffic->lock);
}

void traffic_add_final(struct traffic *traffic, const struct traveller_place *place,
		       const char *result)
{
	struct traffic_group *group;

	pthread_mutex_lock(&traffic->lock);
	group = traffic_get_group(traffic->sources, place->site, place->class);
	if (group)
		traffic_count_one(&group->totals, 0, result);
	pthread_mutex_unlock(&traffic->lock);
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

static void traffic_remove_try(struct traffic_group *group, size_t i)
{
	group->n--;
	memmove(&group->tries[i], &group->tries[i + 1], (group->n - i) * sizeof(*group->tries));
}

/*
 * An id that nobody has stands for one person only as long as the face stays the same. So one
 * person who mistypes counts once, but not the people for whom the gates send one wrong id.
 */
static void traffic_name_by_face(const struct traffic_group *group, struct traffic_try *try)
{
	const struct traffic_try *last = NULL;
	const uint64_t parts[] = {try->visit.person, try->traveller};

	try->id = try->visit.person;
	for (size_t i = group->n; i-- && !last;)
		last = group->tries[i].id == try->id ? &group->tries[i] : NULL;
	if (last && last->face == try->face)
		try->visit.person = last->visit.person;
	else if (last)
		try->visit.person = (uint32_t)bytes_checksum(parts, sizeof(parts));
}

static void traffic_remove_replaced(struct traffic_group *group, const struct traffic_try *try)
{
	for (size_t i = group->n; i--;) {
		if (group->tries[i].traveller == try->traveller ||
		    visit_replaces(&try->visit, &group->tries[i].visit))
			traffic_remove_try(group, i);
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
}

void traffic_watch(struct traffic *traffic, const struct traveller_place *place, uint32_t peers,
		   const struct traffic_try *try)
{
	struct traffic_try named = *try;
	struct traffic_group *group;

	pthread_mutex_lock(&traffic->lock);
	group = traffic_get_group(traffic->sources, place->site, place->class);
	if (group) {
		traffic_note_endpoint(group, try->visit.endpoint, peers);
		if (try->face)
			traffic_name_by_face(group, &named);
		traffic_remove_replaced(group, &named);
		traffic_append(group, &named);
	}
	pthread_mutex_unlock(&traffic->lock);
}

void traffic_unwatch(struct traffic *traffic, const struct traveller_place *place,
		     uint64_t traveller)
{
	struct traffic_group *group;

	pthread_mutex_lock(&traffic->lock);
	group = traffic_find_group(traffic->sources, place->site, place->class);
	if (group)
		traffic_remove_replaced(group, &(struct traffic_try){.traveller = traveller});
	pthread_mutex_unlock(&traffic->lock);
}

/* A smaller change is noise, which would make dates flicker, and a cluster post its message again.
 */
void traffic_set_leap(struct traffic *traffic, int64_t leap_ms)
{
	if (llabs(leap_ms - traffic->leap_ms) >= TRAFFIC_LEAP_MS)
		traffic->leap_ms = leap_ms;
}

void traffic_note_reload(struct traffic *traffic, const char *policy, int64_t now_ms)
{
	struct traffic_reload *reloads = traffic->sources[0].reloads;

	pthread_mutex_lock(&traffic->lock);
	memmove(reloads + 1, reloads, (TRAFFIC_RELOADS - 1) * sizeof(*reloads));
	reloads->at_ms = now_ms;
	snprintf(reloads->policy, sizeof(reloads->policy), "%s", policy);
	pthread_mutex_unlock(&traffic->lock);
}

void traffic_deinit_source(struct traffic_source *source)
{
	for (size_t i = 0; i < source->n_groups; i++) {
		free(source->groups[i]->hour.list);
		free(source->groups[i]->totals.list);
		free(source->groups[i]);
	}
	free(source->groups);
	arena_deinit(&source->arena);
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
		traffic_deinit_source(&traffic->sources[i]);
	pthread_mutex_destroy(&traffic->lock);
	free(traffic);
}
