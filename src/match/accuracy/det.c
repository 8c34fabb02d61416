#include "det.h"

#include <math.h>

#define DET_LEFT   72.0
#define DET_RIGHT  (DET_WIDTH - 22.0)
#define DET_TOP    26.0
#define DET_BOTTOM (DET_HEIGHT - 46.0)

static const struct det_stroke det_strokes[DET_CURVES] = {
	{0x1f5f99, 2.8, 0, 0},   {0xc2410c, 1.8, 6, 4}, {0x1b7448, 1.8, 1, 4},
	{0x7c3aed, 1.8, 18, 5},  {0xb8860b, 1.8, 4, 7}, {0xbe185d, 1.8, 11, 5},
	{0x475569, 1.8, 0.1, 7},
};

struct det_sheet {
	const struct det_pen *pen;
	struct scale fmr, fnmr;
};

/* A rate just beyond a power of ten, as one at its target is, opens no further decade. */
void scale_widen(struct scale *scale, double rate)
{
	if (rate <= 0)
		return;
	scale->low = (int)fmin(scale->low, floor(log10(rate) + 0.01));
	scale->high = (int)fmax(scale->high, fmin(ceil(log10(rate) - 0.1), 0));
}

double scale_at(const struct scale *scale, double rate)
{
	return fmin(fmax((log10(rate) - scale->low) / (scale->high - scale->low), 0), 1);
}

void scale_name_decade(int exponent, char out[32])
{
	snprintf(out, 32, "%.*f %%", exponent < -2 ? -2 - exponent : 0, pow(10, exponent + 2));
}

static struct det_xy det_place(const struct det_sheet *s, double fmr, double fnmr)
{
	return (struct det_xy){DET_LEFT + scale_at(&s->fmr, fmr) * (DET_RIGHT - DET_LEFT),
			       DET_BOTTOM - scale_at(&s->fnmr, fnmr) * (DET_BOTTOM - DET_TOP)};
}

static void det_join(const struct det_sheet *s, unsigned colour, double width, struct det_xy from,
		     struct det_xy to)
{
	s->pen->line(s->pen->ctx, &(struct det_stroke){colour, width, 0, 0},
		     (struct det_xy[]){from, to}, 2);
}

static void det_draw_axes(const struct det_sheet *s)
{
	const struct det_pen *pen = s->pen;
	char text[32];

	for (int e = s->fmr.low; e <= s->fmr.high; e++) {
		const struct det_xy at = det_place(s, pow(10, e), 0);

		scale_name_decade(e, text);
		det_join(s, 0xe1e6eb, 1, at, (struct det_xy){at.x, DET_TOP});
		pen->text(pen->ctx, (struct det_xy){at.x, at.y + 17}, DET_MIDDLE, 0, text);
	}
	for (int e = s->fnmr.low; e <= s->fnmr.high; e++) {
		const struct det_xy at = det_place(s, 0, pow(10, e));

		scale_name_decade(e, text);
		det_join(s, 0xe1e6eb, 1, at, (struct det_xy){DET_RIGHT, at.y});
		pen->text(pen->ctx, (struct det_xy){at.x - 7, at.y + 4}, DET_END, 0, text);
	}
	pen->text(pen->ctx, (struct det_xy){(DET_LEFT + DET_RIGHT) / 2, DET_HEIGHT - 8}, DET_MIDDLE,
		  0, "False match rate");
	pen->text(pen->ctx, (struct det_xy){13, (DET_TOP + DET_BOTTOM) / 2}, DET_MIDDLE, -90,
		  "False non-match rate");
}

static void det_draw_cross(const struct det_sheet *s, const struct accuracy_point *p)
{
	det_join(s, 0x9db9d3, 1, det_place(s, p->fmr.low, p->fnmr.rate),
		 det_place(s, p->fmr.high, p->fnmr.rate));
	det_join(s, 0x9db9d3, 1, det_place(s, p->fmr.rate, p->fnmr.low),
		 det_place(s, p->fmr.rate, p->fnmr.high));
}

static void det_draw_curve(const struct det_sheet *s, const struct det_curve *curve,
			   const struct det_stroke *stroke)
{
	const struct det_xy dot = det_place(s, curve->marked.fmr.rate, curve->marked.fnmr.rate);
	struct det_xy at[ACCURACY_MAX_POINTS];
	size_t n = 0;

	for (const struct accuracy_point *p = curve->points; p < curve->points + curve->n; p++) {
		if (p->fmr.rate > 0 && p->fnmr.rate > 0)
			at[n++] = det_place(s, p->fmr.rate, p->fnmr.rate);
	}
	if (n)
		s->pen->line(s->pen->ctx, stroke, at, n);
	if (curve->marked.fmr.rate > 0 && curve->marked.fnmr.rate > 0) {
		det_join(s, 0xffffff, 10.5, dot, dot);
		det_join(s, stroke->colour, 8, dot, dot);
	}
}

void det_draw(const struct det *det, const struct det_pen *pen)
{
	struct det_sheet s = {pen, {-3, -1}, {-2, -1}};

	for (const struct det_curve *c = det->curves; c < det->curves + det->n; c++) {
		for (const struct accuracy_point *p = c->points; p < c->points + c->n; p++) {
			scale_widen(&s.fmr, p->fmr.rate);
			scale_widen(&s.fnmr, p->fnmr.rate > 0 ? p->fnmr.rate : p->fnmr.high);
		}
	}
	det_draw_axes(&s);
	if (det->title)
		pen->text(pen->ctx, (struct det_xy){DET_LEFT, 16}, DET_START, 0, det->title);
	for (size_t i = 0; det->n && i < det->curves->n; i++)
		det_draw_cross(&s, &det->curves->points[i]);
	for (size_t i = det->n; i-- > 0;)
		det_draw_curve(&s, &det->curves[i], &det_strokes[i % DET_CURVES]);
}

static void det_svg_line(void *out, const struct det_stroke *stroke, const struct det_xy *at,
			 size_t n)
{
	fprintf(out, "<path fill=\"none\" stroke=\"#%06x\" stroke-width=\"%g\" ", stroke->colour,
		stroke->width);
	if (stroke->dash > 0)
		fprintf(out, "stroke-dasharray=\"%g %g\" ", stroke->dash, stroke->gap);
	for (size_t i = 0; i < n; i++)
		fprintf(out, "%s%.1f %.1f", i ? "L" : "d=\"M", at[i].x, at[i].y);
	fputs("\" stroke-linecap=\"round\"/>\n", out);
}

static void det_svg_text(void *out, struct det_xy at, enum det_align align, int degrees,
			 const char *text)
{
	static const char *const anchors[] = {"start", "middle", "end"};

	fprintf(out,
		"<text transform=\"translate(%.1f %.1f) rotate(%d)\" "
		"text-anchor=\"%s\">%s</text>\n",
		at.x, at.y, degrees, anchors[align], text);
}

void det_write_svg(FILE *out, const struct det *det, bool is_file)
{
	fprintf(out,
		"<svg%s class=\"det\" viewBox=\"0 0 %d %d\" "
		"font-family=\"sans-serif\" font-size=\"%d\" fill=\"#%06x\" role=\"img\" "
		"aria-label=\"DET curves: the false non-match rate over the false match rate\">\n"
		"<rect width=\"100%%\" height=\"100%%\" fill=\"#fff\"/>\n",
		is_file ? " xmlns=\"http://www.w3.org/2000/svg\"" : "", DET_WIDTH, DET_HEIGHT,
		DET_FONT_SIZE, DET_INK);
	det_draw(det, &(struct det_pen){det_svg_line, det_svg_text, out});
	fputs("</svg>\n", out);
}

void det_write_key(FILE *out, size_t curve)
{
	fputs("<svg width=\"26\" height=\"10\" aria-hidden=\"true\">", out);
	det_svg_line(out, &det_strokes[curve % DET_CURVES], (struct det_xy[]){{2, 5}, {24, 5}}, 2);
	fputs("</svg>", out);
}
