#include "traffic_pages.h"

#include "base/log.h"
#include "metrics.gen.h"
#include "ops.h"
#include "service/roll.h"

/* The minutes of one bar in the chart of the hour. */
#define TRAFFIC_BAR_MINUTES 3

static bool traffic_make(const struct ops *ops, struct arena *arena, struct traffic_site **out)
{
	const int error = service_traffic(ops->service, arena, out);

	if (error)
		log_error("travellers_not_counted", "reason=%s", bm_error_reason(error));
	return !error;
}

void traffic_write_metrics(const struct ops *ops, FILE *out)
{
	struct arena arena = {0};
	struct traffic_site *sites;

	if (traffic_make(ops, &arena, &sites)) {
		metrics_write_head(out, &metric_gates_refuse);
		for (const struct traffic_site *site = sites; site; site = site->next) {
			for (const struct traffic_stop *s = site->stops; s; s = s->next)
				metrics_write_sample(
					out, &metric_gates_refuse,
					(const char *[]){site->name, s->class, s->reason}, 1);
		}
	}
	arena_deinit(&arena);
}

static json_t *traffic_counts_json(struct traffic_counts counts)
{
	return json_pack("{s:I,s:I}", "travellers", (json_int_t)counts.passed + counts.stopped,
			 "passed", (json_int_t)counts.passed);
}

/* The oldest bar comes first. */
static json_t *traffic_hour_json(const struct traffic_site *site)
{
	json_t *bars = json_array();

	for (int end = TRAFFIC_MINUTES; end > 0; end -= TRAFFIC_BAR_MINUTES) {
		struct traffic_counts sum = {0};

		for (int ago = end - TRAFFIC_BAR_MINUTES; ago < end; ago++) {
			sum.passed += site->minutes[ago].passed;
			sum.stopped += site->minutes[ago].stopped;
		}
		bars = json_page_add(bars, traffic_counts_json(sum));
	}
	return bars;
}

static json_t *traffic_stop_json(const struct traffic_stop *stop)
{
	json_t *row =
		json_pack("{s:o,s:o,s:I}", "class", json_page_text(stop->class), "reason",
			  json_page_text(stop->reason), "since", (json_int_t)stop->since_ms / 1000);

	if (!stop->reload_ms)
		return row;
	return json_page_add(row, json_pack("{s:{s:I,s:o}}", "reload", "at",
					    (json_int_t)stop->reload_ms / 1000, "policy",
					    json_page_text(stop->reload_policy)));
}

static json_t *traffic_site_json(const struct traffic_site *site)
{
	json_t *row = json_page_add(json_pack("{s:o}", "site", json_page_text(site->name)),
				    traffic_counts_json(site->recent));
	json_t *stops = json_array();

	for (const struct traffic_stop *stop = site->stops; stop; stop = stop->next)
		stops = json_page_add(stops, traffic_stop_json(stop));
	return json_page_add(
		row, json_pack("{s:o,s:o}", "stops", stops, "hour", traffic_hour_json(site)));
}

json_t *traffic_json(const struct ops *ops)
{
	struct traffic_counts all = {0};
	struct arena arena = {0};
	struct traffic_site *sites;
	json_t *root = NULL;

	if (traffic_make(ops, &arena, &sites)) {
		json_t *list = json_array();

		for (const struct traffic_site *site = sites; site; site = site->next) {
			all.passed += site->recent.passed;
			all.stopped += site->recent.stopped;
			list = json_page_add(list, traffic_site_json(site));
		}
		root = json_page_add(traffic_counts_json(all), json_pack("{s:o}", "sites", list));
	}
	arena_deinit(&arena);
	return root;
}
