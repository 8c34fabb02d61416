#include "plot_files.h"

#include <cairo.h>
#include <errno.h>
#include <limits.h>
#include <math.h>
#include <string.h>

static void plot_files_colour(cairo_t *cr, unsigned rgb)
{
	cairo_set_source_rgb(cr, (rgb >> 16) / 255.0, (rgb >> 8 & 255) / 255.0,
			     (rgb & 255) / 255.0);
}

static void plot_files_line(void *cr, const struct plot_stroke *stroke, const struct plot_xy *at,
			    size_t n)
{
	plot_files_colour(cr, stroke->colour);
	cairo_set_line_width(cr, stroke->width);
	cairo_set_dash(cr, (double[]){stroke->dash, stroke->gap}, stroke->dash > 0 ? 2 : 0, 0);
	cairo_new_path(cr);
	for (size_t i = 0; i < n; i++)
		cairo_line_to(cr, at[i].x, at[i].y);
	cairo_stroke(cr);
}

static void plot_files_text(void *cr, struct plot_xy at, enum plot_align align, int degrees,
			    const char *text)
{
	cairo_text_extents_t extents;

	plot_files_colour(cr, PLOT_INK);
	cairo_text_extents(cr, text, &extents);
	cairo_move_to(cr, at.x, at.y);
	cairo_rotate(cr, degrees * M_PI / 180);
	cairo_rel_move_to(cr, -extents.x_advance * align / PLOT_END, 0);
	cairo_show_text(cr, text);
	cairo_identity_matrix(cr);
}

static const char *plot_files_png(const char *path, struct plot plot)
{
	cairo_surface_t *surface =
		cairo_image_surface_create(CAIRO_FORMAT_RGB24, plot.width, plot.height);
	cairo_t *cr = cairo_create(surface);
	cairo_status_t status;

	plot_files_colour(cr, PLOT_PAPER);
	cairo_paint(cr);
	cairo_set_font_size(cr, PLOT_FONT_SIZE);
	cairo_set_line_cap(cr, CAIRO_LINE_CAP_ROUND);
	plot.draw(&(struct plot_pen){plot_files_line, plot_files_text, cr}, plot.arg);
	status = cairo_status(cr) ?: cairo_surface_write_to_png(surface, path);
	cairo_destroy(cr);
	cairo_surface_destroy(surface);
	return status ? cairo_status_to_string(status) : NULL;
}

const char *plot_files_write(const char *stem, struct plot plot)
{
	char path[PATH_MAX];
	FILE *svg;

	snprintf(path, sizeof(path), "%s.svg", stem);
	svg = fopen(path, "we");
	if (svg)
		plot_write_svg(svg, plot, true);
	if (!svg || fclose(svg))
		return strerror(errno);
	snprintf(path, sizeof(path), "%s.png", stem);
	return plot_files_png(path, plot);
}
