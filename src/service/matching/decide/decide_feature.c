/*
 * Decisions about faces: Verify, Compare, VerifyDocument and Identify.
 *
 * Page: docs/integrate.md
 * Tests: loopback/service_test e2e/service_test e2e/naming_test e2e/fresh_test e2e/retries_test
 * e2e/cutting_test
 */
#include "base/clock.h"
#include "camera_faults.h"
#include "dead_ends.h"
#include "document.h"
#include "fresh.h"
#include "recent.h"
#include "service/core/feature.h"
#include "service/matching/standing/attempts.h"
#include "upright.h"
#include "watch/metrics/scrape.h"

extern const struct rpc analyse_rpc, extract_rpc, compare_rpc, verify_document_rpc,
	find_duplicates_rpc, identify_rpc, verify_rpc;

static const struct rpc *const rpcs[] = {
	&analyse_rpc,         &extract_rpc,  &compare_rpc, &verify_document_rpc,
	&find_duplicates_rpc, &identify_rpc, &verify_rpc,  NULL,
};

static void decide_hear(void *ctx, const uint8_t name[KEYS_PSEUDONYM_LEN], uint64_t n,
			int64_t ends_ms)
{
	struct service *service = ctx;

	if (!fresh_hear(service, name, ends_ms))
		attempts_count_shared(service, name, n, ends_ms);
}

static int decide_open(struct service *service)
{
	int error = recent_open(&service->recent);

	if (!error)
		error = upright_open(&service->upright);
	if (!error)
		error = camera_faults_open(&service->stale_endpoints);
	if (!error)
		error = camera_faults_open(&service->unjudged_cameras);
	if (!error)
		error = camera_faults_open(&service->faulty_cameras);
	if (!error)
		writer_listen_attempts(service->options.writer, decide_hear, service);
	return error;
}

static int decide_keep_heads(struct job_step *step)
{
	gallery_keep_heads(((struct service *)step->ctx)->options.store, step->stop);
	return 0;
}

static const struct job heads_job = {
	.name = "heads",
	.place = JOB_THREAD,
	.step = decide_keep_heads,
};

static void decide_close(struct service *service)
{
	writer_listen_attempts(service->options.writer, NULL, NULL);
	recent_close(service->recent);
	upright_close(service->upright);
	camera_faults_close(service->stale_endpoints);
	camera_faults_close(service->unjudged_cameras);
	camera_faults_close(service->faulty_cameras);
}

static void decide_write_metrics(struct service *service, struct scrape *out)
{
	const int64_t now_ns = clock_monotonic_ns();

	metric_liveness_networks(out, (double)service_pack(service)->n_liveness);
	camera_faults_write(service->faulty_cameras, now_ns, metric_camera_faulty_frames, out);
	camera_faults_write(service->stale_endpoints, now_ns, metric_endpoint_stale_captures, out);
	camera_faults_write(service->unjudged_cameras, now_ns, metric_liveness_unjudged_captures,
			    out);
	trust_write_metrics(service, out);
}

const struct feature decide_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&heads_job),
	.open = decide_open,
	.close = decide_close,
	.call_settled = fresh_settle,
	.case_decided = dead_ends_settle,
	.call_ends = camera_faults_count,
	.write_metrics = decide_write_metrics,
};
