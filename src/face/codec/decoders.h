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
#include "picture.h"

#ifdef __cplusplus
extern "C" {
#endif

/* An empty picture of this size, within the limits. */
int picture_init(struct picture *picture, uint64_t width, uint64_t height) BM_MUST_CHECK;
/* The same for what telephones write. Above FACE_MAX_PIXELS its sides are halved, rounding up. */
int picture_init_photo(struct picture *picture, uint32_t width, uint32_t height) BM_MUST_CHECK;
/* Makes it higher or wider by a factor above 1. */
int picture_stretch(struct picture *picture, bool vertical, double factor) BM_MUST_CHECK;
int jpeg_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int png_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int jp2_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int webp_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int heif_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int tiff_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int bmp_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;
int gif_decode(struct bytes file, struct picture *out, unsigned *orientation) BM_MUST_CHECK;

/* Shows a transparent pixel on white, as a viewer would; its colours are scaled by its alpha. */
static inline void picture_put_on_white(const uint8_t bgra[4], uint8_t bgr[3])
{
	for (int c = 0; c < 3; c++)
		bgr[c] = (uint8_t)(bgra[c] > bgra[3] ? 255 : bgra[c] + 255 - bgra[3]);
}

/*
 * The orientation 1 to 8 of a TIFF header and its first directory, with or without "Exif" before
 * it; 1 if it has none.
 */
unsigned exif_orientation(struct bytes tiff);
/* Turns a picture of this orientation upright. */
int exif_turn(struct picture *picture, unsigned orientation) BM_MUST_CHECK;

#ifdef __cplusplus
}
#endif

#endif
