#include <png.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <zlib.h>

#include "base/bytes.h"
#include "decoders.h"

/* A raw profile is hexadecimal text; of it, only the beginning is read, where the orientation is.
 */
#define PROFILE_MAX 4096

static int png_hex_digit(uint8_t c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = c ? strchr(digits, c | 0x20) : NULL;

	return at ? (int)(at - digits) : -1;
}

/* "\nexif\n    1234\n4d4d002a...": a name, a length, the bytes. */
static void read_profile(const uint8_t *text, size_t len, struct picture_view *view)
{
	uint8_t exif[PROFILE_MAX / 2];
	size_t at = 0, n = 0;

	for (unsigned lines = 0; lines < 3; lines++) {
		const uint8_t *end = memchr(text + at, '\n', len - at);

		if (!end)
			return;
		at = (size_t)(end - text) + 1;
	}
	for (int high = -1; at < len; at++) {
		int digit = png_hex_digit(text[at]);

		if (digit < 0)
			continue;
		if (high >= 0)
			exif[n++] = (uint8_t)(high << 4 | digit);
		high = high >= 0 ? -1 : digit;
	}
	exif_read_view((struct bytes){exif, n}, view);
}

static void inflate_profile(struct bytes packed, struct picture_view *view)
{
	uint8_t text[PROFILE_MAX];
	z_stream stream = {.next_in = (Bytef *)(uintptr_t)packed.data,
			   .avail_in = (uInt)packed.len,
			   .next_out = text,
			   .avail_out = sizeof(text)};

	if (inflateInit(&stream) != Z_OK)
		return;
	/* However it ends, what came out is there. */
	(void)inflate(&stream, Z_SYNC_FLUSH);
	(void)inflateEnd(&stream);
	read_profile(text, sizeof(text) - stream.avail_out, view);
}

/* A text chunk, packed or not, may hold such a profile. */
static void png_read_text(struct bytes chunk, bool packed, struct picture_view *view)
{
	static const char *const names[] = {"Raw profile type exif", "Raw profile type APP1"};

	for (size_t i = 0; i < 2; i++) {
		size_t head = strlen(names[i]) + (packed ? 2 : 1);
		struct bytes profile = {chunk.data + head, chunk.len - head};

		if (chunk.len < head || memcmp(chunk.data, names[i], strlen(names[i]) + 1) != 0)
			continue;
		if (packed)
			inflate_profile(profile, view);
		else
			read_profile(profile.data,
				     profile.len < PROFILE_MAX ? profile.len : PROFILE_MAX, view);
	}
}

/* Returns whether the file ends with IEND. */
static bool read_chunks(const uint8_t *data, size_t len, struct picture_view *view)
{
	for (size_t at = 8; len - at >= 12;) {
		uint32_t size = bytes_get_be32(data + at);
		const uint8_t *type = data + at + 4;
		struct bytes chunk = {type + 4, size};

		if (size > len - at - 12)
			break;
		if (!memcmp(type, "IEND", 4))
			return true;
		if (!memcmp(type, "eXIf", 4)) {
			view->orientation = 1; /* it overrules a profile */
			exif_read_view(chunk, view);
		} else if (!memcmp(type, "tEXt", 4) || !memcmp(type, "zTXt", 4)) {
			png_read_text(chunk, *type == 'z', view);
		} else if (!memcmp(type, "pHYs", 4) && size >= 8) {
			view->aspect = picture_aspect(bytes_get_be32(chunk.data),
						      bytes_get_be32(chunk.data + 4));
		}
		at += 12 + (size_t)size;
	}
	return false;
}

static int png_take(struct bytes file, png_image *png, struct picture *out)
{
	/* What is transparent is shown on white, as a viewer would. */
	const png_color white = {255, 255, 255};
	int error = picture_init(out, png->width, png->height);

	if (error)
		return error;
	/* The library's name for 16 bits. */
	if (png->format & PNG_FORMAT_FLAG_LINEAR)
		return png_deep_decode(file, out);
	png->format = PNG_FORMAT_BGR;
	return png_image_finish_read(png, &white, out->pixels, 0, NULL) ? 0 : BM_EIMGCORRUPT;
}

int png_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	const uint8_t *data = file.data;
	size_t len = file.len;
	png_image png = {.version = PNG_IMAGE_VERSION};
	const bool ends = read_chunks(data, len, view);
	int error = BM_EIMGCORRUPT;

	if (png_image_begin_read_from_memory(&png, data, len))
		error = png_take(file, &png, out);
	png_image_free(&png);
	if (error == BM_EIMGCORRUPT && !ends)
		error = BM_EIMGTRUNC;
	return error;
}
