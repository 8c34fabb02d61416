#include "groups.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

/* Groups that are known at a time: all states, ages and sexes. */
#define GROUPS_MAX 300
/* People of a group who are remembered: many, so that families do not meet themselves. */
#define GROUPS_PEOPLE 128

struct groups_row {
	uint64_t row;
	uint32_t set;
};

struct groups_pool {
	const char *attribute;
	char group[16];
	size_t n;
	struct groups_row rows[GROUPS_PEOPLE];
};

struct groups {
	pthread_mutex_t lock;
	size_t n;
	uint64_t seed;
	struct groups_pool pools[GROUPS_MAX];
};

int groups_open(struct groups **out)
{
	struct groups *groups = calloc(1, sizeof(*groups));

	if (!groups)
		return BM_ENOMEM;
	pthread_mutex_init(&groups->lock, NULL);
	groups->seed = (uint64_t)clock_monotonic_ns();
	*out = groups;
	return 0;
}

void groups_close(struct groups *groups)
{
	if (!groups)
		return;
	pthread_mutex_destroy(&groups->lock);
	free(groups);
}

static void groups_set(struct rate_sample_group *group, const char *attribute, const char *name)
{
	group->attribute = attribute;
	snprintf(group->group, sizeof(group->group), "%s", name);
}

/* One to three capital letters. */
static bool groups_is_state(const char *text)
{
	size_t len = strlen(text);

	return len >= 1 && len <= 3 && strspn(text, "ABCDEFGHIJKLMNOPQRSTUVWXYZ") == len;
}

static int groups_take(struct service_call *call, const Biomatch__V1__PersonGroups *from,
		       struct rate_sample *trial)
{
	static const char *const ages[] = {"",         "under 12", "12 to 17",   "18 to 29",
					   "30 to 44", "45 to 59", "60 and over"};
	static const char *const sexes[] = {"", "female", "male", "other"};

	if (!from)
		return 0;
	if (from->age_group < 0 || (size_t)from->age_group >= sizeof(ages) / sizeof(ages[0]))
		return call_fail(call, BM_EINVAL, "groups.age_group", "there is no such age group");
	if (from->sex < 0 || (size_t)from->sex >= sizeof(sexes) / sizeof(sexes[0]))
		return call_fail(call, BM_EINVAL, "groups.sex", "there is no such sex");
	if (*from->issuing_state && !groups_is_state(from->issuing_state))
		return call_fail(
			call, BM_EINVAL, "groups.issuing_state",
			"a state has one to three capital letters, as in a machine-readable "
			"zone without its fillers");
	if (!call->purpose->count_groups)
		return 0;
	if (from->age_group)
		groups_set(&trial->groups[0], "age group", ages[from->age_group]);
	if (from->sex)
		groups_set(&trial->groups[1], "sex", sexes[from->sex]);
	if (*from->issuing_state)
		groups_set(&trial->groups[2], "issuing state", from->issuing_state);
	return 0;
}

int groups_begin_sample(struct service_call *call, const Biomatch__V1__PersonGroups *from)
{
	call->sample = call_alloc(call, sizeof(*call->sample));
	return call->sample ? groups_take(call, from, call->sample) : BM_ENOMEM;
}

/* Under the lock: the people of a group; NULL where there are too many groups. */
static struct groups_pool *groups_find(struct groups *groups, const struct rate_sample_group *group)
{
	struct groups_pool *pool = groups->pools;

	while (pool < groups->pools + groups->n &&
	       (strcmp(pool->group, group->group) || strcmp(pool->attribute, group->attribute)))
		pool++;
	if (pool < groups->pools + groups->n)
		return pool;
	if (groups->n == GROUPS_MAX)
		return NULL;
	pool->attribute = group->attribute;
	memcpy(pool->group, group->group, sizeof(pool->group));
	groups->n++;
	return pool;
}

static size_t groups_draw(struct groups *groups, size_t n)
{
	groups->seed = groups->seed * UINT64_C(6364136223846793005) + UINT64_C(1442695040888963407);
	return (size_t)((groups->seed >> 33) % n);
}

/* Rows of other people of a group: consecutive places from one that is drawn. */
static size_t groups_choose(struct groups *groups, const struct rate_sample_group *group,
			    const struct rate_sample *trial, uint64_t rows[RATE_SAMPLE_STRANGERS])
{
	const struct groups_pool *pool;
	size_t found = 0, first;

	pthread_mutex_lock(&groups->lock);
	pool = groups_find(groups, group);
	first = pool && pool->n ? groups_draw(groups, pool->n) : 0;
	for (size_t i = 0; pool && i < pool->n && found < RATE_SAMPLE_STRANGERS; i++) {
		const struct groups_row *row = &pool->rows[(first + i) % pool->n];

		if (row->set == trial->set && row->row != trial->row)
			rows[found++] = row->row;
	}
	pthread_mutex_unlock(&groups->lock);
	return found;
}

void groups_compare(struct service_call *call, struct gallery_snapshot *snapshot,
		    const struct claim *claim, struct rate_sample *trial)
{
	for (size_t i = 0; i < RATE_SAMPLE_STATED; i++) {
		struct rate_sample_group *group = &trial->groups[i];
		struct gallery_stranger met[RATE_SAMPLE_STRANGERS];
		uint64_t rows[RATE_SAMPLE_STRANGERS];
		size_t n = group->attribute
				   ? groups_choose(call->service->groups, group, trial, rows)
				   : 0;

		if (!n || gallery_sample_rows(snapshot, &claim->gallery, claim->subject,
					      claim->view.embedding, claim->view.recognisability,
					      rows, n, met, &n))
			continue;
		group->n_strangers =
			rate_sample_strangers(snapshot, claim, met, n, group->strangers);
		bytes_wipe(met, sizeof(met));
	}
}

/* Each person once, however often they pass. */
static void groups_add(struct groups *groups, struct groups_pool *pool,
		       const struct groups_row *row)
{
	for (size_t i = 0; i < pool->n; i++) {
		if (pool->rows[i].row == row->row && pool->rows[i].set == row->set)
			return;
	}
	if (pool->n < GROUPS_PEOPLE)
		pool->rows[pool->n++] = *row;
	else
		pool->rows[groups_draw(groups, GROUPS_PEOPLE)] = *row;
}

void groups_note(struct service_call *call, const struct rate_sample *trial)
{
	struct groups *groups = call->service->groups;
	const struct groups_row row = {trial->row, trial->set};

	if (trial->total != RATES_MATCH || !trial->is_compared)
		return;
	pthread_mutex_lock(&groups->lock);
	for (size_t i = 0; i < RATE_SAMPLE_STATED; i++) {
		struct groups_pool *pool =
			trial->groups[i].attribute ? groups_find(groups, &trial->groups[i]) : NULL;

		if (pool)
			groups_add(groups, pool, &row);
	}
	pthread_mutex_unlock(&groups->lock);
}
