/* Joins the estate, the sightings and the queue of cases into the table. */
#include <limits.h>
#include <search.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/certname.h"
#include "base/clock.h"
#include "base/parse.h"
#include "roll_state.h"
#include "service/cases/queue.h"
#include "service/cases/urgency.h"
#include "store/db/db.h"

struct roll_making {
	struct service *service;
	const struct policy *policy;
	struct arena *arena;
	struct roll_table *table;
	int64_t now_ms;
	void **sites;   /* a tree of them, for tsearch */
	void **roamers; /* the same */
};

/* An endpoint of a post with any_site. */
struct roll_roamer {
	const char *class;
	struct roll_endpoint *endpoint;
};

static int roll_by_name(const void *one, const void *other)
{
	const struct roll_site *a = one, *b = other;

	return strcmp(a->name, b->name);
}

static int roll_by_class(const void *one, const void *other)
{
	const struct roll_roamer *a = one, *b = other;
	const unsigned first = a->endpoint->number, second = b->endpoint->number;

	return strcmp(a->class, b->class) ?: (first > second) - (first < second);
}

static void roll_append_site(const void *node, VISIT when, void *ctx)
{
	struct roll_site *site = *(struct roll_site *const *)node, ***end = ctx;

	if (when != postorder && when != leaf)
		return;
	site->next = NULL;
	**end = site;
	*end = &site->next;
}

/* Makes the table's list of the sites. */
static void roll_list_sites(const struct roll_making *m)
{
	struct roll_site **end = &m->table->sites;

	twalk_r(*m->sites, roll_append_site, &end);
}

/* The arena owns what the trees hold. */
static void roll_leave_node(void *node)
{
	(void)node;
}

/* Adds the site if it is new. Returns NULL if memory is out. */
static struct roll_site *roll_get_site(const struct roll_making *m, const char *name)
{
	struct roll_site **found = tfind(&(struct roll_site){.name = name}, m->sites, roll_by_name);
	struct roll_site *site;

	if (found)
		return *found;
	site = arena_alloc(m->arena, sizeof(*site));
	name = arena_strndup(m->arena, name, strlen(name));
	if (!site || !name)
		return NULL;
	*site = (struct roll_site){.name = name, .duty = POLICY_OFFICE};
	return tsearch(site, m->sites, roll_by_name) ? site : NULL;
}

/* The same for a group. */
static struct roll_group *roll_get_group(const struct roll_making *m, const char *site_name,
					 const char *class)
{
	struct roll_site *site = roll_get_site(m, site_name);
	struct roll_group **at, *group;

	if (!site)
		return NULL;
	for (at = &site->groups; *at && strcmp((*at)->class, class) < 0;)
		at = &(*at)->next;
	if (*at && !strcmp((*at)->class, class))
		return *at;
	group = arena_alloc(m->arena, sizeof(*group));
	class = arena_strndup(m->arena, class, strlen(class));
	if (!group || !class)
		return NULL;
	*group = (struct roll_group){.next = *at, .class = class, .duty = POLICY_OFFICE};
	*at = group;
	return group;
}

static bool roll_is_retired(const struct policy_post *post, uint64_t number)
{
	for (size_t i = 0; i < post->n_retired; i++) {
		if (post->retired[i] == number)
			return true;
	}
	return false;
}

static struct roll_endpoint roll_look_up(const struct roll_making *m, const char *site,
					 const char *class, unsigned number)
{
	struct roll_endpoint endpoint = {.number = number};
	char uri[CERTNAME_MAX];

	snprintf(uri, sizeof(uri), "biomatch://%s/%s/%s/%u", policy_deployment(m->policy), site,
		 class, number);
	sightings_describe(m->service->roll->sightings, uri, &endpoint);
	return endpoint;
}

/* An endpoint that sits at another site counts in the group that lists it. */
static void roll_look_elsewhere(void *ctx, const struct sightings_holder *holder)
{
	const struct roll_making *m = ctx;
	struct roll_endpoint there, *endpoint;
	struct policy_endpoint seen;
	struct roll_roamer **found;
	uint64_t number;

	if (policy_endpoint_parse(holder->uri, &seen) ||
	    parse_uint(seen.number, 1, UINT_MAX, &number))
		return;
	there.number = (unsigned)number;
	found = tfind(&(struct roll_roamer){seen.class, &there}, m->roamers, roll_by_class);
	if (!found || !tfind(&(struct roll_site){.name = seen.site}, m->sites, roll_by_name))
		return;
	endpoint = (*found)->endpoint;
	there = roll_look_up(m, seen.site, seen.class, endpoint->number);
	if (!endpoint->is_connected &&
	    (there.is_connected || endpoint->certificate == ROLL_UNKNOWN ||
	     there.certified_until_ms > endpoint->certified_until_ms))
		*endpoint = there;
}

static int roll_add_endpoint(const struct roll_making *m, const struct policy_post *post,
			     unsigned number, struct roll_group *group)
{
	struct roll_endpoint *endpoint = &group->endpoints[group->counts.expected++];
	struct roll_roamer *roamer;

	*endpoint = roll_look_up(m, post->site, post->class, number);
	group->duty = MIN(group->duty, post->duty);
	if (!post->any_site)
		return 0;
	roamer = arena_alloc(m->arena, sizeof(*roamer));
	if (!roamer)
		return BM_ENOMEM;
	*roamer = (struct roll_roamer){post->class, endpoint};
	return tsearch(roamer, m->roamers, roll_by_class) ? 0 : BM_ENOMEM;
}

/* Until a group has its list, counts.expected is the room that the list needs. */
static int roll_add_post(const struct roll_making *m, const struct policy_post *post,
			 struct roll_group *group)
{
	if (!group->endpoints) {
		group->endpoints =
			arena_alloc(m->arena, group->counts.expected * sizeof(*group->endpoints));
		group->counts.expected = 0;
	}
	if (!group->endpoints)
		return BM_ENOMEM;
	for (uint64_t number = post->first; number < post->first + post->count; number++) {
		if (!roll_is_retired(post, number) &&
		    roll_add_endpoint(m, post, (unsigned)number, group))
			return BM_ENOMEM;
	}
	return 0;
}

static int roll_add_estate(struct roll_making *m)
{
	struct roll_group *group;
	struct policy_post post;
	int error = 0;

	for (size_t at = 0; policy_next_post(m->policy, m->now_ms, &at, &post);) {
		group = roll_get_group(m, post.site, post.class);
		if (!group)
			return BM_ENOMEM;
		group->counts.expected += (unsigned)post.count;
	}
	for (size_t at = 0; !error && policy_next_post(m->policy, m->now_ms, &at, &post);) {
		group = roll_get_group(m, post.site, post.class);
		error = group ? roll_add_post(m, &post, group) : BM_ENOMEM;
	}
	if (!error && *m->roamers)
		sightings_each(m->service->roll->sightings, roll_look_elsewhere, m);
	return error;
}

static int roll_add_traveller(const struct roll_making *m, const struct roll_traveller *traveller)
{
	struct roll_site *site = roll_get_site(m, traveller->gate.site);
	struct roll_traveller **at, *copy = arena_alloc(m->arena, sizeof(*copy));

	if (!site || !copy)
		return BM_ENOMEM;
	for (at = &site->travellers; *at && (*at)->since_ms <= traveller->since_ms;)
		at = &(*at)->next;
	*copy = *traveller;
	copy->next = *at;
	*at = copy;
	at = &site->travellers;
	for (unsigned i = 0; *at && i < ROLL_TRAVELLERS; i++)
		at = &(*at)->next;
	*at = NULL;
	return 0;
}

/* A traveller who is still trying, or has passed, does not wait. */
static int roll_add_case(const struct roll_making *m, const Biomatch__V1__Case *message)
{
	const Biomatch__V1__CaseState state = case_state(message, m->now_ms);
	struct roll_traveller traveller = {.since_ms = case_queued_ms(message),
					   .is_claimed = state == CASE_STATE(CLAIMED)};
	const int64_t wait_ms = m->now_ms - traveller.since_ms;
	struct roll_group *group;

	if (!urgency_of(m->policy, message, m->now_ms).has_traveller ||
	    policy_endpoint_parse(message->endpoint, &traveller.gate))
		return 0;
	group = roll_get_group(m, traveller.gate.site, traveller.gate.class);
	if (!group)
		return BM_ENOMEM;
	if (!group->counts.expected)
		group->duty = POLICY_IRREGULAR;
	group->counts.waiting++;
	group->counts.overdue += wait_ms > (int64_t)m->table->max_wait_ms;
	group->counts.longest_wait_ms = MAX(group->counts.longest_wait_ms, wait_ms);
	return roll_add_traveller(m, &traveller);
}

/* The queue may name a case that is gone or damaged. */
static int roll_read_case(const struct roll_making *m, struct db_txn *txn, const char *id)
{
	Biomatch__V1__Case *message;
	struct arena arena = {0};
	int error = case_read(m->service, txn, &arena, id, &message);

	if (!error)
		error = roll_add_case(m, message);
	arena_deinit(&arena);
	return error == BM_ECASE || error == BM_ECORRUPT ? 0 : error;
}

/* The most urgent cases come first, so the offices' backlog is not read. */
static int roll_add_cases(const struct roll_making *m)
{
	static const char *const galleries[] = {"*"};
	const struct policy_purpose any = {.galleries = galleries, .n_galleries = 1};
	const struct queue_filter all = {.purpose = &any, .gallery = "", .rank = UINT32_MAX};
	struct case_place place = {0};
	struct db_txn txn;
	int error = queue_begin(m->service, &txn);

	if (error)
		return error;
	while (!error && queue_next(m->service->case_queue, &all, &place) &&
	       place.ms <= m->now_ms + URGENCY_OFFICE_MS)
		error = roll_read_case(m, &txn, place.id);
	db_abort(&txn);
	return error;
}

static void roll_add_counts(struct roll_counts *to, const struct roll_counts *from, bool is_office)
{
	to->waiting += from->waiting;
	to->overdue += from->overdue;
	to->longest_wait_ms = MAX(to->longest_wait_ms, from->longest_wait_ms);
	if (is_office)
		return;
	to->expected += from->expected;
	to->certified += from->certified;
	to->connected += from->connected;
	to->missing += from->missing;
}

static int roll_by_number(const void *one, const void *other)
{
	const struct roll_endpoint *a = one, *b = other;

	return (a->number > b->number) - (a->number < b->number);
}

static void roll_finish_site(struct roll_site *site)
{
	unsigned present = 0;

	for (struct roll_group *group = site->groups; group; group = group->next) {
		struct roll_counts *counts = &group->counts;

		if (group->endpoints)
			qsort(group->endpoints, counts->expected, sizeof(*group->endpoints),
			      roll_by_number);
		for (unsigned i = 0; group->endpoints && i < counts->expected; i++) {
			counts->certified += group->endpoints[i].certificate == ROLL_VALID;
			counts->connected += group->endpoints[i].is_connected;
		}
		if (group->duty == POLICY_OPEN) {
			counts->missing = counts->expected - counts->connected;
			present += counts->connected;
		}
		site->duty = MIN(site->duty, group->duty);
		roll_add_counts(&site->counts, counts, group->duty == POLICY_OFFICE);
	}
	site->is_away = site->duty == POLICY_OPEN && !present;
}

int service_roll(struct service *service, struct arena *arena, struct roll_table *out)
{
	struct policy_ref *ref = service_ref_policy(service);
	void *sites = NULL, *roamers = NULL;
	struct roll_making m = {service,         ref->policy, arena,   out,
				clock_wall_ms(), &sites,      &roamers};
	int error;

	*out = (struct roll_table){.max_wait_ms = policy_max_wait_ms(m.policy)};
	out->has_utc_offset = policy_utc_offset(m.policy, &out->utc_offset_minutes);
	if (policy_has_estate(m.policy)) {
		issued_refresh(service);
		out->is_partial = exchange_is_partial(service);
	}
	error = roll_add_estate(&m);
	if (!error)
		error = roll_add_cases(&m);
	policy_unref(ref);
	roll_list_sites(&m);
	tdestroy(sites, roll_leave_node);
	tdestroy(roamers, roll_leave_node);
	for (struct roll_site *site = out->sites; !error && site; site = site->next) {
		roll_finish_site(site);
		roll_add_counts(&out->counts, &site->counts, false);
	}
	return error;
}
