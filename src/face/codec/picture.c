#include "decoders.h"

#include <stdlib.h>
#include <string.h>

#include "base/ascending.h"
#include "face/document/document.h"
#include "face/face.h"
#include "heif_codecs.h"

#define CHANNELS 3u

int picture_init(struct picture *picture, uint64_t width, uint64_t height)
{
	if (width > FACE_MAX_PIXELS || height > FACE_MAX_PIXELS || width * height > FACE_MAX_PIXELS)
		return BM_EIMGSIZE;
	if (width < FACE_MIN_SIDE || height < FACE_MIN_SIDE)
		return BM_EIMGSMALL;
	picture->pixels = malloc((size_t)(width * height * CHANNELS));
	if (!picture->pixels)
		return BM_ENOMEM;
	picture->width = (uint32_t)width;
	picture->height = (uint32_t)height;
	return 0;
}

int picture_init_photo(struct picture *picture, uint32_t width, uint32_t height, uint64_t most)
{
	const unsigned halvings = face_count_halvings(width, height);

	if ((uint64_t)width * height > most)
		return BM_EIMGSIZE;
	if (!halvings)
		return picture_init(picture, width, height);
	picture->full_width = width;
	picture->full_height = height;
	picture->halvings = halvings;
	return picture_init(picture, ((width - 1) >> halvings) + 1, ((height - 1) >> halvings) + 1);
}

unsigned picture_count_finest(const struct picture *overview)
{
	return face_count_halvings(overview->full_width, overview->full_height);
}

/* The decoder rounds up, and area_halve rounds down. */
uint32_t picture_side(const struct picture *overview, uint32_t side, unsigned halvings)
{
	const unsigned finest = picture_count_finest(overview);

	return (((side - 1) >> finest) + 1) >> (halvings - finest);
}

void picture_deinit(struct picture *picture)
{
	free(picture->pixels);
	picture_source_free(picture->source);
	*picture = (struct picture){0};
}

/* What a file is told by: bytes at a place. */
struct format {
	size_t at;
	const char *magic;
	size_t len;
	int (*decode)(struct bytes file, struct picture *out, struct picture_view *view);
};

#define FORMAT(at, magic, decode)                                                                  \
	{                                                                                          \
		at, magic, sizeof(magic) - 1, decode                                               \
	}

static const struct format formats[] = {
	FORMAT(0, "\xff\xd8\xff", jpeg_decode),
	FORMAT(0, "\x89PNG\r\n\x1a\n", png_decode),
	FORMAT(0, "\0\0\0\x0cjP  \r\n\x87\n", jp2_decode),
	FORMAT(0, "\xff\x4f\xff\x51", jp2_decode),
	FORMAT(8, "WEBP", webp_decode),
	FORMAT(4, "ftyphei", heif_decode),
	FORMAT(4, "ftyphev", heif_decode),
	FORMAT(4, "ftypmif", heif_decode),
	FORMAT(4, "ftypmsf", heif_decode),
	FORMAT(4, "ftypavi", heif_decode),
	FORMAT(0, "II*\0", tiff_decode),
	FORMAT(0, "MM\0*", tiff_decode),
	FORMAT(0, "II+\0", tiff_decode),
	FORMAT(0, "MM\0+", tiff_decode),
	FORMAT(0, "GIF87a", gif_decode),
	FORMAT(0, "GIF89a", gif_decode),
	FORMAT(0, "BM", bmp_decode),
};

static int picture_decode_as(struct bytes file, struct picture_wish wish, struct picture *out)
{
	const struct format *format = formats, *end = formats + sizeof(formats) / sizeof(*formats);
	struct picture_view view = {.orientation = 1, .wish = wish};
	int error;

	while (format < end && (file.len < format->at + format->len ||
				memcmp(file.data + format->at, format->magic, format->len) != 0))
		format++;
	if (format == end)
		return BM_EIMGFORMAT;
	error = format->decode(file, out, &view);
	if (!error)
		error = picture_make_square(out, picture_view_aspect(&view));
	if (!error)
		error = exif_turn(out, view.orientation);
	if (error)
		picture_deinit(out);
	return error;
}

void picture_prepare(void)
{
	uint8_t bytes[2048] = {0};

	/* The C library asks how much memory there is when it first sorts more than 1 KB. */
	qsort(bytes, sizeof(bytes), 1, ascending_uint8);
	heif_codecs_register();
}

int picture_decode(struct bytes file, struct picture *out)
{
	return picture_decode_overview(file, (struct picture_wish){0}, out);
}

int picture_decode_overview(struct bytes file, struct picture_wish wish, struct picture *out)
{
	struct document_picture found;
	int error;

	*out = (struct picture){0};
	if (file.len > FACE_MAX_IMAGE_BYTES)
		return BM_EIMGSIZE;
	if (!document_recognise(file))
		return picture_decode_as(file, wish, out);
	error = document_find_picture(file, &found);
	if (error)
		return error;
	error = picture_decode_as(found.file, (struct picture_wish){0}, out);
	out->verdict = found.verdict;
	document_release(&found);
	return error;
}
