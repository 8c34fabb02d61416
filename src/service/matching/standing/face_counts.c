#include "face_counts.h"

#include <pthread.h>
#include <stdlib.h>

#include "base/clock.h"
#include "face/pack/pack.h"

/* 16,384 faces, 33 MiB with templates of 512 numbers. All faces of an owner are in one set. */
#define FACES_SETS 1024
#define FACES_WAYS 16
/* The false match rate at which two captures count as one face. */
#define FACES_FMR 1e-4

struct face_count {
	uint64_t owner;
	uint64_t ticket;  /* modulo FACES_SETS, the number of its set */
	uint64_t request; /* that took the last attempt; 0 once an attempt is returned */
	int64_t ends_ns;
	unsigned taken;
	unsigned misses; /* those of them that a match gives back */
	const struct pack *pack;
	size_t size; /* of the whole struct */
	float recognisability;
	float embedding[];
};

struct face_counts {
	pthread_mutex_t lock;
	uint64_t made; /* faces, since the start */
	struct face_count *sets[FACES_SETS][FACES_WAYS];
};

int face_counts_open(struct face_counts **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void face_counts_close(struct face_counts *counts)
{
	if (!counts)
		return;
	face_counts_expire(counts, INT64_MAX);
	pthread_mutex_destroy(&counts->lock);
	free(counts);
}

static void face_counts_drop(struct face_count **place)
{
	if (*place)
		bytes_wipe(*place, (*place)->size);
	free(*place);
	*place = NULL;
}

static bool face_counts_same_face(const struct face_count *count, const struct model_view *face)
{
	const struct pack *pack = face->pack;
	const float margin = pack_margin(pack, face->recognisability, count->recognisability);
	double smallest;
	float least;

	if (pack_threshold(pack, FACES_FMR, &least, &smallest))
		least = pack->calibration[pack->calibration_len - 1].score;
	return pack_score(pack, face->embedding, count->embedding, margin) >= least + margin;
}

/* count may be NULL. */
static bool face_counts_is_of(const struct face_count *count, const struct face_attempt *attempt)
{
	return count && count->owner == attempt->owner && count->pack == attempt->face.pack &&
	       face_counts_same_face(count, &attempt->face);
}

/* Under the lock. NULL for a face that has no count. */
static struct face_count *face_counts_find(struct face_counts *counts,
					   const struct face_attempt *attempt, int64_t now_ns)
{
	struct face_count **set = counts->sets[attempt->owner % FACES_SETS];

	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (face_counts_is_of(set[i], attempt) && set[i]->ends_ns > now_ns)
			return set[i];
	}
	return NULL;
}

/* Under the lock: a free place, else the one with the fewest attempts, and of those the oldest. */
static struct face_count **face_counts_make_room(struct face_count **set, int64_t now_ns)
{
	struct face_count **least = set;

	for (struct face_count **place = set; place < set + FACES_WAYS; place++) {
		if (!*place || (*place)->ends_ns <= now_ns) {
			least = place;
			break;
		}
		if ((*place)->taken < (*least)->taken ||
		    ((*place)->taken == (*least)->taken && (*place)->ticket < (*least)->ticket))
			least = place;
	}
	face_counts_drop(least);
	return least;
}

/* Under the lock. NULL when memory is out. */
static struct face_count *face_counts_add(struct face_counts *counts,
					  const struct face_attempt *attempt, int64_t now_ns)
{
	const size_t len = attempt->face.pack->dim * sizeof(float),
		     set = attempt->owner % FACES_SETS;
	struct face_count *count = malloc(sizeof(*count) + len);

	if (!count)
		return NULL;
	*count = (struct face_count){
		.owner = attempt->owner,
		.ticket = ++counts->made * FACES_SETS + set,
		.ends_ns = now_ns + (int64_t)attempt->window_ms * CLOCK_NS_PER_MS,
		.pack = attempt->face.pack,
		.size = sizeof(*count) + len,
		.recognisability = attempt->face.recognisability,
	};
	memcpy(count->embedding, attempt->face.embedding, len);
	*face_counts_make_room(counts->sets[set], now_ns) = count;
	return count;
}

int face_counts_take(struct face_counts *counts, const struct face_attempt *attempt, int64_t now_ns,
		     uint64_t *ticket, uint32_t *wait_ms)
{
	struct face_count *count;
	bool is_new;

	*ticket = *wait_ms = 0;
	pthread_mutex_lock(&counts->lock);
	count = face_counts_find(counts, attempt, now_ns)
			?: face_counts_add(counts, attempt, now_ns);
	is_new = count && (!attempt->request || attempt->request != count->request);
	if (is_new && count->taken < attempt->limit) {
		count->taken = attempt->is_last ? attempt->limit : count->taken + 1;
		count->request = attempt->request;
		*ticket = count->ticket;
	} else if (is_new) {
		*wait_ms = (uint32_t)((count->ends_ns - now_ns - 1) / CLOCK_NS_PER_MS + 1);
	}
	pthread_mutex_unlock(&counts->lock);
	return count ? 0 : BM_ENOMEM;
}

unsigned face_counts_of(struct face_counts *counts, const struct face_attempt *attempt,
			int64_t now_ns)
{
	const struct face_count *count;
	unsigned taken;

	pthread_mutex_lock(&counts->lock);
	count = face_counts_find(counts, attempt, now_ns);
	taken = count ? count->taken : 0;
	pthread_mutex_unlock(&counts->lock);
	return taken;
}

unsigned face_counts_get(struct face_counts *counts, uint64_t ticket)
{
	struct face_count *const *set = counts->sets[ticket % FACES_SETS];
	unsigned taken = 0;

	pthread_mutex_lock(&counts->lock);
	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (set[i] && set[i]->ticket == ticket)
			taken = set[i]->taken;
	}
	pthread_mutex_unlock(&counts->lock);
	return taken;
}

void face_counts_return(struct face_counts *counts, uint64_t ticket)
{
	struct face_count **set = counts->sets[ticket % FACES_SETS];

	pthread_mutex_lock(&counts->lock);
	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (!set[i] || set[i]->ticket != ticket)
			continue;
		set[i]->request = 0;
		if (!--set[i]->taken)
			face_counts_drop(&set[i]);
	}
	pthread_mutex_unlock(&counts->lock);
}

void face_counts_note_miss(struct face_counts *counts, uint64_t ticket)
{
	struct face_count **set = counts->sets[ticket % FACES_SETS];

	pthread_mutex_lock(&counts->lock);
	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (set[i] && set[i]->ticket == ticket)
			set[i]->misses++;
	}
	pthread_mutex_unlock(&counts->lock);
}

/* Poor pictures of one face may have begun several counts. */
void face_counts_forgive(struct face_counts *counts, const struct face_attempt *attempt)
{
	struct face_count **set = counts->sets[attempt->owner % FACES_SETS];

	pthread_mutex_lock(&counts->lock);
	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (!face_counts_is_of(set[i], attempt))
			continue;
		set[i]->taken -= set[i]->misses;
		set[i]->misses = 0;
		if (!set[i]->taken)
			face_counts_drop(&set[i]);
	}
	pthread_mutex_unlock(&counts->lock);
}

void face_counts_clear(struct face_counts *counts, uint64_t owner)
{
	struct face_count **set = counts->sets[owner % FACES_SETS];

	pthread_mutex_lock(&counts->lock);
	for (size_t i = 0; i < FACES_WAYS; i++) {
		if (set[i] && set[i]->owner == owner)
			face_counts_drop(&set[i]);
	}
	pthread_mutex_unlock(&counts->lock);
}

void face_counts_expire(struct face_counts *counts, int64_t now_ns)
{
	pthread_mutex_lock(&counts->lock);
	for (size_t set = 0; counts->made && set < FACES_SETS; set++) {
		for (size_t i = 0; i < FACES_WAYS; i++) {
			if (counts->sets[set][i] && counts->sets[set][i]->ends_ns <= now_ns)
				face_counts_drop(&counts->sets[set][i]);
		}
	}
	pthread_mutex_unlock(&counts->lock);
}
