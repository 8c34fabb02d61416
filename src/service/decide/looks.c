#include "looks.h"

#include "service/core/packs.h"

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
		looks->errors[at] = faceworker_run_in(
			worker, probe->picture.data, probe->picture.len, probe->wanted,
			probe->region, call->client.deadline_ns, looks->reports[at]);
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
