#include "boxes.h"

#include <string.h>

bool box_take(struct bytes *in, struct box *out)
{
	size_t head = 8;
	uint64_t len;

	if (in->len < head)
		return false;
	len = bytes_get_be32(in->data);
	if (len == 1 && in->len >= 16) {
		len = (uint64_t)bytes_get_be32(in->data + 8) << 32 | bytes_get_be32(in->data + 12);
		head = 16;
	}
	if (!len)
		len = in->len;
	if (len < head || len > in->len)
		return false;
	*out = (struct box){in->data + 4, {in->data + head, (size_t)len - head}};
	*in = (struct bytes){in->data + len, in->len - (size_t)len};
	return true;
}

bool box_is(const uint8_t *type, const char *wanted)
{
	return !memcmp(type, wanted, BOX_TYPE_LEN);
}

struct bytes box_find(struct bytes in, const char *type, size_t offset)
{
	struct box box;

	while (box_take(&in, &box)) {
		if (box_is(box.type, type) && box.content.len >= offset)
			return (struct bytes){box.content.data + offset, box.content.len - offset};
	}
	return (struct bytes){0};
}

uint32_t box_take_number(struct bytes *in, size_t len)
{
	uint32_t value = 0;

	if (in->len < len) {
		in->len = 0;
		return 0;
	}
	for (; len; len--, in->len--)
		value = value << 8 | *in->data++;
	return value;
}
