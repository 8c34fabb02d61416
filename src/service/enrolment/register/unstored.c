#include "unstored.h"

#include <pthread.h>
#include <stdlib.h>

#define UNSTORED_WAYS 64
#define UNSTORED_SETS (UNSTORED_ANSWERS / UNSTORED_WAYS)

struct unstored_place {
	struct unstored_key key;
	int64_t ends_ns; /* the place is free from then on */
	struct unstored_answer answer;
};

struct unstored {
	pthread_mutex_t lock;
	struct unstored_place sets[UNSTORED_SETS][UNSTORED_WAYS];
};

int unstored_open(struct unstored **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void unstored_close(struct unstored *all)
{
	if (all)
		pthread_mutex_destroy(&all->lock);
	free(all);
}

/*
 * Under the lock. Returns whether the key has an answer, and sets its place or a place for it.
 * Counters repeat their requests in a circle, so the oldest answer is the next one needed. A full
 * set therefore gives up an arbitrary one.
 */
static bool unstored_locate(struct unstored *all, struct unstored_key key, int64_t now_ns,
			    struct unstored_place **out)
{
	struct unstored_place *set = all->sets[key.words[0] % UNSTORED_SETS];

	*out = &set[key.words[1] % UNSTORED_WAYS];
	for (size_t i = 0; i < UNSTORED_WAYS; i++) {
		if (set[i].ends_ns <= now_ns) {
			*out = &set[i];
		} else if (!memcmp(&set[i].key, &key, sizeof(key))) {
			*out = &set[i];
			return true;
		}
	}
	return false;
}

bool unstored_add(struct unstored *all, struct unstored_key key,
		  const struct unstored_answer *answer, int64_t now_ns)
{
	struct unstored_place *place;
	bool is_new;

	pthread_mutex_lock(&all->lock);
	is_new = !unstored_locate(all, key, now_ns, &place);
	if (is_new)
		*place = (struct unstored_place){key, now_ns + UNSTORED_LIFE_NS, *answer};
	pthread_mutex_unlock(&all->lock);
	return is_new;
}

bool unstored_find(struct unstored *all, struct unstored_key key, int64_t now_ns,
		   struct unstored_answer *out)
{
	struct unstored_place *place;
	bool is_known;

	pthread_mutex_lock(&all->lock);
	is_known = unstored_locate(all, key, now_ns, &place);
	if (is_known)
		*out = place->answer;
	pthread_mutex_unlock(&all->lock);
	return is_known;
}

void unstored_forget(struct unstored *all, struct unstored_key key, int64_t now_ns)
{
	struct unstored_place *place;

	pthread_mutex_lock(&all->lock);
	if (unstored_locate(all, key, now_ns, &place))
		*place = (struct unstored_place){0};
	pthread_mutex_unlock(&all->lock);
}
