/*
 * Pictures as pixels, decoded with limits that are checked before anything is allocated.
 *
 * Decoders are where a hostile picture can win: only a process in a sandbox calls this.
 *
 * Thread: any.
 * Errors: BM_EIMGFORMAT, BM_EDG2, BM_EIMGTRUNC, BM_EIMGCORRUPT, BM_EIMGSIZE, BM_EIMGSMALL,
 * BM_ENOMEM. Owns: the pixels, until picture_deinit.
 */
#ifndef FACE_CODEC_PICTURE_H
#define FACE_CODEC_PICTURE_H

#include <stdbool.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"
#include "face/quality/verdict.h"

#ifdef __cplusplus
extern "C" {
#endif

struct picture_source;

/* Three bytes a pixel in the order blue, green, red; rows without padding. */
struct picture {
	uint8_t *pixels;
	uint32_t width, height;
	uint32_t full_width,
		full_height;       /* of a photograph that was decoded at a smaller size, else 0 */
	double jpeg_step;          /* mean of the JPEG's luminance quantisation table, else 0 */
	enum face_verdict verdict; /* of the record that enclosed it */
	/* The pixels were decoded at a size that was halved this many times. */
	unsigned halvings;
	struct picture_source *source; /* of an overview, else NULL */
	/* The overview's file must score as its whole picture does, so nothing is approximated. */
	bool is_exact;
};

/* Pixels of the file for each decoded pixel, along a side. */
static inline int picture_scale(const struct picture *picture)
{
	return 1 << picture->halvings;
}

/* Returns the halvings of an overview's finest size, at which picture_decode reads its file. */
unsigned picture_count_finest(const struct picture *overview);
/* Returns one of an overview's full sides after so many halvings. */
uint32_t picture_side(const struct picture *overview, uint32_t side, unsigned halvings);

/* What decoders do once in a process that a sandbox would not let them do later. */
void picture_prepare(void);
/*
 * Decodes JPEG, PNG, JPEG 2000, WebP, HEIF, AVIF, TIFF, BMP or GIF, also inside a passport's DG2
 * or a biometric record, and turns it upright. BM_EIMGFORMAT, BM_EDG2, BM_EIMGTRUNC,
 * BM_EIMGCORRUPT, BM_EIMGSIZE, BM_EIMGSMALL or BM_ENOMEM.
 */
int picture_decode(struct bytes file, struct picture *out) BM_MUST_CHECK;

/* A picture with at least `pixels` is to be halved until no side exceeds `longest`; 0 for never. */
struct picture_wish {
	uint32_t longest, pixels;
};

/*
 * As picture_decode, but a JPEG may yield only such an overview. Then out->source is set, and the
 * file must outlive the picture. The whole file is checked either way. An overview at half
 * the finest size is exactly that of area_halve. Smaller ones differ from the means by rounding, so
 * a file with `is_exact` never gets them.
 */
int picture_decode_overview(struct bytes file, struct picture_wish wish,
			    struct picture *out) BM_MUST_CHECK;

/* A rectangle inside the upright picture, at a size from the finest to twice the overview's. */
struct picture_part {
	unsigned halvings;
	uint32_t x, y, width, height;
};

/* Decodes a part of an overview's file. Its pixels are those of the whole. BM_ENOMEM. */
int picture_decode_part(struct picture_source *source, struct picture_part part, uint8_t *pixels,
			size_t pitch) BM_MUST_CHECK;
/* Frees the pixels. They are not wiped: the sandbox's memory ends with its picture. */
void picture_deinit(struct picture *picture);

#ifdef __cplusplus
}
#endif

#endif
