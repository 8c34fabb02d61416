#include "doorway.h"

#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"

/* The side of a cell in pixels. The smallest usable face covers more than DOORWAY_CELLS cells. */
#define DOORWAY_CELL  16
#define DOORWAY_CELLS 3
/* A cell differs if it exceeds this multiple of the mean change, kept between these grey levels. */
#define DOORWAY_NOISE_TIMES 7
#define DOORWAY_LEVELS_MIN  4
#define DOORWAY_LEVELS_MAX  16
/* Two changes within this time are a movement. A clock in the picture changes less often. */
#define DOORWAY_MOVEMENT_NS (700 * CLOCK_NS_PER_MS)
/* These frames keep the stream open, and find a face that no change has announced. */
#define DOORWAY_IDLE_NS (5 * CLOCK_NS_PER_SEC)

static bool doorway_contains(const struct doorway *d, float x, float y)
{
	const Biomatch__V1__Box *a = d->area;

	return !a || (x >= a->x && x <= a->x + a->width && y >= a->y && y <= a->y + a->height);
}

bool doorway_has_face(const struct doorway *d, const Biomatch__V1__Box *box)
{
	return box && doorway_contains(d, box->x + box->width / 2, box->y + box->height / 2);
}

void doorway_deinit(struct doorway *d)
{
	free(d->cells);
	d->cells = d->reference = NULL;
	d->n = 0;
}

static bool doorway_reserve(struct doorway *d, size_t n)
{
	if (!n || n == d->n)
		return n;
	doorway_deinit(d);
	d->cells = calloc(2 * n, sizeof(*d->cells));
	if (!d->cells)
		return false;
	d->reference = d->cells + n;
	d->n = n;
	return true;
}

static inline float doorway_mean(const uint8_t *corner, size_t stride, size_t side)
{
	unsigned sum = 0;

	for (size_t y = 0; y < side; y++) {
		for (size_t x = 0; x < side; x++)
			sum += corner[y * stride + x];
	}
	return (float)sum / (float)(side * side);
}

/* Measures the cells of the area, and returns their number. */
static size_t doorway_measure(struct doorway *d, const struct doorway_luma *luma)
{
	const size_t side = DOORWAY_CELL / luma->scale;
	size_t n = 0;

	if (!doorway_reserve(d, (luma->width / side) * (luma->height / side)))
		return 0;
	for (size_t y = 0; y + side <= luma->height; y += side) {
		for (size_t x = 0; x + side <= luma->width; x += side) {
			const uint8_t *corner = luma->samples + y * luma->width + x;

			if (!doorway_contains(d, (float)(x * luma->scale),
					      (float)(y * luma->scale)))
				continue;
			/* The compiler vectorises the sum for a constant side. */
			d->cells[n++] = side == DOORWAY_CELL
						? doorway_mean(corner, luma->width, DOORWAY_CELL)
						: doorway_mean(corner, luma->width, side);
		}
	}
	return n;
}

static bool doorway_differs(const struct doorway *d, size_t n)
{
	float total = 0, limit;
	size_t changed = 0;

	for (size_t i = 0; i < n; i++)
		total += fabsf(d->cells[i] - d->reference[i]);
	limit = fminf(fmaxf(DOORWAY_NOISE_TIMES * total / (float)n, DOORWAY_LEVELS_MIN),
		      DOORWAY_LEVELS_MAX);
	for (size_t i = 0; i < n; i++)
		changed += fabsf(d->cells[i] - d->reference[i]) > limit;
	return changed >= DOORWAY_CELLS;
}

bool doorway_wants(struct doorway *d, const struct doorway_luma *luma, int64_t at_ns)
{
	const size_t n = doorway_measure(d, luma);

	if (n < DOORWAY_CELLS && !d->is_astray)
		return true;
	if (n && doorway_differs(d, n)) {
		memcpy(d->reference, d->cells, n * sizeof(*d->cells));
		if (at_ns - d->changed_ns <= DOORWAY_MOVEMENT_NS)
			d->moving_until_ns = at_ns + DOORWAY_MOVEMENT_NS;
		d->changed_ns = at_ns;
	} else if (d->is_empty && at_ns >= d->moving_until_ns && at_ns < d->due_ns) {
		return false;
	}
	d->due_ns = at_ns + DOORWAY_IDLE_NS;
	return true;
}
