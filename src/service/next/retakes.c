#include "retakes.h"

#include <pthread.h>
#include <stdlib.h>

#include "policy/step/step.h"

#define RETAKES_SETS 2048
#define RETAKES_WAYS 8

struct retake_count {
	uint64_t traveller, capture;
	int64_t ends_ns; /* the place is free from then on */
	uint8_t tries, repeats;
	bool is_over;
};

struct retakes {
	pthread_mutex_t lock;
	struct retake_count sets[RETAKES_SETS][RETAKES_WAYS];
};

int retakes_open(struct retakes **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void retakes_close(struct retakes *all)
{
	if (all)
		pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. Returns the traveller's place, or else the place of the set that ends first. */
static struct retake_count *retakes_place(struct retakes *all, uint64_t traveller)
{
	struct retake_count *set = all->sets[traveller % RETAKES_SETS], *oldest = set;

	for (size_t i = 0; i < RETAKES_WAYS; i++) {
		if (set[i].traveller == traveller)
			return &set[i];
		if (set[i].ends_ns < oldest->ends_ns)
			oldest = &set[i];
	}
	return oldest;
}

/* Under the lock. Returns the count as it is with this try. */
static struct retake_count retakes_with(struct retakes *all, const struct retake *try)
{
	const struct retake_count *before = retakes_place(all, try->former);
	struct retake_count now = {.traveller = try->traveller,
				   .capture = try->capture,
				   .ends_ns = try->now_ns + try->pause_ns,
				   .tries = 1};
	const bool is_repeat = try->capture && try->capture == before->capture &&
			       before->repeats < STEP_FREE_REPEATS;

	if (before->traveller == try->former && before->ends_ns > try->now_ns &&
	    (is_repeat || !before->is_over)) {
		now.tries = (uint8_t)(before->tries + !is_repeat);
		now.repeats = (uint8_t)(before->repeats + is_repeat);
	}
	return now;
}

unsigned retakes_number(struct retakes *all, const struct retake *try)
{
	unsigned number;

	pthread_mutex_lock(&all->lock);
	number = retakes_with(all, try).tries;
	pthread_mutex_unlock(&all->lock);
	return number;
}

void retakes_count(struct retakes *all, const struct retake *try, bool is_last)
{
	struct retake_count now;

	pthread_mutex_lock(&all->lock);
	now = retakes_with(all, try);
	now.is_over = is_last;
	*retakes_place(all, try->traveller) = now;
	pthread_mutex_unlock(&all->lock);
}

void retakes_forget(struct retakes *all, const struct retake *try)
{
	struct retake_count *place;

	pthread_mutex_lock(&all->lock);
	place = retakes_place(all, try->traveller);
	if (place->traveller == try->traveller)
		*place = (struct retake_count){0};
	pthread_mutex_unlock(&all->lock);
}
