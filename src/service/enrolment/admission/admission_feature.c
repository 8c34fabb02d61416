/*
 * Admission: the one way by which a face reaches a subject.
 *
 * Page: docs/decisions.md#admission
 * Tests: loopback/carried_test e2e/admission_test e2e/findings_test e2e/remains_test
 */
#include "matched.h"
#include "service/core/feature.h"
#include "service/core/items.h"

static const char *const admission_prefixes[] = {REMEMBERED_CASE_PREFIX, MATCHED_PREFIX, NULL};

static bool admission_has_old_faces(void *ctx, struct db_txn *txn)
{
	(void)ctx;
	return items_have_ended(txn, admission_prefixes);
}

static int admission_erase_old_faces(struct job_step *step)
{
	return items_erase_ended(step, admission_prefixes);
}

static const struct job old_faces_job = {
	.name = "old_faces",
	.place = JOB_SHARED,
	.is_due = admission_has_old_faces,
	.step = admission_erase_old_faces,
};

const struct feature admission_feature = {
	.rpcs = (const struct rpc *const[]){NULL},
	.jobs = FEATURE_JOBS(&old_faces_job),
	.document_compared = matched_note,
};
