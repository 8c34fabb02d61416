/* The travellers on the report's page. */
#include <ctype.h>

#include "chart.h"
#include "funnel.h"

/* The reasons in the row of a class. The row of a site has all of them. */
#define FUNNEL_PAGE_STOPS 3

void funnel_page_reason(FILE *out, const char *reason)
{
	char words[64];
	size_t i = 0;

	for (; i < sizeof(words) - 1 && reason[i]; i++) {
		const unsigned char letter = (unsigned char)reason[i];

		words[i] = (char)(letter == '_' ? ' ' : i ? tolower(letter) : letter);
	}
	words[i] = '\0';
	plot_escape(out, words);
}

void funnel_page_explanation(FILE *out, const char *reason)
{
	char text[FUNNEL_EXPLANATION];

	funnel_explain(reason, text);
	if (!*text)
		return;
	*text = (char)toupper((unsigned char)*text);
	fputs("<small class=means>", out);
	plot_escape(out, text);
	fputs(".</small>", out);
}

static void funnel_page_part(FILE *out, const char *name, uint64_t part, uint64_t whole)
{
	fprintf(out, "<i class=%s style=\"width:%.2f%%\"></i>", name,
		100 * (double)part / (double)whole);
}

static void funnel_page_figure(FILE *out, const char *name, const char *share, uint64_t travellers)
{
	char count[32], more[64];

	chart_count(travellers, count);
	snprintf(more, sizeof(more), "%s traveller%s", count, travellers == 1 ? "" : "s");
	chart_figure(out, name, share, more);
}

static void funnel_page_figures(FILE *out, const struct funnel *all)
{
	const uint64_t stopped = all->travellers - all->through;
	char value[32];

	fputs("<dl class=figures>\n", out);
	chart_count(all->travellers, value);
	chart_figure(out, "Travellers", value, "at all sites");
	funnel_percent(all, all->first_try, value);
	funnel_page_figure(out, "Through at first try", value, all->first_try);
	funnel_percent(all, all->through, value);
	funnel_page_figure(out, "Through in the end", value, all->through);
	chart_percent((double)stopped / (double)all->travellers, value);
	funnel_page_figure(out, "Stopped", value, stopped);
	fputs("</dl>\n", out);
}

static void funnel_page_stops(FILE *out, const struct funnel *all)
{
	if (!all->n_stops)
		return;
	fputs("<section><h2>What stopped travellers</h2>\n"
	      "<table class=\"funnel stops\"><thead><tr><th>Reason"
	      "<th class=n>Travellers<th class=n>Of all<th class=bar></thead><tbody>\n",
	      out);
	for (size_t i = 0; i < all->n_stops; i++) {
		const struct funnel_stop *stop = &all->stops[i];
		char count[32], share[32];

		chart_count(stop->travellers, count);
		chart_percent((double)stop->travellers / (double)all->travellers, share);
		fputs("<tr><td>", out);
		funnel_page_reason(out, stop->reason);
		funnel_page_explanation(out, stop->reason);
		fprintf(out, "<td class=n>%s<td class=n>%s<td class=bar><span class=split>", count,
			share);
		funnel_page_part(out, "stopped", stop->travellers, all->stops[0].travellers);
		fputs("</span>\n", out);
	}
	fputs("</tbody></table></section>\n", out);
}

/* The line under a row: what stopped its travellers. */
static void funnel_page_why(FILE *out, const struct funnel *funnel)
{
	uint64_t left = funnel->travellers - funnel->through;
	char count[32];

	fprintf(out, "<tr class=\"why%s\"><td colspan=4>%s",
		funnel->by == VIEW_PLACE ? " part" : "", left ? "" : "Nobody was stopped.");
	for (size_t i = 0; i < funnel->n_stops; i++) {
		if (i == FUNNEL_PAGE_STOPS && funnel->by != VIEW_SITE) {
			chart_count(left, count);
			fprintf(out, "<span>others %s</span>", count);
			break;
		}
		left -= funnel->stops[i].travellers;
		chart_count(funnel->stops[i].travellers, count);
		fputs("<span>", out);
		funnel_page_reason(out, funnel->stops[i].reason);
		fprintf(out, " %s%s</span> ", count, left ? " ·" : "");
	}
	fputc('\n', out);
}

void funnel_page_row(FILE *out, const char *name, const struct funnel *funnel)
{
	char count[32], first[32], through[32];

	chart_count(funnel->travellers, count);
	funnel_percent(funnel, funnel->first_try, first);
	funnel_percent(funnel, funnel->through, through);
	fputs(funnel->by == VIEW_PLACE ? "<tr class=part><td>" : "<tbody><tr class=sum><td>", out);
	plot_escape(out, name);
	fprintf(out, "<td class=n>%s<td class=n>%s<td class=n>%s<td class=bar><span class=split>",
		count, first, through);
	funnel_page_part(out, "first", funnel->first_try, funnel->travellers);
	funnel_page_part(out, "later", funnel->through - funnel->first_try, funnel->travellers);
	funnel_page_part(out, "stopped", funnel->travellers - funnel->through, funnel->travellers);
	fputs("</span>\n", out);
	funnel_page_why(out, funnel);
}

void funnel_page_head(FILE *out)
{
	fputs("<p class=\"note key\"><span><i class=first></i>"
	      "through at the first try</span><span><i class=later></i>at a later try</span>"
	      "<span><i class=stopped></i>stopped</span></p>\n"
	      "<table class=\"funnel places\"><thead><tr><th>"
	      "<th class=n>Travellers<th class=n>First try<th class=n>In the end<th class=bar>"
	      "</thead>\n",
	      out);
}

/* The sites' table also has the classes of each site that has several. */
static void funnel_page_table(FILE *out, const struct monthly *monthly, enum view_by by,
			      const char *title)
{
	uint64_t sum = 0; /* of the site whose classes follow */

	fprintf(out, "<section class=long><h2>%s</h2>\n", title);
	funnel_page_head(out);
	for (size_t i = 0; i < monthly->n_funnels; i++) {
		const struct funnel *funnel = &monthly->funnels[i];

		if (funnel->by == by)
			sum = funnel->travellers;
		if (funnel->by == by || (by == VIEW_SITE && funnel->travellers < sum))
			funnel_page_row(out, *funnel->class ? funnel->class : funnel->site, funnel);
	}
	fputs("</table></section>\n", out);
}

void funnel_page_all(FILE *out, const struct funnel *all)
{
	fputs("<section><h2>Who got through</h2>\n<p>A traveller is one person's whole transaction "
	      "at "
	      "an endpoint, with all its tries. A traveller who was stopped has one reason.</p>\n",
	      out);
	funnel_page_figures(out, all);
	fputs("</section>\n", out);
	funnel_page_stops(out, all);
}

void funnels_page(const struct monthly *monthly, FILE *out)
{
	if (!monthly->n_funnels)
		return;
	funnel_page_all(out, monthly->funnels);
	funnel_page_table(out, monthly, VIEW_CLASS, "Travellers by class of endpoint");
	funnel_page_table(out, monthly, VIEW_SITE, "Travellers by site");
}
