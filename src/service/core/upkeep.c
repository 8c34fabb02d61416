#include "upkeep.h"

#include "base/clock.h"
#include "base/log.h"
#include "feature.h"

/* After a batch that failed. */
#define REST_MS 60000

static struct service *upkeep_service(struct writer_job *job)
{
	return (void *)((char *)job - offsetof(struct service, upkeep.job));
}

static int upkeep_apply(struct writer_job *job, struct gallery_store *store, struct db_txn *txn)
{
	struct service *service = upkeep_service(job);

	(void)store;
	service->upkeep.more = false;
	return FEATURES_ASK(service, upkeep, service, txn, &service->upkeep.more);
}

static void upkeep_end(struct service *service)
{
	pthread_mutex_lock(&service->lock);
	service->upkeep.under_way = false;
	pthread_cond_signal(&service->idle);
	pthread_mutex_unlock(&service->lock);
}

static void upkeep_submit(struct service *service)
{
	/* A full or ending writer has it next time. */
	if (writer_submit(service->options.writer, &service->upkeep.job))
		upkeep_end(service);
}

/* Full batches follow one another until the daemon drains; the rest is for its next start. */
static bool upkeep_goes_on(struct service *service)
{
	bool on;

	pthread_mutex_lock(&service->lock);
	on = service->upkeep.more && !service->draining;
	pthread_mutex_unlock(&service->lock);
	return on;
}

static void upkeep_done(struct writer_job *job, int error)
{
	struct service *service = upkeep_service(job);

	if (error) {
		log_error("retention_failed", "reason=%s", bm_error_reason(error));
		atomic_store(&service->upkeep.rest_until_ns,
			     clock_monotonic_ns() + REST_MS * CLOCK_NS_PER_MS);
	} else {
		FEATURES_CALL(service, upkeep_settled, service);
	}
	if (!error && upkeep_goes_on(service))
		upkeep_submit(service);
	else
		upkeep_end(service);
}

void upkeep_tick(struct service *service)
{
	bool begins;

	if (clock_monotonic_ns() < atomic_load(&service->upkeep.rest_until_ns) ||
	    writer_may_change(service->options.writer) ||
	    !FEATURES_ASK(service, upkeep_is_due, service))
		return;
	pthread_mutex_lock(&service->lock);
	begins = !service->upkeep.under_way && !service->draining;
	service->upkeep.under_way |= begins;
	pthread_mutex_unlock(&service->lock);
	if (!begins)
		return;
	service->upkeep.job = (struct writer_job){
		.apply = upkeep_apply,
		.done = upkeep_done,
		.deadline_ns = CLOCK_FOREVER,
		.kind = WRITER_BULK,
		.shared = true,
	};
	upkeep_submit(service);
}

void upkeep_wait(struct service *service)
{
	pthread_mutex_lock(&service->lock);
	while (service->upkeep.under_way)
		pthread_cond_wait(&service->idle, &service->lock);
	pthread_mutex_unlock(&service->lock);
}
