/* Boxes as HEIF (ISO/IEC 14496-12, 4.2) and JPEG 2000 (ISO/IEC 15444-1, I.4) have them. */
#ifndef FACE_CODEC_BOXES_H
#define FACE_CODEC_BOXES_H

#include <stdbool.h>

#include "base/bytes.h"

#define BOX_TYPE_LEN 4u

struct box {
	const uint8_t *type;
	struct bytes content;
};

/* Takes the first box off in; false at the end, and for one that does not fit. */
bool box_take(struct bytes *in, struct box *out);
bool box_is(const uint8_t *type, const char *wanted);
/* The content of the first box of this type, from an offset on; empty where there is none. */
struct bytes box_find(struct bytes in, const char *type, size_t offset);
/* Takes a big-endian number of up to four bytes off in; 0 beyond its end. */
uint32_t box_take_number(struct bytes *in, size_t len);

#endif
