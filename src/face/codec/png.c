#include <ctype.h>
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

/* "\nexif\n    1234\n4d4d002a...": a name, a length, the bytes. */
static void read_profile(const uint8_t *text, size_t len, struct picture_view *view)
{
	uint8_t exif[PROFILE_MAX / 2];
	char digits[PROFILE_MAX + 1];
	size_t at = 0, n = 0;

	for (unsigned lines = 0; lines < 3; lines++) {
		const uint8_t *end = memchr(text + at, '\n', len - at);

		if (!end)
			return;
		at = (size_t)(end - text) + 1;
	}
	for (; at < len; at++) {
		if (isxdigit(text[at]))
			digits[n++] = (char)text[at];
	}
	digits[n / 2 * 2] = '\0';
	if (!bytes_from_hex(digits, exif, n / 2))
		exif_read_view((struct bytes){exif, n / 2}, view);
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

/* Returns whether the file ends with IEND. *odd gets a whole eXIf chunk that begins as in JPEG. */
static bool read_chunks(const uint8_t *data, size_t len, struct picture_view *view,
			struct bytes *odd)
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
			if (size >= 4 && !memcmp(chunk.data, "Exif", 4))
				*odd = (struct bytes){data + at, 12 + (size_t)size};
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

static int png_decode_whole(struct bytes file, struct picture *out)
{
	png_image png = {.version = PNG_IMAGE_VERSION};
	int error = BM_EIMGCORRUPT;

	if (png_image_begin_read_from_memory(&png, file.data, file.len))
		error = png_take(file, &png, out);
	png_image_free(&png);
	return error;
}

/* libpng 1.6.37 loses its place in the file at an eXIf chunk that it does not understand. */
static int png_decode_without(struct bytes file, struct bytes chunk, struct picture *out)
{
	const size_t head = (size_t)(chunk.data - file.data), len = file.len - chunk.len;
	uint8_t *rest = malloc(len);
	int error;

	if (!rest)
		return BM_ENOMEM;
	memcpy(rest, file.data, head);
	memcpy(rest + head, chunk.data + chunk.len, len - head);
	error = png_decode_whole((struct bytes){rest, len}, out);
	free(rest);
	return error;
}

int png_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	struct bytes odd = {0};
	const bool ends = read_chunks(file.data, file.len, view, &odd);
	const int error =
		odd.len ? png_decode_without(file, odd, out) : png_decode_whole(file, out);

	return error == BM_EIMGCORRUPT && !ends ? BM_EIMGTRUNC : error;
}
