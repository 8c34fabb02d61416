#include "det.h"

#include <math.h>

#define DET_WIDTH  680
#define DET_HEIGHT 380
#define DET_LEFT   72.0
#define DET_RIGHT  (DET_WIDTH - 22.0)
#define DET_TOP    26.0
#define DET_BOTTOM (DET_HEIGHT - 46.0)

static const struct plot_stroke det_strokes[DET_CURVES] = {
	{PLOT_BLUE, 2.8, 0, 0},  {PLOT_ORANGE, 1.8, 6, 4}, {0x1b7448, 1.8, 1, 4},
	{0x7c3aed, 1.8, 18, 5},  {0xb8860b, 1.8, 4, 7},    {0xbe185d, 1.8, 11, 5},
	{0x475569, 1.8, 0.1, 7},
};

struct det_sheet {
	const struct plot_pen *pen;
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

static struct plot_xy det_place(const struct det_sheet *s, double fmr, double fnmr)
{
	return (struct plot_xy){DET_LEFT + scale_at(&s->fmr, fmr) * (DET_RIGHT - DET_LEFT),
				DET_BOTTOM - scale_at(&s->fnmr, fnmr) * (DET_BOTTOM - DET_TOP)};
}

static void det_draw_axes(const struct det_sheet *s)
{
	const struct plot_pen *pen = s->pen;
	char text[32];

	for (int e = s->fmr.low; e <= s->fmr.high; e++) {
		const struct plot_xy at = det_place(s, pow(10, e), 0);

		scale_name_decade(e, text);
		plot_line(s->pen, PLOT_GRID, 1, at, (struct plot_xy){at.x, DET_TOP});
		plot_text(pen, at.x, at.y + 17, PLOT_MIDDLE, text);
	}
	for (int e = s->fnmr.low; e <= s->fnmr.high; e++) {
		scale_name_decade(e, text);
		plot_level(pen, DET_LEFT, DET_RIGHT, det_place(s, 0, pow(10, e)).y, text);
	}
	plot_text(pen, (DET_LEFT + DET_RIGHT) / 2, DET_HEIGHT - 8, PLOT_MIDDLE, "False match rate");
	pen->text(pen->ctx, (struct plot_xy){13, (DET_TOP + DET_BOTTOM) / 2}, PLOT_MIDDLE, -90,
		  "False non-match rate");
}

static void det_draw_cross(const struct det_sheet *s, const struct accuracy_point *p)
{
	plot_line(s->pen, PLOT_PALE, 1, det_place(s, p->fmr.low, p->fnmr.rate),
		  det_place(s, p->fmr.high, p->fnmr.rate));
	plot_line(s->pen, PLOT_PALE, 1, det_place(s, p->fmr.rate, p->fnmr.low),
		  det_place(s, p->fmr.rate, p->fnmr.high));
}

static void det_draw_curve(const struct det_sheet *s, const struct det_curve *curve,
			   const struct plot_stroke *stroke)
{
	const struct plot_xy dot = det_place(s, curve->marked.fmr.rate, curve->marked.fnmr.rate);
	struct plot_xy at[ACCURACY_MAX_POINTS];
	size_t n = 0;

	for (const struct accuracy_point *p = curve->points; p < curve->points + curve->n; p++) {
		if (p->fmr.rate > 0 && p->fnmr.rate > 0)
			at[n++] = det_place(s, p->fmr.rate, p->fnmr.rate);
	}
	if (n)
		s->pen->line(s->pen->ctx, stroke, at, n);
	if (curve->marked.fmr.rate > 0 && curve->marked.fnmr.rate > 0)
		plot_dot(s->pen, stroke->colour, 8, dot);
}

static void det_draw(const struct plot_pen *pen, const void *arg)
{
	const struct det *det = arg;
	struct det_sheet s = {pen, {-3, -1}, {-2, -1}};

	for (const struct det_curve *c = det->curves; c < det->curves + det->n; c++) {
		for (const struct accuracy_point *p = c->points; p < c->points + c->n; p++) {
			scale_widen(&s.fmr, p->fmr.rate);
			scale_widen(&s.fnmr, p->fnmr.rate > 0 ? p->fnmr.rate : p->fnmr.high);
		}
	}
	det_draw_axes(&s);
	if (det->title)
		plot_text(pen, DET_LEFT, 16, PLOT_START, det->title);
	for (size_t i = 0; det->n && i < det->curves->n; i++)
		det_draw_cross(&s, &det->curves->points[i]);
	for (size_t i = det->n; i-- > 0;)
		det_draw_curve(&s, &det->curves[i], &det_strokes[i % DET_CURVES]);
}

struct plot det_plot(const struct det *det)
{
	return (struct plot){DET_WIDTH, DET_HEIGHT,
			     "DET curves: the false non-match rate over the false match rate",
			     det_draw, det};
}

static void det_draw_key(const struct plot_pen *pen, const void *stroke)
{
	pen->line(pen->ctx, stroke, (struct plot_xy[]){{2, 5}, {24, 5}}, 2);
}

struct plot det_key(size_t curve)
{
	return (struct plot){26, 10, NULL, det_draw_key, &det_strokes[curve % DET_CURVES]};
}
