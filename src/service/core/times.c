#include "times.h"

int time_from_wire(struct service_call *call, const char *field,
		   const Google__Protobuf__Timestamp *from, int64_t absent, int64_t *out)
{
	*out = absent;
	if (!from)
		return 0;
	if (wire_time_ms(from, out))
		return call_failf(call, BM_EINVAL, field, "%s is not a time from year 1 to 9999",
				  field);
	return 0;
}

Google__Protobuf__Timestamp *time_to_wire(struct service_call *call, int64_t ms)
{
	Google__Protobuf__Timestamp *out =
		call_message(call, &google__protobuf__timestamp__descriptor);

	if (out)
		wire_set_time(out, ms);
	return out;
}
