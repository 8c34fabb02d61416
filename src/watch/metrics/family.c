#include "family.h"

#include "base/clock.h"

#define US CLOCK_NS_PER_US
#define MS CLOCK_NS_PER_MS

/* From the comparison of two templates to the longest time that a call may take. */
const int64_t metrics_bounds[METRICS_BOUNDS] = {
	50 * US, 100 * US, 250 * US, 500 * US, 1 * MS,    2500 * US, 5 * MS,    10 * MS,    25 * MS,
	50 * MS, 100 * MS, 250 * MS, 500 * MS, 1000 * MS, 2500 * MS, 5000 * MS, 10000 * MS,
};

/* The middle of the range decides nothing; what is refused and what is certain does. */
#define SHARE (CLOCK_NS_PER_SEC / 100)
const int64_t metrics_share_bounds[METRICS_BOUNDS] = {
	20 * SHARE, 40 * SHARE, 50 * SHARE, 60 * SHARE, 65 * SHARE,  70 * SHARE,
	75 * SHARE, 78 * SHARE, 80 * SHARE, 82 * SHARE, 85 * SHARE,  88 * SHARE,
	90 * SHARE, 93 * SHARE, 96 * SHARE, 99 * SHARE, 100 * SHARE,
};
