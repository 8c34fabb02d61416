#include "chart.h"

#include <inttypes.h>
#include <math.h>

/* An interval in a table. */
#define RANGE_WIDTH 98.0

#define TREND_WIDTH  334.0
#define TREND_HEIGHT 170.0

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

void chart_figure(FILE *out, const char *name, const char *value, const char *more)
{
	fprintf(out, "<div><dt>%s</dt><dd>%s</dd><dd>%s</dd></div>\n", name, value, more);
}

void chart_text(FILE *out, const char *text)
{
	for (; *text; text++) {
		if (strchr("&<>\"'", *text))
			fprintf(out, "&#%d;", *text);
		else
			fputc(*text, out);
	}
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
		det_write_key(out, i);
		fputc(' ', out);
		chart_text(out, of_models                  ? views[i]->model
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
	det_write_svg(out, &(struct det){.curves = curves, .n = n}, false);
	chart_legend(out, views, n, of_models);
}

void chart_name_scale(const struct scale *scale, char out[64])
{
	char low[32], high[32];

	scale_name_decade(scale->low, low);
	scale_name_decade(scale->high, high);
	snprintf(out, 64, "%.*s to %s", (int)strcspn(low, " "), low, high);
}

void chart_interval(FILE *out, const struct rates_figure *f, double all, const struct scale *scale)
{
	double at = 4 + (RANGE_WIDTH - 8) * scale_at(scale, fmax(f->rate.rate, 1e-12));
	double from = 4 + (RANGE_WIDTH - 8) * scale_at(scale, fmax(f->rate.low, 1e-12));
	double to = 4 + (RANGE_WIDTH - 8) * scale_at(scale, fmax(f->rate.high, 1e-12));

	fprintf(out, "<svg class=range width=%.0f height=16 aria-hidden=true>", RANGE_WIDTH);
	if (all > 0)
		fprintf(out, "<path class=all d=\"M%.1f 0V16\"/>",
			4 + (RANGE_WIDTH - 8) * scale_at(scale, all));
	if (f->trials > 0)
		fprintf(out, "<path d=\"M%.1f 8H%.1f\"/>", from, to);
	if (f->errors > 0)
		fprintf(out, "<circle cx=%.1f cy=8 r=3.2 />", at);
	fputs("</svg>", out);
}

/* The upper end of a scale from 0 on: 1, 2 or 5 times a power of ten. */
static double trend_top(const struct chart_month *months, size_t n)
{
	double most = 0, power;

	for (size_t i = 0; i < n; i++) {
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

static void trend_month(FILE *out, const struct chart_month *month, double x, double top)
{
	const struct rates_figure *f = &month->figure;
	const double height = TREND_HEIGHT - 40;
	double low = 10 + height * (1 - fmin(f->rate.low / top, 1));
	double high = 10 + height * (1 - fmin(f->rate.high / top, 1));

	if (f->trials > 0)
		fprintf(out, "<path class=whisker d=\"M%.1f %.1fV%.1f\"/>", x, low, high);
	if (f->errors > 0)
		fprintf(out, "<circle class=dot cx=%.1f cy=%.1f r=3.4 />", x,
			10 + height * (1 - fmin(f->rate.rate / top, 1)));
}

void chart_trend(FILE *out, const char *title, const struct chart_month *months, size_t n)
{
	const double left = 52, bottom = TREND_HEIGHT - 30, top = trend_top(months, n);
	char text[32];

	fprintf(out,
		"<figure><figcaption>%s</figcaption><svg viewBox=\"0 0 %.0f %.0f\" role=img "
		"aria-label=\"%s over months\">",
		title, TREND_WIDTH, TREND_HEIGHT, title);
	for (int i = 0; i <= 2; i++) {
		double y = 10 + (bottom - 10) * i / 2;

		chart_percent(top * (2 - i) / 2, text);
		fprintf(out,
			"<path class=grid d=\"M%.1f %.1fH%.1f\"/><text x=%.1f y=%.1f "
			"text-anchor=end>%s</text>",
			left, y, TREND_WIDTH - 4, left - 6, y + 4, i == 2 ? "0" : text);
	}
	for (size_t i = 0; i < n; i++) {
		double x = left + 14 + (TREND_WIDTH - left - 32) * (double)i / (double)(n - 1);

		trend_month(out, &months[i], x, top);
		/* Every third month has its name, and so has the last one. */
		if ((n - 1 - i) % 3 == 0)
			fprintf(out, "<text x=%.1f y=%.1f text-anchor=middle>%.2s/%.2s</text>", x,
				TREND_HEIGHT - 10, months[i].month + 5, months[i].month + 2);
	}
	fputs("</svg></figure>\n", out);
}
