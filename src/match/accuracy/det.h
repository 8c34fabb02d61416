/*
 * The DET chart: the false non-match rate over the false match rate, on logarithmic axes.
 *
 * Thread: any.
 */
#ifndef MATCH_ACCURACY_DET_H
#define MATCH_ACCURACY_DET_H

#include "accuracy.h"
#include "plot.h"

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
	const char *title;              /* NULL for none */
	const struct det_curve *curves; /* the first is drawn with its intervals */
	size_t n;
};

/* Returns the chart, which borrows `det`. */
struct plot det_plot(const struct det *det);
/* Returns a short piece of a curve, for a legend. */
struct plot det_key(size_t curve);

#endif
