/* The parts of the TIFF decoder. */
#ifndef FACE_CODEC_TIFF_PARTS_H
#define FACE_CODEC_TIFF_PARTS_H

#include <stdbool.h>
#include <tiffio.h>

#include "biomatch/error.h"
#include "depth.h"

/* Where a file has its picture. */
struct tiff_place {
	uint64_t offset;      /* of its directory */
	uint16_t orientation; /* of the directory above, 0 for none */
};

/*
 * Finds the first image that is no thumbnail or mask, or a larger one below those (SubIFDs), as raw
 * files have it. BM_EIMGFORMAT if only the thumbnail of such a file can be found. It leaves tiff at
 * any directory.
 */
int tiff_find_picture(TIFF *tiff, struct tiff_place *out) BM_MUST_CHECK;

/* The library's reader, with what scales samples of 16 bits on their way to it. */
struct tiff_image {
	TIFFRGBAImage image; /* first */
	tileContigRoutine put_contig;
	tileSeparateRoutine put_separate;
	struct depth depth;
	unsigned bits, alpha_bits;
};

/* Like TIFFRGBAImageGet for the whole image, but by the bits that are in use. */
bool tiff_deep_get(struct tiff_image *image, uint32_t *pixels);

#endif
