/*
 * Expected travellers: lists that a search covers instead of the whole gallery.
 *
 * Page: docs/decisions.md#lists-of-travellers
 * Tests: e2e/expected_test
 */
#include "biomatch/v1/admin_service.pb-c.h"
#include "lists.h"
#include "service/core/feature.h"
#include "watch/metrics/metrics.h"

extern const struct rpc expect_rpc, list_expected_rpc;

static const struct rpc *const rpcs[] = {&expect_rpc, &list_expected_rpc, NULL};

static int expected_search_list(struct service_call *call, struct db_txn *txn, const char *gallery,
				uint8_t (**owners)[REQUESTS_OWNER_LEN], size_t *n)
{
	struct list_subjects subjects = {0};
	Biomatch__V1__ExpectedList *list;
	struct list_place place;
	int error = list_find(call->service, txn, gallery, call->request.expected_list, &place);

	if (!error)
		error = list_read(call, txn, &place, &list);
	if (error)
		return error;
	metrics_add(call->service->options.metrics, METRICS_EXPECTED_SEARCHES,
		    (const char *[]){list ? "known" : "unknown"}, 1);
	error = list ? list_read_subjects(call, txn, &place, &subjects) : BM_ENOLIST;
	*owners = subjects.owners;
	*n = subjects.n;
	return error;
}

static int expected_export(struct service_call *call, struct db_txn *txn, const char *gallery,
			   const char *subject, ProtobufCMessage *export)
{
	Biomatch__V1__SubjectExport *out = (void *)export;

	return lists_of(call, txn, gallery, subject, &out->expected, &out->n_expected);
}

const struct feature expected_feature = {
	.rpcs = rpcs,
	.jobs = FEATURE_JOBS(&old_lists_job),
	.search_list = expected_search_list,
	.subject_export = expected_export,
};
