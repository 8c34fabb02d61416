#include "sightings.h"

#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clock.h"

#define SIGHTINGS_BUCKETS 4096
#define SIGHTINGS_MAX     (1u << 18)

struct sighting {
	struct sighting *next; /* in its bucket */
	unsigned connections;
	int64_t lease_ns;     /* until then it counts as connected to another daemon */
	int64_t seen_ms;      /* when it was last known to be connected */
	struct sighted shown; /* of the certificates with which it has connected, the last to end */
	struct issued issued;
	char uri[];
};

struct sightings {
	pthread_mutex_t lock;
	struct sighting *buckets[SIGHTINGS_BUCKETS];
	size_t n;
	/* In the order of arrival. None is removed, and pages that stay unused cost no memory. */
	struct sighting *list[SIGHTINGS_MAX];
};

struct sightings *sightings_new(void)
{
	struct sightings *all = calloc(1, sizeof(*all));

	if (all)
		pthread_mutex_init(&all->lock, NULL);
	return all;
}

void sightings_free(struct sightings *all)
{
	if (!all)
		return;
	for (size_t i = 0; i < all->n; i++)
		free(all->list[i]);
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. Returns the link that points to the endpoint, or that would. */
static struct sighting **sightings_link(struct sightings *all, const char *uri)
{
	struct sighting **at = &all->buckets[bytes_checksum(uri, strlen(uri)) % SIGHTINGS_BUCKETS];

	while (*at && strcmp((*at)->uri, uri) != 0)
		at = &(*at)->next;
	return at;
}

/* Under the lock. Adds the endpoint if it is new. Returns NULL if there is no room. */
static struct sighting *sightings_get(struct sightings *all, const char *uri)
{
	struct sighting **at = sightings_link(all, uri);
	const size_t size = strlen(uri) + 1;

	if (*at || all->n == SIGHTINGS_MAX)
		return *at;
	*at = calloc(1, sizeof(**at) + size);
	if (*at) {
		memcpy((*at)->uri, uri, size);
		all->list[all->n++] = *at;
	}
	return *at;
}

static void sightings_show(struct sighting *one, const struct sighted *shown)
{
	if (shown->until_ms >= one->shown.until_ms)
		one->shown = *shown;
}

int sightings_connect(struct sightings *all, const char *uri, const struct sighted *shown,
		      bool began)
{
	struct sighting *one;

	pthread_mutex_lock(&all->lock);
	one = sightings_get(all, uri);
	if (one) {
		if (began)
			one->connections++;
		else if (one->connections)
			one->connections--;
		one->seen_ms = clock_wall_ms();
		sightings_show(one, shown);
	}
	pthread_mutex_unlock(&all->lock);
	return one ? 0 : BM_ENOMEM;
}

int sightings_issue(struct sightings *all, const char *uri, const struct issued *issued)
{
	struct sighting *one;

	pthread_mutex_lock(&all->lock);
	one = sightings_get(all, uri);
	if (one && issued->version >= one->issued.version)
		one->issued = *issued;
	pthread_mutex_unlock(&all->lock);
	return one ? 0 : BM_ENOMEM;
}

unsigned sightings_connections(struct sightings *all, const char *uri)
{
	const struct sighting *one;
	unsigned n;

	pthread_mutex_lock(&all->lock);
	one = *sightings_link(all, uri);
	n = one ? one->connections : 0;
	pthread_mutex_unlock(&all->lock);
	return n;
}

/* A certificate that was shown counts, so that other CAs need no record here. */
static struct sightings_holder sightings_hold(const struct sighting *one)
{
	struct sightings_holder holder = {.uri = one->uri, .issued = one->issued.last};

	holder.is_connected = one->connections || one->lease_ns > clock_monotonic_ns();
	if (holder.is_connected || one->shown.until_ms > one->issued.revoked_until_ms)
		holder.shown = one->shown;
	return holder;
}

static void sightings_judge(const struct sighting *one, int64_t now_ms, struct roll_endpoint *out)
{
	const struct sightings_holder holder = sightings_hold(one);

	out->is_connected = holder.is_connected;
	out->certified_until_ms = MAX(holder.issued.until_ms, holder.shown.until_ms);
	if (out->certified_until_ms > now_ms)
		out->certificate = ROLL_VALID;
	else if (one->issued.revoked_until_ms > out->certified_until_ms)
		out->certificate = ROLL_REVOKED;
	else if (out->certified_until_ms)
		out->certificate = ROLL_EXPIRED;
}

void sightings_describe(struct sightings *all, const char *uri, struct roll_endpoint *out)
{
	const int64_t now_ms = clock_wall_ms();
	const struct sighting *one;

	pthread_mutex_lock(&all->lock);
	one = *sightings_link(all, uri);
	if (one) {
		out->seen_ms = one->connections ? now_ms : one->seen_ms;
		sightings_judge(one, now_ms, out);
	}
	pthread_mutex_unlock(&all->lock);
}

void sightings_each(struct sightings *all,
		    void (*visit)(void *ctx, const struct sightings_holder *holder), void *ctx)
{
	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < all->n; i++) {
		const struct sightings_holder holder = sightings_hold(all->list[i]);

		pthread_mutex_unlock(&all->lock);
		visit(ctx, &holder);
		pthread_mutex_lock(&all->lock);
	}
	pthread_mutex_unlock(&all->lock);
}

/* Only the rest of a lease is passed on, so it ends although daemons repeat it to each other. */
static void sightings_to_wire(struct sighting *one, Biomatch__Node__V1__Sighting *out)
{
	const int64_t left_ms = (one->lease_ns - clock_monotonic_ns()) / CLOCK_NS_PER_MS;

	biomatch__node__v1__sighting__init(out);
	out->endpoint = one->uri;
	out->lease_ms = one->connections ? SIGHTINGS_LEASE_MS : (uint32_t)MAX(left_ms, 0);
	out->seen_ms = one->connections ? clock_wall_ms() : one->seen_ms;
	out->shown_until_ms = one->shown.until_ms;
	out->shown_lifetime_ms = one->shown.lifetime_ms;
	out->shown_personal = one->shown.is_personal;
	out->record_lines = one->issued.version;
	out->issued_until_ms = one->issued.last.until_ms;
	out->issued_lifetime_ms = one->issued.last.lifetime_ms;
	out->issued_personal = one->issued.last.is_personal;
	out->revoked_until_ms = one->issued.revoked_until_ms;
}

int sightings_list(struct sightings *all, size_t skip, struct arena *arena,
		   Biomatch__Node__V1__Sighting ***out, size_t *n)
{
	Biomatch__Node__V1__Sighting *page = arena_alloc(arena, SIGHTINGS_PAGE * sizeof(*page));

	*out = arena_alloc(arena, SIGHTINGS_PAGE * sizeof(**out));
	if (!page || !*out)
		return BM_ENOMEM;
	pthread_mutex_lock(&all->lock);
	for (*n = 0; *n < SIGHTINGS_PAGE && skip + *n < all->n; ++*n) {
		sightings_to_wire(all->list[skip + *n], &page[*n]);
		(*out)[*n] = &page[*n];
	}
	pthread_mutex_unlock(&all->lock);
	return 0;
}

int sightings_list_steady(struct sightings *all, struct arena *arena,
			  Biomatch__Node__V1__Sighting ***out, size_t *n)
{
	Biomatch__Node__V1__Sighting *list;

	pthread_mutex_lock(&all->lock);
	list = arena_alloc(arena, (all->n + 1) * sizeof(*list));
	*out = list ? arena_alloc(arena, (all->n + 1) * sizeof(**out)) : NULL;
	for (*n = 0; *out && *n < all->n; ++*n) {
		Biomatch__Node__V1__Sighting *one = (*out)[*n] = &list[*n];

		sightings_to_wire(all->list[*n], one);
		if (one->lease_ms)
			one->seen_ms = 0;
		if (!all->list[*n]->connections)
			one->lease_ms = 0;
	}
	pthread_mutex_unlock(&all->lock);
	return *out ? 0 : BM_ENOMEM;
}

/* A notice that a node of 1.4.0 has left has ends without lifetimes, which would hide the others.
 */
static void sightings_from_wire(const Biomatch__Node__V1__Sighting *from, struct sighting *one)
{
	const int64_t lease_ms = MIN(from->lease_ms, SIGHTINGS_LEASE_MS);
	const int64_t lease_ns = lease_ms ? clock_monotonic_ns() + lease_ms * CLOCK_NS_PER_MS : 0;

	one->lease_ns = MAX(one->lease_ns, lease_ns);
	one->seen_ms = MAX(one->seen_ms, from->seen_ms);
	if (from->shown_lifetime_ms)
		sightings_show(one, &(struct sighted){from->shown_until_ms, from->shown_lifetime_ms,
						      from->shown_personal});
	if (from->record_lines > one->issued.version &&
	    (from->issued_lifetime_ms || !from->issued_until_ms))
		one->issued = (struct issued){
			from->record_lines,
			{from->issued_until_ms, from->issued_lifetime_ms, from->issued_personal},
			from->revoked_until_ms};
}

int sightings_merge(struct sightings *all, Biomatch__Node__V1__Sighting *const *list, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		struct policy_endpoint endpoint;
		struct sighting *one;

		if (policy_endpoint_parse(list[i]->endpoint, &endpoint))
			return BM_EINVAL;
		pthread_mutex_lock(&all->lock);
		one = sightings_get(all, list[i]->endpoint);
		if (one)
			sightings_from_wire(list[i], one);
		pthread_mutex_unlock(&all->lock);
		if (!one)
			return BM_ENOMEM;
	}
	return 0;
}
