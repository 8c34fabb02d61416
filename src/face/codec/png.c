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

/* What the chunks of a file say. */
struct chunks {
	unsigned orientation;
	bool ends; /* with IEND */
};

static int png_hex_digit(uint8_t c)
{
	static const char digits[] = "0123456789abcdef";
	const char *at = c ? strchr(digits, c | 0x20) : NULL;

	return at ? (int)(at - digits) : -1;
}

/* "\nexif\n    1234\n4d4d002a...": a name, a length, the bytes. */
static unsigned read_profile(const uint8_t *text, size_t len)
{
	uint8_t exif[PROFILE_MAX / 2];
	size_t at = 0, n = 0;

	for (unsigned lines = 0; lines < 3; lines++) {
		const uint8_t *end = memchr(text + at, '\n', len - at);

		if (!end)
			return 1;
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
	return exif_orientation((struct bytes){exif, n});
}

static unsigned inflate_profile(struct bytes packed)
{
	uint8_t text[PROFILE_MAX];
	z_stream stream = {.next_in = (Bytef *)(uintptr_t)packed.data,
			   .avail_in = (uInt)packed.len,
			   .next_out = text,
			   .avail_out = sizeof(text)};

	if (inflateInit(&stream) != Z_OK)
		return 1;
	/* However it ends, what came out is there. */
	(void)inflate(&stream, Z_SYNC_FLUSH);
	(void)inflateEnd(&stream);
	return read_profile(text, sizeof(text) - stream.avail_out);
}

/* The orientation in a text chunk, packed or not; 1 where it holds no such profile. */
static unsigned png_read_text(struct bytes chunk, bool packed)
{
	static const char *const names[] = {"Raw profile type exif", "Raw profile type APP1"};

	for (size_t i = 0; i < 2; i++) {
		size_t head = strlen(names[i]) + (packed ? 2 : 1);
		struct bytes profile = {chunk.data + head, chunk.len - head};

		if (chunk.len < head || memcmp(chunk.data, names[i], strlen(names[i]) + 1) != 0)
			continue;
		if (packed)
			return inflate_profile(profile);
		if (profile.len > PROFILE_MAX)
			profile.len = PROFILE_MAX;
		return read_profile(profile.data, profile.len);
	}
	return 1;
}

static void read_chunks(const uint8_t *data, size_t len, struct chunks *out)
{
	*out = (struct chunks){.orientation = 1};
	for (size_t at = 8; len - at >= 12;) {
		uint32_t size = bytes_get_be32(data + at);
		const uint8_t *type = data + at + 4;
		struct bytes chunk = {type + 4, size};

		if (size > len - at - 12)
			return;
		if (!memcmp(type, "eXIf", 4))
			out->orientation = exif_orientation(chunk);
		else if (out->orientation == 1 && !memcmp(type, "tEXt", 4))
			out->orientation = png_read_text(chunk, false);
		else if (out->orientation == 1 && !memcmp(type, "zTXt", 4))
			out->orientation = png_read_text(chunk, true);
		if (!memcmp(type, "IEND", 4)) {
			out->ends = true;
			return;
		}
		at += 12 + (size_t)size;
	}
}

static int png_take(png_image *png, struct picture *out)
{
	/* What is transparent is shown on white, as a viewer would. */
	const png_color white = {255, 255, 255};
	int error = picture_init(out, png->width, png->height);

	if (error)
		return error;
	png->format = PNG_FORMAT_BGR;
	/* Deep pictures without gAMA are not linear, as the library would have it. */
	png->flags |= PNG_IMAGE_FLAG_16BIT_sRGB;
	return png_image_finish_read(png, &white, out->pixels, 0, NULL) ? 0 : BM_EIMGCORRUPT;
}

int png_decode(struct bytes file, struct picture *out, unsigned *orientation)
{
	const uint8_t *data = file.data;
	size_t len = file.len;
	png_image png = {.version = PNG_IMAGE_VERSION};
	struct chunks chunks;
	int error = BM_EIMGCORRUPT;

	read_chunks(data, len, &chunks);
	if (png_image_begin_read_from_memory(&png, data, len))
		error = png_take(&png, out);
	png_image_free(&png);
	if (error == BM_EIMGCORRUPT && !chunks.ends)
		error = BM_EIMGTRUNC;
	*orientation = chunks.orientation;
	return error;
}
