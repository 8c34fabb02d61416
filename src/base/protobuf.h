/*
 * Protobuf's wire format, for messages that are too many or too large to unpack, or not yet
 * trusted. A function that takes something moves `in` past it, and returns false if it is
 * malformed.
 *
 * Thread: any.  Owns: nothing; fields point into their message.
 */
#ifndef BASE_PROTOBUF_H
#define BASE_PROTOBUF_H

#include <stdbool.h>

#include "bytes.h"

#define PROTOBUF_VARINT_MAX 10

enum protobuf_wire { PROTOBUF_VARINT, PROTOBUF_FIXED64, PROTOBUF_BYTES, PROTOBUF_FIXED32 = 5 };

struct protobuf_field {
	uint32_t number;
	enum protobuf_wire wire;
	uint64_t value;     /* 0 for PROTOBUF_BYTES */
	struct bytes bytes; /* empty for the other types */
};

/* Returns the end of the number. */
static inline uint8_t *protobuf_put_varint(uint8_t *out, uint64_t number)
{
	for (; number >= 0x80; number >>= 7)
		*out++ = (uint8_t)(number | 0x80);
	*out++ = (uint8_t)number;
	return out;
}

/* Takes no more bytes than a number of so many bits needs. */
static inline bool protobuf_take_varint(struct bytes *in, unsigned bits, uint64_t *out)
{
	*out = 0;
	for (unsigned shift = 0; shift < bits && in->len; shift += 7) {
		const uint8_t byte = *in->data++;

		in->len--;
		*out |= (uint64_t)(byte & 0x7f) << shift;
		if (byte < 0x80)
			return true;
	}
	return false;
}

/* Takes a number of `width` bytes, or a varint if the width is 0. */
static inline bool protobuf_take_number(struct bytes *in, unsigned width, uint64_t *out)
{
	*out = 0;
	if (!width)
		return protobuf_take_varint(in, 64, out);
	if (width > in->len)
		return false;
	memcpy(out, in->data, width);
	*in = (struct bytes){in->data + width, in->len - width};
	return true;
}

static inline unsigned protobuf_width(enum protobuf_wire wire)
{
	return wire == PROTOBUF_FIXED64 ? 8 : wire == PROTOBUF_FIXED32 ? 4 : 0;
}

/* Groups and the reserved wire types count as malformed. */
static inline bool protobuf_take_field(struct bytes *in, struct protobuf_field *out)
{
	uint64_t tag, len;

	if (!protobuf_take_varint(in, 32, &tag) || tag > UINT32_MAX || !(tag >> 3))
		return false;
	*out = (struct protobuf_field){.number = (uint32_t)(tag >> 3), .wire = tag & 7};
	if (out->wire == PROTOBUF_VARINT || protobuf_width(out->wire))
		return protobuf_take_number(in, protobuf_width(out->wire), &out->value);
	if (out->wire != PROTOBUF_BYTES || !protobuf_take_varint(in, 32, &len) || len > in->len)
		return false;
	out->bytes = (struct bytes){in->data, len};
	*in = (struct bytes){in->data + len, in->len - len};
	return true;
}

#endif
