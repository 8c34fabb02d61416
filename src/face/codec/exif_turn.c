/*
 * Turns pictures upright, whole or in parts.
 *
 * The pixels of a reduced picture are means of squares. A decoder counts these squares from the
 * file's first corner, and everything else counts them from the upright picture's. If a side is no
 * multiple of a square, the two grids differ by a fraction of a pixel, and pixels are interpolated.
 */
#include <assert.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "base/clones.h"
#include "base/priority.h"
#include "decoders.h"

/* Pixels along a side of the squares that are turned at once, so that they stay in the cache. */
#define TURN_TILE 64u
/* An interpolation reads this many pixels. With fewer, a face would be judged less sharp. */
#define TURN_TAPS   6u
#define TURN_BEFORE (TURN_TAPS / 2 - 1)
#define TURN_AFTER  (TURN_TAPS / 2)
#define TURN_BITS   6  /* of a weight's fraction, so that sums fit 16 bits */
#define TURN_STEPS  4u /* in a pixel */

/* For each step. They are near Lagrange's polynomial, and keep every slope in its place. */
static const int16_t turn_weights[TURN_STEPS][TURN_TAPS] = {
	{0, 0, 64, 0, 0, 0},
	{1, -5, 53, 18, -4, 1},
	{1, -7, 38, 38, -7, 1},
	{1, -4, 18, 53, -5, 1},
};

/* For each EXIF orientation. */
static const struct turn {
	bool from_right, from_bottom; /* the corner of the file where the upright picture begins */
	bool swap;                    /* right in the upright picture is down in the file */
} turns[9] = {
	[2] = {true, false, false}, [3] = {true, true, false}, [4] = {false, true, false},
	[5] = {false, false, true}, [6] = {false, true, true}, [7] = {true, true, true},
	[8] = {true, false, true},
};

/* The columns or the rows of a reduced file that an upright part shows. */
struct turn_span {
	uint32_t first, n;
	uint32_t rest;       /* the part's grid is so many pixels of the file further on */
	uint32_t begin, end; /* with the neighbours that are needed to interpolate */
};

static struct turn_span turn_find_span(uint32_t side, unsigned halvings, bool is_reversed,
				       uint32_t first, uint32_t n)
{
	const uint32_t whole = side >> halvings, rest = side - (whole << halvings);

	if (is_reversed)
		first = whole - first - n;
	if (!is_reversed || !rest)
		return (struct turn_span){first, n, 0, first, first + n};
	return (struct turn_span){first, n, rest, first - MIN(first, TURN_BEFORE),
				  MIN(first + n + TURN_AFTER, whole + 1)};
}

static void turn_find_spans(struct exif_layout file, struct picture_part part,
			    struct turn_span *columns, struct turn_span *rows)
{
	const struct turn *turn = &turns[file.orientation];

	if (turn->swap)
		part = (struct picture_part){part.halvings, part.y, part.x, part.height,
					     part.width};
	*columns = turn_find_span(file.width, part.halvings, turn->from_right, part.x, part.width);
	*rows = turn_find_span(file.height, part.halvings, turn->from_bottom, part.y, part.height);
}

bool exif_is_shifted(struct exif_layout file, unsigned halvings)
{
	struct turn_span columns, rows;

	turn_find_spans(file, (struct picture_part){.halvings = halvings}, &columns, &rows);
	return columns.rest || rows.rest;
}

struct picture_part exif_find_part(struct exif_layout file, struct picture_part upright)
{
	struct turn_span columns, rows;

	turn_find_spans(file, upright, &columns, &rows);
	return (struct picture_part){upright.halvings, columns.begin, rows.begin,
				     columns.end - columns.begin, rows.end - rows.begin};
}

/* A result stays between its two neighbours. Otherwise edges would ring, and hide padding. */
static inline void turn_mix(const uint8_t *const from[TURN_TAPS], const int16_t weights[TURN_TAPS],
			    size_t n, uint8_t *restrict to)
{
	for (size_t i = 0; i < n; i++) {
		const int16_t a = from[TURN_BEFORE][i], b = from[TURN_BEFORE + 1][i];
		int16_t sum = 1 << (TURN_BITS - 1);

		for (unsigned tap = 0; tap < TURN_TAPS; tap++)
			sum = (int16_t)(sum + weights[tap] * from[tap][i]);
		sum >>= TURN_BITS;
		to[i] = (uint8_t)MIN(MAX(sum, MIN(a, b)), MAX(a, b));
	}
}

/* Fills `to` with the pixels on the part's grid. `line` has room for a row and TURN_TAPS pixels. */
static BM_CLONES void turn_shift(const struct area_picture *from, unsigned halvings,
				 struct turn_span columns, struct turn_span rows, uint8_t *line,
				 const struct area_picture *to)
{
	uint8_t *middle = line + 3 * TURN_BEFORE, *last = middle + 3 * (from->width - 1);
	const int16_t *across = turn_weights[TURN_STEPS * columns.rest >> halvings];
	const int16_t *down = turn_weights[TURN_STEPS * rows.rest >> halvings];
	const uint8_t *taps[TURN_TAPS];

	assert(1u << halvings <= TURN_STEPS);
	for (size_t y = 0; y < rows.n; y++) {
		for (size_t i = 0; i < TURN_TAPS; i++) {
			const size_t row = MAX(rows.first - rows.begin + y + i, TURN_BEFORE);

			taps[i] = from->pixels +
				  MIN(row - TURN_BEFORE, from->height - 1) * from->pitch;
		}
		turn_mix(taps, down, 3 * from->width, middle);
		for (size_t i = 0; i < TURN_BEFORE; i++)
			memcpy(line + 3 * i, middle, 3);
		for (size_t i = 1; i <= TURN_AFTER; i++)
			memcpy(last + 3 * i, last, 3);
		for (size_t i = 0; i < TURN_TAPS; i++)
			taps[i] = line + 3 * (columns.first - columns.begin + i);
		turn_mix(taps, across, 3 * to->width, to->pixels + y * to->pitch);
	}
}

static void turn_copy(const uint8_t *from, size_t pitch, const struct turn *turn,
		      struct area_picture to)
{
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

int exif_turn_part(struct exif_layout file, struct picture_part upright, struct area_picture from,
		   uint8_t *pixels, size_t pitch)
{
	const struct area_picture to = {pixels, pitch, upright.width, upright.height};
	struct turn_span columns, rows;
	uint8_t *room = NULL;

	turn_find_spans(file, upright, &columns, &rows);
	if (exif_is_shifted(file, upright.halvings)) {
		struct area_picture shifted = {NULL, (size_t)3 * columns.n, columns.n, rows.n};
		const size_t size = shifted.pitch * shifted.height;

		room = shifted.pixels = malloc(size + 3 * (from.width + TURN_TAPS));
		if (!room)
			return BM_ENOMEM;
		turn_shift(&from, upright.halvings, columns, rows, room + size, &shifted);
		from = shifted;
	}
	turn_copy(from.pixels, from.pitch, &turns[file.orientation], to);
	free(room);
	return 0;
}

int exif_turn(struct picture *picture, unsigned orientation)
{
	const struct area_picture from = {picture->pixels, (size_t)3 * picture->width,
					  picture->width, picture->height};
	/* Only an overview has to be on the grid of other sizes. */
	const unsigned halvings = picture->source ? picture->halvings : 0;
	const struct exif_layout file = {halvings ? picture->full_width : picture->width,
					 halvings ? picture->full_height : picture->height,
					 orientation};
	struct picture turned = *picture;
	bool swap;
	int error;

	if (orientation < 2 || orientation > 8)
		return 0;
	swap = turns[orientation].swap;
	error = picture_init(&turned, (swap ? file.height : file.width) >> halvings,
			     (swap ? file.width : file.height) >> halvings);
	if (error)
		return error;
	error = exif_turn_part(file,
			       (struct picture_part){halvings, 0, 0, turned.width, turned.height},
			       from, turned.pixels, (size_t)3 * turned.width);
	turned.full_width = swap ? picture->full_height : picture->full_width;
	turned.full_height = swap ? picture->full_width : picture->full_height;
	free(picture->pixels);
	*picture = turned;
	return error;
}
