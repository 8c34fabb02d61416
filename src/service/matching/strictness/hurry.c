#include "hurry.h"

#include "base/clock.h"

#define HURRY_NS (5 * CLOCK_NS_PER_SEC)

int hurry_refuse(struct service_call *call, const struct gallery_info *set)
{
	struct hurry *hurry = call->service->hurry;
	const uint64_t progress = hurry->progress;

	hurry->until_ns = clock_monotonic_ns() + HURRY_NS;
	jobs_wake(call->service->jobs, hurry->job);
	return call_failf(call, BM_EMEASURING, NULL, "gallery %s, %u %% done", set->name,
			  progress >> 8 == set->set ? (unsigned)(progress & 0xff) : 0);
}
