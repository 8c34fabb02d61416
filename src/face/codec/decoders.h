/*
 * The decoders of each format, and turning a picture the way up that EXIF says.
 */
#ifndef FACE_CODEC_DECODERS_H
#define FACE_CODEC_DECODERS_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"
#include "face/area.h"
#include "picture.h"

#ifdef __cplusplus
extern "C" {
#endif

/* How a file wants its stored pixels to be shown. */
struct picture_view {
	unsigned orientation; /* 1 to 8, as in EXIF */
	/* A pixel's height over its width, by the format's own fields and by EXIF; 0 for unknown.
	 */
	double aspect, exif_aspect;
	struct picture_wish wish; /* the caller sets it */
};

/* The aspect of pixels, of which there are x to the unit across, and y down. */
static inline double picture_aspect(double x, double y)
{
	return x > 0 && y > 0 ? x / y : 0;
}

static inline double picture_view_aspect(const struct picture_view *view)
{
	return view->aspect > 0 ? view->aspect : view->exif_aspect;
}

/* An empty picture of this size, within the limits. */
int picture_init(struct picture *picture, uint64_t width, uint64_t height) BM_MUST_CHECK;
/* The same for a photograph of up to `most` pixels. face_count_halvings reduces it, rounding up. */
int picture_init_photo(struct picture *picture, uint32_t width, uint32_t height,
		       uint64_t most) BM_MUST_CHECK;
/* Whether pixels of this aspect have to be stretched. */
bool picture_is_stretched(double aspect);
/* Stretches a picture whose pixels have this aspect, so that they are square. */
int picture_make_square(struct picture *picture, double aspect) BM_MUST_CHECK;
int jpeg_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
/* The same by libjpeg alone. It reads whatever jpeg_scan.h does not accept. */
int jpeg_decode_plainly(struct bytes file, struct picture *out,
			struct picture_view *view) BM_MUST_CHECK;
void picture_source_free(struct picture_source *source);
int png_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
/* Fills a picture of the file's size from a PNG of 16 bits. */
int png_deep_decode(struct bytes file, struct picture *out) BM_MUST_CHECK;
int jp2_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
int webp_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
int heif_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
int tiff_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
int bmp_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;
int gif_decode(struct bytes file, struct picture *out, struct picture_view *view) BM_MUST_CHECK;

/* Shows a transparent pixel on white, as a viewer would; its colours are scaled by its alpha. */
static inline void picture_put_on_white(const uint8_t bgra[4], uint8_t bgr[3])
{
	for (int c = 0; c < 3; c++)
		bgr[c] = (uint8_t)(bgra[c] > bgra[3] ? 255 : bgra[c] + 255 - bgra[3]);
}

/* The same for a colour that is not scaled by its alpha. */
static inline uint8_t picture_blend_white(uint8_t colour, uint8_t alpha)
{
	return (uint8_t)((colour * alpha + 255 * (255 - alpha) + 127) / 255);
}

/*
 * Reads a TIFF header and its first directory, with or without "Exif" before it. It sets the
 * orientation and exif_aspect, unless view has them already.
 */
void exif_read_view(struct bytes tiff, struct picture_view *view);
/* Turns a picture of this orientation upright. An overview is upright already. */
int exif_turn(struct picture *picture, unsigned orientation) BM_MUST_CHECK;

/* The pixels of a file as they are stored, and their orientation, which is 1 to 8. */
struct exif_layout {
	uint32_t width, height;
	unsigned orientation;
};

/* Returns the stored pixels of a part of the upright picture. */
struct picture_part exif_find_part(struct exif_layout file, struct picture_part upright);
/* Returns the stored pixels that remain if the upright picture loses an odd last row and column. */
struct picture_part exif_find_pairs(struct exif_layout file);
/* Gives a picture the sides that it has when it is upright. */
void exif_turn_size(struct picture *picture, unsigned orientation);
/* Puts some stored rows, from row `first` on, into their place in the upright picture. */
void exif_turn_band(struct exif_layout file, uint32_t first, struct area_picture band,
		    struct picture *upright);
/* Fills `to` with stored pixels, turned upright. */
void exif_turn_pixels(const uint8_t *from, size_t pitch, unsigned orientation,
		      struct area_picture to);

#ifdef __cplusplus
}
#endif

#endif
