#include "cameras.h"

#include <math.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"
#include "service/core/backlog.h"
#include "service/matching/rates/rate_sample.h"
#include "siblings.h"
#include "watch/metrics/scrape.h"

#define CAMERAS_MAX 8192
/* A camera without a new block for so long is no sibling, and no longer said to differ. */
#define CAMERAS_STALE_NS (7 * 24 * 3600 * CLOCK_NS_PER_SEC)

struct camera {
	char name[CAMERA_NAME_LEN];
	uint64_t kind, place; /* checksums: of class and camera, and of the site */
	struct camera_record record;
	int64_t block_ns; /* when its last block was complete; 0 before the first */
	bool is_due;
	struct camera_verdict verdicts[CAMERA_MEASURES];
	char noted[CAMERA_MEASURES][RATE_SAMPLE_MONTH_LEN + 1]; /* for this month's report */
};

struct cameras {
	pthread_mutex_t lock; /* what follows, and the cameras; none is ever removed */
	size_t n;
	uint64_t keys[CAMERAS_MAX]; /* checksums of their names */
	struct camera *all[CAMERAS_MAX];
};

int cameras_open(struct service *service)
{
	service->camera_findings = backlog_new(sizeof(struct camera_finding));
	service->cameras = calloc(1, sizeof(*service->cameras));
	if (service->cameras)
		pthread_mutex_init(&service->cameras->lock, NULL);
	return service->cameras && service->camera_findings ? 0 : BM_ENOMEM;
}

void cameras_close(struct service *service)
{
	struct cameras *cameras = service->cameras;

	backlog_free(service->camera_findings);
	if (!cameras)
		return;
	for (size_t i = 0; i < cameras->n; i++)
		free(cameras->all[i]);
	pthread_mutex_destroy(&cameras->lock);
	free(cameras);
}

static uint64_t cameras_sum(const char *text)
{
	return bytes_checksum(text, strlen(text));
}

/* Under the lock. NULL where there is no room for another. */
static struct camera *cameras_find(struct cameras *cameras, const struct policy_endpoint *endpoint,
				   const char *which)
{
	char name[CAMERA_NAME_LEN];
	struct camera *camera;
	uint64_t key;

	camera_name(endpoint, which, name);
	key = cameras_sum(name);
	for (size_t i = 0; i < cameras->n; i++) {
		if (cameras->keys[i] == key)
			return cameras->all[i];
	}
	camera = cameras->n < CAMERAS_MAX ? calloc(1, sizeof(*camera)) : NULL;
	if (!camera)
		return NULL;
	strcpy(camera->name, name);
	camera->kind = cameras_sum(endpoint->class) + 3 * cameras_sum(which);
	camera->place = cameras_sum(endpoint->site);
	cameras->keys[cameras->n] = key;
	return cameras->all[cameras->n++] = camera;
}

static float cameras_quality(const struct face_report *report, enum quality_component component)
{
	const uint8_t value = report->quality.value[component];

	return report->measured & FACE_QUALITY && value != QUALITY_UNKNOWN ? (float)value : NAN;
}

void cameras_count(const struct service_call *call, const char *camera, const struct probe *probe,
		   bool is_referred)
{
	const struct face_report *report = probe->report;
	const float light = cameras_quality(report, QUALITY_UNDER_EXPOSURE);
	const float values[CAMERA_MEASURES] = {
		[CAMERA_RECOGNISABILITY] = cameras_quality(report, QUALITY_RECOGNISABILITY),
		[CAMERA_LIGHT] = light,
		[CAMERA_GLARE] = cameras_quality(report, QUALITY_OVER_EXPOSURE),
		[CAMERA_SHARPNESS] = cameras_quality(report, QUALITY_SHARPNESS),
		[CAMERA_TILT] = isnan(light) ? NAN : report->pose.roll,
		[CAMERA_REFERRALS] = is_referred ? 100 : 0,
	};
	struct cameras *cameras = call->service->cameras;
	struct policy_endpoint endpoint;
	struct camera *found;

	if (policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	pthread_mutex_lock(&cameras->lock);
	found = cameras_find(cameras, &endpoint, camera);
	if (found && camera_count(&found->record, values)) {
		found->block_ns = clock_monotonic_ns();
		found->is_due = true;
	}
	pthread_mutex_unlock(&cameras->lock);
}

static bool camera_is_current(const struct camera *camera, int64_t now_ns)
{
	return camera->block_ns && now_ns - camera->block_ns < CAMERAS_STALE_NS;
}

/* Under the lock: others of its kind, at its site or at all. */
static size_t cameras_find_siblings(const struct cameras *cameras, const struct camera *camera,
				    bool anywhere, const struct camera_record **out)
{
	const int64_t now_ns = clock_monotonic_ns();
	size_t n = 0;

	for (size_t i = 0; i < cameras->n && n < CAMERA_MOST_SIBLINGS; i++) {
		const struct camera *other = cameras->all[i];

		if (other != camera && other->kind == camera->kind &&
		    (anywhere || other->place == camera->place) && camera_is_current(other, now_ns))
			out[n++] = &other->record;
	}
	return n;
}

static struct camera_finding camera_finding(const struct camera *camera,
					    enum camera_measure measure)
{
	struct camera_finding out = {.measure = camera_measure_name(measure),
				     .value = camera->verdicts[measure].value,
				     .siblings = camera->verdicts[measure].siblings};

	strcpy(out.name, camera->name);
	return out;
}

/* Once a month for each measure in which it differs. */
static void camera_note(struct service *service, struct camera *camera, enum camera_measure measure)
{
	const struct camera_finding finding = camera_finding(camera, measure);
	char month[RATE_SAMPLE_MONTH_LEN + 1];

	rate_sample_month(clock_wall_ms(), month);
	if (!strcmp(month, camera->noted[measure]) ||
	    !backlog_add(service->camera_findings, &finding))
		return;
	strcpy(camera->noted[measure], month);
	log_warning("camera_differs", "camera=%s measure=%s value=%.1f siblings=%.1f", finding.name,
		    finding.measure, (double)finding.value, (double)finding.siblings);
}

/* Under the lock. It stays due while it has too few siblings. */
static void camera_compare(struct service *service, struct camera *camera)
{
	const struct camera_record *siblings[CAMERA_MOST_SIBLINGS];
	size_t n = cameras_find_siblings(service->cameras, camera, false, siblings);

	if (n < CAMERA_LEAST_SIBLINGS)
		n = cameras_find_siblings(service->cameras, camera, true, siblings);
	camera->is_due = n < CAMERA_LEAST_SIBLINGS;
	for (enum camera_measure i = 0; i < CAMERA_MEASURES; i++) {
		camera_judge(&camera->record, siblings, n, i, &camera->verdicts[i]);
		if (camera->verdicts[i].differs)
			camera_note(service, camera, i);
	}
}

/* The writer counts under the same lock, and waits for one camera at most. */
void cameras_tick(struct service *service)
{
	struct cameras *cameras = service->cameras;
	bool more = true;

	for (size_t i = 0; more; i++) {
		pthread_mutex_lock(&cameras->lock);
		more = i < cameras->n;
		if (more && cameras->all[i]->is_due)
			camera_compare(service, cameras->all[i]);
		pthread_mutex_unlock(&cameras->lock);
	}
}

void cameras_write_metrics(struct service *service, struct scrape *out)
{
	const int64_t now_ns = clock_monotonic_ns();
	struct cameras *cameras = service->cameras;

	pthread_mutex_lock(&cameras->lock);
	for (size_t i = 0; i < cameras->n; i++) {
		const struct camera *camera = cameras->all[i];

		for (enum camera_measure m = 0; m < CAMERA_MEASURES; m++) {
			if (camera->verdicts[m].differs && camera_is_current(camera, now_ns))
				metric_camera_differs(out, camera->name, camera_measure_name(m), 1);
		}
	}
	pthread_mutex_unlock(&cameras->lock);
}
