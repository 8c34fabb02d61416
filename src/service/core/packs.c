#include "packs.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

/* After a worker of the second model that did not start. */
#define FACE_WORKERS_REST_MS 60000

const struct pack *service_pack(struct service *service)
{
	return atomic_load(&service->packs.in_use);
}

/* Whether the second model decides, and its pack is here. */
static bool packs_is_second(const struct service *service, const struct gallery_models *models)
{
	const struct pack *pack = service->options.staged;

	return pack && models->state == GALLERY_MODEL_SERVES &&
	       !memcmp(models->digest, pack->digest, sizeof(models->digest));
}

void packs_turn(struct service *service)
{
	const struct service_options *options = &service->options;
	const struct pack *before = service_pack(service), *now = before;
	struct gallery_snapshot *snapshot;
	uint8_t digest[PACK_SHA256_LEN];
	struct gallery_models models;

	if (!options->staged || gallery_snapshot_open(options->store, &snapshot))
		return;
	if (!gallery_serving_model(snapshot, digest))
		now = memcmp(digest, options->staged->digest, sizeof(digest)) ? options->pack
									      : options->staged;
	if (!gallery_models(snapshot, &models))
		atomic_store(&service->packs.both_decide, packs_is_second(service, &models));
	gallery_snapshot_close(snapshot);
	if (now != before && atomic_compare_exchange_strong(&service->packs.in_use, &before, now))
		log_notice("model_taken", "model=%s", now->model);
}

/* Starts or renews the worker of the pack in use. */
static int face_workers_ready_used(struct face_workers *workers)
{
	const struct service_options *options = &workers->service->options;
	const bool is_first = service_pack(workers->service) == options->pack;
	struct faceworker **used = is_first ? &workers->first : &workers->second;

	return *used ? faceworker_ready(*used)
		     : faceworker_open(is_first ? &options->worker : &options->staged_worker, used);
}

bool packs_second_decides(const struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct gallery_models models;

	return !gallery_models(snapshot, &models) && packs_is_second(call->service, &models);
}

int64_t packs_tried_ms(struct service *service, struct gallery_snapshot *snapshot)
{
	const int64_t tried_ms = atomic_load(&service->packs.tried_ms);
	struct gallery_models models;

	return !gallery_models(snapshot, &models) && tried_ms >= models.staged_ms ? tried_ms : 0;
}

int face_workers_open(struct service *service, struct face_workers **out)
{
	struct face_workers *workers = calloc(1, sizeof(*workers));
	int error;

	if (!workers)
		return BM_ENOMEM;
	workers->service = service;
	error = face_workers_ready_used(workers);
	if (error)
		face_workers_close(workers);
	else
		*out = workers;
	return error;
}

void face_workers_close(struct face_workers *workers)
{
	if (!workers)
		return;
	faceworker_close(workers->first);
	faceworker_close(workers->second);
	free(workers);
}

static void face_workers_drop(struct faceworker **worker)
{
	faceworker_close(*worker);
	*worker = NULL;
}

/*
 * While the second model decides, too, each thread gets a worker of it. One thread at a time starts
 * its own, while the others serve calls, which the first model decides meanwhile.
 */
static void face_workers_ready_second(struct face_workers *workers)
{
	struct packs *packs = &workers->service->packs;

	if (!atomic_load(&packs->both_decide)) {
		face_workers_drop(&workers->second);
		return;
	}
	if (workers->second) {
		if (faceworker_ready(workers->second))
			face_workers_drop(&workers->second);
		return;
	}
	if (clock_monotonic_ns() < atomic_load(&packs->rest_until_ns) ||
	    atomic_exchange(&packs->starts, true))
		return;
	if (faceworker_open(&workers->service->options.staged_worker, &workers->second))
		atomic_store(&packs->rest_until_ns,
			     clock_monotonic_ns() + FACE_WORKERS_REST_MS * CLOCK_NS_PER_MS);
	atomic_store(&packs->starts, false);
}

int face_workers_ready(struct face_workers *workers)
{
	int error = face_workers_ready_used(workers);

	if (service_pack(workers->service) != workers->service->options.pack)
		face_workers_drop(&workers->first);
	else if (!error)
		face_workers_ready_second(workers);
	return error;
}

struct faceworker *face_workers_worker(const struct face_workers *workers, const struct pack *pack)
{
	return pack == workers->service->options.pack ? workers->first : workers->second;
}
