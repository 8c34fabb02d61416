/*
 * Thresholds that are measured on the service's own people.
 *
 * Page: docs/accuracy.md
 * Tests: loopback/measure_test loopback/survey_test e2e/strictness_test e2e/neighbours_test
 *        e2e/remeasure_test e2e/self_measure_test e2e/small_gallery_test
 */
#include "growth.h"
#include "populations.h"
#include "remeasure.h"
#include "saved_survey.h"
#include "service/core/feature.h"

extern const struct rpc keep_calibration_rpc, measure_gallery_rpc;

static const struct rpc *const rpcs[] = {
	&keep_calibration_rpc,
	&measure_gallery_rpc,
	NULL,
};

static int strictness_open(struct service *service)
{
	return remeasure_open(service) ?: populations_open(service);
}

static void strictness_close(struct service *service)
{
	populations_close(service);
	remeasure_close(service);
}

static void strictness_write_metrics(struct service *service, struct scrape *out)
{
	growth_write_metrics(service, out);
	populations_write_metrics(service, out);
}

const struct feature strictness_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&populations_job, &saved_survey_job, &remeasure_job),
	.open = strictness_open,
	.close = strictness_close,
	.claim_settled = populations_note,
	.write_metrics = strictness_write_metrics,
};
