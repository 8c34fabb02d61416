/* PlanImport: what an import has to know of its gallery before it stores anything. */
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "examined.h"
#include "policy/galleries.h"
#include "service/matching/decide/match.h"

struct import_plan {
	struct gallery_info gallery;
	struct service_limits limits;
	Biomatch__V1__SearchLimit limit;
};

static int import_plan_prepare(struct service_call *call)
{
	const Biomatch__V1__PlanImportRequest *request = CALL_REQUEST(call, PlanImport);
	const int error = call_check_text(call, "gallery", request->gallery, 1, GALLERY_NAME_MAX)
				  ?: call_allow(call, request->purpose, request->gallery);

	/* A counter that enrols a folder gets an empty answer, since a denial would raise alerts.
	 */
	return error ?: call->purpose->rehearsal ? examined_allow(call, NULL) : 0;
}

static Biomatch__V1__SearchLimit *import_plan_report_limit(struct service_limit *limit,
							   Biomatch__V1__SearchLimit *out)
{
	biomatch__v1__search_limit__init(out);
	out->purpose = limit->purpose;
	out->references = limit->references;
	return *limit->purpose ? out : NULL;
}

static int import_plan_read(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__PlanImportResponse *out =
		call_message(call, &biomatch__v1__plan_import_response__descriptor);
	struct gallery_store *store = call->service->options.store;
	struct import_plan *plan = call->state;
	struct gallery_snapshot *snapshot;
	int error;

	if (!out)
		return BM_ENOMEM;
	outcome->response = &out->base;
	if (!examined_is_allowed(call))
		return 0;
	error = gallery_snapshot_open(store, &snapshot);
	if (error)
		return error;
	error = find_gallery(call, snapshot, call->request.galleries[0], "gallery", &plan->gallery)
			?: service_limits_under(call->policy->policy, call->pack, store, snapshot,
						&plan->gallery, &plan->limits);
	gallery_snapshot_close(snapshot);
	out->examines = true;
	out->references = plan->gallery.encounters;
	out->searches = plan->gallery.encounters <= EXAMINED_MAX_SEARCHED;
	out->keeps_images = call->purpose->keep_image != POLICY_KEEP_NOTHING;
	out->supersedes =
		policy_admission(call->policy->policy, call->purpose, plan->gallery.name).supersede;
	out->pack_limit = import_plan_report_limit(&plan->limits.enforced, &plan->limit);
	out->id_pattern = plan->gallery.id_rule.pattern;
	out->id_letter_case = plan->gallery.id_rule.letter_case;
	out->id_ignored = plan->gallery.id_rule.ignored;
	return error;
}

const struct rpc plan_import_rpc = {
	RPC_OF(EnrolmentService, PlanImport),
	.operation = POLICY_ENROL,
	.audit = true,
	.state_size = sizeof(struct import_plan),
	.prepare = import_plan_prepare,
	.read = import_plan_read,
};
