/* The result as one HTML file, which prints well and loads nothing. */
#include <math.h>

#include "cli/report/chart.h"
#include "verdict.h"

#define SHEET_WIDTH 560
#define SHEET_LEFT  60
#define SHEET_STEP  ((SHEET_WIDTH - SHEET_LEFT - 20.0) / MARGIN_STEPS)

static void sheet_count(FILE *out, const char *before, uint64_t n)
{
	char text[32];

	chart_count(n, text);
	fprintf(out, "%s%s", before, text);
}

static void sheet_name_side(FILE *out, const struct side *side)
{
	fprintf(out, "the purpose <b>%s</b> of ", side->purpose->name);
	plot_escape(out, basename(side->path));
	fprintf(out, " (%s), with the model ", policy_version(side->policy));
	plot_escape(out, side->pack->model);
}

static const char *const sheet_tones[] = {"good", "warn", "bad"};

static void sheet_summary(const struct evaluation *e, FILE *out)
{
	struct summary summary;

	summary_make(e, &summary);
	fprintf(out, "<section id=verdict class=\"banner %s\"><h2>", sheet_tones[summary.level]);
	for (size_t i = 0; i < summary.n; i++) {
		plot_escape(out, summary.lines[i]);
		fputs(i ? "</p>\n" : "</h2>\n", out);
		fputs(i + 1 < summary.n ? "<p>" : "</section>\n", out);
	}
}

/* A line must not break inside the option, with which the sentence may end. */
static void sheet_assumption(const struct evaluation *e, FILE *out)
{
	const char *option = strstr(e->assumption, "--column=") ?: strchr(e->assumption, '\0');
	char text[sizeof(e->assumption)];

	snprintf(text, sizeof(text), "%.*s", (int)(option - e->assumption), e->assumption);
	fputs("<p class=lack>", out);
	plot_escape(out, text);
	fputs("<span>", out);
	plot_escape(out, option);
	fputs("</span></p>\n", out);
}

static void sheet_header(const struct evaluation *e, FILE *out)
{
	chart_begin_page(out);
	fprintf(out,
		"<meta http-equiv=Content-Security-Policy content=\"default-src 'none'; style-src "
		"'unsafe-inline'; img-src data:\">\n<title>Evaluation of %s</title>\n<main "
		"class=evaluation>\n<header><p>Face verification on logged pairs</p><h1>Evaluation "
		"of ",
		e->sides->purpose->name);
	plot_escape(out, basename(e->cli->options.args[0]));
	fputs("</h1></header>\n", out);
	sheet_summary(e, out);
	if (*e->assumption)
		sheet_assumption(e, out);
	fputs("<p>The list was played under ", out);
	sheet_name_side(out, e->sides);
	sheet_count(out, ". Rows played: ", e->played);
	sheet_count(out, ". Rows skipped: ", e->listings[LISTING_SKIPPED].all);
	fputs(".</p>\n", out);
}

static void sheet_draw_margins(const struct plot_pen *pen, const void *arg)
{
	const uint64_t *margins = arg;
	uint64_t most = 1;
	char text[32];

	for (int i = 0; i < MARGIN_STEPS; i++)
		most = margins[i] > most ? margins[i] : most;
	chart_count(most, text);
	plot_level(pen, SHEET_LEFT, SHEET_WIDTH - 20, 14, text);
	plot_level(pen, SHEET_LEFT, SHEET_WIDTH - 20, 124, "0");
	for (int i = 0; i < MARGIN_STEPS; i++) {
		const double x = SHEET_LEFT + SHEET_STEP * i, middle = x + SHEET_STEP / 2;

		if (margins[i])
			plot_line(pen, i < MARGIN_BELOW ? PLOT_ORANGE : PLOT_BLUE, 8,
				  (struct plot_xy){middle, 124},
				  (struct plot_xy){middle,
						   124 - 110 * (double)margins[i] / (double)most});
		snprintf(text, sizeof(text), "%+.1f", (i - MARGIN_BELOW) * MARGIN_STEP);
		if ((i - MARGIN_BELOW) % 4 == 0)
			plot_text(pen, x, 148, PLOT_MIDDLE, i == MARGIN_BELOW ? "threshold" : text);
		if (i == MARGIN_BELOW)
			plot_line(pen, PLOT_INK, 1, (struct plot_xy){x, 6},
				  (struct plot_xy){x, 132});
	}
}

static void sheet_margins(const struct evaluation *e, FILE *out)
{
	fputs("<section><h2>How clearly travellers match</h2>\n<p>The chart counts the tries that "
	      "were compared, by the distance of their score from the threshold. Another target "
	      "changes only those near the threshold.</p>\n",
	      out);
	plot_write_svg(out,
		       (struct plot){SHEET_WIDTH, 156,
				     "Tries by the distance of their score from the threshold",
				     sheet_draw_margins, e->margins},
		       false);
	fputs("</section>\n", out);
}

static void sheet_verdict(const struct evaluation *e, size_t side, FILE *out)
{
	const struct verdict verdict = verdict_of_side(e, side);

	fprintf(out, "<p class=\"banner %s\">", sheet_tones[verdict.level]);
	plot_escape(out, verdict.text);
	fputs("</p>\n", out);
}

static void sheet_impostor_figure(const struct counts *all, FILE *out)
{
	fprintf(out, "<div class=\"figure%s\"><dt>Impostors through</dt>",
		all->impostors_through || all->impostors_later ? " bad" : "");
	if (all->impostors) {
		sheet_count(out, "<dd>", all->impostors_through);
		sheet_count(out, "</dd><dd>of ", all->impostors);
		fputs(" known", out);
	} else {
		fputs("<dd>–</dd><dd>the list marks none", out);
	}
	if (all->impostors_later) {
		sheet_count(out, "; ", all->impostors_later);
		fputs(" more matched after the gate had stopped them", out);
	}
	fputs("</dd></div>\n", out);
}

static void sheet_stranger_figures(const struct counts *all, double target, FILE *out)
{
	const struct rates_figure f = counts_strangers(all);
	char value[32], count[32], more[128];

	fputs("<dl class=figures>\n", out);
	chart_count((uint64_t)f.trials, value);
	chart_count((uint64_t)f.errors, count);
	snprintf(more, sizeof(more), "%s matched", count);
	chart_figure(out, "Crossed pairs", value, more);
	chart_rate(&f, value, more);
	chart_figure(out, "False match rate", value, more);
	chart_percent(target, value);
	chart_figure(out, "Target", value, "of the purpose");
	sheet_impostor_figure(all, out);
	fputs("</dl>\n", out);
}

static void sheet_strangers(const struct evaluation *e, FILE *out)
{
	const double target = e->sides->purpose->target_fmr;

	fputs("<section><h2>How often strangers match</h2>\n<p>Each usable capture was also "
	      "compared with the references of other people in the list.</p>\n",
	      out);
	sheet_verdict(e, 0, out);
	sheet_stranger_figures(e->all, target, out);
	if (e->mislabelled[0]) {
		sheet_count(out, "<p>Rows that are probably mislabelled: ", e->mislabelled[0]);
		fputs(". They are listed below, and count until you correct the list. Without "
		      "their doubtful matches, the figures are:</p>\n",
		      out);
		sheet_stranger_figures(e->sound, target, out);
	}
	fputs("</section>\n", out);
}

static const struct scale sheet_stop_scale = {-3, 0}, sheet_stranger_scale = {-6, 0};

static void sheet_rates_head(FILE *out)
{
	char stops[64], strangers[64];

	chart_name_scale(&sheet_stop_scale, stops);
	chart_name_scale(&sheet_stranger_scale, strangers);
	fprintf(out,
		"<table class=\"views rates\"><thead><tr><th><th class=n>Cases<th "
		"class=n>Stopped<th class=scale>%s<th class=n>Strangers matched<th "
		"class=scale>%s</thead><tbody>\n",
		stops, strangers);
}

static void sheet_rate(FILE *out, struct rates_figure f, double mark, const struct scale *scale)
{
	char value[32], interval[CHART_INTERVAL];

	chart_rate(&f, value, interval);
	fprintf(out, "<td class=n>%s<br><small>%s</small><td>", value, interval);
	chart_interval(out, &(struct chart_range){&f, mark, scale});
}

/* Writes a row for each side. */
static void sheet_rates(const struct evaluation *e, const char *name, const struct counts *counts,
			FILE *out)
{
	for (size_t side = 0; side < e->n_sides; side++) {
		fputs(side ? "<tr class=part><td>" : "<tr><td>", out);
		plot_escape(out, side ? "second run" : name);
		sheet_count(out, "<td class=n>", counts[side].cases);
		sheet_rate(out, counts_stopped(&counts[side]), counts_stopped(e->all).rate.rate,
			   &sheet_stop_scale);
		sheet_rate(out, counts_strangers(&counts[side]), e->sides[side].purpose->target_fmr,
			   &sheet_stranger_scale);
		fputc('\n', out);
	}
}

static void sheet_intervals(const struct evaluation *e, FILE *out)
{
	fputs("<section><h2>How certain the rates are</h2>\n<p>An interval holds the true rate for "
	      "95 of 100 such lists. It counts people, not rows. In the small charts, the upright "
	      "lines mark the share of all travellers who were stopped, and the target. A group's "
	      "strangers are from that same group.</p>\n",
	      out);
	sheet_rates_head(out);
	sheet_rates(e, "All", e->all, out);
	if (e->mislabelled[0] || e->mislabelled[1])
		sheet_rates(e, "Without the probably mislabelled", e->sound, out);
	fputs("</tbody></table></section>\n", out);
}

static void sheet_column(const struct evaluation *e, const struct column *c, FILE *out)
{
	fputs("<section class=long><h2>By ", out);
	plot_escape(out, c->heading);
	fputs("</h2>\n", out);
	funnel_page_head(out);
	for (const struct group *g = c->groups; g < c->groups + c->n; g++) {
		if (g->of->funnel.travellers)
			funnel_page_row(out, g->of->funnel.name, &g->of->funnel);
	}
	fputs("</table>\n", out);
	sheet_rates_head(out);
	for (const struct group *g = c->groups; g < c->groups + c->n; g++) {
		if (g->of->funnel.travellers)
			sheet_rates(e, g->of->funnel.name, g->of, out);
	}
	fputs("</tbody></table></section>\n", out);
}

static void sheet_needs_row(FILE *out, const struct counts *all, unsigned per_hour,
			    const char *remark)
{
	const double travellers = (double)all->funnel.travellers;
	const double tries = (double)all->tries / (travellers + (double)all->impostors);

	sheet_count(out, *remark ? "<tr class=part><td>" : "<tr><td>", per_hour);
	fputs(remark, out);
	sheet_count(out, "<td class=n>", (uint64_t)round(per_hour * counts_stopped(all).rate.rate));
	sheet_count(out, "<td class=n>",
		    (uint64_t)round(per_hour * (double)all->cases / travellers));
	sheet_count(out, "<td class=n>", counts_cores(all, (unsigned)(per_hour * tries)));
}

static void sheet_needs(const struct evaluation *e, FILE *out)
{
	fprintf(out,
		"<section id=cores><h2>Officers and cores</h2>\n<p>A stopped traveller needs "
		"an officer. Some would pass at a try that the list does not have. "
		"A capture took %.0f ms of processor time on this machine; the cores below are "
		"then half "
		"busy.</p>\n<table><thead><tr><th>Travellers an hour<th class=n>Stopped<th "
		"class=n>Cases for officers<th class=n>Cores</thead><tbody>\n",
		counts_capture_ms(e->all));
	for (unsigned per_hour = 1000; per_hour <= 100000; per_hour *= 10) {
		for (size_t side = 0; side < e->n_sides; side++)
			sheet_needs_row(out, &e->all[side], per_hour, side ? ", second run" : "");
	}
	fputs("</tbody></table></section>\n", out);
}

static void sheet_agreement(FILE *out, const struct agreement *a, const char *only_first,
			    const char *only_other)
{
	const char *const names[2][2] = {{"Stopped by both", only_first},
					 {only_other, "Through in both"}};
	char count[32], impostors[32], more[64];

	fputs("<dl class=figures>\n", out);
	for (int i = 3; i >= 0; i--) {
		const uint64_t honest = a->travellers[i / 2][i % 2],
			       others = a->impostors[i / 2][i % 2];
		const char *unit = honest == 1 ? "traveller" : "travellers";

		chart_count(honest, count);
		chart_count(others, impostors);
		snprintf(more, sizeof(more), "%s, and %s impostor%s", unit, impostors,
			 others == 1 ? "" : "s");
		chart_figure(out, names[i / 2][i % 2], count, others ? more : unit);
	}
	fputs("</dl>\n", out);
}

static void sheet_second(const struct evaluation *e, FILE *out)
{
	fputs("<section><h2>Beside the second run</h2>\n<p>The second run has ", out);
	sheet_name_side(out, &e->sides[1]);
	fputs(".</p>\n", out);
	sheet_verdict(e, 1, out);
	sheet_agreement(out, &e->second, "Only in the first run", "Only in the second run");
	if (e->all->funnel.travellers) {
		funnel_page_head(out);
		funnel_page_row(out, "First run", &e->all[0].funnel);
		funnel_page_row(out, "Second run", &e->all[1].funnel);
		fputs("</table>\n", out);
	}
	fputs("</section>\n", out);
}

static void sheet_notes(const json_t *notes, FILE *out)
{
	fputs("<section><h2>What this does not show</h2>\n<ul><li>Each traveller began with all "
	      "attempts. "
	      "Earlier crossings, findings and expiry did not apply.\n<li>Crossed "
	      "strangers are chosen at random. People who look alike match more often.\n",
	      out);
	for (size_t i = 0; i < json_array_size(notes); i++) {
		fputs("<li>", out);
		plot_escape(out, json_string_value(json_array_get(notes, i)));
	}
	fputs("</ul></section>\n", out);
}

void sheet_write(const struct evaluation *e, const json_t *notes, FILE *out)
{
	const bool has_travellers = e->all->funnel.travellers;

	sheet_header(e, out);
	sheet_listing(e, LISTING_IMPOSTORS, out);
	if (has_travellers)
		funnel_page_all(out, &e->all->funnel);
	sheet_strangers(e, out);
	if (roster_heading(e->roster, ROSTER_FORMER)) {
		fputs("<section><h2>Beside the former system</h2>\n", out);
		sheet_agreement(out, &e->former, "Through only now", "Through only formerly");
		fputs("</section>\n", out);
	}
	if (e->n_sides > 1)
		sheet_second(e, out);
	if (has_travellers) {
		sheet_margins(e, out);
		sheet_needs(e, out);
		sheet_intervals(e, out);
		for (size_t i = 0; i < e->n_columns; i++)
			sheet_column(e, &e->columns[i], out);
	}
	sheet_notes(notes, out);
	for (enum listing_kind kind = LISTING_FORMER; kind < LISTINGS; kind++) {
		if (kind != LISTING_IMPOSTORS)
			sheet_listing(e, kind, out);
	}
	fprintf(out,
		"<footer>This page has %s from the list. Protect it like the "
		"list.</footer>\n</main></html>\n",
		e->cli->options.pictures ? "faces and file names" : "no pictures, but file names");
}
