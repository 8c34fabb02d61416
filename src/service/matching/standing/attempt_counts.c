#include "attempt_counts.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"

/* 65,536 counts in 4 MiB; those whose names agree in SET_BITS compete for WAYS places. */
#define SET_BITS 13
#define WAYS     8

struct count {
	uint8_t name[KEYS_PSEUDONYM_LEN];
	int64_t ends_ns; /* of its window; free from then on */
	unsigned taken;
	unsigned inherited; /* of them, what the place held when it was taken over */
	unsigned shared;    /* beside them: those that every daemon counts */
	bool has_attempt;   /* of a request: its calls under way have taken one */
};

struct attempt_counts {
	pthread_mutex_t lock;
	struct count sets[1u << SET_BITS][WAYS];
};

int attempt_counts_open(struct attempt_counts **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void attempt_counts_close(struct attempt_counts *attempts)
{
	if (!attempts)
		return;
	pthread_mutex_destroy(&attempts->lock);
	free(attempts);
}

/* A name is an HMAC, whose first bytes nobody outside can choose. */
static struct count *attempt_counts_set(struct attempt_counts *attempts, const uint8_t *name)
{
	uint16_t first;

	memcpy(&first, name, sizeof(first));
	return attempts->sets[first & ((1u << SET_BITS) - 1)];
}

static struct count *attempt_counts_find(struct attempt_counts *attempts, const uint8_t *name)
{
	struct count *set = name ? attempt_counts_set(attempts, name) : NULL;

	for (int i = 0; set && i < WAYS; i++) {
		if (!memcmp(set[i].name, name, KEYS_PSEUDONYM_LEN))
			return &set[i];
	}
	return NULL;
}

/* The place of a new count: one that is free, else the one with the fewest taken. */
static struct count *attempt_counts_make_room(struct attempt_counts *attempts, const uint8_t *name,
					      int64_t now_ns)
{
	struct count *set = attempt_counts_set(attempts, name), *least = set;

	for (int i = 0; i < WAYS; i++) {
		if (set[i].ends_ns <= now_ns)
			return &set[i];
		if (set[i].taken + set[i].shared < least->taken + least->shared)
			least = &set[i];
	}
	return least;
}

static void attempt_counts_begin(struct count *count, const uint8_t *name, int64_t ends_ns,
				 int64_t now_ns)
{
	if (count->ends_ns <= now_ns) {
		count->taken = count->shared = 0;
		count->ends_ns = now_ns;
	}
	count->inherited = count->taken += count->shared;
	count->shared = 0;
	count->has_attempt = false;
	if (count->ends_ns < ends_ns)
		count->ends_ns = ends_ns;
	memcpy(count->name, name, KEYS_PSEUDONYM_LEN);
}

static uint32_t attempt_counts_left_ms(const struct count *count, int64_t now_ns)
{
	int64_t ms = (count->ends_ns - now_ns - 1) / CLOCK_NS_PER_MS + 1;

	return ms > UINT32_MAX ? UINT32_MAX : (uint32_t)ms;
}

/* Returns the count of a name. If it has none, one begins, and lasts until ends_ns. */
static struct count *attempt_counts_place(struct attempt_counts *attempts, const uint8_t *name,
					  int64_t ends_ns, int64_t now_ns)
{
	struct count *count = attempt_counts_find(attempts, name);

	if (count && count->ends_ns > now_ns)
		return count;
	if (!count)
		count = attempt_counts_make_room(attempts, name, now_ns);
	attempt_counts_begin(count, name, ends_ns, now_ns);
	return count;
}

/* Ends one call under way. Returns false if there is none. */
static bool attempt_counts_release(struct count *count)
{
	if (!count || count->taken <= count->inherited)
		return false;
	count->taken--;
	return true;
}

static void attempt_counts_hold(struct count *calls)
{
	calls->taken++;
	calls->has_attempt = true;
}

uint32_t attempt_counts_take(struct attempt_counts *attempts,
			     const uint8_t name[KEYS_PSEUDONYM_LEN], const uint8_t *request,
			     unsigned limit, uint64_t window_ms, int64_t now_ns)
{
	struct count *count, *calls;
	uint32_t wait = 0;

	pthread_mutex_lock(&attempts->lock);
	count = attempt_counts_place(attempts, name, now_ns + (int64_t)window_ms * CLOCK_NS_PER_MS,
				     now_ns);
	calls = attempt_counts_find(attempts, request);
	if (calls && calls->ends_ns > now_ns && (calls->has_attempt || calls->shared)) {
		calls->taken++;
	} else if (count->taken + count->shared < limit) {
		count->taken++;
		if (request)
			attempt_counts_hold(
				attempt_counts_place(attempts, request, count->ends_ns, now_ns));
	} else {
		wait = attempt_counts_left_ms(count, now_ns);
	}
	pthread_mutex_unlock(&attempts->lock);
	return wait;
}

unsigned attempt_counts_get(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN])
{
	const struct count *count;
	unsigned n;

	pthread_mutex_lock(&attempts->lock);
	count = attempt_counts_find(attempts, name);
	n = count ? count->taken + count->shared : 0;
	pthread_mutex_unlock(&attempts->lock);
	return n;
}

bool attempt_counts_is_kept(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			    int64_t now_ns)
{
	const struct count *count;
	bool is_kept;

	pthread_mutex_lock(&attempts->lock);
	count = attempt_counts_find(attempts, name);
	is_kept = count && count->ends_ns > now_ns && count->shared;
	pthread_mutex_unlock(&attempts->lock);
	return is_kept;
}

/* If the request has lost its place, another call may still need the attempt, so it stays. */
void attempt_counts_return(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			   const uint8_t *request)
{
	struct count *calls;

	pthread_mutex_lock(&attempts->lock);
	calls = attempt_counts_find(attempts, request);
	if (!request || (attempt_counts_release(calls) && calls->has_attempt &&
			 calls->taken == calls->inherited)) {
		attempt_counts_release(attempt_counts_find(attempts, name));
		if (calls)
			calls->has_attempt = false;
	}
	pthread_mutex_unlock(&attempts->lock);
}

/* Another node may have counted the request while this call was under way. */
int64_t attempt_counts_keep(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN],
			    const uint8_t *request)
{
	struct count *count, *calls, alone = {.has_attempt = true};
	int64_t ends_ns = 0;

	pthread_mutex_lock(&attempts->lock);
	count = attempt_counts_find(attempts, name);
	calls = attempt_counts_find(attempts, request) ?: &alone;
	attempt_counts_release(calls);
	if (calls->has_attempt && attempt_counts_release(count) && !calls->shared) {
		count->shared++;
		ends_ns = count->ends_ns;
	}
	calls->has_attempt = false;
	calls->shared = 1;
	pthread_mutex_unlock(&attempts->lock);
	return ends_ns;
}

bool attempt_counts_clear(struct attempt_counts *attempts, const uint8_t name[KEYS_PSEUDONYM_LEN])
{
	struct count *count;
	bool were_shared = false;

	pthread_mutex_lock(&attempts->lock);
	count = attempt_counts_find(attempts, name);
	if (count) {
		were_shared = count->shared > 0;
		count->taken = count->inherited;
		count->shared = 0;
	}
	pthread_mutex_unlock(&attempts->lock);
	return were_shared;
}

void attempt_counts_set_shared(struct attempt_counts *attempts,
			       const uint8_t name[KEYS_PSEUDONYM_LEN], unsigned n, int64_t ends_ns,
			       int64_t now_ns)
{
	struct count *count;

	pthread_mutex_lock(&attempts->lock);
	count = n && ends_ns > now_ns ? attempt_counts_place(attempts, name, ends_ns, now_ns)
				      : attempt_counts_find(attempts, name);
	if (count)
		count->shared = n;
	pthread_mutex_unlock(&attempts->lock);
}
