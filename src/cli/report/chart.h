/* Charts of error rates as SVG, for a page that is read on paper, too. */
#ifndef CLI_CHART_H
#define CLI_CHART_H

#include "match/accuracy/det.h"
#include "monthly.h"

#define CHART_INTERVAL 80

/* Writes the start of a page, with its style. The title has to follow. */
void chart_begin_page(FILE *out);
/* Formats a rate and its interval, as in "0.31 to 0.86 %". */
void chart_rate(const struct rates_figure *f, char value[32], char interval[CHART_INTERVAL]);
/* A rate as people write it: "0.52 %", two digits that count. */
void chart_percent(double rate, char out[32]);
/* "1,234,567" */
void chart_count(uint64_t n, char out[32]);
/* One of the large figures in a <dl class=figures>. The three texts are written as HTML. */
void chart_figure(FILE *out, const char *name, const char *value, const char *more);

/* The FNMR over the FMR, for all targets: a DET curve for each view; of models, or of endpoints. */
void chart_det(FILE *out, const struct view *const *views, size_t n, bool of_models);
/* "0.01 to 10 %" */
void chart_name_scale(const struct scale *scale, char out[64]);
/* A rate with its interval, beside that of all. */
struct chart_range {
	const struct rates_figure *figure;
	double all;
	const struct scale *scale;
};
void chart_interval(FILE *out, const struct chart_range *range);
/* A rate over months, with its intervals. */
struct chart_month {
	char month[MONTH_LEN + 1];
	struct rates_figure figure; /* without trials where there was no verification */
};
void chart_trend(FILE *out, const char *title, const struct chart_month months[MONTHLY_TREND]);

#endif
