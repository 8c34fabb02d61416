/* Finds the estate's groups by site, class and number, without looking at the others. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/partition.h"
#include "loaded.h"

struct estate_entry {
	const char *site, *class;
	uint64_t first;
	const struct estate_group *group;
	/* These two are about this entry, and the earlier ones of its site and class. */
	uint64_t end;   /* all their numbers are below it */
	uint64_t peers; /* their endpoints */
};

static int estate_order_posts(const struct estate_entry *entry, const char *site, const char *class)
{
	return strcmp(entry->site, site) ?: strcmp(entry->class, class);
}

static int estate_order_entries(const void *one, const void *other)
{
	const struct estate_entry *a = one, *b = other;

	return estate_order_posts(a, b->site, b->class)
		       ?: (a->first > b->first) - (a->first < b->first);
}

static void estate_add_entry(struct policy *policy, const char *site,
			     const struct estate_group *group)
{
	policy->entries[policy->n_entries++] = (struct estate_entry){
		.site = site,
		.class = group->class,
		.first = group->first,
		.group = group,
		.end = group->first + group->count,
		.peers = group->count - MIN(group->n_retired, group->count - 1)};
}

int estate_index(struct policy *policy)
{
	policy->entries =
		arena_alloc(&policy->arena, (3 * policy->n_groups + 1) * sizeof(*policy->entries));
	if (!policy->entries)
		return BM_ENOMEM;
	for (const struct estate_group *g = policy->groups; g < policy->groups + policy->n_groups;
	     g++) {
		estate_add_entry(policy, g->site, g);
		estate_add_entry(policy, ESTATE_ALL_SITES, g);
		if (g->any_site)
			estate_add_entry(policy, ESTATE_ANY_SITE, g);
	}
	qsort(policy->entries, policy->n_entries, sizeof(*policy->entries), estate_order_entries);
	for (size_t i = 1; i < policy->n_entries; i++) {
		struct estate_entry *entry = &policy->entries[i];

		if (estate_order_posts(entry - 1, entry->site, entry->class))
			continue;
		entry->end = MAX(entry->end, entry[-1].end);
		entry->peers += entry[-1].peers;
	}
	return 0;
}

struct estate_search estate_search(const struct policy *policy, const char *site, const char *class,
				   uint64_t first, uint64_t last)
{
	const struct estate_entry wanted = {.site = site, .class = class, .first = last};
	const size_t after = PARTITION_POINT(
		i, 0, policy->n_entries, estate_order_entries(&policy->entries[i], &wanted) <= 0);

	return (struct estate_search){policy, site, class, first, after};
}

static const struct estate_entry *estate_previous(struct estate_search *search)
{
	const struct estate_entry *entry =
		search->at ? &search->policy->entries[search->at - 1] : NULL;

	if (!entry || estate_order_posts(entry, search->site, search->class) ||
	    entry->end <= search->first)
		return NULL;
	search->at--;
	return entry;
}

const struct estate_group *estate_next(struct estate_search *search)
{
	const struct estate_entry *entry;

	while ((entry = estate_previous(search))) {
		if (entry->first + entry->group->count > search->first)
			return entry->group;
	}
	return NULL;
}

uint64_t estate_count_post(const struct policy *policy, const char *site, const char *class)
{
	struct estate_search search = estate_search(policy, site, class, 0, UINT64_MAX);
	const struct estate_entry *last = estate_previous(&search);

	return last ? last->peers : 0;
}

/* No class is empty, so the search ends just before the site's first entry. */
const char *estate_own_site(const struct policy *policy, const char *site)
{
	const size_t at = estate_search(policy, site, "", 0, 0).at;

	if (at == policy->n_entries || strcmp(policy->entries[at].group->site, site) != 0)
		return NULL;
	return policy->entries[at].group->site;
}
