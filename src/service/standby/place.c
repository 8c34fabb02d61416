#include "place.h"

#include <string.h>

void place_to_wire(const struct changes_place *from, Biomatch__V1__ChangePlace *to)
{
	biomatch__v1__change_place__init(to);
	to->sequence = from->sequence;
	to->epoch = from->epoch;
	to->hash = (ProtobufCBinaryData){CHANGES_HASH_LEN, (uint8_t *)(uintptr_t)from->hash};
}

int place_from_wire(const Biomatch__V1__ChangePlace *from, struct changes_place *out)
{
	if (!from || from->hash.len != CHANGES_HASH_LEN)
		return BM_EPROTO;
	*out = (struct changes_place){.sequence = from->sequence, .epoch = from->epoch};
	memcpy(out->hash, from->hash.data, CHANGES_HASH_LEN);
	return 0;
}
