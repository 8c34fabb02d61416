/*
 * The DET chart: the false non-match rate over the false match rate, on logarithmic axes. It is
 * laid out once and drawn with a pen, so that a client writes SVG without a graphics library.
 *
 * Thread: any.  Errors: those of the stream, which the caller checks.
 */
#ifndef MATCH_ACCURACY_DET_H
#define MATCH_ACCURACY_DET_H

#include <stdio.h>

#include "accuracy.h"

#define DET_WIDTH     680
#define DET_HEIGHT    380
#define DET_FONT_SIZE 12
#define DET_INK       0x3d4a57
/* Curves in one chart: each has a colour and a dash pattern of its own. */
#define DET_CURVES 7

/* A logarithmic scale, as exponents of ten. */
struct scale {
	int low, high;
};

/* Makes room for a rate; a scale that is {0, -12} has none yet. */
void scale_widen(struct scale *scale, double rate);
/* Where a rate is between the ends, 0 to 1. */
double scale_at(const struct scale *scale, double rate);
/* "0.001 %" for a power of ten. */
void scale_name_decade(int exponent, char out[32]);

/* A point without errors has no place on a curve; only its interval is drawn. */
struct det_curve {
	struct accuracy_point points[ACCURACY_MAX_POINTS];
	size_t n;
	struct accuracy_point marked; /* gets a dot; zero for none */
};

struct det {
	const char *title;              /* without markup characters; NULL for none */
	const struct det_curve *curves; /* the first is drawn with its intervals */
	size_t n;
};

struct det_xy {
	double x, y;
};

struct det_stroke {
	unsigned colour;         /* 0xRRGGBB */
	double width, dash, gap; /* no dash: a solid line */
};

enum det_align { DET_START, DET_MIDDLE, DET_END };

struct det_pen {
	/* With round ends, so that a line of no length is a dot. */
	void (*line)(void *ctx, const struct det_stroke *stroke, const struct det_xy *at, size_t n);
	void (*text)(void *ctx, struct det_xy at, enum det_align align, int degrees,
		     const char *text);
	void *ctx;
};

void det_draw(const struct det *det, const struct det_pen *pen);
/* An svg element, as a file or for a page of HTML. */
void det_write_svg(FILE *out, const struct det *det, bool is_file);
/* The same of a short piece of a curve, for a legend. */
void det_write_key(FILE *out, size_t curve);

#endif
