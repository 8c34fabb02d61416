#include "health.h"

#include "base/pulse.h"
#include "base/steady.h"
#include "grpc/health/v1/health.pb-c.h"
#include "service/core/ending.h"
#include "store/db/db.h"
#include "store/gallery/models.h"
#include "store/writer/backlog.h"

typedef Grpc__Health__V1__HealthCheckResponse__ServingStatus serving;

#define SERVING         GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVING
#define NOT_SERVING     GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__NOT_SERVING
#define SERVICE_UNKNOWN GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__SERVING_STATUS__SERVICE_UNKNOWN

/*
 * Streams that one endpoint may have: each is looked at every second. A proxy shows one certificate
 * for all whom it serves, and each of them may have one.
 */
#define WATCHES_MAX 4096

/* What each service cannot work without. */
static const struct {
	const char *name;
	bool faces, writes, reads, changes;
} services[] = {
	{"", true, true, true, false},
	{WIRE_SERVICE(MatchingService), true, true, true, false},
	{WIRE_SERVICE(LaneService), true, true, true, false},
	{WIRE_SERVICE(AnalysisService), true, true, false, false},
	{WIRE_SERVICE(EnrolmentService), true, true, true, true},
	{WIRE_SERVICE(AdminService), false, true, false, false},
	/* A standby answers AwaitCase, but only its leader has every case and can store a finding.
	 */
	{WIRE_SERVICE(CaseService), false, true, true, true},
	{WIRE_SERVICE(OfficerService), false, true, false, false},
	{WIRE_SERVICE(PolicyService), false, true, false, false},
	{WIRE_SERVICE(LivenessService), false, true, false, false},
	{WIRE_SERVICE(RecoveryService), false, true, false, false},
};

bool health_faces_work(struct service *service)
{
	struct batch_stat stat;

	batch_pool_stat(service->face, &stat);
	return stat.unready < stat.threads;
}

bool health_writes_work(struct service *service)
{
	struct writer_stat stat;

	writer_stat(service->options.writer, &stat);
	return !stat.failed && !db_is_read_only(service->options.db) &&
	       !db_has_room(service->options.db);
}

/* If the store cannot be read now, other checks report it. */
static bool health_galleries_fit(struct service *service)
{
	struct gallery_info info;

	return models_find_unfit(service->options.store, &info) != 0;
}

static bool health_pool_moves(struct batch_pool *pool)
{
	struct batch_stat stat;

	batch_pool_stat(pool, &stat);
	return stat.late_ms < PULSE_HANGS_MS;
}

static bool health_faces_served(struct service *service)
{
	return health_faces_work(service) && health_pool_moves(service->face);
}

static bool health_writes_served(struct service *service)
{
	struct writer_stat stat;

	writer_stat(service->options.writer, &stat);
	return health_writes_work(service) && stat.late_ms < PULSE_HANGS_MS;
}

static bool health_reads_served(struct service *service)
{
	return health_galleries_fit(service) && health_pool_moves(service->read) &&
	       health_pool_moves(service->scan) && !writer_may_read(service->options.writer);
}

bool health_changes_served(struct service *service)
{
	struct writer_log_stat log;

	writer_log_stat(service->options.writer, &log);
	return !writer_may_change(service->options.writer) && (!log.is_shared || log.connected) &&
	       !writer_contact(service->options.writer).is_cut_off &&
	       !backlog_delays_writes(service->options.writer);
}

const char *service_last_resort(const struct service *service)
{
	if (writer_contact(service->options.writer).is_cut_off)
		return "CUT_OFF";
	return steady_read().leap_ms ? "CLOCK_DOUBTED" : NULL;
}

/* Under the service's lock, for draining. */
static serving health_status(struct service *service, const char *name)
{
	for (size_t i = 0; i < sizeof(services) / sizeof(services[0]); i++) {
		if (strcmp(name, services[i].name))
			continue;
		if (service->draining || !health_pool_moves(service->prepare) ||
		    (services[i].faces && !health_faces_served(service)) ||
		    (services[i].writes && !health_writes_served(service)) ||
		    (services[i].reads && !health_reads_served(service)) ||
		    (services[i].changes && !health_changes_served(service)))
			return NOT_SERVING;
		return SERVING;
	}
	return SERVICE_UNKNOWN;
}

static const char *health_asked(const struct service_call *call)
{
	return CALL_REQUEST(call, Check)->service;
}

static int health_check(struct service_call *call, struct outcome *outcome)
{
	struct service *service = call->service;
	Grpc__Health__V1__HealthCheckResponse *out =
		call_message(call, &grpc__health__v1__health_check_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	pthread_mutex_lock(&service->lock);
	out->status = health_status(service, health_asked(call));
	pthread_mutex_unlock(&service->lock);
	if (out->status == SERVICE_UNKNOWN)
		return call_fail(call, BM_ENOSERVICE, "service", NULL);
	outcome->response = &out->base;
	return 0;
}

const struct rpc health_check_rpc = {
	RPC_OF(Health, Check),
	.access = ACCESS_ALL,
	.decide = health_check,
};

/* A stream of health, in its call's memory. */
struct watch {
	struct watch *next;
	struct service_call *call;
	bool has_status;
	serving status; /* that the caller has */
};

/* Under the service's lock. */
static void watch_report(struct watch *watch)
{
	Grpc__Health__V1__HealthCheckResponse out = GRPC__HEALTH__V1__HEALTH_CHECK_RESPONSE__INIT;

	out.status = health_status(watch->call->service, health_asked(watch->call));
	if (watch->has_status && watch->status == out.status)
		return;
	watch->has_status = true;
	watch->status = out.status;
	call_send(watch->call, &out.base);
}

/* Under the service's lock. */
static int watch_add(struct service *service, struct watch *watch)
{
	unsigned n = 0;

	for (const struct watch *w = service->watches; w; w = w->next)
		n += !strcmp(w->call->client.uri, watch->call->client.uri);
	if (n >= WATCHES_MAX)
		return call_failf(watch->call, BM_EBUSY, NULL,
				  "the endpoint has %d streams of health open", WATCHES_MAX);
	watch_report(watch);
	if (service->draining)
		return BM_EDRAIN;
	/* Whoever leaves from here on finds the watch in the list. */
	if (call_given_up(watch->call))
		return BM_ECANCELLED;
	watch->next = service->watches;
	service->watches = watch;
	return 0;
}

static int watch_open(struct service_call *call)
{
	struct watch *watch = call->state;
	int error;

	watch->call = call;
	pthread_mutex_lock(&call->service->lock);
	error = watch_add(call->service, watch);
	pthread_mutex_unlock(&call->service->lock);
	return error;
}

static void watch_cancel(struct service_call *call)
{
	struct service *service = call->service;
	bool found = false;

	pthread_mutex_lock(&service->lock);
	for (struct watch **at = &service->watches; !found && *at;) {
		found = (*at)->call == call;
		if (found)
			*at = (*at)->next;
		else
			at = &(*at)->next;
	}
	pthread_mutex_unlock(&service->lock);
	/* One that is not in the list has not begun yet, or was ended by health_notify. */
	if (found)
		call_end(call, BM_ECANCELLED);
}

void health_notify(struct service *service, bool end)
{
	struct watch *ended = NULL;

	pthread_mutex_lock(&service->lock);
	for (struct watch *watch = service->watches; watch; watch = watch->next)
		watch_report(watch);
	if (end) {
		ended = service->watches;
		service->watches = NULL;
	}
	pthread_mutex_unlock(&service->lock);
	while (ended) {
		struct service_call *call = ended->call;

		ended = ended->next;
		call_end(call, BM_EDRAIN);
	}
}

const struct rpc health_watch_rpc = {
	RPC_OF(Health, Watch),
	.access = ACCESS_ALL,
	.state_size = sizeof(struct watch),
	.stream =
		&(const struct rpc_stream){
			.only_waits = true,
			.open = watch_open,
			.cancel = watch_cancel,
		},
};
