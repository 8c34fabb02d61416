#include "stale_endpoints.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"

#define STALE_LISTED_NS (15 * 60 * CLOCK_NS_PER_SEC)

struct stale_endpoints {
	pthread_mutex_t lock;
	struct stale_place {
		struct service_stale_endpoint endpoint;
		int64_t ends_ns; /* free from then on */
	} places[SERVICE_STALE_ENDPOINTS_MAX];
};

int stale_endpoints_open(struct stale_endpoints **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void stale_endpoints_close(struct stale_endpoints *all)
{
	if (!all)
		return;
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. A place that is taken anew has no captures. */
static struct stale_place *stale_endpoints_place(struct stale_endpoints *all, const char *name,
						 const char *cause, int64_t now_ns)
{
	struct stale_place *oldest = all->places;

	for (size_t i = 0; i < SERVICE_STALE_ENDPOINTS_MAX; i++) {
		struct stale_place *place = &all->places[i];

		if (place->ends_ns > now_ns && !strcmp(place->endpoint.cause, cause) &&
		    !strcmp(place->endpoint.name, name))
			return place;
		if (place->ends_ns < oldest->ends_ns)
			oldest = place;
	}
	oldest->endpoint = (struct service_stale_endpoint){.cause = cause};
	snprintf(oldest->endpoint.name, sizeof(oldest->endpoint.name), "%s", name);
	return oldest;
}

bool stale_endpoints_add(struct stale_endpoints *all, const char *name, const char *cause,
			 int64_t now_ns)
{
	struct stale_place *place;
	bool is_new;

	pthread_mutex_lock(&all->lock);
	place = stale_endpoints_place(all, name, cause, now_ns);
	place->ends_ns = now_ns + STALE_LISTED_NS;
	is_new = !place->endpoint.captures++;
	pthread_mutex_unlock(&all->lock);
	return is_new;
}

size_t stale_endpoints_list(struct stale_endpoints *all, int64_t now_ns,
			    struct service_stale_endpoint out[SERVICE_STALE_ENDPOINTS_MAX])
{
	size_t n = 0;

	pthread_mutex_lock(&all->lock);
	for (size_t i = 0; i < SERVICE_STALE_ENDPOINTS_MAX; i++) {
		if (all->places[i].ends_ns > now_ns)
			out[n++] = all->places[i].endpoint;
	}
	pthread_mutex_unlock(&all->lock);
	return n;
}

size_t service_stale_endpoints(struct service *service,
			       struct service_stale_endpoint out[SERVICE_STALE_ENDPOINTS_MAX])
{
	return stale_endpoints_list(service->stale_endpoints, clock_monotonic_ns(), out);
}
