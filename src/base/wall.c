/* The three times of clock.h, as the steady time judges the machine's clock. */
#include "steady.h"

static _Atomic int64_t wall_shift_ms;

int64_t clock_wall_ms(void)
{
	return steady_read().likely_ms + wall_shift_ms;
}

int64_t clock_earliest_ms(void)
{
	return steady_read().earliest_ms + wall_shift_ms;
}

int64_t clock_latest_ms(void)
{
	return steady_read().latest_ms + wall_shift_ms;
}

void clock_shift_wall(int64_t by_ms)
{
	wall_shift_ms = by_ms;
}
