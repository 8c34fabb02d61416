#include <stdarg.h>
#include <stdlib.h>
#include <string.h>
#include <tiffio.h>

#include "decoders.h"
#include "face/face.h"

/* A strip or tile of the largest picture: four channels of 16 bits. */
#define MAX_BLOCK ((tmsize_t)FACE_MAX_PIXELS * 8)

/* Thumbnails and masks that may come before the picture. */
#define MAX_SKIPPED 16
/* Of the two resolutions. Below the first, pixels count as square; above the second, a field is
 * wrong. */
#define MIN_RATIO 1.02f
#define MAX_RATIO 4.5f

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

static int tiff_read_pixels(TIFFRGBAImage *image, struct picture *out)
{
	size_t n = (size_t)out->width * out->height;
	uint32_t *pixels = malloc(n * sizeof(*pixels));
	int error = BM_EIMGCORRUPT;

	if (!pixels)
		return BM_ENOMEM;
	/* As it is stored: EXIF's way of turning knows every orientation, the library's does not.
	 */
	image->orientation = image->req_orientation = ORIENTATION_TOPLEFT;
	if (TIFFRGBAImageGet(image, pixels, out->width, out->height)) {
		for (size_t i = 0; i < n; i++) {
			uint32_t v = pixels[i];
			const uint8_t bgra[] = {TIFFGetB(v), TIFFGetG(v), TIFFGetR(v), TIFFGetA(v)};

			picture_put_on_white(bgra, out->pixels + 3 * i);
		}
		error = 0;
	}
	bytes_wipe(pixels, n * sizeof(*pixels));
	free(pixels);
	return error;
}

static int tiff_read_image(TIFF *tiff, struct picture *out)
{
	uint32_t width = 0, height = 0;
	char message[1024];
	TIFFRGBAImage image;
	int error;

	TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width);
	TIFFGetField(tiff, TIFFTAG_IMAGELENGTH, &height);
	error = tiff_packing_known(tiff) && TIFFRGBAImageOK(tiff, message)
			? picture_init(out, width, height)
			: BM_EIMGFORMAT;
	if (error)
		return error;
	if (!TIFFRGBAImageBegin(&image, tiff, 1, message))
		return BM_EIMGCORRUPT;
	error = tiff_read_pixels(&image, out);
	TIFFRGBAImageEnd(&image);
	return error;
}

/* Goes to the first image that is no thumbnail or mask; without one, to the first. */
static bool tiff_find_main(TIFF *tiff)
{
	unsigned skipped = 0;

	do {
		uint32_t kind = 0;

		TIFFGetField(tiff, TIFFTAG_SUBFILETYPE, &kind);
		if (!(kind & (FILETYPE_REDUCEDIMAGE | FILETYPE_MASK)))
			return true;
	} while (skipped++ < MAX_SKIPPED && TIFFReadDirectory(tiff));
	return TIFFSetDirectory(tiff, 0);
}

/* Fax machines and some scanners have a lower resolution in one direction. */
static int tiff_make_square(TIFF *tiff, struct picture *picture)
{
	float x = 0, y = 0;

	if (!TIFFGetField(tiff, TIFFTAG_XRESOLUTION, &x) ||
	    !TIFFGetField(tiff, TIFFTAG_YRESOLUTION, &y))
		return 0;
	if (x > MIN_RATIO * y && x < MAX_RATIO * y)
		return picture_stretch(picture, true, (double)(x / y));
	if (y > MIN_RATIO * x && y < MAX_RATIO * x)
		return picture_stretch(picture, false, (double)(y / x));
	return 0;
}

static int tiff_read_main(TIFF *tiff, struct picture *out, unsigned *orientation)
{
	int error = tiff_find_main(tiff) ? tiff_read_image(tiff, out) : BM_EIMGCORRUPT;
	uint16_t stored;

	if (error)
		return error;
	if (TIFFGetField(tiff, TIFFTAG_ORIENTATION, &stored))
		*orientation = stored;
	return tiff_make_square(tiff, out);
}

int tiff_decode(struct bytes file, struct picture *out, unsigned *orientation)
{
	struct tiff_source source = {file, 0, false};
	TIFF *tiff = tiff_open(&source);
	int error = tiff ? tiff_read_main(tiff, out, orientation) : BM_EIMGCORRUPT;

	if (tiff)
		TIFFClose(tiff);
	return error == BM_EIMGCORRUPT && source.ended ? BM_EIMGTRUNC : error;
}
