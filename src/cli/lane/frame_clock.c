#include "frame_clock.h"

#include <sys/param.h>

#include "base/clock.h"

/* A camera's clock may lose one part in so many. A quartz is better than that. */
#define FRAME_CLOCK_DRIFT 5000
/* Frames are catching up if they gain more than the jitter, and one part in so many of the time. */
#define FRAME_CLOCK_JITTER_NS (50 * CLOCK_NS_PER_MS)
#define FRAME_CLOCK_GAIN      50
#define FRAME_CLOCK_SETTLE_NS (500 * CLOCK_NS_PER_MS)

bool frame_clock_convert(struct frame_clock *clock, int64_t stamp_ns, int64_t now_ns,
			 int64_t *captured_ns)
{
	const int64_t passed_ns = now_ns - clock->arrived_ns, own_ns = now_ns - stamp_ns;
	const int64_t before_ns =
		clock->arrived_ns ? clock->offset_ns + passed_ns / FRAME_CLOCK_DRIFT : own_ns;

	clock->offset_ns = MIN(before_ns, own_ns);
	clock->gained_ns = MAX(clock->gained_ns - passed_ns / FRAME_CLOCK_GAIN, 0) +
			   (before_ns - clock->offset_ns);
	if (!clock->arrived_ns || clock->gained_ns > FRAME_CLOCK_JITTER_NS) {
		clock->trusted_ns = now_ns + FRAME_CLOCK_SETTLE_NS;
		clock->gained_ns = 0;
	}
	clock->arrived_ns = now_ns;
	*captured_ns = stamp_ns + clock->offset_ns;
	return now_ns >= clock->trusted_ns;
}
