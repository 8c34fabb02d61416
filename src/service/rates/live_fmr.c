#include "live_fmr.h"

#include <string.h>

#include "base/clock.h"
#include "face/pack/pack.h"
#include "groups.h"
#include "store/gallery/models.h"
#include "watch/metrics/metrics.h"

#define DAY_MS 86400000

void live_count(struct service_call *call, const struct live_trials *live)
{
	struct policy_endpoint endpoint;

	if (live->n && !policy_endpoint_parse(call->client.uri, &endpoint))
		metrics_add_trials(call->service->options.metrics, METRICS_LIVE_FMR,
				   (const char *[]){endpoint.class, endpoint.site}, live->n,
				   live->matches, live->rate);
}

/*
 * Whether the person was compared at this site today. Pictures of one person score alike, so
 * repeating the comparison would only make the sample look larger than it is. When two people
 * share a place in the table, they may count again.
 */
static bool live_met_today(struct service_call *call, const char *gallery, const char *subject)
{
	const uint64_t day = (uint64_t)(clock_wall_ms() / DAY_MS);
	uint8_t name[KEYS_PSEUDONYM_LEN];
	struct policy_endpoint endpoint;
	uint64_t person;

	if (policy_endpoint_parse(call->client.uri, &endpoint))
		return true;
	if (keys_pseudonym(call->service->options.keys, KEYS_AUDIT,
			   (const struct bytes[]){bytes_of_text(gallery),
						  bytes_of_text(subject),
						  bytes_of_text(endpoint.site),
						  bytes_of_text(endpoint.class),
						  {(const uint8_t *)&day, sizeof(day)}},
			   5, name))
		return true;
	memcpy(&person, name, sizeof(person));
	return atomic_exchange(&call->service->live_people[person % LIVE_PEOPLE], person) == person;
}

static void live_add(struct service_call *call, const struct rate_sample_probe *probe,
		     const struct strictness *how, const struct gallery_stranger *met, size_t n,
		     struct live_trials *out)
{
	*out = (struct live_trials){.n = n, .rate = how->each_rate};
	for (size_t i = 0; i < n; i++)
		out->matches +=
			met[i].score >= strictness_of_pair(call, *how, probe->recognisability,
							   met[i].recognisability)
						.threshold;
}

/* The gallery by the templates of one model, which may be the staged ones. */
static int live_find(struct gallery_snapshot *snapshot, const char *name, const struct pack *pack,
		     struct gallery_info *out)
{
	struct gallery_info gallery;
	int error = gallery_find(snapshot, name, out);

	if (error || models_fit(pack, out))
		return error;
	gallery = *out;
	return gallery_staged(snapshot, &gallery, out) && models_fit(pack, out) ? 0 : BM_EMODEL;
}

void live_compare(struct service_call *call, const char *gallery, const char *subject,
		  const struct rate_sample_probe *probe, const struct strictness *how,
		  struct live_trials *out, struct rate_sample *trial)
{
	struct gallery_snapshot *snapshot;
	struct gallery_info info;
	struct gallery_stranger met[RATE_SAMPLE_STRANGERS];
	size_t n = 0;
	int error;

	if (gallery_snapshot_open(call->service->options.store, &snapshot))
		return;
	error = live_find(snapshot, gallery, probe->pack, &info);
	if (!error)
		error = gallery_sample(snapshot, &info, subject, probe->embedding, info.dim,
				       (uint64_t)clock_monotonic_ns(), met, RATE_SAMPLE_STRANGERS,
				       &n);
	if (!error && call->purpose->count_groups)
		groups_compare(call, snapshot, &info, subject, probe, trial);
	gallery_snapshot_close(snapshot);
	if (error)
		n = 0;
	trial->n_strangers = rate_sample_strangers(probe, met, n, trial->strangers);
	trial->allowed = how->rate * (double)trial->n_strangers;
	if (n && !live_met_today(call, gallery, subject))
		live_add(call, probe, how, met, n, out);
	bytes_wipe(met, sizeof(met));
}
