/*
 * The plotter of all charts. A chart is laid out once and drawn with a pen, so that a client writes
 * SVG without a graphics library.
 *
 * Thread: any.  Errors: those of the stream, which the caller checks.
 */
#ifndef MATCH_ACCURACY_PLOT_H
#define MATCH_ACCURACY_PLOT_H

#include <stdbool.h>
#include <stdio.h>

#define PLOT_FONT_SIZE 12

/* Colours are 0xRRGGBB. */
#define PLOT_PAPER  0xffffff
#define PLOT_INK    0x45525e
#define PLOT_GRID   0xe1e6eb
#define PLOT_BLUE   0x1f5f99
#define PLOT_PALE   0x9db9d3
#define PLOT_ORANGE 0xc2410c

struct plot_xy {
	double x, y;
};

struct plot_stroke {
	unsigned colour;
	double width, dash, gap; /* no dash: a solid line */
};

enum plot_align { PLOT_START, PLOT_MIDDLE, PLOT_END };

struct plot_pen {
	/* The ends are round, so that a line of no length is a dot. */
	void (*line)(void *ctx, const struct plot_stroke *stroke, const struct plot_xy *at,
		     size_t n);
	void (*text)(void *ctx, struct plot_xy at, enum plot_align align, int degrees,
		     const char *text);
	void *ctx;
};

struct plot {
	int width, height;
	const char *label; /* for screen readers; NULL if the text beside the chart says the same */
	void (*draw)(const struct plot_pen *pen, const void *arg);
	const void *arg;
};

void plot_line(const struct plot_pen *pen, unsigned colour, double width, struct plot_xy from,
	       struct plot_xy to);
void plot_dot(const struct plot_pen *pen, unsigned colour, double diameter, struct plot_xy at);
void plot_text(const struct plot_pen *pen, double x, double y, enum plot_align align,
	       const char *text);
/* Draws a level line of the grid, with its name on the left. */
void plot_level(const struct plot_pen *pen, double left, double right, double y, const char *name);

/* Writes an svg element, as a file or for a page of HTML. */
void plot_write_svg(FILE *out, struct plot plot, bool is_file);
/* Writes text so that it can be nothing but text in SVG or HTML. */
void plot_escape(FILE *out, const char *text);

#endif
