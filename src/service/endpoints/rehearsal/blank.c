/* The daemon has no encoder, and a rehearsal uses no worker. So the file is put together here. */
#include "blank.h"

#include <string.h>

#include "service/matching/decide/cutting.h"

#define BLANK_UNITS  60
#define BLANK_WIDTH  (FACE_CUT_ACROSS * BLANK_UNITS)
#define BLANK_HEIGHT (FACE_CUT_DOWN * BLANK_UNITS)
#define BLANK_DPI    305
/* Each block of 8 by 8 pixels is two zero bits: no change of brightness, and no detail. */
#define BLANK_SCAN ((BLANK_WIDTH + 7) / 8 * ((BLANK_HEIGHT + 7) / 8) / 4)

#define BLANK_WORD(n)    (n) / 256, (n) % 256
#define BLANK_EIGHT(n)   n, n, n, n, n, n, n, n
#define BLANK_SIXTEEN(n) BLANK_EIGHT(n), BLANK_EIGHT(n)

static const uint8_t blank_head[] = {
	0xff, 0xd8,
	/* JFIF */
	0xff, 0xe0, 0, 16, 'J', 'F', 'I', 'F', 0, 1, 1, 1, BLANK_WORD(BLANK_DPI),
	BLANK_WORD(BLANK_DPI), 0, 0,
	/* The quantisation table. */
	0xff, 0xdb, 0, 67, 0, BLANK_SIXTEEN(1), BLANK_SIXTEEN(1), BLANK_SIXTEEN(1),
	BLANK_SIXTEEN(1),
	/* A baseline frame with one component. */
	0xff, 0xc0, 0, 11, 8, BLANK_WORD(BLANK_HEIGHT), BLANK_WORD(BLANK_WIDTH), 1, 1, 0x11, 0,
	/* Two Huffman tables, each with one code of one bit for the symbol 0. */
	0xff, 0xc4, 0, 38, 0x00, 1, BLANK_SIXTEEN(0), 0x10, 1, BLANK_SIXTEEN(0),
	/* The start of the scan. */
	0xff, 0xda, 0, 8, 1, 1, 0, 0, 63, 0};

Biomatch__V1__Portrait *blank_make_portrait(struct service_call *call)
{
	const struct face_cut place = {
		{BLANK_WIDTH / 2.0f, BLANK_HEIGHT / 2.0f}, BLANK_HEIGHT, 0, BLANK_UNITS};
	const size_t len = sizeof(blank_head) + BLANK_SCAN + 2;
	uint8_t *jpeg = call_alloc(call, len);

	if (!jpeg)
		return NULL;
	memcpy(jpeg, blank_head, sizeof(blank_head));
	jpeg[len - 2] = 0xff;
	jpeg[len - 1] = 0xd9;
	return cutting_report(call, &place, (struct bytes){jpeg, len});
}
