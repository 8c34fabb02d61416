#include "decoders.h"

#include <string.h>

#include "base/exif_tags.h"

#define TAG_ORIENTATION  0x0112
#define TAG_X_RESOLUTION 0x011a
#define TAG_Y_RESOLUTION 0x011b

static const uint8_t intro[] = {'E', 'x', 'i', 'f', 0, 0};

void exif_read_view(struct bytes file, struct picture_view *view)
{
	bool prefixed = file.len > sizeof(intro) && !memcmp(file.data, intro, sizeof(intro));
	const struct bytes tiff =
		prefixed ? (struct bytes){file.data + sizeof(intro), file.len - sizeof(intro)}
			 : file;
	const size_t first = exif_first_directory(tiff);
	const uint32_t orientation = exif_get_integer(tiff, first, TAG_ORIENTATION);

	if (view->orientation == 1 && orientation >= 1 && orientation <= 8)
		view->orientation = orientation;
	if (view->exif_aspect <= 0)
		view->exif_aspect =
			picture_aspect(exif_get_fraction(tiff, first, TAG_X_RESOLUTION),
				       exif_get_fraction(tiff, first, TAG_Y_RESOLUTION));
}

/*
 * EXIF orientation as steps of the source per step right and down in the
 * upright picture, in units of a column (x) and a row (y), and the corner
 * where the upright picture begins.
 */
static const struct {
	bool from_right, from_bottom; /* the corner in the source */
	bool swap;                    /* right in the result is down in the source */
} turns[9] = {
	[2] = {true, false, false}, [3] = {true, true, false}, [4] = {false, true, false},
	[5] = {false, false, true}, [6] = {false, true, true}, [7] = {true, true, true},
	[8] = {true, false, true},
};

int exif_turn(struct picture *picture, unsigned orientation)
{
	struct picture turned = {0};
	uint32_t w = picture->width, h = picture->height;
	bool swap;
	int error;

	if (orientation < 2 || orientation > 8)
		return 0;
	swap = turns[orientation].swap;
	error = picture_init(&turned, swap ? h : w, swap ? w : h);
	if (error)
		return error;
	for (uint32_t y = 0; y < turned.height; y++) {
		for (uint32_t x = 0; x < turned.width; x++) {
			uint32_t sx = swap ? y : x, sy = swap ? x : y;

			if (turns[orientation].from_right)
				sx = w - 1 - sx;
			if (turns[orientation].from_bottom)
				sy = h - 1 - sy;
			memcpy(turned.pixels + ((size_t)y * turned.width + x) * 3,
			       picture->pixels + ((size_t)sy * w + sx) * 3, 3);
		}
	}
	turned.full_width = swap ? picture->full_height : picture->full_width;
	turned.full_height = swap ? picture->full_width : picture->full_height;
	turned.jpeg_step = picture->jpeg_step;
	turned.halvings = picture->halvings;
	picture_deinit(picture);
	*picture = turned;
	return 0;
}
