#include <string.h>

#include "decoders.h"

#define FILE_HEADER 14 /* bytes; the picture's own header follows */
#define OLD_HEADER  12
#define NEW_HEADER  40

/* How the pixels are stored. */
struct bmp {
	struct bytes file;
	uint32_t width, height, bits, masks[3]; /* of red, green, blue */
	bool compressed;
	bool upward; /* the last row is stored first */
	const uint8_t *palette;
	uint32_t colours, colour_len;
	size_t pixels, stride;
	double aspect;
};

static uint32_t get_le(const uint8_t *p, unsigned bytes)
{
	uint32_t v = 0;

	while (bytes--)
		v = v << 8 | p[bytes];
	return v;
}

/* Where the colours of pixels of 16 and 32 bits are. */
static bool bmp_read_masks(struct bmp *bmp, const uint8_t *header, uint32_t packing)
{
	static const uint32_t usual[2][3] = {{0x7c00, 0x3e0, 0x1f}, {0xff0000, 0xff00, 0xff}};

	memcpy(bmp->masks, usual[bmp->bits == 32], sizeof(bmp->masks));
	if (packing == 0)
		return true;
	/* Bit fields, with or without one for transparency; the others are compressed. */
	bmp->compressed = packing != 3 && packing != 6;
	if (bmp->compressed || (bmp->bits != 16 && bmp->bits != 32) ||
	    bmp->file.len < FILE_HEADER + NEW_HEADER + 12)
		return false;
	for (size_t i = 0; i < 3; i++)
		bmp->masks[i] = get_le(header + NEW_HEADER + 4 * i, 4);
	return true;
}

static bool bmp_read_header(struct bmp *bmp)
{
	const uint8_t *header = bmp->file.data + FILE_HEADER;
	uint32_t len = get_le(header, 4), packing = 0, height;

	if (len == OLD_HEADER) {
		bmp->width = get_le(header + 4, 2);
		height = get_le(header + 6, 2);
		bmp->bits = get_le(header + 10, 2);
	} else if (len >= NEW_HEADER && bmp->file.len >= FILE_HEADER + NEW_HEADER) {
		bmp->width = get_le(header + 4, 4);
		height = get_le(header + 8, 4);
		bmp->bits = get_le(header + 14, 2);
		packing = get_le(header + 16, 4);
		bmp->aspect = picture_aspect(get_le(header + 24, 4), get_le(header + 28, 4));
	} else {
		return false;
	}
	bmp->upward = height <= INT32_MAX;
	bmp->height = bmp->upward ? height : -height;
	bmp->colour_len = len == OLD_HEADER ? 3 : 4;
	if (len > bmp->file.len - FILE_HEADER)
		return false;
	bmp->palette = header + len;
	bmp->colours = (uint32_t)((bmp->file.len - FILE_HEADER - len) / bmp->colour_len);
	bmp->pixels = get_le(bmp->file.data + 10, 4);
	return bmp_read_masks(bmp, header, packing);
}

static uint8_t bmp_scale(uint32_t pixel, uint32_t mask)
{
	uint32_t unit = mask & -mask;

	return mask ? (uint8_t)((uint64_t)(pixel & mask) / unit * 255 / (mask / unit)) : 0;
}

static void bmp_put_pixel(const struct bmp *bmp, const uint8_t *row, uint32_t x, uint8_t *bgr)
{
	uint32_t pixel;

	if (bmp->bits == 24) {
		memcpy(bgr, row + (size_t)3 * x, 3);
	} else if (bmp->bits > 8) {
		pixel = get_le(row + (size_t)x * bmp->bits / 8, bmp->bits / 8);
		for (size_t c = 0; c < 3; c++)
			bgr[c] = bmp_scale(pixel, bmp->masks[2 - c]);
	} else {
		unsigned each = 8 / bmp->bits, shift = (each - 1 - x % each) * bmp->bits;

		pixel = row[x / each] >> shift & ((1u << bmp->bits) - 1);
		if (pixel < bmp->colours)
			memcpy(bgr, bmp->palette + (size_t)pixel * bmp->colour_len, 3);
		else
			memset(bgr, 0, 3);
	}
}

int bmp_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	struct bmp bmp = {.file = file};
	int error;

	if (file.len < FILE_HEADER + OLD_HEADER)
		return BM_EIMGTRUNC;
	/* Its own header's length; the magic bytes are two letters that a text may begin with. */
	if (get_le(file.data + FILE_HEADER, 4) > 255)
		return BM_EIMGFORMAT;
	if (!bmp_read_header(&bmp))
		return bmp.compressed ? BM_EIMGFORMAT : BM_EIMGCORRUPT;
	if (bmp.bits != 1 && bmp.bits != 4 && bmp.bits != 8 && bmp.bits != 16 && bmp.bits != 24 &&
	    bmp.bits != 32)
		return BM_EIMGCORRUPT;
	error = picture_init(out, bmp.width, bmp.height);
	if (error)
		return error;
	view->aspect = bmp.aspect;
	bmp.stride = ((size_t)bmp.width * bmp.bits + 31) / 32 * 4;
	if (bmp.pixels > file.len || file.len - bmp.pixels < bmp.stride * bmp.height)
		return BM_EIMGTRUNC;
	for (uint32_t y = 0; y < out->height; y++) {
		uint32_t stored = bmp.upward ? out->height - 1 - y : y;
		const uint8_t *row = file.data + bmp.pixels + bmp.stride * stored;

		for (uint32_t x = 0; x < out->width; x++)
			bmp_put_pixel(&bmp, row, x, out->pixels + 3 * ((size_t)y * out->width + x));
	}
	return 0;
}
