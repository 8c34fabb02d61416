#include "looks.h"

#include "service/core/packs.h"
#include "upright.h"

struct looks {
	const struct service_call *call;
	const struct probe *probes;
	struct face_report *const *reports;
	int *errors;
	size_t n;
	atomic_size_t next;
};

int looks_damage(int error)
{
	return bm_error_grpc(error) == GRPC_INVALID_ARGUMENT ? error : 0;
}

/*
 * If a purpose compares its endpoints as cameras, each of them is one fixed camera. With one_face,
 * small faces in an otherwise empty frame can refer the capture.
 */
static bool looks_may_be_brief(const struct service_call *call)
{
	return call->rpc->operation == POLICY_VERIFY && call->purpose->compare_cameras &&
	       !call->purpose->one_face;
}

static int looks_take_one(const struct service_call *call, struct faceworker *worker,
			  const struct probe *probe, struct face_report *report)
{
	const bool is_gate = looks_may_be_brief(call);
	const unsigned brief = is_gate ? upright_plan(call->service->upright, call->client.uri) : 0;
	const int error = faceworker_run_in(worker, probe->picture.data, probe->picture.len,
					    probe->wanted | brief, probe->region,
					    call->client.deadline_ns, report);

	if (!error && is_gate)
		upright_note(call->service->upright, call->client.uri, report);
	return error;
}

/* While the model changes, a thread that joins may have no worker for the call's pack. */
static void looks_take_part(void *arg)
{
	struct looks *looks = arg;
	const struct service_call *call = looks->call;
	struct faceworker *worker = face_workers_worker(batch_thread_state(), call->pack);
	size_t at;

	while (worker && (at = atomic_fetch_add(&looks->next, 1)) < looks->n) {
		const struct probe *probe = &looks->probes[at];

		if (!probe->picture.data)
			continue;
		if (probe->examined)
			*looks->reports[at] = *probe->examined;
		looks->errors[at] =
			probe->examined ? 0
					: looks_take_one(call, worker, probe, looks->reports[at]);
		if (looks->errors[at] && !looks_damage(looks->errors[at]))
			atomic_store(&looks->next, looks->n);
	}
}

void looks_take(const struct service_call *call, const struct probe *probes, size_t n,
		struct face_report *const *reports, int *errors)
{
	struct looks looks = {
		.call = call, .probes = probes, .reports = reports, .errors = errors, .n = n};
	size_t pictures = 0;

	for (size_t i = 0; i < n; i++) {
		pictures += probes[i].picture.data != NULL;
		errors[i] = BM_ENOWORKER;
	}
	if (pictures > 1)
		batch_pool_share(call->service->face, looks_take_part, &looks);
	else if (pictures)
		looks_take_part(&looks);
}
