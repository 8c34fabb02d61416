#include <gif_lib.h>
#include <stdlib.h>
#include <string.h>

#include "decoders.h"

/* The bytes as a stream. */
struct gif_source {
	struct bytes file;
	bool ended; /* more was wanted than there is */
};

static int gif_read(GifFileType *gif, GifByteType *to, int n)
{
	struct gif_source *source = gif->UserData;
	size_t len = (size_t)n;

	if (len > source->file.len) {
		len = source->file.len;
		source->ended = true;
	}
	memcpy(to, source->file.data, len);
	source->file.data += len;
	source->file.len -= len;
	return (int)len;
}

/* Of what stands before a picture only its transparent colour counts. */
static bool gif_read_extension(GifFileType *gif, int *transparent)
{
	GraphicsControlBlock control;
	GifByteType *block;
	int code;

	if (DGifGetExtension(gif, &code, &block) == GIF_ERROR)
		return false;
	if (code == GRAPHICS_EXT_FUNC_CODE && block &&
	    DGifExtensionToGCB(block[0], block + 1, &control) == GIF_OK)
		*transparent = control.TransparentColor;
	while (block) {
		if (DGifGetExtensionNext(gif, &block) == GIF_ERROR)
			return false;
	}
	return true;
}

static bool gif_find_picture(GifFileType *gif, int *transparent)
{
	GifRecordType type;

	while (DGifGetRecordType(gif, &type) == GIF_OK) {
		if (type == IMAGE_DESC_RECORD_TYPE)
			return DGifGetImageDesc(gif) == GIF_OK;
		if (type != EXTENSION_RECORD_TYPE || !gif_read_extension(gif, transparent))
			return false;
	}
	return false;
}

static void gif_put_row(const ColorMapObject *map, int transparent, const GifByteType *row,
			struct picture *out, uint32_t y)
{
	uint8_t *to = out->pixels + (size_t)3 * out->width * y;

	for (uint32_t x = 0; x < out->width; x++, to += 3) {
		GifColorType colour = {0, 0, 0};

		if (row[x] == transparent)
			colour = (GifColorType){255, 255, 255};
		else if (row[x] < map->ColorCount)
			colour = map->Colors[row[x]];
		to[0] = colour.Blue;
		to[1] = colour.Green;
		to[2] = colour.Red;
	}
}

/* Interlaced rows come in four passes. */
static int gif_read_rows(GifFileType *gif, const ColorMapObject *map, int transparent,
			 GifByteType *row, struct picture *out)
{
	static const uint32_t from[] = {0, 4, 2, 1}, by[] = {8, 8, 4, 2};
	unsigned passes = gif->Image.Interlace ? 4 : 1;

	for (unsigned pass = 0; pass < passes; pass++) {
		for (uint32_t y = from[pass]; y < out->height; y += passes == 4 ? by[pass] : 1) {
			if (DGifGetLine(gif, row, (int)out->width) == GIF_ERROR)
				return BM_EIMGCORRUPT;
			gif_put_row(map, transparent, row, out, y);
		}
	}
	return 0;
}

static int gif_read_picture(GifFileType *gif, struct picture *out)
{
	const ColorMapObject *map;
	int transparent = NO_TRANSPARENT_COLOR, error;
	GifByteType *row;

	if (!gif_find_picture(gif, &transparent))
		return BM_EIMGCORRUPT;
	map = gif->Image.ColorMap ? gif->Image.ColorMap : gif->SColorMap;
	if (!map)
		return BM_EIMGCORRUPT;
	error = picture_init(out, (uint64_t)gif->Image.Width, (uint64_t)gif->Image.Height);
	if (error)
		return error;
	row = malloc(out->width);
	if (!row)
		return BM_ENOMEM;
	error = gif_read_rows(gif, map, transparent, row, out);
	free(row);
	return error;
}

int gif_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	struct gif_source source = {file, false};
	int error, ignored;
	GifFileType *gif = DGifOpen(&source, gif_read, &ignored);

	/* The width of a pixel in 64ths of its height, less 15. */
	if (gif && gif->AspectByte)
		view->aspect = picture_aspect(64, gif->AspectByte + 15);
	error = gif ? gif_read_picture(gif, out) : BM_EIMGCORRUPT;
	if (gif)
		(void)DGifCloseFile(gif, &ignored);
	return error == BM_EIMGCORRUPT && source.ended ? BM_EIMGTRUNC : error;
}
