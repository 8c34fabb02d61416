#include "plot.h"

#include <string.h>

void plot_line(const struct plot_pen *pen, unsigned colour, double width, struct plot_xy from,
	       struct plot_xy to)
{
	pen->line(pen->ctx, &(struct plot_stroke){colour, width, 0, 0},
		  (struct plot_xy[]){from, to}, 2);
}

void plot_dot(const struct plot_pen *pen, unsigned colour, double diameter, struct plot_xy at)
{
	plot_line(pen, PLOT_PAPER, 1.3 * diameter, at, at);
	plot_line(pen, colour, diameter, at, at);
}

void plot_text(const struct plot_pen *pen, double x, double y, enum plot_align align,
	       const char *text)
{
	pen->text(pen->ctx, (struct plot_xy){x, y}, align, 0, text);
}

void plot_level(const struct plot_pen *pen, double left, double right, double y, const char *name)
{
	plot_line(pen, PLOT_GRID, 1, (struct plot_xy){left, y}, (struct plot_xy){right, y});
	plot_text(pen, left - 7, y + 4, PLOT_END, name);
}

void plot_escape(FILE *out, const char *text)
{
	for (; *text; text++) {
		if (strchr("&<>\"'", *text))
			fprintf(out, "&#%d;", *text);
		else
			fputc(*text, out);
	}
}

static void plot_svg_line(void *out, const struct plot_stroke *stroke, const struct plot_xy *at,
			  size_t n)
{
	fprintf(out, "<path fill=\"none\" stroke=\"#%06x\" stroke-width=\"%g\" ", stroke->colour,
		stroke->width);
	if (stroke->dash > 0)
		fprintf(out, "stroke-dasharray=\"%g %g\" ", stroke->dash, stroke->gap);
	for (size_t i = 0; i < n; i++)
		fprintf(out, "%s%.1f %.1f", i ? "L" : "d=\"M", at[i].x, at[i].y);
	fputs("\"/>\n", out);
}

static void plot_svg_text(void *out, struct plot_xy at, enum plot_align align, int degrees,
			  const char *text)
{
	static const char *const anchors[] = {"start", "middle", "end"};

	fprintf(out, "<text transform=\"translate(%.1f %.1f) rotate(%d)\" text-anchor=\"%s\">",
		at.x, at.y, degrees, anchors[align]);
	plot_escape(out, text);
	fputs("</text>\n", out);
}

void plot_write_svg(FILE *out, struct plot plot, bool is_file)
{
	fprintf(out,
		"<svg%s width=\"%d\" height=\"%d\" viewBox=\"0 0 %d %d\" font-size=\"%d\" "
		"fill=\"#%06x\" stroke-linecap=\"round\" %s aria-label=\"",
		is_file ? " xmlns=\"http://www.w3.org/2000/svg\" font-family=\"sans-serif\"" : "",
		plot.width, plot.height, plot.width, plot.height, PLOT_FONT_SIZE, PLOT_INK,
		plot.label ? "role=\"img\"" : "aria-hidden=\"true\"");
	plot_escape(out, plot.label ?: "");
	fputs("\">\n", out);
	if (is_file)
		fprintf(out, "<rect width=\"100%%\" height=\"100%%\" fill=\"#%06x\"/>\n",
			PLOT_PAPER);
	plot.draw(&(struct plot_pen){plot_svg_line, plot_svg_text, out}, plot.arg);
	fputs("</svg>\n", out);
}
