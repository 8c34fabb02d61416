#include "packs.h"

#include <stdlib.h>

#include "base/clock.h"
#include "base/log.h"

/* After a worker of the second model that did not start. */
#define HANDS_REST_MS 60000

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
static int hands_ready_used(struct hands *hands)
{
	const struct service_options *options = &hands->service->options;
	const bool is_first = service_pack(hands->service) == options->pack;
	struct faceworker **used = is_first ? &hands->first : &hands->second;

	return *used ? faceworker_ready(*used)
		     : faceworker_open(is_first ? &options->worker : &options->staged_worker, used);
}

bool packs_second_decides(const struct service_call *call, struct gallery_snapshot *snapshot)
{
	struct gallery_models models;

	return !gallery_models(snapshot, &models) && packs_is_second(call->service, &models);
}

int hands_open(struct service *service, struct hands **out)
{
	struct hands *hands = calloc(1, sizeof(*hands));
	int error;

	if (!hands)
		return BM_ENOMEM;
	hands->service = service;
	error = hands_ready_used(hands);
	if (error)
		hands_close(hands);
	else
		*out = hands;
	return error;
}

void hands_close(struct hands *hands)
{
	if (!hands)
		return;
	faceworker_close(hands->first);
	faceworker_close(hands->second);
	free(hands);
}

static void hands_drop(struct faceworker **worker)
{
	faceworker_close(*worker);
	*worker = NULL;
}

/*
 * While the second model decides, too, each thread gets a worker of it. One thread at a time starts
 * its own, while the others serve calls, which the first model decides meanwhile.
 */
static void hands_ready_second(struct hands *hands)
{
	struct packs *packs = &hands->service->packs;

	if (!atomic_load(&packs->both_decide)) {
		hands_drop(&hands->second);
		return;
	}
	if (hands->second) {
		if (faceworker_ready(hands->second))
			hands_drop(&hands->second);
		return;
	}
	if (clock_monotonic_ns() < atomic_load(&packs->rest_until_ns) ||
	    atomic_exchange(&packs->starts, true))
		return;
	if (faceworker_open(&hands->service->options.staged_worker, &hands->second))
		atomic_store(&packs->rest_until_ns,
			     clock_monotonic_ns() + HANDS_REST_MS * CLOCK_NS_PER_MS);
	atomic_store(&packs->starts, false);
}

int hands_ready(struct hands *hands)
{
	int error = hands_ready_used(hands);

	if (service_pack(hands->service) != hands->service->options.pack)
		hands_drop(&hands->first);
	else if (!error)
		hands_ready_second(hands);
	return error;
}

struct faceworker *hands_worker(const struct hands *hands, const struct pack *pack)
{
	return pack == hands->service->options.pack ? hands->first : hands->second;
}
