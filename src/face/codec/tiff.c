#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <tiffio.h>

#include "decoders.h"
#include "face/face.h"
#include "tiff_parts.h"

/* A strip or tile of the largest picture: four channels of 16 bits. */
#define MAX_BLOCK ((tmsize_t)FACE_MAX_PIXELS * 8)

/* The bytes as a file. */
struct tiff_source {
	struct bytes file;
	uint64_t at;
	bool ended; /* more was wanted than there is */
};

static tmsize_t tiff_read(thandle_t handle, void *to, tmsize_t n)
{
	struct tiff_source *source = handle;
	uint64_t left = source->at < source->file.len ? source->file.len - source->at : 0;
	uint64_t len = (uint64_t)n;

	if (len > left) {
		len = left;
		source->ended = true;
	}
	if (len)
		memcpy(to, source->file.data + source->at, len);
	source->at += len;
	return (tmsize_t)len;
}

static tmsize_t tiff_write(thandle_t handle, void *from, tmsize_t n)
{
	(void)handle;
	(void)from;
	(void)n;
	return -1;
}

static toff_t tiff_seek(thandle_t handle, toff_t to, int whence)
{
	struct tiff_source *source = handle;

	source->at = whence == SEEK_CUR   ? source->at + to
		     : whence == SEEK_END ? source->file.len + to
					  : to;
	return source->at;
}

static int tiff_close(thandle_t handle)
{
	(void)handle;
	return 0;
}

static toff_t tiff_size(thandle_t handle)
{
	return ((struct tiff_source *)handle)->file.len;
}

#if TIFFLIB_VERSION >= 20221213 /* 4.5.0 */
static int tiff_quiet(TIFF *tiff, void *user, const char *module, const char *format, va_list args)
{
	(void)tiff;
	(void)user;
	(void)module;
	(void)format;
	(void)args;
	return 1;
}

static TIFF *tiff_open(struct tiff_source *source)
{
	TIFFOpenOptions *options = TIFFOpenOptionsAlloc();
	TIFF *tiff;

	if (!options)
		return NULL;
	TIFFOpenOptionsSetMaxSingleMemAlloc(options, MAX_BLOCK);
	TIFFOpenOptionsSetErrorHandlerExtR(options, tiff_quiet, NULL);
	TIFFOpenOptionsSetWarningHandlerExtR(options, tiff_quiet, NULL);
	tiff = TIFFClientOpenExt("", "rm", source, tiff_read, tiff_write, tiff_seek, tiff_close,
				 tiff_size, NULL, NULL, options);
	TIFFOpenOptionsFree(options);
	return tiff;
}
#else
/* This version cannot limit its allocations, so tiff_blocks_fit checks the large ones. */
static TIFF *tiff_open(struct tiff_source *source)
{
	TIFFSetErrorHandler(NULL);
	TIFFSetWarningHandler(NULL);
	return TIFFClientOpen("", "rm", source, tiff_read, tiff_write, tiff_seek, tiff_close,
			      tiff_size, NULL, NULL);
}
#endif

/* A small picture may claim huge tiles. The library allocates one strip or tile for each plane. */
static bool tiff_blocks_fit(const TIFFRGBAImage *image)
{
	TIFF *tiff = image->tif;
	const uint64_t size = TIFFIsTiled(tiff) ? TIFFTileSize64(tiff) : TIFFStripSize64(tiff);
	const unsigned planes = image->isContig ? 1 : image->alpha ? 4 : 3;

	return size <= (uint64_t)MAX_BLOCK / planes;
}

/* What photographs come in; the library knows rarer ones, which nobody needs to attack. */
static bool tiff_packing_known(TIFF *tiff)
{
	uint16_t packing = 0;

	TIFFGetFieldDefaulted(tiff, TIFFTAG_COMPRESSION, &packing);
	switch (packing) {
	case COMPRESSION_NONE:
	case COMPRESSION_LZW:
	case COMPRESSION_JPEG:
	case COMPRESSION_ADOBE_DEFLATE:
	case COMPRESSION_DEFLATE:
	case COMPRESSION_PACKBITS:
		return true;
	default:
		return false;
	}
}

static int tiff_read_pixels(struct tiff_image *image, struct picture *out)
{
	size_t n = (size_t)out->width * out->height;
	uint32_t *pixels = malloc(n * sizeof(*pixels));
	int error = BM_EIMGCORRUPT;

	if (!pixels)
		return BM_ENOMEM;
	/* As it is stored: EXIF's way of turning knows every orientation, the library's does not.
	 */
	image->image.orientation = image->image.req_orientation = ORIENTATION_TOPLEFT;
	if (tiff_deep_get(image, pixels)) {
		for (size_t i = 0; i < n; i++) {
			uint32_t v = pixels[i];
			const uint8_t bgra[] = {TIFFGetB(v), TIFFGetG(v), TIFFGetR(v), TIFFGetA(v)};

			picture_put_on_white(bgra, out->pixels + 3 * i);
		}
		error = 0;
	}
	bytes_discard(pixels, n * sizeof(*pixels));
	return error;
}

static int tiff_read_image(TIFF *tiff, struct picture *out)
{
	uint32_t width = 0, height = 0;
	char message[1024];
	struct tiff_image image;
	int error;

	TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width);
	TIFFGetField(tiff, TIFFTAG_IMAGELENGTH, &height);
	error = tiff_packing_known(tiff) && TIFFRGBAImageOK(tiff, message)
			? picture_init(out, width, height)
			: BM_EIMGFORMAT;
	if (error)
		return error;
	if (!TIFFRGBAImageBegin(&image.image, tiff, 1, message))
		return BM_EIMGCORRUPT;
	error = tiff_blocks_fit(&image.image) ? tiff_read_pixels(&image, out) : BM_EIMGCORRUPT;
	TIFFRGBAImageEnd(&image.image);
	return error;
}

static int tiff_locate(struct tiff_source *source, struct tiff_place *place)
{
	TIFF *tiff = tiff_open(source);
	int error = tiff ? tiff_find_picture(tiff, place) : BM_EIMGCORRUPT;

	if (tiff)
		TIFFClose(tiff);
	return error && source->ended ? BM_EIMGTRUNC : error;
}

static int tiff_read_place(TIFF *tiff, struct tiff_place place, struct picture *out,
			   struct picture_view *view)
{
	float x = 0, y = 0;

	if (place.offset != TIFFCurrentDirOffset(tiff) && !TIFFSetSubDirectory(tiff, place.offset))
		return BM_EIMGCORRUPT;
	TIFFGetField(tiff, TIFFTAG_ORIENTATION, &place.orientation);
	TIFFGetField(tiff, TIFFTAG_XRESOLUTION, &x);
	TIFFGetField(tiff, TIFFTAG_YRESOLUTION, &y);
	view->orientation = place.orientation ? place.orientation : 1;
	view->aspect = picture_aspect((double)x, (double)y);
	return tiff_read_image(tiff, out);
}

int tiff_decode(struct bytes file, struct picture *out, struct picture_view *view)
{
	struct tiff_source source = {file, 0, false};
	struct tiff_place place;
	int error = tiff_locate(&source, &place);
	TIFF *tiff;

	if (error)
		return error;
	/* Versions of the library differ in how they return from a directory below. */
	source.at = 0;
	tiff = tiff_open(&source);
	error = tiff ? tiff_read_place(tiff, place, out, view) : BM_EIMGCORRUPT;
	if (tiff)
		TIFFClose(tiff);
	return error == BM_EIMGCORRUPT && source.ended ? BM_EIMGTRUNC : error;
}
