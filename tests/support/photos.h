/* Files of the formats that telephones, scanners and office programs write, made from pixels. */
#ifndef TEST_PHOTOS_H
#define TEST_PHOTOS_H

#include <fcntl.h>
#include <gif_lib.h>
#include <libheif/heif.h>
#include <stdio.h>
#include <sys/mman.h>
#include <tiffio.h>
#include <unistd.h>
#include <webp/encode.h>
#include <webp/mux.h>

#include "pixels.h"

/* A file that a library writes by its descriptor. */
static inline int photo_open(void)
{
	int fd = memfd_create("photo", MFD_CLOEXEC);

	assert_true(fd >= 0);
	return fd;
}

static inline struct encoded photo_read(int fd)
{
	char path[32];
	struct encoded file;

	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	file = read_encoded(path);
	close(fd);
	return file;
}

/* With an EXIF chunk where exif is given. */
static inline struct encoded encode_webp(const struct pixels *from, float quality,
					 const struct encoded *exif)
{
	WebPData picture = {0}, whole;
	WebPMux *mux = WebPMuxNew();
	uint8_t *out;
	struct encoded file;

	picture.size = quality > 0 ? WebPEncodeBGR(from->p, from->width, from->height,
						   from->width * 3, quality, &out)
				   : WebPEncodeLosslessBGR(from->p, from->width, from->height,
							   from->width * 3, &out);
	picture.bytes = out;
	assert_true(picture.size);
	assert_int_equal(WebPMuxSetImage(mux, &picture, 1), WEBP_MUX_OK);
	if (exif) {
		const WebPData chunk = {exif->data, exif->len};

		assert_int_equal(WebPMuxSetChunk(mux, "EXIF", &chunk, 1), WEBP_MUX_OK);
	}
	assert_int_equal(WebPMuxAssemble(mux, &whole), WEBP_MUX_OK);
	file = (struct encoded){malloc(whole.size), whole.size};
	assert_non_null(file.data);
	memcpy(file.data, whole.bytes, whole.size);
	WebPDataClear(&whole);
	WebPMuxDelete(mux);
	WebPFree(out);
	return file;
}

/* In strips of eight rows. */
static inline void write_tiff_image(TIFF *tiff, const struct pixels *from, int packing,
				    int orientation)
{
	assert_non_null(tiff);
	TIFFSetField(tiff, TIFFTAG_IMAGEWIDTH, from->width);
	TIFFSetField(tiff, TIFFTAG_IMAGELENGTH, from->height);
	TIFFSetField(tiff, TIFFTAG_BITSPERSAMPLE, 8);
	TIFFSetField(tiff, TIFFTAG_SAMPLESPERPIXEL, 3);
	TIFFSetField(tiff, TIFFTAG_PLANARCONFIG, PLANARCONFIG_CONTIG);
	TIFFSetField(tiff, TIFFTAG_PHOTOMETRIC, PHOTOMETRIC_RGB);
	TIFFSetField(tiff, TIFFTAG_COMPRESSION, packing);
	TIFFSetField(tiff, TIFFTAG_ORIENTATION, orientation);
	TIFFSetField(tiff, TIFFTAG_ROWSPERSTRIP, 8);
	for (int y = 0; y < from->height; y++) {
		uint8_t *row = malloc((size_t)from->width * 3);

		assert_non_null(row);
		for (int x = 0; x < from->width; x++) {
			for (int c = 0; c < 3; c++)
				row[3 * x + c] = pixel_at(from, x, y)[2 - c];
		}
		assert_int_equal(TIFFWriteScanline(tiff, row, (uint32_t)y, 0), 1);
		free(row);
	}
	assert_int_equal(TIFFWriteDirectory(tiff), 1);
}

static inline struct encoded encode_tiff(const struct pixels *from, int packing, int orientation)
{
	int fd = photo_open();
	TIFF *tiff = TIFFFdOpen(dup(fd), "", "w");

	write_tiff_image(tiff, from, packing, orientation);
	TIFFClose(tiff);
	return photo_read(fd);
}

/* In six shades of each colour. */
static inline struct encoded encode_gif(const struct pixels *from, bool interlaced)
{
	static const int first[] = {0, 4, 2, 1}, by[] = {8, 8, 4, 2};
	int fd = photo_open(), error;
	GifFileType *gif = EGifOpenFileHandle(dup(fd), &error);
	GifColorType colours[256] = {0};
	ColorMapObject *map;

	assert_non_null(gif);
	for (int i = 0; i < 216; i++)
		colours[i] =
			(GifColorType){(GifByteType)(i / 36 * 51), (GifByteType)(i / 6 % 6 * 51),
				       (GifByteType)(i % 6 * 51)};
	map = GifMakeMapObject(256, colours);
	assert_int_equal(EGifPutScreenDesc(gif, from->width, from->height, 8, 0, map), GIF_OK);
	assert_int_equal(EGifPutImageDesc(gif, 0, 0, from->width, from->height, interlaced, NULL),
			 GIF_OK);
	for (int pass = 0; pass < (interlaced ? 4 : 1); pass++) {
		for (int y = first[pass]; y < from->height; y += interlaced ? by[pass] : 1) {
			for (int x = 0; x < from->width; x++) {
				const uint8_t *p = pixel_at(from, x, y);
				int i = (p[2] + 25) / 51 * 36 + (p[1] + 25) / 51 * 6 +
					(p[0] + 25) / 51;

				assert_int_equal(EGifPutPixel(gif, (GifPixelType)i), GIF_OK);
			}
		}
	}
	assert_int_equal(EGifCloseFile(gif, &error), GIF_OK);
	GifFreeMapObject(map);
	return photo_read(fd);
}

static inline struct heif_error photo_write(struct heif_context *context, const void *data,
					    size_t len, void *to)
{
	static const struct heif_error ok = {heif_error_Ok, heif_suberror_Unspecified, "ok"};
	struct encoded *file = to;

	(void)context;
	file->data = malloc(len);
	assert_non_null(file->data);
	memcpy(file->data, data, len);
	file->len = len;
	return ok;
}

static inline void heif_works(struct heif_error error)
{
	if (error.code)
		fail_msg("libheif: %s", error.message);
}

/* Debian's encoder of HEVC keeps some of its memory; LeakSanitizer asks for this function. */
const char *__lsan_default_suppressions(void);
const char *__lsan_default_suppressions(void)
{
	return "leak:libx265\n";
}

/* HEIC or AVIF, turned by a property of the container; exif, where given, says so once more. */
static inline struct encoded encode_heif(const struct pixels *from, bool avif, int orientation,
					 const struct encoded *exif)
{
	struct heif_context *context = heif_context_alloc();
	struct heif_encoding_options *options = heif_encoding_options_alloc();
	struct heif_writer writer = {1, photo_write};
	struct heif_image_handle *handle;
	struct heif_encoder *encoder;
	struct heif_image *image;
	struct encoded file;
	uint8_t *pixels;
	int stride;

	heif_works(heif_context_get_encoder_for_format(
		context, avif ? heif_compression_AV1 : heif_compression_HEVC, &encoder));
	heif_works(heif_encoder_set_lossy_quality(encoder, 95));
	heif_works(heif_image_create(from->width, from->height, heif_colorspace_RGB,
				     heif_chroma_interleaved_RGB, &image));
	heif_works(heif_image_add_plane(image, heif_channel_interleaved, from->width, from->height,
					8));
	pixels = heif_image_get_plane(image, heif_channel_interleaved, &stride);
	for (int y = 0; y < from->height; y++) {
		for (int x = 0; x < from->width; x++) {
			for (int c = 0; c < 3; c++)
				pixels[y * stride + 3 * x + c] = pixel_at(from, x, y)[2 - c];
		}
	}
	options->image_orientation = (enum heif_orientation)orientation;
	heif_works(heif_context_encode_image(context, image, encoder, options, &handle));
	if (exif)
		heif_works(heif_context_add_exif_metadata(context, handle, exif->data,
							  (int)exif->len));
	heif_works(heif_context_write(context, &writer, &file));
	heif_image_handle_release(handle);
	heif_image_release(image);
	heif_encoder_release(encoder);
	heif_encoding_options_free(options);
	heif_context_free(context);
	return file;
}

#endif
