/* The library hands each strip or tile to a routine; these scale its samples first. */
#include "tiff_parts.h"

/* The samples of one channel in a strip or tile. */
struct tiff_block {
	uint32_t width, height;
	int32_t skew; /* pixels behind each row */
	size_t step;
};

static void tiff_deep_scale(struct tiff_image *image, const struct tiff_block *block, void *first,
			    bool is_alpha)
{
	const size_t stride = ((size_t)block->width + (size_t)block->skew) * block->step;
	uint16_t *samples = first;

	for (size_t y = 0; y < block->height; y++) {
		for (size_t x = 0; x < block->width; x++) {
			uint16_t *sample = samples + y * stride + x * block->step;

			(is_alpha ? depth_count_alpha : depth_count)(&image->depth, *sample);
			*sample = depth_widen(*sample, is_alpha ? image->alpha_bits : image->bits);
		}
	}
}

static void tiff_deep_put_contig(TIFFRGBAImage *rgba, uint32_t *to, uint32_t x, uint32_t y,
				 uint32_t width, uint32_t height, int32_t from_skew,
				 int32_t to_skew, unsigned char *from)
{
	struct tiff_image *image = (struct tiff_image *)rgba;
	const struct tiff_block block = {width, height, from_skew, rgba->samplesperpixel};
	const size_t colours = rgba->photometric == PHOTOMETRIC_RGB ? 3 : 1;

	for (size_t c = 0; c < block.step && c <= colours; c++)
		tiff_deep_scale(image, &block, from + c * sizeof(uint16_t), c == colours);
	/* Row by row: Debian 12's library misplaces the rows of grey tiles at the right edge. */
	for (uint32_t row = 0; row < height; row++)
		image->put_contig(rgba, to + (ptrdiff_t)row * ((ptrdiff_t)width + to_skew), x,
				  y + row, width, 1, 0, 0,
				  from + row * ((size_t)width + (size_t)from_skew) * block.step *
						  sizeof(uint16_t));
}

static void tiff_deep_put_separate(TIFFRGBAImage *rgba, uint32_t *to, uint32_t x, uint32_t y,
				   uint32_t width, uint32_t height, int32_t from_skew,
				   int32_t to_skew, unsigned char *red, unsigned char *green,
				   unsigned char *blue, unsigned char *alpha)
{
	struct tiff_image *image = (struct tiff_image *)rgba;
	const struct tiff_block block = {width, height, from_skew, 1};

	tiff_deep_scale(image, &block, red, false);
	/* Grey has one plane for all colours. */
	if (green != red) {
		tiff_deep_scale(image, &block, green, false);
		tiff_deep_scale(image, &block, blue, false);
	}
	if (alpha)
		tiff_deep_scale(image, &block, alpha, true);
	image->put_separate(rgba, to, x, y, width, height, from_skew, to_skew, red, green, blue,
			    alpha);
}

bool tiff_deep_get(struct tiff_image *image, uint32_t *pixels)
{
	TIFFRGBAImage *rgba = &image->image;
	bool done;

	if (rgba->bitspersample != DEPTH_FULL || rgba->photometric > PHOTOMETRIC_RGB)
		return TIFFRGBAImageGet(rgba, pixels, rgba->width, rgba->height);
	if (rgba->isContig) {
		image->put_contig = rgba->put.contig;
		rgba->put.contig = tiff_deep_put_contig;
	} else {
		image->put_separate = rgba->put.separate;
		rgba->put.separate = tiff_deep_put_separate;
	}
	image->depth = (struct depth){0};
	image->bits = image->alpha_bits = DEPTH_FULL;
	done = TIFFRGBAImageGet(rgba, pixels, rgba->width, rgba->height);
	if (done && depth_bits(&image->depth) < DEPTH_FULL) {
		image->bits = depth_bits(&image->depth);
		image->alpha_bits = depth_alpha_bits(&image->depth);
		done = TIFFRGBAImageGet(rgba, pixels, rgba->width, rgba->height);
	}
	return done;
}
