/* The result in a few sentences, with which the page begins. */
#include <stdarg.h>

#include "cli/report/chart.h"
#include "verdict.h"

__attribute__((format(printf, 4, 5))) static void
summary_add(const struct evaluation *e, size_t side, struct summary *to, const char *format, ...)
{
	char *line = to->lines[to->n];
	const char *run = e->n_sides == 1 ? "" : side ? "Second run: " : "First run: ";
	va_list args;

	assert(to->n < SUMMARY_LINES);
	to->n++;
	va_start(args, format);
	vsnprintf(stpcpy(line, run), sizeof(*to->lines) - strlen(run), format, args);
	va_end(args);
}

static void summary_impostors(const struct evaluation *e, size_t side, struct summary *to)
{
	const struct counts *all = &e->all[side];
	char through[32], known[32];

	chart_count(all->impostors_through, through);
	chart_count(all->impostors, known);
	summary_add(e, side, to, "%s of %s known impostor%s got through.", through, known,
		    all->impostors == 1 ? "" : "s");
}

static void summary_late_impostors(const struct evaluation *e, size_t side, struct summary *to)
{
	const uint64_t later = e->all[side].impostors_later;
	char count[32];

	chart_count(later, count);
	summary_add(e, side, to,
		    "%s impostor%s matched at a later try, after the gate had stopped them.", count,
		    later == 1 ? "" : "s");
}

/* If only groups are open, the number is for a group in which no stranger matches. */
static void summary_describe_needs(const struct rates_figure *all, uint64_t people, double target,
				   char out[160])
{
	const bool is_of_all = all->trials <= 0 || verdict_judge(all, target) == VERDICT_OPEN;
	const uint64_t needed =
		is_of_all ? verdict_count_needed(all, people, target)
			  : verdict_count_needed(&(struct rates_figure){0}, 0, target);
	char count[32];

	chart_count(needed, count);
	if (needed)
		snprintf(out, 160,
			 " To judge %s, the list needs about %s different people%s, or more.",
			 is_of_all ? "that" : "a group", count, is_of_all ? "" : " of that group");
	else
		strcpy(out,
		       " That is so near the target that a million people would not settle it.");
}

static void summary_strangers(const struct evaluation *e, size_t side,
			      const struct verdict *verdict, struct summary *to)
{
	const struct rates_figure all = counts_strangers(&e->all[side]);
	const double target = e->sides[side].purpose->target_fmr;
	char matched[32], crossed[32], one_in[32], needs[160] = "";

	summary_add(e, side, to, "%s", verdict->text);
	chart_count((uint64_t)all.errors, matched);
	chart_count((uint64_t)all.trials, crossed);
	chart_count((uint64_t)(1 / target + 0.5), one_in);
	if (verdict->level == VERDICT_OPEN)
		summary_describe_needs(&all, e->people, target, needs);
	if (all.trials > 0)
		summary_add(e, side, to,
			    "%s of %s comparisons with strangers matched, and the target allows 1 "
			    "in %s.%s",
			    matched, crossed, one_in, needs);
	else
		summary_add(e, side, to, "The target lets 1 in %s strangers match.%s", one_in,
			    needs);
}

static void summary_travellers(const struct evaluation *e, size_t side, struct summary *to)
{
	const struct funnel *all = &e->all[side].funnel;
	char through[32], travellers[32], share[32], why[FUNNEL_EXPLANATION] = "";

	if (!all->travellers)
		return;
	chart_count(all->through, through);
	chart_count(all->travellers, travellers);
	funnel_percent(all, all->through, share);
	if (all->n_stops == 1 ||
	    (all->n_stops && all->stops[0].travellers > all->stops[1].travellers))
		funnel_explain(all->stops->reason, why);
	summary_add(e, side, to, "%s of %s traveller%s got through (%s).%s%s%s", through,
		    travellers, all->travellers == 1 ? "" : "s", share,
		    *why ? " The most frequent reason for a stop: " : "", why, *why ? "." : "");
}

void summary_make(const struct evaluation *e, struct summary *out)
{
	struct verdict verdicts[SIDES] = {0};
	size_t worst = 0;

	out->n = 0;
	for (size_t side = 0; side < e->n_sides; side++) {
		verdicts[side] = verdict_of_side(e, side);
		if (verdicts[side].level > verdicts[worst].level)
			worst = side;
		if (e->all[side].impostors_through)
			summary_impostors(e, side, out);
	}
	for (size_t side = 0; side < e->n_sides; side++) {
		if (e->all[side].impostors_later)
			summary_late_impostors(e, side, out);
	}
	out->level = out->n ? VERDICT_MISSED : verdicts[worst].level;
	for (size_t i = 0; i < e->n_sides; i++) {
		const size_t side = (worst + i) % e->n_sides;

		summary_strangers(e, side, &verdicts[side], out);
	}
	for (size_t side = 0; side < e->n_sides; side++) {
		if (e->all[side].impostors && !e->all[side].impostors_through)
			summary_impostors(e, side, out);
		summary_travellers(e, side, out);
	}
}
