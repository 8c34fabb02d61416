/* The result for --json. Each function returns NULL without memory. */
#include "verdict.h"

static json_t *outcome_append(json_t *array, json_t *value)
{
	if (!json_array_append_new(array, value))
		return array;
	json_decref(array);
	return NULL;
}

static json_t *outcome_join(json_t *object, json_t *more)
{
	if (!json_object_update_new(object, more))
		return object;
	json_decref(object);
	return NULL;
}

static json_t *outcome_counts(const char *by, const struct counts *c, double target)
{
	const struct rates_figure stopped = counts_stopped(c), strangers = counts_strangers(c);

	return outcome_join(funnel_json(by, &c->funnel),
			    json_pack("{s:o, s:o, s:I, s:I, s:I, s:I, s:I, s:s}", "stop_rate",
				      monthly_figure_json(&stopped), "strangers",
				      monthly_figure_json(&strangers), "cases",
				      (json_int_t)c->cases, "impostors", (json_int_t)c->impostors,
				      "impostors_through", (json_int_t)c->impostors_through,
				      "impostors_matched_later", (json_int_t)c->impostors_later,
				      "out_of_tries", (json_int_t)c->out_of_tries, "target",
				      verdict_name(verdict_judge(&strangers, target))));
}

static json_t *outcome_side(const struct evaluation *e, size_t at)
{
	const struct side *side = &e->sides[at];
	const double target = side->purpose->target_fmr;
	const struct verdict verdict = verdict_of_side(e, at);
	json_t *groups = json_array();

	for (const struct column *c = e->columns; c < e->columns + e->n_columns; c++) {
		for (const struct group *g = c->groups; g < c->groups + c->n; g++) {
			if (g->of[at].funnel.travellers || g->of[at].impostors)
				groups = outcome_append(
					groups, outcome_counts(c->heading, &g->of[at], target));
		}
	}
	return json_pack("{s:s, s:s, s:s, s:f, s:o, s:o, s:I, s:o, s:{s:s, s:o}}", "policy",
			 policy_version(side->policy), "purpose", side->purpose->name, "model",
			 side->pack->model, "target_fmr", target, "all",
			 outcome_counts("all", &e->all[at], target), "groups", groups,
			 "crossed_left_out", (json_int_t)e->suspects[at], "without_mislabelled",
			 outcome_counts("all", &e->sound[at], target), "verdict", "target",
			 verdict_name(verdict.level), "text", text_json(verdict.text));
}

static json_t *outcome_row(const struct evaluation *e, const struct pair *pair,
			   enum listing_kind kind)
{
	size_t cell;
	const uint64_t other = listing_other_row(kind, pair, &cell);
	json_t *row = json_pack("{s:I, s:o}", "row", (json_int_t)pair->row, "capture",
				text_json(pair->cells[ROSTER_FILE]));

	if (*pair->fault)
		return outcome_join(row, json_pack("{s:s, s:o}", "reason", pair->fault, "message",
						   text_json(pair->message)));
	if (other)
		row = outcome_join(row, json_pack("{s:I}", "other_row", (json_int_t)other));
	return outcome_join(
		row, json_pack("{s:s, s:s, s:s*, s:s*}", "result", result_name(pair->results),
			       "traveller", pair->results->traveller, "second",
			       e->n_sides > 1 ? result_name(&pair->results[1]) : NULL, "former",
			       pair->former ? pair->cells[ROSTER_FORMER] : NULL));
}

static json_t *outcome_listing(const struct evaluation *e, enum listing_kind kind)
{
	const struct listing *listing = &e->listings[kind];
	json_t *rows = json_array();

	for (size_t i = 0; i < listing->n; i++)
		rows = outcome_append(rows, outcome_row(e, listing->rows[i], kind));
	return json_pack("{s:{s:I, s:o}}", listing_words[kind].key, "count",
			 (json_int_t)listing->all, "rows", rows);
}

static json_t *outcome_agreement(const uint64_t n[2][2])
{
	return json_pack("{s:I, s:I, s:I, s:I}", "both", (json_int_t)n[1][1], "only_formerly",
			 (json_int_t)n[1][0], "only_now", (json_int_t)n[0][1], "neither",
			 (json_int_t)n[0][0]);
}

static json_t *outcome_summary(const struct evaluation *e)
{
	json_t *lines = json_array();
	struct summary summary;

	summary_make(e, &summary);
	for (size_t i = 0; i < summary.n; i++)
		lines = outcome_append(lines, text_json(summary.lines[i]));
	return lines;
}

json_t *outcome_json(const struct evaluation *e, json_t *notes)
{
	json_t *runs = json_array(), *timing = json_array(), *root;

	for (size_t side = 0; side < e->n_sides; side++) {
		runs = outcome_append(runs, outcome_side(e, side));
		timing =
			outcome_append(timing, json_pack("{s:f, s:i}", "capture_ms",
							 counts_capture_ms(&e->all[side]),
							 "cores_for_100000_an_hour",
							 (int)counts_cores(&e->all[side], 100000)));
	}
	root = json_pack("{s:o, s:I, s:o, s:o, s:O, s:o, s:o}", "summary", outcome_summary(e),
			 "played", (json_int_t)e->played, "runs", runs, "timing", timing, "notes",
			 notes, "page", text_json(e->page), "results", text_json(e->table));
	if (*e->assumption)
		root = outcome_join(root, json_pack("{s:o}", "assumed", text_json(e->assumption)));
	if (roster_heading(e->roster, ROSTER_FORMER))
		root = outcome_join(root,
				    json_pack("{s:{s:o, s:o}}", "former_through", "travellers",
					      outcome_agreement(e->former.travellers), "impostors",
					      outcome_agreement(e->former.impostors)));
	for (enum listing_kind kind = LISTING_FORMER; kind < LISTINGS; kind++)
		root = outcome_join(root, outcome_listing(e, kind));
	return root;
}
