/* Lists the travellers of all daemons by site. */
#include <stdio.h>
#include <string.h>

#include "traffic_state.h"

static int traffic_add_result(struct traffic_class *class, const struct traffic_cell *cell,
			      struct arena *arena)
{
	struct traffic_result **at = &class->reasons;

	if (!strcmp(cell->result, TRAVELLER_FIRST_TRY)) {
		class->first_try += cell->travellers;
		return 0;
	}
	if (!strcmp(cell->result, TRAVELLER_LATER_TRY)) {
		class->later_try += cell->travellers;
		return 0;
	}
	while (*at && strcmp((*at)->name, cell->result) != 0)
		at = &(*at)->next;
	if (!*at && !(*at = arena_alloc(arena, sizeof(**at))))
		return BM_ENOMEM;
	snprintf((*at)->name, sizeof((*at)->name), "%s", cell->result);
	(*at)->travellers += cell->travellers;
	class->stopped += cell->travellers;
	return 0;
}

static void traffic_sum(struct traffic_counts *to, const struct traffic_cell *cell)
{
	if (traveller_is_through(cell->result))
		to->passed += (unsigned)cell->travellers;
	else
		to->stopped += (unsigned)cell->travellers;
}

/* Adds one daemon's last hour to the site, and its recent minutes to the class. */
static int traffic_add_hour(const struct traffic_cells *hour, int64_t now_ms, struct arena *arena,
			    struct traffic_site *site, struct traffic_class *class)
{
	int error = 0;

	for (size_t i = 0; i < hour->n && !error; i++) {
		const struct traffic_cell *cell = &hour->list[i];
		const int64_t ago = now_ms / TRAFFIC_MINUTE_MS - cell->minute;

		if (!cell->travellers ||
		    !traffic_is_within(cell->minute * TRAFFIC_MINUTE_MS, now_ms, TRAFFIC_HOUR_MS))
			continue;
		/* A peer's clock may be a little ahead. */
		traffic_sum(&site->minutes[ago < 0 ? 0 : ago], cell);
		/* The present minute has only begun, so one more completes the span. */
		if (ago > TRAFFIC_RECENT)
			continue;
		traffic_sum(&site->recent, cell);
		error = traffic_add_result(class, cell, arena);
	}
	return error;
}

static int traffic_add_stop(struct traffic_stop stop, const struct traffic_group *group,
			    struct arena *arena, struct traffic_stop **list)
{
	struct traffic_stop *copy = arena_alloc(arena, sizeof(*copy));

	if (!copy)
		return BM_ENOMEM;
	*copy = stop;
	strcpy(copy->class, group->class);
	copy->next = *list;
	*list = copy;
	return 0;
}

static int traffic_add_cause(const struct traffic_group *group, const struct traffic_class *class,
			     struct arena *arena, struct traffic_site *site)
{
	struct traffic_stop cause = group->run.stop;
	uint64_t most = 0;

	for (const struct traffic_result *one = class->reasons; one; one = one->next) {
		if (one->travellers > most) {
			most = one->travellers;
			strcpy(cause.reason, one->name);
		}
	}
	return traffic_add_stop(cause, group, arena, &site->causes);
}

/* Puts a class in front of the site's others, unless it has no travellers. */
static int traffic_keep_class(struct traffic_class class, const struct traffic_group *group,
			      struct arena *arena, struct traffic_site *site)
{
	struct traffic_class *copy;

	if (!class.first_try && !class.later_try && !class.stopped)
		return 0;
	copy = arena_alloc(arena, sizeof(*copy));
	if (!copy)
		return BM_ENOMEM;
	*copy = class;
	strcpy(copy->name, group->class);
	copy->next = site->classes;
	site->classes = copy;
	return 0;
}

static int traffic_list_recent(const struct traffic *traffic, const struct traffic_group *group,
			       int64_t now_ms, struct arena *arena, struct traffic_site *site)
{
	struct traffic_class class = {0};
	int error = 0;

	for (size_t s = 0; s < traffic->n_sources && !error; s++) {
		const struct traffic_group *part =
			traffic_find_group(&traffic->sources[s], group->site, group->class);

		error = part ? traffic_add_hour(&part->hour, now_ms, arena, site, &class) : 0;
	}
	if (!error && group->alarm.is_settled)
		error = traffic_add_stop(group->alarm.stop, group, arena, &site->stops);
	else if (!error && class.stopped > class.first_try + class.later_try)
		error = traffic_add_cause(group, &class, arena, site);
	return error ?: traffic_keep_class(class, group, arena, site);
}

static int traffic_list_final(const struct traffic *traffic, const struct traffic_group *group,
			      int64_t now_ms, struct arena *arena, struct traffic_site *site)
{
	struct traffic_class class = {0};
	int error = 0;

	(void)traffic;
	(void)now_ms;
	for (size_t i = 0; i < group->totals.n && !error; i++)
		error = traffic_add_result(&class, &group->totals.list[i], arena);
	return error ?: traffic_keep_class(class, group, arena, site);
}

static void traffic_date_stops(struct traffic_stop *stop, int64_t leap_ms)
{
	for (; stop; stop = stop->next) {
		stop->since_ms += stop->since_ms ? leap_ms : 0;
		stop->reload.at_ms += stop->reload.at_ms ? leap_ms : 0;
		stop->earlier.at_ms += stop->earlier.at_ms ? leap_ms : 0;
	}
}

/* Judges a site, and puts it in front of the list unless it has had no travellers. */
static int traffic_keep_site(const struct traffic_site *site, const char *name, struct arena *arena,
			     struct traffic_site **list)
{
	bool has_travellers = site->classes || site->stops;
	struct traffic_site *copy;

	for (size_t ago = 0; ago < TRAFFIC_MINUTES && !has_travellers; ago++)
		has_travellers = site->minutes[ago].passed || site->minutes[ago].stopped;
	if (!has_travellers)
		return 0;
	copy = arena_alloc(arena, sizeof(*copy));
	if (!copy)
		return BM_ENOMEM;
	*copy = *site;
	strcpy(copy->name, name);
	copy->is_mostly_stopped = site->recent.stopped > site->recent.passed;
	copy->causes = copy->is_mostly_stopped ? site->causes : NULL;
	copy->next = *list;
	*list = copy;
	return 0;
}

/* The groups are taken from the last to the first, so that all lists end up in order. */
static int traffic_list_sites(struct traffic *traffic, typeof(traffic_list_recent) *list_class,
			      int64_t now_ms, struct arena *arena, struct traffic_site **out)
{
	const struct traffic_source *own = traffic->sources;
	struct traffic_site site = {0};
	int error = 0;

	*out = NULL;
	pthread_mutex_lock(&traffic->lock);
	for (size_t i = own->n_groups; !error && i--;) {
		const struct traffic_group *group = own->groups[i];

		error = list_class(traffic, group, now_ms, arena, &site);
		if (error || (i && !strcmp(own->groups[i - 1]->site, group->site)))
			continue;
		traffic_date_stops(site.stops, traffic->leap_ms);
		traffic_date_stops(site.causes, traffic->leap_ms);
		error = traffic_keep_site(&site, group->site, arena, out);
		site = (struct traffic_site){0};
	}
	pthread_mutex_unlock(&traffic->lock);
	return error;
}

int traffic_list(struct traffic *traffic, int64_t now_ms, struct arena *arena,
		 struct traffic_site **out)
{
	return traffic_list_sites(traffic, traffic_list_recent, now_ms, arena, out);
}

int traffic_list_totals(struct traffic *traffic, struct arena *arena, struct traffic_site **out)
{
	return traffic_list_sites(traffic, traffic_list_final, 0, arena, out);
}
