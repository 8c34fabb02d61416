#include "wire.h"

/* 0001-01-01T00:00:00Z and 9999-12-31T23:59:59Z: what a Timestamp may hold. */
#define FIRST_SECOND INT64_C(-62135596800)
#define LAST_SECOND  INT64_C(253402300799)

void wire_set_time(Google__Protobuf__Timestamp *time, int64_t ms)
{
	/* Nanoseconds count forward before 1970, too. */
	time->nanos = (int32_t)((ms % 1000 + 1000) % 1000) * 1000000;
	time->seconds = (ms - time->nanos / 1000000) / 1000;
}

int wire_time_ms(const Google__Protobuf__Timestamp *from, int64_t *out)
{
	if (from->seconds < FIRST_SECOND || from->seconds > LAST_SECOND || from->nanos < 0 ||
	    from->nanos > 999999999)
		return BM_EINVAL;
	*out = from->seconds * 1000 + from->nanos / 1000000;
	return 0;
}
