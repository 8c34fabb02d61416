#include "camera_faults.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "service/core/call.h"
#include "watch/metrics/metrics.h"

#define FAULT_LISTED_NS (15 * 60 * CLOCK_NS_PER_SEC)

struct camera_faults {
	pthread_mutex_t lock;
	size_t n;
	struct fault_place {
		char name[CAMERA_NAME_LEN];
		const char *cause;
		uint64_t captures;
		int64_t ends_ns;     /* free from then on */
	} places[CAMERA_FAULTS_MAX]; /* the pages beyond the first n are never touched */
};

void camera_name(const struct policy_endpoint *endpoint, const char *camera,
		 char out[CAMERA_NAME_LEN])
{
	snprintf(out, CAMERA_NAME_LEN, "%s/%s/%s%s%s", endpoint->site, endpoint->class,
		 endpoint->number, *camera ? "/" : "", camera);
}

int camera_faults_open(struct camera_faults **out)
{
	*out = calloc(1, sizeof(**out));
	if (!*out)
		return BM_ENOMEM;
	pthread_mutex_init(&(*out)->lock, NULL);
	return 0;
}

void camera_faults_close(struct camera_faults *all)
{
	if (!all)
		return;
	pthread_mutex_destroy(&all->lock);
	free(all);
}

/* Under the lock. A place that is taken anew has no captures. */
static struct fault_place *camera_faults_place(struct camera_faults *all, const char *name,
					       const char *cause, int64_t now_ns)
{
	struct fault_place *oldest = all->places;

	for (size_t i = 0; i < all->n; i++) {
		struct fault_place *place = &all->places[i];

		if (place->ends_ns > now_ns && !strcmp(place->cause, cause) &&
		    !strcmp(place->name, name))
			return place;
		if (place->ends_ns < oldest->ends_ns)
			oldest = place;
	}
	if (!all->n || (oldest->ends_ns > now_ns && all->n < CAMERA_FAULTS_MAX))
		oldest = &all->places[all->n++];
	*oldest = (struct fault_place){.cause = cause};
	snprintf(oldest->name, sizeof(oldest->name), "%s", name);
	return oldest;
}

bool camera_faults_add(struct camera_faults *all, const char *name, const char *cause,
		       int64_t now_ns)
{
	struct fault_place *place;
	bool is_new;

	pthread_mutex_lock(&all->lock);
	place = camera_faults_place(all, name, cause, now_ns);
	place->ends_ns = now_ns + FAULT_LISTED_NS;
	is_new = !place->captures++;
	pthread_mutex_unlock(&all->lock);
	return is_new;
}

void camera_faults_write(struct camera_faults *all, int64_t now_ns,
			 void (*metric)(struct scrape *out, const char *name, const char *cause,
					double captures),
			 struct scrape *out)
{
	pthread_mutex_lock(&all->lock);
	for (const struct fault_place *one = all->places; one < all->places + all->n; one++) {
		if (one->ends_ns > now_ns)
			metric(out, one->name, one->cause, (double)one->captures);
	}
	pthread_mutex_unlock(&all->lock);
}

static const char *camera_faults_cause(const struct probe *frame)
{
	if (frame->damage)
		return frame->damage == BM_EMISSING ? "empty" : "damaged";
	return frame->report && frame->report->is_padded ? "padded" : NULL;
}

static void camera_faults_count_frame(const struct service_call *call, const struct probe *frame)
{
	const char *cause = camera_faults_cause(frame);
	struct policy_endpoint endpoint;
	char name[CAMERA_NAME_LEN];

	if (!cause || policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	camera_name(&endpoint, call->rpc->operation == POLICY_WALK ? call_text(call, "camera") : "",
		    name);
	metrics_add(call->service->options.metrics, METRICS_CAMERA_FAULTS,
		    (const char *[]){cause, endpoint.class}, 1);
	camera_faults_add(call->service->faulty_cameras, name, cause, clock_monotonic_ns());
}

/* The files of an import come from no camera. Each frame of a stream is a call of its own. */
void camera_faults_count(struct service_call *call, int error)
{
	(void)error;
	if (!call->purpose || call->rpc->stream || call->purpose->priority == BATCH_BULK)
		return;
	for (const struct probe *probe = call->request.probes; probe; probe = probe->next) {
		const struct probe *frames;
		const size_t n = probe_pictures(probe, &frames) + probe->n_unread;

		for (size_t i = 0; probe->role == PROBE_CAPTURE && i < n; i++)
			camera_faults_count_frame(call, &frames[i]);
	}
}
