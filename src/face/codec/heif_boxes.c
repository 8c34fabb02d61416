#include "heif_boxes.h"

#include <string.h>

#include "boxes.h"

/* The version and flags of a full box. */
#define VERSION_LEN 4u
/* Auxiliary pictures whose kind is looked up; each costs a pass over the properties. */
#define HEIF_MAX_AUXILIARY 64

bool heif_boxes_are_whole(struct bytes file)
{
	struct box box;

	while (box_take(&file, &box))
		;
	return !file.len;
}

bool heif_boxes_are_sequence(struct bytes file)
{
	const struct bytes brands = box_find(file, "ftyp", 0);

	return brands.len >= BOX_TYPE_LEN &&
	       (box_is(brands.data, "msf1") || box_is(brands.data, "avis") ||
		!memcmp(brands.data, "hev", 3));
}

/* Takes the version off a full box; *id_len is the length of the items' ids in it. */
static struct bytes heif_boxes_open(struct bytes in, const char *type, size_t *id_len,
				    uint32_t *flags)
{
	struct bytes box = box_find(in, type, 0);

	*id_len = box_take_number(&box, 1) ? 4 : 2;
	*flags = box_take_number(&box, VERSION_LEN - 1);
	return box;
}

/* The content of the property with this number, from 1, if it has this type; else empty. */
static struct bytes heif_boxes_nth(struct bytes properties, uint32_t number, const char *type)
{
	struct box box;

	while (number && box_take(&properties, &box)) {
		if (!--number && box_is(box.type, type))
			return box.content;
	}
	return (struct bytes){0};
}

/* The content of an item's property (ISO/IEC 23008-12, 9.3); empty if it has none. */
static struct bytes heif_boxes_property(struct bytes meta, uint32_t item, const char *type)
{
	const struct bytes all = box_find(meta, "iprp", 0), properties = box_find(all, "ipco", 0);
	struct bytes found = {0};
	uint32_t flags;
	size_t id_len;
	struct bytes links = heif_boxes_open(all, "ipma", &id_len, &flags);

	for (uint32_t left = box_take_number(&links, 4); left && links.len; left--) {
		const bool wanted = box_take_number(&links, id_len) == item;

		for (uint32_t n = box_take_number(&links, 1); n && !found.len; n--) {
			/* The highest bit says whether the property is essential. */
			const uint32_t number = flags & 1 ? box_take_number(&links, 2) & 0x7fff
							  : box_take_number(&links, 1) & 0x7f;

			if (wanted)
				found = heif_boxes_nth(properties, number, type);
		}
		if (wanted)
			break;
	}
	return found;
}

double heif_boxes_aspect(struct bytes file)
{
	const struct bytes meta = box_find(file, "meta", VERSION_LEN);
	uint32_t flags;
	size_t id_len;
	struct bytes primary = heif_boxes_open(meta, "pitm", &id_len, &flags);
	const uint32_t item = box_take_number(&primary, id_len);
	struct bytes spacing = heif_boxes_property(meta, item, "pasp");
	struct bytes turns = heif_boxes_property(meta, item, "irot");
	const double width = box_take_number(&spacing, 4), height = box_take_number(&spacing, 4);

	if (width <= 0 || height <= 0)
		return 0;
	return box_take_number(&turns, 1) % 2 ? width / height : height / width;
}

/* Whether a reference leads from an alpha plane to a single picture. */
static bool heif_boxes_link_alpha(struct bytes meta, struct bytes reference, size_t id_len)
{
	static const char *const kinds[] = {"urn:mpeg:hevc:2015:auxid:1",
					    "urn:mpeg:avc:2015:auxid:1",
					    "urn:mpeg:mpegB:cicp:systems:auxiliary:alpha"};
	const struct bytes kind =
		heif_boxes_property(meta, box_take_number(&reference, id_len), "auxC");

	for (size_t i = 0; i < sizeof(kinds) / sizeof(kinds[0]); i++) {
		const size_t len = strlen(kinds[i]) + 1;

		if (kind.len >= VERSION_LEN + len &&
		    !memcmp(kind.data + VERSION_LEN, kinds[i], len))
			return box_take_number(&reference, 2) == 1;
	}
	return false;
}

void heif_boxes_unlink_extras(uint8_t *file, size_t len)
{
	static const uint8_t ignored[BOX_TYPE_LEN] = {'f', 'r', 'e', 'e'};
	const struct bytes meta = box_find((struct bytes){file, len}, "meta", VERSION_LEN);
	unsigned auxiliary = 0;
	struct box each;
	uint32_t flags;
	size_t id_len;
	struct bytes references = heif_boxes_open(meta, "iref", &id_len, &flags);

	while (box_take(&references, &each)) {
		if (box_is(each.type, "auxl") && auxiliary++ < HEIF_MAX_AUXILIARY &&
		    heif_boxes_link_alpha(meta, each.content, id_len))
			continue;
		if (box_is(each.type, "auxl") || box_is(each.type, "cdsc") ||
		    box_is(each.type, "thmb"))
			memcpy(file + (each.type - file), ignored, BOX_TYPE_LEN);
	}
}
