#include "live_fmr.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "watch/metrics/metrics.h"

/* Places in the table; two people who share one may be counted again. */
#define LIVE_PEOPLE 16384

/* People whose probes were counted today, by pseudonym. */
struct live_people {
	_Atomic uint64_t people[LIVE_PEOPLE];
};

struct live_people *live_people_new(void)
{
	return calloc(1, sizeof(struct live_people));
}

/*
 * Whether the person was compared at this site today. Pictures of one person score alike, so
 * repeating the comparison would only make the sample look larger than it is. When two people
 * share a place in the table, they may count again.
 */
static bool live_met_today(struct service_call *call, const char *gallery, const char *subject)
{
	const uint64_t day = (uint64_t)(clock_wall_ms() / CLOCK_DAY_MS);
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
	return atomic_exchange(&call->service->live_people->people[person % LIVE_PEOPLE], person) ==
	       person;
}

void live_choose(struct service_call *call, const struct claim *claim)
{
	if (call->sample->met && live_met_today(call, claim->gallery.name, claim->subject))
		call->sample->met = 0;
}

void live_count(struct service_call *call, const struct claim *claim)
{
	const struct rate_sample *sample = call->sample;
	struct policy_endpoint endpoint;

	if (sample->met && !policy_endpoint_parse(call->client.uri, &endpoint))
		metrics_add_trials(call->service->options.metrics, METRICS_LIVE_FMR,
				   (const char *[]){endpoint.class, endpoint.site}, sample->met,
				   sample->matched, claim->how.each_rate);
}
