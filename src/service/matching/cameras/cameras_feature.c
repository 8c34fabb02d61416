/*
 * The one bad camera: each endpoint's pictures are compared with those of its siblings. What is
 * found is the item "camera/MONTH/CHECKSUM", a CameraFinding, for the month's report.
 *
 * Page: docs/operate.md
 * Tests: unit/service/siblings_test e2e/cameras_test
 */
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "cameras.h"
#include "service/core/audit_entry.h"
#include "service/core/backlog.h"
#include "service/core/feature.h"
#include "service/core/items.h"
#include "service/matching/rates/rate_store.h"

#define FINDING_PREFIX "camera/"
/* In one month's report. */
#define FINDINGS_MAX 1000

static const struct rpc *const rpcs[] = {NULL};

/* That nobody is on file, or that a face is a stranger's, says nothing about the camera. */
static void cameras_note_call(struct service_call *call)
{
	const struct probe *probe = call->request.probes;

	/* An applicant's photograph comes before the capture. */
	if (probe && probe->role == PROBE_GIVEN && probe->next)
		probe = probe->next;
	if (call->purpose && call->purpose->compare_cameras && probe && probe->report &&
	    !call->job.repeated && !call->is_late)
		cameras_count(call, "", probe,
			      probe->finding || call->outcome.reason == BM_EUNCERTAIN);
}

/* They are kept as long as the error rates of their month. */
static int findings_forget_old(struct service *service, struct db_txn *txn, const char *month)
{
	char name[ITEM_NAME_LEN] = FINDING_PREFIX;
	int error = 0;

	while (!error && items_next(txn, FINDING_PREFIX, name) &&
	       atoi(name + strlen(FINDING_PREFIX)) < atoi(month) - RATE_STORE_YEARS)
		error = items_remove(service, txn, name);
	return error;
}

static int finding_leave_entry(struct service *service, struct db_txn *txn,
			       Biomatch__V1__CameraFinding *finding)
{
	Biomatch__V1__AuditEntry entry = BIOMATCH__V1__AUDIT_ENTRY__INIT;
	char *reasons[] = {finding->camera, finding->measure};

	entry.reasons = reasons;
	entry.n_reasons = 2;
	return audit_entry_leave(service, txn, "camera", NULL, NULL, entry);
}

static int finding_write(struct service *service, struct db_txn *txn, const void *note)
{
	const struct camera_finding *camera = note;
	const int64_t now_ms = clock_wall_ms();
	Biomatch__V1__CameraFinding finding = BIOMATCH__V1__CAMERA_FINDING__INIT;
	Google__Protobuf__Timestamp now = GOOGLE__PROTOBUF__TIMESTAMP__INIT;
	char month[RATE_SAMPLE_MONTH_LEN + 1], name[ITEM_NAME_LEN];
	int error;

	wire_set_time(&now, now_ms);
	rate_sample_month(now_ms, month);
	snprintf(name, sizeof(name), FINDING_PREFIX "%s/%016" PRIx64 "/%s", month,
		 bytes_checksum(camera->name, strlen(camera->name)), camera->measure);
	if (items_have(txn, name))
		return 0;
	finding.camera = (char *)(uintptr_t)camera->name;
	finding.measure = (char *)(uintptr_t)camera->measure;
	finding.found_at = &now;
	finding.value = camera->value;
	finding.siblings = camera->siblings;
	error = findings_forget_old(service, txn, month);
	if (!error)
		error = items_put_message(service, txn, name, NULL, 0, &finding.base);
	return error ? error : finding_leave_entry(service, txn, &finding);
}

static uint64_t findings_count_notes(void *ctx, struct db_txn *txn)
{
	(void)txn;
	return backlog_count(((struct service *)ctx)->camera_findings);
}

static int findings_write_notes(struct job_step *step)
{
	return backlog_write(((struct service *)step->ctx)->camera_findings, step, finding_write);
}

static void findings_notes_written(void *ctx, int error)
{
	backlog_written(((struct service *)ctx)->camera_findings, error);
}

static const struct job cameras_job = {
	.name = "cameras",
	.place = JOB_SHARED,
	.backlog = findings_count_notes,
	.step = findings_write_notes,
	.done = findings_notes_written,
};

static int findings_report(struct service_call *call, struct db_txn *txn, const char *month,
			   ProtobufCMessage *report)
{
	Biomatch__V1__GetErrorRatesResponse *out = (void *)report;
	char prefix[ITEM_NAME_LEN], name[ITEM_NAME_LEN];
	ProtobufCMessage *message;
	int error = 0;

	out->cameras = call_alloc(call, FINDINGS_MAX * sizeof(*out->cameras));
	if (!out->cameras)
		return BM_ENOMEM;
	snprintf(prefix, sizeof(prefix), FINDING_PREFIX "%s/", month);
	strcpy(name, prefix);
	while (!error && out->n_cameras < FINDINGS_MAX && items_next(txn, prefix, name)) {
		error = items_get(call->service, txn, name,
				  &biomatch__v1__camera_finding__descriptor, &call->arena,
				  &message);
		out->cameras[out->n_cameras++] = (Biomatch__V1__CameraFinding *)message;
	}
	return error;
}

const struct feature cameras_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&cameras_job),
	.open = cameras_open,
	.tick = cameras_tick,
	.close = cameras_close,
	.call_settled = cameras_note_call,
	.month_report = findings_report,
	.write_metrics = cameras_write_metrics,
};
