/* The report as one HTML file, which prints well and loads nothing. */
#include <stdlib.h>
#include <time.h>

#include "chart.h"
#include "funnel.h"

/* "November 2026" */
static void page_month(const char *month, char out[32])
{
	struct tm tm = {.tm_mday = 1, .tm_mon = atoi(month + 5) - 1, .tm_year = atoi(month) - 1900};

	if (!strftime(out, 32, "%B %Y", &tm))
		snprintf(out, 32, "%s", month);
}

static void page_figures(FILE *out, const struct view *all)
{
	const double n = (double)view_verifications(all);
	char value[32], more[128], compared[32], share[32];
	struct rates_figure fnmr, fmr;

	view_rates(all, RATES_AS_DECIDED, &fnmr, &fmr);
	fputs("<dl class=figures>\n", out);
	chart_count(view_verifications(all), value);
	chart_count((uint64_t)fnmr.trials, compared);
	snprintf(more, sizeof(more), "%s compared with a reference", compared);
	chart_figure(out, "Verifications", value, more);
	chart_rate(&fnmr, value, more);
	chart_figure(out, "False non-match rate (FNMR)", value, more);
	chart_rate(&fmr, value, more);
	chart_percent(view_allowed(all), share);
	if (fmr.trials > 0)
		snprintf(more + strlen(more), sizeof(more) - strlen(more), "; the target is %s",
			 share);
	chart_figure(out, "False match rate (FMR)", value, more);
	chart_percent(n > 0 ? all->counts.totals[RATES_NOT_ACQUIRED] / n : 0, share);
	chart_count((uint64_t)all->counts.totals[RATES_NOT_ACQUIRED], value);
	snprintf(more, sizeof(more), "%s pictures without a usable face", value);
	chart_figure(out, "Failure to acquire", share, more);
	fputs("</dl>\n", out);
}

static void page_officers(FILE *out, const struct view *all)
{
	const int32_t *n = all->counts.totals;
	const int32_t found = n[RATES_SAME] + n[RATES_DIFFERENT] + n[RATES_UNDECIDED];

	if (found <= 0)
		return;
	fprintf(out,
		"<p>Officers have decided about %d of the people who were referred: %d were who "
		"they said, %d were somebody else, and %d could not be decided. Those who were "
		"somebody else do not count as false non-matches.</p>\n",
		found, n[RATES_SAME], n[RATES_DIFFERENT], n[RATES_UNDECIDED]);
}

static void page_det(FILE *out, const struct monthly *monthly, const struct view *all)
{
	const struct view *views[DET_CURVES] = {all};
	size_t n = 1;

	for (const struct view *v = NULL;
	     n < DET_CURVES && (v = monthly_next(monthly, VIEW_CLASS, all, v));)
		views[n++] = v;
	/* One class is all there is. */
	if (n == 2)
		n = 1;
	fputs("<section><h2>Errors at every threshold</h2>\n<p>A lower curve is better. Each point "
	      "is a target rate; the dots are what the purposes of the policy have given. The "
	      "crosses are 95 % intervals.</p>\n",
	      out);
	chart_det(out, views, n, false);
	fputs("</section>\n", out);
}

static void page_rate_cells(FILE *out, const struct rates_figure *f)
{
	char value[32], interval[CHART_INTERVAL];

	chart_rate(f, value, interval);
	fprintf(out, "<td class=n>%s<td><small>%s</small>", value, interval);
}

static void page_targets(FILE *out, const struct view *all)
{
	struct rates_figure fnmr, fmr;

	fputs("<section><h2>What other targets would have given</h2>\n<p>The same verifications, "
	      "had every purpose this <code>target_fmr</code>.</p>\n<table><thead><tr><th>Target"
	      "<th class=n>False match rate<th>95 %<th class=n>False non-match rate<th>95 %"
	      "</thead><tbody>\n",
	      out);
	for (size_t i = 0; i < all->targets && i < RATES_POINTS; i++) {
		view_rates(all, i, &fnmr, &fmr);
		fprintf(out, "<tr><td>%.*f", (int)(i / 3 + 1 + (i % 3 != 0)), rates_target(i));
		page_rate_cells(out, &fmr);
		page_rate_cells(out, &fnmr);
		fputc('\n', out);
	}
	view_rates(all, RATES_AS_DECIDED, &fnmr, &fmr);
	fputs("<tr class=own><td>as decided", out);
	page_rate_cells(out, &fmr);
	page_rate_cells(out, &fnmr);
	fputs("</tbody></table></section>\n", out);
}

/* The scales on which the intervals of a table have room. */
struct page_scales {
	struct scale fnmr, fmr;
};

static void page_widen(struct scale *scale, const struct rates_figure *f)
{
	if (f->errors <= 0)
		return;
	scale_widen(scale, f->rate.low);
	scale_widen(scale, f->rate.high);
}

/* In place of what a table is by: of all models, with their classes, sites and suppliers. */
#define PAGE_MODELS VIEWS

static const struct view *page_next(const struct monthly *monthly, enum view_by by,
				    const struct view *all, const struct view *after)
{
	const struct view *next;

	if (by != PAGE_MODELS)
		return monthly_next(monthly, by, all, after);
	next = after ? monthly_next_in_part(monthly, after) : all;
	return next && next->by <= VIEW_SUPPLIER ? next : NULL;
}

static struct page_scales page_find_scales(const struct monthly *monthly, const struct view *all,
					   enum view_by by)
{
	struct page_scales out = {{0, -12}, {0, -12}};
	struct rates_figure fnmr, fmr;

	for (const struct view *v = NULL; (v = page_next(monthly, by, all, v));) {
		view_rates(v, RATES_AS_DECIDED, &fnmr, &fmr);
		page_widen(&out.fnmr, &fnmr);
		page_widen(&out.fmr, &fmr);
	}
	/* Without an error there is nothing to show but upper ends. */
	if (out.fnmr.low >= out.fnmr.high)
		out.fnmr = (struct scale){-4, 0};
	if (out.fmr.low >= out.fmr.high)
		out.fmr = (struct scale){-6, 0};
	return out;
}

static void page_rate_range(FILE *out, const struct rates_figure *f, double all,
			    const struct scale *scale)
{
	char value[32], interval[CHART_INTERVAL];

	chart_rate(f, value, interval);
	fprintf(out, "<td class=n>%s<br><small>%s</small><td>", value, interval);
	chart_interval(out, &(struct chart_range){f, all, scale});
}

static void page_view_row(FILE *out, const struct view *view, const struct view *all,
			  enum view_by by, const struct page_scales *scales)
{
	struct rates_figure fnmr, fmr, fnmr_all, fmr_all;
	char count[32];

	view_rates(view, RATES_AS_DECIDED, &fnmr, &fmr);
	view_rates(all, RATES_AS_DECIDED, &fnmr_all, &fmr_all);
	chart_count(view_verifications(view), count);
	fputs("<tr><td>", out);
	plot_escape(out, view->by == VIEW_ALL ? "all endpoints" : view->name);
	if (by == PAGE_MODELS) {
		fputs("<br><small>", out);
		plot_escape(out, view->model);
		fputs("</small>", out);
	}
	fprintf(out, "<td class=n>%s", count);
	page_rate_range(out, &fnmr, fnmr_all.rate.rate, &scales->fnmr);
	page_rate_range(out, &fmr, fmr_all.rate.rate, &scales->fmr);
	fputc('\n', out);
}

static void page_views(FILE *out, const struct monthly *monthly, const struct view *all,
		       enum view_by by, const char *title)
{
	const struct page_scales scales = page_find_scales(monthly, all, by);
	const struct view *v = page_next(monthly, by, all, NULL);
	char fnmr[64], fmr[64];

	if (!v)
		return;
	chart_name_scale(&scales.fnmr, fnmr);
	chart_name_scale(&scales.fmr, fmr);
	fprintf(out,
		"<section><h2>%s</h2>\n<table class=views><thead><tr><th><th class=n>Verifications"
		"<th class=n>FNMR<th class=scale>%s<th class=n>FMR<th "
		"class=scale>%s</thead><tbody>\n",
		title, fnmr, fmr);
	for (; v; v = page_next(monthly, by, all, v))
		page_view_row(out, v, all, by, &scales);
	fputs("</tbody></table></section>\n", out);
}

/* Several models beside each other, in what they decided or in a trial. */
static void page_models(FILE *out, const struct monthly *monthly, const struct view *first)
{
	const struct view *views[DET_CURVES];
	size_t n = 0;

	for (const struct view *v = first; v && v->by == VIEW_ALL && n < DET_CURVES;
	     v = monthly_next_in_part(monthly, v))
		views[n++] = v;
	if (n < 2)
		return;
	fputs("<section><h2>", out);
	if (*first->staged) {
		fputs("Trial of ", out);
		plot_escape(out, first->staged);
		fputs("</h2>\n<p>Both models have scored these verifications. The one in use "
		      "decided them; of the other it is shown how it would have decided.</p>\n",
		      out);
	} else {
		fputs("Several models</h2>\n<p>Each has the verifications that it decided, so "
		      "these are not "
		      "of the same people.</p>\n",
		      out);
	}
	chart_det(out, views, n, true);
	fputs("</section>\n", out);
	page_views(out, monthly, first, PAGE_MODELS, "By endpoint and model");
}

/* How far groups differ: the largest rate over the smallest, where both have an error. */
static double page_ratio(const struct monthly *monthly, const struct view *all, enum view_by by,
			 bool is_fmr)
{
	double least = 1, most = 0;

	for (const struct view *v = NULL; (v = monthly_next(monthly, by, all, v));) {
		struct rates_figure fnmr, fmr;
		double rate;

		view_rates(v, RATES_AS_DECIDED, &fnmr, &fmr);
		rate = is_fmr ? fmr.rate.rate : fnmr.rate.rate;
		if (rate <= 0)
			return 0;
		least = rate < least ? rate : least;
		most = rate > most ? rate : most;
	}
	return most / least;
}

static void page_people(FILE *out, const struct monthly *monthly, const struct view *all)
{
	static const char *const titles[] = {"By age group", "By sex", "By issuing state"};

	for (enum view_by by = VIEW_AGE; by <= VIEW_STATE; by++) {
		double fnmr = page_ratio(monthly, all, by, false);
		double fmr = page_ratio(monthly, all, by, true);

		page_views(out, monthly, all, by, titles[by - VIEW_AGE]);
		if (!monthly_next(monthly, by, all, NULL))
			continue;
		fputs("<p class=note>Strangers are of the same group here.", out);
		if (fnmr > 0)
			fprintf(out, " The largest FNMR is %.1f times the smallest.", fnmr);
		if (fmr > 0)
			fprintf(out, " The largest FMR is %.1f times the smallest.", fmr);
		fputs("</p>\n", out);
	}
}

static void page_trends(FILE *out, const struct monthly *monthly, const struct view *all)
{
	struct chart_month fnmr[MONTHLY_TREND] = {0}, fmr[MONTHLY_TREND] = {0};

	for (int i = 0; i < MONTHLY_TREND; i++) {
		const struct view *view;

		month_before(monthly->month, MONTHLY_TREND - 1 - i, fnmr[i].month);
		strcpy(fmr[i].month, fnmr[i].month);
		view = monthly_same(monthly, all, fnmr[i].month);
		if (view)
			view_rates(view, RATES_AS_DECIDED, &fnmr[i].figure, &fmr[i].figure);
	}
	fputs("<section><h2>Over the months</h2>\n<p>As decided, with 95 % intervals.</p>\n"
	      "<div class=trends>\n",
	      out);
	chart_trend(out, "False non-match rate", fnmr);
	chart_trend(out, "False match rate", fmr);
	fputs("</div></section>\n", out);
}

static void page_model(FILE *out, const struct monthly *monthly, const struct view *all)
{
	fputs("<p class=note>Model ", out);
	plot_escape(out, all->model);
	fputs(", calibration ", out);
	plot_escape(out, all->calibration);
	fputs("</p>\n", out);
	page_figures(out, all);
	page_officers(out, all);
	page_det(out, monthly, all);
	page_views(out, monthly, all, VIEW_CLASS, "By class of endpoint");
	page_views(out, monthly, all, VIEW_SITE, "By site");
	page_views(out, monthly, all, VIEW_SUPPLIER, "By supplier");
	page_people(out, monthly, all);
	page_views(out, monthly, all, VIEW_REFERENCE_AGE, "By age of the reference");
	page_trends(out, monthly, all);
	page_targets(out, all);
}

static void page_cameras(FILE *out, const struct monthly *monthly)
{
	if (!monthly->n_cameras)
		return;
	fputs("<section><h2>Cameras that differ</h2>\n<p>Their pictures were worse than those of "
	      "other endpoints of their class. Tilt is in degrees, referrals are per cent, and the "
	      "rest is from 0 to 100.</p>\n<table><thead><tr><th>Camera<th>In<th class=n>Its mean"
	      "<th class=n>Siblings<th>Found</thead><tbody>\n",
	      out);
	for (size_t i = 0; i < monthly->n_cameras; i++) {
		const struct monthly_camera *camera = &monthly->cameras[i];

		fputs("<tr><td>", out);
		plot_escape(out, camera->name);
		fputs("<td>", out);
		plot_escape(out, camera->measure);
		fprintf(out, "<td class=n>%.0f<td class=n>%.0f<td>%.10s\n", (double)camera->value,
			(double)camera->siblings, camera->found);
	}
	fputs("</tbody></table></section>\n", out);
}

static void page_notes(FILE *out)
{
	fputs("<section><h2>How to read this</h2>\n<p>The <b>false non-match rate</b> is the share "
	      "of compared people whom the service did not match. Every claim is taken as true "
	      "unless an officer has found otherwise, so impostors who were refused make it look "
	      "higher. The <b>false match rate</b> is the "
	      "share of comparisons with strangers, drawn at random, that would have matched. "
	      "People who look alike match more often than that.</p>\n"
	      "<p>Rates <b>differ between groups</b> of people, and an average can hide that. "
	      "A group that has no row here was not measured by itself. Neither were children, "
	      "unless an age group shows them.</p>\n"
	      "<p>The <b>intervals</b> hold "
	      "the true rate in 95 of 100 months. They count people, not visits: somebody who "
	      "comes "
	      "forty times says as much as one person (ISO/IEC 19795-1, random groups). Where "
	      "there "
	      "was no error, the rate is below the value given.</p></section>\n",
	      out);
}

static void page_footer(FILE *out, const struct monthly *monthly)
{
	fputs("<footer>\n", out);
	for (size_t i = 0; i < monthly->n_nodes; i++) {
		fputs("<p>Counted by ", out);
		plot_escape(out, monthly->nodes[i].name);
		for (size_t k = 1; !i && k < json_array_size(monthly->counted); k++) {
			fputs(k == 1 ? ", with the counts of " : ", ", out);
			plot_escape(out, json_string_value(json_array_get(monthly->counted, k)));
		}
		fprintf(out, ". Receipt in its audit log: <code>%s</code></p>\n",
			monthly->nodes[i].receipt);
	}
	fputs("</footer>\n", out);
}

void monthly_page(const struct monthly *monthly, FILE *out)
{
	char month[32];

	page_month(monthly->month, month);
	chart_begin_page(out);
	fprintf(out,
		"<title>Face verification, error rates, %s</title>\n<main>\n"
		"<header><p>Face verification</p><h1>Error rates of %s%s</h1></header>\n",
		month, month, monthly->is_over ? "" : ", so far");
	if (monthly_lack(monthly)) {
		fputs("<p class=lack><b>This report may be incomplete.</b> ", out);
		plot_escape(out, monthly_lack(monthly));
		fputs("</p>\n", out);
	}
	funnels_page(monthly, out);
	if (monthly->n_funnels && monthly_next_part(monthly, NULL))
		fputs("<h2>Verifications</h2>\n", out);
	for (const struct view *part = NULL; (part = monthly_next_part(monthly, part));) {
		page_models(out, monthly, part);
		for (const struct view *v = part; v && v->by == VIEW_ALL && !*v->staged;
		     v = monthly_next_in_part(monthly, v))
			page_model(out, monthly, v);
	}
	page_cameras(out, monthly);
	if (monthly_next_part(monthly, NULL))
		page_notes(out);
	page_footer(out, monthly);
	fputs("</main></html>\n", out);
}
