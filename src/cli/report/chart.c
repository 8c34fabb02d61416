#include "chart.h"

#include <inttypes.h>
#include <math.h>

#include "base/embed.h"

/* An interval in a table. */
#define RANGE_WIDTH 98

#define TREND_WIDTH  334
#define TREND_HEIGHT 170
#define TREND_LEFT   68

EMBED_STYLE(chart_style, "src/cli/report/report.css");

void chart_begin_page(FILE *out)
{
	fprintf(out,
		"<!doctype html>\n<html lang=en class=paper><meta charset=utf-8>\n"
		"<meta name=viewport content=\"width=device-width\">\n<style>%s</style>\n",
		chart_style);
}

void chart_percent(double rate, char out[32])
{
	double percent = 100 * rate;
	int digits = percent > 0 ? 1 - (int)floor(log10(percent)) : 0;

	snprintf(out, 32, "%.*f %%", digits < 0 ? 0 : digits > 8 ? 8 : digits, percent);
}

void chart_count(uint64_t n, char out[32])
{
	char digits[24];
	int len = snprintf(digits, sizeof(digits), "%" PRIu64, n);
	char *at = out;

	for (int i = 0; i < len; i++) {
		if (i && (len - i) % 3 == 0)
			*at++ = ',';
		*at++ = digits[i];
	}
	*at = '\0';
}

void chart_rate(const struct rates_figure *f, char value[32], char interval[CHART_INTERVAL])
{
	char low[32], high[32];

	*interval = '\0';
	chart_percent(f->rate.rate, value);
	chart_percent(f->rate.low, low);
	chart_percent(f->rate.high, high);
	if (f->trials <= 0)
		strcpy(value, "–");
	else if (f->errors <= 0)
		snprintf(interval, CHART_INTERVAL, "below %s", high);
	else
		snprintf(interval, CHART_INTERVAL, "%.*s to %s", (int)strcspn(low, " "), low, high);
}

void chart_figure(FILE *out, const char *name, const char *value, const char *more)
{
	fprintf(out, "<div class=figure><dt>%s</dt><dd>%s</dd><dd>%s</dd></div>\n", name, value,
		more);
}

_Static_assert(RATES_POINTS <= ACCURACY_MAX_POINTS, "a curve has room for every target");

static struct accuracy_point chart_point(const struct view *view, size_t point)
{
	struct rates_figure fnmr, fmr;

	view_rates(view, point, &fnmr, &fmr);
	if (fnmr.errors <= 0 || fmr.errors <= 0)
		return (struct accuracy_point){0};
	return (struct accuracy_point){.fmr = fmr.rate, .fnmr = fnmr.rate};
}

static void chart_legend(FILE *out, const struct view *const *views, size_t n, bool of_models)
{
	fputs("<p class=legend>", out);
	for (size_t i = 0; i < n; i++) {
		fputs("<span>", out);
		plot_write_svg(out, det_key(i), false);
		plot_escape(out, of_models                  ? views[i]->model
				 : views[i]->by == VIEW_ALL ? "all endpoints"
							    : views[i]->name);
		fputs("</span>", out);
	}
	fputs("</p>\n", out);
}

void chart_det(FILE *out, const struct view *const *views, size_t n, bool of_models)
{
	struct det_curve curves[DET_CURVES] = {0};

	for (size_t i = 0; i < n; i++) {
		for (size_t p = 0; p < views[i]->targets && p < RATES_POINTS; p++) {
			const struct accuracy_point point = chart_point(views[i], p);

			if (point.fmr.rate > 0)
				curves[i].points[curves[i].n++] = point;
		}
		curves[i].marked = chart_point(views[i], RATES_AS_DECIDED);
	}
	plot_write_svg(out, det_plot(&(struct det){.curves = curves, .n = n}), false);
	chart_legend(out, views, n, of_models);
}

void chart_name_scale(const struct scale *scale, char out[64])
{
	char low[32], high[32];

	scale_name_decade(scale->low, low);
	scale_name_decade(scale->high, high);
	snprintf(out, 64, "%.*s to %s", (int)strcspn(low, " "), low, high);
}

static struct plot_xy range_place(const struct chart_range *range, double rate, double y)
{
	return (struct plot_xy){4 + (RANGE_WIDTH - 8) * scale_at(range->scale, fmax(rate, 1e-12)),
				y};
}

static void range_draw(const struct plot_pen *pen, const void *arg)
{
	const struct chart_range *r = arg;
	const struct rates_figure *f = r->figure;
	const struct plot_xy at = range_place(r, f->rate.rate, 8);

	if (r->all > 0)
		plot_line(pen, PLOT_PALE, 1, range_place(r, r->all, 0), range_place(r, r->all, 16));
	if (f->trials > 0)
		plot_line(pen, PLOT_BLUE, 1.6, range_place(r, f->rate.low, 8),
			  range_place(r, f->rate.high, 8));
	if (f->errors > 0)
		plot_line(pen, PLOT_BLUE, 6.4, at, at);
}

void chart_interval(FILE *out, const struct chart_range *range)
{
	plot_write_svg(out, (struct plot){RANGE_WIDTH, 16, NULL, range_draw, range}, false);
}

/* The upper end of a scale from 0 on: 1, 2 or 5 times a power of ten. */
static double trend_top(const struct chart_month *months)
{
	double most = 0, power;

	for (size_t i = 0; i < MONTHLY_TREND; i++) {
		const struct rates_figure *f = &months[i].figure;

		/* An interval of few people may leave the chart; no rate does. */
		if (f->trials > 0)
			most = fmax(most, f->errors > 0 ? fmin(f->rate.high, 3 * f->rate.rate) : 0);
	}
	if (most <= 0)
		return 0.01;
	power = pow(10, floor(log10(most)));
	return most <= power       ? power
	       : most <= 2 * power ? 2 * power
	       : most <= 5 * power ? 5 * power
				   : 10 * power;
}

static struct plot_xy trend_place(double x, double share)
{
	return (struct plot_xy){x, 10 + (TREND_HEIGHT - 40) * (1 - fmin(share, 1))};
}

static void trend_month(const struct plot_pen *pen, const struct rates_figure *f, double x,
			double top)
{
	if (f->trials > 0)
		plot_line(pen, PLOT_PALE, 5, trend_place(x, f->rate.low / top),
			  trend_place(x, f->rate.high / top));
	if (f->errors > 0)
		plot_dot(pen, PLOT_BLUE, 6, trend_place(x, f->rate.rate / top));
}

static void trend_draw(const struct plot_pen *pen, const void *arg)
{
	const struct chart_month *months = arg;
	const double top = trend_top(months);
	const double step = (TREND_WIDTH - TREND_LEFT - 32.0) / (MONTHLY_TREND - 1);
	char text[32];

	for (int i = 0; i <= 2; i++) {
		chart_percent(top * i / 2, text);
		plot_level(pen, TREND_LEFT, TREND_WIDTH - 4, trend_place(0, i / 2.0).y,
			   i ? text : "0");
	}
	for (int i = 0; i < MONTHLY_TREND; i++) {
		const double x = TREND_LEFT + 14 + step * i;

		trend_month(pen, &months[i].figure, x, top);
		snprintf(text, sizeof(text), "%.2s/%.2s", months[i].month + 5, months[i].month + 2);
		/* Every third month has its name, and so has the last one. */
		if ((MONTHLY_TREND - 1 - i) % 3 == 0)
			plot_text(pen, x, TREND_HEIGHT - 10, PLOT_MIDDLE, text);
	}
}

void chart_trend(FILE *out, const char *title, const struct chart_month months[MONTHLY_TREND])
{
	const struct plot plot = {TREND_WIDTH, TREND_HEIGHT, title, trend_draw, months};

	fprintf(out, "<figure><figcaption>%s</figcaption>", title);
	plot_write_svg(out, plot, false);
	fputs("</figure>\n", out);
}
