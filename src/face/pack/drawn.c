/* The drawn face whose template a manifest stores, so that a worker can check its arithmetic. */
#include <stdlib.h>

#include "pack.h"

/* The picture is drawn on a grid of this side, that of an aligned face. */
#define DRAWN_GRID 112

/* Ellipses, each over the ones before. Stored templates depend on them: never change a number. */
static const struct {
	int x, y, across, down, red, green, blue;
} drawn_shapes[] = {
	{56, 42, 54, 54, 62, 46, 38},                                   /* hair */
	{56, 66, 43, 52, 204, 160, 136},                                /* skin */
	{37, 42, 12, 2, 84, 62, 50},                                    /* brows */
	{75, 42, 12, 2, 84, 62, 50},     {38, 52, 8, 3, 222, 214, 208}, /* eyes */
	{74, 52, 8, 3, 222, 214, 208},   {38, 52, 3, 3, 44, 34, 30},
	{74, 52, 3, 3, 44, 34, 30},      {56, 75, 9, 3, 150, 104, 88}, /* nose */
	{56, 66, 4, 9, 218, 176, 152},   {56, 92, 15, 4, 164, 88, 86}, /* mouth */
};

/* Draws one pixel. Integers make it the same on every machine. */
static void drawn_pixel(int x, int y, enum pack_colour colour, uint8_t *out)
{
	const int shade = (x * 7 + y * 13 + x * y) % 11 - abs(x - 48) / 3;
	int red = 120, green = 132, blue = 144;

	for (size_t i = 0; i < sizeof(drawn_shapes) / sizeof(drawn_shapes[0]); i++) {
		const __typeof__(drawn_shapes[0]) *s = &drawn_shapes[i];
		const int dx = (x - s->x) * s->down, dy = (y - s->y) * s->across;

		if (dx * dx + dy * dy > s->across * s->across * s->down * s->down)
			continue;
		red = s->red;
		green = s->green;
		blue = s->blue;
	}
	if (colour == PACK_GREY) {
		*out = (uint8_t)(green + shade);
		return;
	}
	out[0] = (uint8_t)((colour == PACK_RGB ? red : blue) + shade);
	out[1] = (uint8_t)(green + shade);
	out[2] = (uint8_t)((colour == PACK_RGB ? blue : red) + shade);
}

uint8_t *pack_draw_face(const struct pack *pack, size_t *pitch)
{
	const struct pack_model *model = &pack->embedding;
	const size_t side = model->width, channels = model->colour == PACK_GREY ? 1 : 3;
	uint8_t *samples = malloc(side * side * channels);

	*pitch = side * channels;
	for (size_t i = 0; samples && i < side * side; i++)
		drawn_pixel((int)(i % side * DRAWN_GRID / side),
			    (int)(i / side * DRAWN_GRID / side), model->colour,
			    samples + i * channels);
	return samples;
}
