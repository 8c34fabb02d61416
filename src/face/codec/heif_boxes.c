#include "heif_boxes.h"

#include <string.h>

#define TYPE_LEN 4u
/* The version and flags of a full box. */
#define VERSION_LEN 4u

struct heif_box {
	const uint8_t *type;
	struct bytes content;
};

/* Takes the first box off in; false at the end, and for one that does not fit. */
static bool heif_box_take(struct bytes *in, struct heif_box *out)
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
	*out = (struct heif_box){in->data + 4, {in->data + head, (size_t)len - head}};
	*in = (struct bytes){in->data + len, in->len - (size_t)len};
	return true;
}

static bool heif_box_is(const uint8_t *type, const char *wanted)
{
	return !memcmp(type, wanted, TYPE_LEN);
}

/* The content of the first box of this type, from an offset on; empty where there is none. */
static struct bytes heif_box_find(struct bytes in, const char *type, size_t offset)
{
	struct heif_box box;

	while (heif_box_take(&in, &box)) {
		if (heif_box_is(box.type, type) && box.content.len >= offset)
			return (struct bytes){box.content.data + offset, box.content.len - offset};
	}
	return (struct bytes){0};
}

bool heif_boxes_are_whole(struct bytes file)
{
	struct heif_box box;

	while (heif_box_take(&file, &box))
		;
	return !file.len;
}

bool heif_boxes_are_sequence(struct bytes file)
{
	const struct bytes brands = heif_box_find(file, "ftyp", 0);

	return brands.len >= TYPE_LEN &&
	       (heif_box_is(brands.data, "msf1") || heif_box_is(brands.data, "avis") ||
		!memcmp(brands.data, "hev", 3));
}

void heif_boxes_unlink_extras(uint8_t *file, size_t len)
{
	static const uint8_t ignored[TYPE_LEN] = {'f', 'r', 'e', 'e'};
	const struct bytes meta = heif_box_find((struct bytes){file, len}, "meta", VERSION_LEN);
	struct bytes references = heif_box_find(meta, "iref", VERSION_LEN);
	struct heif_box each;

	while (heif_box_take(&references, &each)) {
		if (heif_box_is(each.type, "auxl") || heif_box_is(each.type, "cdsc") ||
		    heif_box_is(each.type, "thmb"))
			memcpy(file + (each.type - file), ignored, TYPE_LEN);
	}
}
