#include "tiff_parts.h"

/* Thumbnails and masks that may come before the picture, and images below them. */
#define TIFF_FIND_MAX 16

struct tiff_search {
	struct tiff_place best;
	uint64_t pixels; /* of the best; 0 for none */
	struct tiff_place below[TIFF_FIND_MAX];
	size_t n_below;
};

/* The pixels of the current image; 0 for a thumbnail or mask. */
static uint64_t tiff_find_size(TIFF *tiff)
{
	uint32_t kind = 0, width = 0, height = 0;

	TIFFGetField(tiff, TIFFTAG_SUBFILETYPE, &kind);
	TIFFGetField(tiff, TIFFTAG_IMAGEWIDTH, &width);
	TIFFGetField(tiff, TIFFTAG_IMAGELENGTH, &height);
	return kind & (FILETYPE_REDUCEDIMAGE | FILETYPE_MASK) ? 0 : (uint64_t)width * height;
}

static void tiff_find_below(TIFF *tiff, struct tiff_search *search)
{
	const uint64_t *offsets = NULL;
	uint16_t n = 0, orientation = 0;

	if (!TIFFGetField(tiff, TIFFTAG_SUBIFD, &n, &offsets))
		return;
	TIFFGetField(tiff, TIFFTAG_ORIENTATION, &orientation);
	for (size_t i = 0; i < n && search->n_below < TIFF_FIND_MAX; i++) {
		if (offsets[i])
			search->below[search->n_below++] =
				(struct tiff_place){offsets[i], orientation};
	}
}

int tiff_find_picture(TIFF *tiff, struct tiff_place *out)
{
	struct tiff_search search = {.best.offset = TIFFCurrentDirOffset(tiff)};
	const uint8_t *version;
	const bool is_raw = TIFFGetField(tiff, TIFFTAG_DNGVERSION, &version);
	bool is_hidden = false; /* an image below cannot be read */
	unsigned skipped = 0;

	do {
		tiff_find_below(tiff, &search);
		search.pixels = tiff_find_size(tiff);
	} while (!search.pixels && skipped++ < TIFF_FIND_MAX && TIFFReadDirectory(tiff));
	if (search.pixels)
		search.best.offset = TIFFCurrentDirOffset(tiff);
	for (size_t i = 0; i < search.n_below; i++) {
		if (!TIFFSetSubDirectory(tiff, search.below[i].offset)) {
			is_hidden = true;
		} else if (tiff_find_size(tiff) > search.pixels) {
			search.pixels = tiff_find_size(tiff);
			search.best = search.below[i];
		}
	}
	*out = search.best;
	if (is_raw && (is_hidden || !search.pixels))
		return BM_EIMGFORMAT;
	/* A thumbnail that was saved by itself is the only picture that there is. */
	return !search.pixels && search.n_below ? BM_EIMGFORMAT : 0;
}
