/*
 * biomatch-annotate: draws what the service found into pictures, for `biomatch --annotate`.
 *
 *     biomatch-annotate TEXT COLOUR LENGTH:FACE... [LENGTH:FACE...] <pictures >image.png
 *
 * Standard input holds the pictures one after the other, of the given lengths. A FACE is
 * ";x,y,width,height,x1,y1,..." with its landmarks, in pixels. The pictures are drawn side by side
 * under the text. The process enters the face workers' sandbox before it reads them.
 * A door's area may follow the faces, as "=x,y,width,height". It is drawn in yellow.
 */
#include <cairo.h>
#include <fontconfig/fontconfig.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/parse.h"
#include "face/codec/picture.h"
#include "face/sandbox/sandbox.h"
#include "face/worker/faceworker.h"

#define MAX_PICTURES 2
#define MAX_HEIGHT   1200 /* larger pictures are made smaller */
#define BAR          56   /* with the text */
#define GAP          8
#define MAX_MEMORY   ((uint64_t)4 << 30)

struct colour {
	double red, green, blue;
};

struct shot {
	struct picture picture;
	const char *faces;
	double scale;
};

static int annotate_fail(const char *what, const char *why)
{
	fprintf(stderr, "biomatch-annotate: %s: %s\n", what, why);
	return 1;
}

static struct colour annotate_colour(const char *name)
{
	if (!strcmp(name, "good"))
		return (struct colour){0.11, 0.45, 0.28};
	if (!strcmp(name, "bad"))
		return (struct colour){0.69, 0.15, 0.11};
	return (struct colour){0.56, 0.35, 0};
}

static void annotate_set_colour(cairo_t *cr, struct colour c)
{
	cairo_set_source_rgb(cr, c.red, c.green, c.blue);
}

/* Drawn before the sandbox is entered, since the font is a file. */
static cairo_surface_t *annotate_draw_text(const char *text)
{
	cairo_surface_t *surface = cairo_image_surface_create(CAIRO_FORMAT_ARGB32, 1600, BAR);
	cairo_t *cr = cairo_create(surface);

	cairo_select_font_face(cr, "sans-serif", CAIRO_FONT_SLANT_NORMAL, CAIRO_FONT_WEIGHT_BOLD);
	cairo_set_font_size(cr, 28);
	cairo_set_source_rgb(cr, 1, 1, 1);
	cairo_move_to(cr, 16, 38);
	cairo_show_text(cr, text);
	cairo_destroy(cr);
	return surface;
}

/* The picture's pixels as cairo has them, four bytes each. */
static cairo_surface_t *annotate_surface(const struct picture *picture)
{
	cairo_surface_t *surface = cairo_image_surface_create(
		CAIRO_FORMAT_RGB24, (int)picture->width, (int)picture->height);
	uint8_t *to = cairo_image_surface_get_data(surface);
	size_t stride = (size_t)cairo_image_surface_get_stride(surface);
	const uint8_t *from = picture->pixels;

	if (!to)
		return surface;
	for (uint32_t y = 0; y < picture->height; y++) {
		for (uint32_t x = 0; x < picture->width; x++, from += 3) {
			uint32_t pixel = (uint32_t)from[2] << 16 | (uint32_t)from[1] << 8 | from[0];

			memcpy(to + y * stride + 4 * (size_t)x, &pixel, sizeof(pixel));
		}
	}
	cairo_surface_mark_dirty(surface);
	return surface;
}

/* The next number of a face; false at its end. */
static bool annotate_next_number(const char **at, double *out)
{
	char *end;

	*out = strtod(*at, &end);
	if (end == *at)
		return false;
	*at = end + (*end == ',');
	return true;
}

static void annotate_draw_faces(cairo_t *cr, const struct shot *shot)
{
	const char *at = shot->faces;
	const double shrink = 1.0 / picture_scale(&shot->picture), scale = shot->scale * shrink;
	double box[4], x, y;

	/* Faces are given in pixels of the file. */
	cairo_scale(cr, shrink, shrink);
	cairo_set_line_width(cr, 3 / scale);
	while (*at == ';' || *at == '=') {
		if (*at++ == '=')
			annotate_set_colour(cr, (struct colour){1, 1, 0});
		for (int i = 0; i < 4; i++) {
			if (!annotate_next_number(&at, &box[i]))
				return;
		}
		cairo_rectangle(cr, box[0], box[1], box[2], box[3]);
		cairo_stroke(cr);
		while (annotate_next_number(&at, &x) && annotate_next_number(&at, &y)) {
			cairo_arc(cr, x, y, 4 / scale, 0, 7);
			cairo_fill(cr);
		}
	}
}

static void annotate_draw_shot(cairo_t *cr, const struct shot *shot, double left,
			       struct colour colour)
{
	cairo_surface_t *surface = annotate_surface(&shot->picture);

	cairo_save(cr);
	cairo_translate(cr, left, BAR);
	cairo_scale(cr, shot->scale, shot->scale);
	cairo_set_source_surface(cr, surface, 0, 0);
	cairo_paint(cr);
	annotate_set_colour(cr, colour);
	annotate_draw_faces(cr, shot);
	cairo_restore(cr);
	cairo_surface_destroy(surface);
}

static cairo_status_t annotate_write_png(void *closure, const unsigned char *data, unsigned len)
{
	(void)closure;
	return file_write_full(STDOUT_FILENO, data, len) ? CAIRO_STATUS_WRITE_ERROR
							 : CAIRO_STATUS_SUCCESS;
}

/* All pictures are as high as the lowest, and no higher than a screen. */
static double annotate_common_height(const struct shot *shots, int n)
{
	double height = MAX_HEIGHT;

	for (int i = 0; i < n; i++)
		height = shots[i].picture.height < height ? shots[i].picture.height : height;
	return height;
}

static int annotate_draw(struct shot *shots, int n, cairo_surface_t *text, struct colour colour)
{
	double height = annotate_common_height(shots, n), width = (n - 1) * GAP, left = 0;
	cairo_surface_t *canvas;
	cairo_status_t status;
	cairo_t *cr;

	for (int i = 0; i < n; i++) {
		shots[i].scale = height / shots[i].picture.height;
		width += shots[i].scale * shots[i].picture.width;
	}
	canvas = cairo_image_surface_create(CAIRO_FORMAT_RGB24, (int)width, (int)height + BAR);
	cr = cairo_create(canvas);
	annotate_set_colour(cr, colour);
	cairo_paint(cr);
	cairo_set_source_surface(cr, text, 0, 0);
	cairo_paint(cr);
	for (int i = 0; i < n; i++) {
		annotate_draw_shot(cr, &shots[i], left, colour);
		left += shots[i].scale * shots[i].picture.width + GAP;
	}
	status = cairo_status(cr);
	cairo_destroy(cr);
	if (!status)
		status = cairo_surface_write_to_png_stream(canvas, annotate_write_png, NULL);
	cairo_surface_destroy(canvas);
	return status ? annotate_fail("the image", cairo_status_to_string(status)) : 0;
}

static int annotate_read_shot(char *argument, struct shot *shot)
{
	size_t digits = strcspn(argument, ":");
	uint8_t *data = NULL;
	uint64_t len;
	int error;

	shot->faces = argument[digits] ? argument + digits + 1 : "";
	argument[digits] = '\0';
	if (parse_uint(argument, 1, 64 << 20, &len))
		return BM_EINVAL;
	data = malloc(len);
	error = data ? file_read_full(STDIN_FILENO, data, len) : BM_ENOMEM;
	if (!error)
		error = picture_decode((struct bytes){data, len}, &shot->picture);
	free(data);
	return error;
}

int main(int argc, char **argv)
{
	struct shot shots[MAX_PICTURES] = {0};
	char why[FACEWORKER_WHY_LEN];
	cairo_surface_t *text;
	int n = argc - 3, error;

	if (n < 1 || n > MAX_PICTURES)
		return annotate_fail("usage", "TEXT COLOUR LENGTH:FACE...");
	text = annotate_draw_text(argv[1]);
	picture_prepare();
	if (sandbox_enter(MAX_MEMORY, why))
		return annotate_fail("cannot start", why);
	for (int i = 0; i < n; i++) {
		error = annotate_read_shot(argv[3 + i], &shots[i]);
		if (error)
			return annotate_fail("the picture", bm_error_text(error));
	}
	error = annotate_draw(shots, n, text, annotate_colour(argv[2]));
	cairo_surface_destroy(text);
	/* What the libraries keep for later would be a leak. */
	cairo_debug_reset_static_data();
	FcFini();
	for (int i = 0; i < n; i++)
		picture_deinit(&shots[i].picture);
	return error;
}
