/* Turns pictures upright, whole or in parts. */
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/priority.h"
#include "decoders.h"

/* Pixels along a side of the squares that are turned at once, so that they stay in the cache. */
#define TURN_TILE 64u

/* For each EXIF orientation. */
static const struct turn {
	bool from_right, from_bottom; /* the corner of the file where the upright picture begins */
	bool swap;                    /* right in the upright picture is down in the file */
} turns[9] = {
	[2] = {true, false, false}, [3] = {true, true, false}, [4] = {false, true, false},
	[5] = {false, false, true}, [6] = {false, true, true}, [7] = {true, true, true},
	[8] = {true, false, true},
};

struct picture_part exif_find_part(struct exif_layout file, struct picture_part upright)
{
	const struct turn *turn = &turns[file.orientation];
	struct picture_part part = upright;

	if (turn->swap)
		part = (struct picture_part){part.halvings, part.y, part.x, part.height,
					     part.width};
	if (turn->from_right)
		part.x = file.width - part.x - part.width;
	if (turn->from_bottom)
		part.y = file.height - part.y - part.height;
	return part;
}

struct picture_part exif_find_pairs(struct exif_layout file)
{
	const struct turn *turn = &turns[file.orientation];

	return (struct picture_part){0, turn->from_right ? file.width % 2 : 0,
				     turn->from_bottom ? file.height % 2 : 0, file.width & ~1u,
				     file.height & ~1u};
}

void exif_turn_pixels(const uint8_t *from, size_t pitch, unsigned orientation,
		      struct area_picture to)
{
	const struct turn *turn = &turns[orientation];
	const ptrdiff_t across = turn->from_right ? -3 : 3;
	const ptrdiff_t down = turn->from_bottom ? -(ptrdiff_t)pitch : (ptrdiff_t)pitch;
	const ptrdiff_t by_x = turn->swap ? down : across, by_y = turn->swap ? across : down;
	const size_t tile = turn->swap ? TURN_TILE : to.width;

	from += by_x < 0 ? (size_t)-by_x * (to.width - 1) : 0;
	from += by_y < 0 ? (size_t)-by_y * (to.height - 1) : 0;
	for (size_t top = 0; top < to.height; top += TURN_TILE) {
		priority_poll();
		for (size_t left = 0; left < to.width; left += tile) {
			const size_t right = MIN(left + tile, to.width);

			for (size_t y = top; y < MIN(top + TURN_TILE, to.height); y++) {
				const uint8_t *line = from + (ptrdiff_t)y * by_y;
				uint8_t *row = to.pixels + y * to.pitch;
				/* Four bytes are faster than three, but the last pixel has no
				 * fourth. */
				const size_t fast = y && y + 1 < to.height ? right - 1 : left;

				for (size_t x = left; x < fast; x++)
					memcpy(row + 3 * x, line + (ptrdiff_t)x * by_x, 4);
				for (size_t x = fast; x < right; x++)
					memcpy(row + 3 * x, line + (ptrdiff_t)x * by_x, 3);
			}
		}
	}
}

void exif_turn_band(struct exif_layout file, uint32_t first, struct area_picture band,
		    struct picture *upright)
{
	const struct turn *turn = &turns[file.orientation];
	const size_t at = turn->from_bottom ? file.height - first - band.height : first;
	const size_t pitch = (size_t)3 * upright->width;

	exif_turn_pixels(band.pixels, band.pitch, file.orientation,
			 (struct area_picture){upright->pixels + at * (turn->swap ? 3 : pitch),
					       pitch, turn->swap ? band.height : band.width,
					       turn->swap ? band.width : band.height});
}

void exif_turn_size(struct picture *picture, unsigned orientation)
{
	const struct picture stored = *picture;

	if (!turns[orientation].swap)
		return;
	picture->width = stored.height;
	picture->height = stored.width;
	picture->full_width = stored.full_height;
	picture->full_height = stored.full_width;
}

int exif_turn(struct picture *picture, unsigned orientation)
{
	const struct exif_layout file = {picture->width, picture->height, orientation};
	const struct area_picture from = {picture->pixels, (size_t)3 * file.width, file.width,
					  file.height};
	struct picture turned = *picture;
	int error;

	if (orientation < 2 || orientation > 8 || picture->source)
		return 0;
	error = picture_init(&turned, file.width, file.height);
	if (error)
		return error;
	exif_turn_size(&turned, orientation);
	exif_turn_band(file, 0, from, &turned);
	free(picture->pixels);
	*picture = turned;
	return 0;
}
