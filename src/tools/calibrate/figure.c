/* The DET chart of a calibration, as files. */
#include <cairo/cairo.h>
#include <limits.h>
#include <math.h>
#include <string.h>

#include "calibrate.h"
#include "match/accuracy/det.h"

static void figure_colour(cairo_t *cr, unsigned rgb)
{
	cairo_set_source_rgb(cr, (rgb >> 16) / 255.0, (rgb >> 8 & 255) / 255.0,
			     (rgb & 255) / 255.0);
}

static void figure_line(void *cr, const struct det_stroke *stroke, const struct det_xy *at,
			size_t n)
{
	figure_colour(cr, stroke->colour);
	cairo_set_line_width(cr, stroke->width);
	cairo_set_dash(cr, (double[]){stroke->dash, stroke->gap}, stroke->dash > 0 ? 2 : 0, 0);
	cairo_new_path(cr);
	for (size_t i = 0; i < n; i++)
		cairo_line_to(cr, at[i].x, at[i].y);
	cairo_stroke(cr);
}

static void figure_text(void *cr, struct det_xy at, enum det_align align, int degrees,
			const char *text)
{
	cairo_text_extents_t extents;

	figure_colour(cr, DET_INK);
	cairo_text_extents(cr, text, &extents);
	cairo_move_to(cr, at.x, at.y);
	cairo_rotate(cr, degrees * M_PI / 180);
	cairo_rel_move_to(cr, -extents.x_advance * align / DET_END, 0);
	cairo_show_text(cr, text);
	cairo_identity_matrix(cr);
}

static int figure_write_png(const char *path, const struct det *det)
{
	cairo_surface_t *surface =
		cairo_image_surface_create(CAIRO_FORMAT_RGB24, DET_WIDTH, DET_HEIGHT);
	cairo_t *cr = cairo_create(surface);
	cairo_status_t status;

	figure_colour(cr, 0xffffff);
	cairo_paint(cr);
	cairo_set_font_size(cr, DET_FONT_SIZE);
	cairo_set_line_cap(cr, CAIRO_LINE_CAP_ROUND);
	det_draw(det, &(struct det_pen){figure_line, figure_text, cr});
	status = cairo_status(cr) ?: cairo_surface_write_to_png(surface, path);
	cairo_destroy(cr);
	cairo_surface_destroy(surface);
	return status ? complain(BM_EIO, "%s: %s", path, cairo_status_to_string(status)) : 0;
}

int figure_write(const char *dir, const struct pack *pack, const struct accuracy *a)
{
	char path[PATH_MAX], title[256];
	struct det_curve curve = {.n = a->n_points};
	const struct det det = {title, &curve, 1};
	FILE *svg;

	memcpy(curve.points, a->points, sizeof(curve.points));
	snprintf(title, sizeof(title), "%s: %llu mates, %llu non-mates", pack->model,
		 (unsigned long long)a->mates, (unsigned long long)a->non_mates);
	snprintf(path, sizeof(path), "%s/det.svg", dir);
	svg = fopen(path, "we");
	if (svg)
		det_write_svg(svg, &det, true);
	if (!svg || fclose(svg))
		return complain(BM_EIO, "%s cannot be written: %m", path);
	snprintf(path, sizeof(path), "%s/det.png", dir);
	return figure_write_png(path, &det);
}
