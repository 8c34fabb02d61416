/* Single fields of a message. */
#include <string.h>

#include "parse.h"

void parse_damaged(struct graph *g)
{
	graph_fail(g, "the file is not ONNX, or is damaged; export or download it again");
}

static bool parse_varint(struct bytes *in, uint64_t *out)
{
	*out = 0;
	for (unsigned shift = 0; shift < 64 && in->len; shift += 7) {
		const uint8_t byte = *in->data++;

		in->len--;
		*out |= (uint64_t)(byte & 0x7f) << shift;
		if (!(byte & 0x80))
			return true;
	}
	return false;
}

static bool parse_take(struct bytes *in, uint64_t len, struct bytes *out)
{
	if (len > in->len)
		return false;
	*out = (struct bytes){in->data, len};
	*in = (struct bytes){in->data + len, in->len - len};
	return true;
}

static bool parse_number(struct bytes *in, unsigned width, uint64_t *out)
{
	struct bytes fixed;

	if (!width)
		return parse_varint(in, out);
	*out = 0;
	return parse_take(in, width, &fixed) && memcpy(out, fixed.data, width);
}

static bool parse_payload(struct bytes *in, struct parse_field *out)
{
	const struct bytes start = *in;
	uint64_t len;

	if (out->wire == PARSE_BYTES)
		return parse_varint(in, &len) && parse_take(in, len, &out->bytes);
	if (out->wire != PARSE_VARINT && out->wire != PARSE_FIXED32 && out->wire != PARSE_FIXED64)
		return false;
	if (!parse_number(in,
			  out->wire == PARSE_VARINT    ? 0
			  : out->wire == PARSE_FIXED32 ? 4
						       : 8,
			  &out->value))
		return false;
	out->bytes = (struct bytes){start.data, start.len - in->len};
	return true;
}

bool parse_next(struct graph *g, struct bytes *message, struct parse_field *out)
{
	uint64_t key;

	if (g->error || !message->len)
		return false;
	if (parse_varint(message, &key) && key >> 3) {
		*out = (struct parse_field){.number = key >> 3, .wire = (enum parse_wire)(key & 7)};
		if (parse_payload(message, out))
			return true;
	}
	parse_damaged(g);
	return false;
}

bool parse_next_number(struct graph *g, struct parse_numbers *numbers, uint64_t *out)
{
	struct parse_field field;

	while (!numbers->packed.len) {
		if (!parse_next(g, &numbers->message, &field))
			return false;
		if (field.number == numbers->number)
			numbers->packed = field.bytes;
	}
	if (parse_number(&numbers->packed, numbers->width, out))
		return true;
	parse_damaged(g);
	return false;
}

struct parse_field parse_find(struct graph *g, struct bytes message, uint64_t number)
{
	struct parse_field field, found = {0};

	while (parse_next(g, &message, &field))
		found = field.number == number ? field : found;
	return found;
}
