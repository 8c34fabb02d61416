/* The result in the terminal. */
#include <inttypes.h>

#include "cli/report/chart.h"
#include "verdict.h"

#define OUTCOME_ROWS     20
#define OUTCOME_PER_HOUR 100000

static void outcome_print_rates(const struct side *side, const struct counts *all,
				bool with_reasons)
{
	const struct rates_figure stopped = counts_stopped(all), strangers = counts_strangers(all);
	char value[32], interval[CHART_INTERVAL], target[32];

	chart_rate(&stopped, value, interval);
	if (stopped.trials > 0)
		print_fact("stopped", "%.0f of %.0f travellers: %s (%s)", stopped.errors,
			   stopped.trials, value, interval);
	for (size_t i = 0; with_reasons && i < all->funnel.n_stops; i++)
		print_fact("", "%" PRIu64 " %s", all->funnel.stops[i].travellers,
			   all->funnel.stops[i].reason);
	chart_rate(&strangers, value, interval);
	chart_percent(side->purpose->target_fmr, target);
	if (strangers.trials > 0)
		print_fact("strangers",
			   "%.0f of %.0f crossed pairs match: %s (%s); the target is %s",
			   strangers.errors, strangers.trials, value, interval, target);
	if (all->impostors)
		print_fact("impostors", "%" PRIu64 " of %" PRIu64 " got through",
			   all->impostors_through, all->impostors);
	if (all->impostors_later)
		print_fact("", "%" PRIu64 " more matched after the gate had stopped them",
			   all->impostors_later);
}

static void outcome_print_side(const struct evaluation *e, size_t at)
{
	const struct side *side = &e->sides[at];
	const struct counts *all = &e->all[at];

	putchar('\n');
	print_fact(at ? "second run" : "purpose", "%s of %s, with %s", side->purpose->name,
		   side->path, side->pack->model);
	outcome_print_rates(side, all, true);
	print_fact("cases", "%" PRIu64 " for officers", all->cases);
	if (all->captures)
		print_fact("cores", "%u for %d captures an hour, at %.0f ms each",
			   counts_cores(all, OUTCOME_PER_HOUR), OUTCOME_PER_HOUR,
			   counts_capture_ms(all));
	if (e->mislabelled[at]) {
		puts("\nWithout what is probably mislabelled:");
		outcome_print_rates(side, &e->sound[at], false);
	}
}

static void outcome_print_former(const char *who, const uint64_t n[2][2])
{
	const uint64_t all = n[0][0] + n[0][1] + n[1][0] + n[1][1];

	if (all)
		print_fact("formerly", "%" PRIu64 " of %" PRIu64 " %s got through; now %" PRIu64,
			   n[1][0] + n[1][1], all, who, n[0][1] + n[1][1]);
}

static void outcome_print_row(const struct pair *pair, enum listing_kind kind)
{
	const struct result *first = pair->results, *second = first + 1;
	const char *file = pair->cells[ROSTER_FILE];
	char row[32];

	snprintf(row, sizeof(row), "row %" PRIu64, pair->row);
	if (kind == LISTING_SKIPPED)
		print_fact(row, "%s: %s", pair->fault, pair->message);
	else if (kind == LISTING_FORMER)
		print_fact(row, "%s: %s, formerly %s", file, first->traveller,
			   pair->former ? pair->cells[ROSTER_FORMER] : "stopped");
	else if (kind == LISTING_MISLABELLED && pair->is_impostor)
		print_fact(row, "%s: marked as an impostor, but looks like the holder", file);
	else if (kind == LISTING_MISLABELLED)
		print_fact(row, "%s: %s, and looks like the reference of row %" PRIu64, file,
			   result_name(first), first->crossed_rows[CROSSING_MISLABELLED]);
	else if (first->decision == second->decision)
		print_fact(row, "%s: %s, in the second run %s", file, first->traveller,
			   second->traveller);
	else
		print_fact(row, "%s: %s, in the second run %s", file, result_name(first),
			   result_name(second));
}

static void outcome_print_funnels(const struct evaluation *e)
{
	struct table *table = funnel_table_new();

	for (size_t side = 0; side < e->n_sides; side++)
		funnel_table_add(table, side ? "second run" : "all", &e->all[side].funnel);
	for (const struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
		for (const struct group *g = c->groups; g < c->groups + c->n; g++) {
			if (g->of->funnel.travellers)
				funnel_table_add(table, c->heading, &g->of->funnel);
		}
	}
	putchar('\n');
	table_print(table);
	table_free(table);
}

void outcome_print_listing(const struct evaluation *e, enum listing_kind kind)
{
	const struct listing *listing = &e->listings[kind];

	printf("\n%s: %" PRIu64 "\n", listing_words[kind].title, listing->all);
	for (size_t i = 0; i < listing->n && i < OUTCOME_ROWS; i++)
		outcome_print_row(listing->rows[i], kind);
	if (listing->all > OUTCOME_ROWS && e->answered)
		print_fact("", "The file of results has all of them.");
}

void outcome_print(const struct evaluation *e, const json_t *notes)
{
	struct summary summary;

	summary_make(e, &summary);
	putchar('\n');
	for (size_t i = 0; i < summary.n; i++)
		print_fact(i ? "" : "verdict", "%s", summary.lines[i]);
	putchar('\n');
	print_fact("rows", "%" PRIu64 " played, %" PRIu64 " skipped", e->played,
		   e->listings[LISTING_SKIPPED].all);
	if (e->all->funnel.travellers)
		outcome_print_funnels(e);
	for (size_t side = 0; side < e->n_sides; side++)
		outcome_print_side(e, side);
	if (e->listings[LISTING_MISLABELLED].n)
		outcome_print_listing(e, LISTING_MISLABELLED);
	if (roster_heading(e->roster, ROSTER_FORMER)) {
		outcome_print_listing(e, LISTING_FORMER);
		outcome_print_former("travellers", e->former.travellers);
		outcome_print_former("impostors", e->former.impostors);
	}
	if (e->n_sides > 1)
		outcome_print_listing(e, LISTING_SECOND);
	if (e->listings[LISTING_SKIPPED].n)
		outcome_print_listing(e, LISTING_SKIPPED);
	putchar('\n');
	for (size_t i = 0; i < json_array_size(notes); i++)
		print_fact("note", "%s", json_string_value(json_array_get(notes, i)));
	print_fact("page", "%s", e->page);
	print_fact("results", "%s", e->table);
}
