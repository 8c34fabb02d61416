#include "recent.h"

#include <pthread.h>
#include <stdlib.h>

#define RECENT_WAYS 8
#define RECENT_SETS (RECENT_KEYS / RECENT_WAYS)

struct recent_place {
	uint64_t key;
	uint64_t used; /* the table's clock at the last look; 0 for a free place */
	struct recent_entry entry;
};

struct recent {
	pthread_mutex_t lock;
	uint64_t clock;
	struct recent_place sets[RECENT_SETS][RECENT_WAYS];
};

int recent_open(struct recent **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void recent_close(struct recent *recent)
{
	if (!recent)
		return;
	pthread_mutex_destroy(&recent->lock);
	free(recent);
}

/* Under the lock: the place of the key, or else the one that it would replace. */
static struct recent_place *recent_choose(struct recent *recent, uint64_t key)
{
	struct recent_place *set = recent->sets[key % RECENT_SETS], *oldest = set;

	for (struct recent_place *place = set; place < set + RECENT_WAYS; place++) {
		if (place->used && place->key == key)
			return place;
		if (place->used < oldest->used)
			oldest = place;
	}
	return oldest;
}

struct recent_entry recent_add(struct recent *recent, uint64_t key, uint32_t tag, int64_t now_ns)
{
	struct recent_place *place;
	struct recent_entry entry;

	pthread_mutex_lock(&recent->lock);
	place = recent_choose(recent, key);
	if (!place->used || place->key != key)
		*place = (struct recent_place){.key = key,
					       .entry = {.tag = tag, .first_ns = now_ns}};
	place->used = ++recent->clock;
	place->entry.times += place->entry.times < UINT32_MAX;
	entry = place->entry;
	pthread_mutex_unlock(&recent->lock);
	return entry;
}

struct recent_entry recent_find(struct recent *recent, uint64_t key)
{
	struct recent_entry entry = {0};
	struct recent_place *place;

	pthread_mutex_lock(&recent->lock);
	place = recent_choose(recent, key);
	if (place->used && place->key == key) {
		place->used = ++recent->clock;
		entry = place->entry;
	}
	pthread_mutex_unlock(&recent->lock);
	return entry;
}
