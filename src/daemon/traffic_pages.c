#include "traffic_pages.h"

#include "base/log.h"
#include "ops.h"
#include "service/roll.h"

/* The minutes of one bar in the chart of the hour. */
#define TRAFFIC_BAR_MINUTES 3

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

/* Adds a member to the row, unless there was no such reload. */
static json_t *traffic_add_reload(json_t *row, const char *name,
				  const struct traffic_reload *reload)
{
	if (!reload->at_ms)
		return row;
	return json_page_add(row, json_pack("{s:{s:I,s:o}}", name, "at",
					    (json_int_t)reload->at_ms / 1000, "policy",
					    json_page_text(reload->policy)));
}

static json_t *traffic_stops_json(const struct traffic_stop *stop)
{
	json_t *list = json_array();

	for (; stop; stop = stop->next) {
		json_t *row = json_pack("{s:o,s:o}", "class", json_page_text(stop->class), "reason",
					json_page_text(stop->reason));

		if (stop->since_ms)
			row = json_page_add(row, json_pack("{s:I}", "since",
							   (json_int_t)stop->since_ms / 1000));
		row = traffic_add_reload(row, "reload", &stop->reload);
		list = json_page_add(list,
				     traffic_add_reload(row, "earlier_reload", &stop->earlier));
	}
	return list;
}

static json_t *traffic_class_json(const struct traffic_class *class)
{
	const uint64_t passed = class->first_try + class->later_try;
	const uint64_t travellers = passed + class->stopped;
	json_t *reasons = json_array();

	for (const struct traffic_result *r = class->reasons; r; r = r->next)
		reasons = json_page_add(reasons,
					json_pack("{s:o,s:I}", "reason", json_page_text(r->name),
						  "travellers", (json_int_t)r->travellers));
	return json_pack("{s:o,s:I,s:I,s:I,s:o}", "class", json_page_text(class->name),
			 "travellers", (json_int_t)travellers, "passed", (json_int_t)passed,
			 "first_try", (json_int_t) class->first_try, "reasons", reasons);
}

static json_t *traffic_site_json(const struct traffic_site *site)
{
	json_t *row = json_page_add(json_pack("{s:o}", "site", json_page_text(site->name)),
				    traffic_counts_json(site->recent));
	json_t *classes = json_array();

	for (const struct traffic_class *class = site->classes; class; class = class->next)
		classes = json_page_add(classes, traffic_class_json(class));
	return json_page_add(row, json_pack("{s:b,s:o,s:o,s:o,s:o}", "mostly_stopped",
					    site->is_mostly_stopped, "stops",
					    traffic_stops_json(site->stops), "causes",
					    traffic_stops_json(site->causes), "classes", classes,
					    "hour", traffic_hour_json(site)));
}

json_t *traffic_json(const struct ops *ops)
{
	struct traffic_counts all = {0};
	struct arena arena = {0};
	struct traffic_table table;
	json_t *root = NULL;
	const int error = service_traffic(ops->service, &arena, &table);

	if (error) {
		log_error("travellers_not_counted", "reason=%s", bm_error_reason(error));
	} else {
		json_t *list = json_array();

		for (const struct traffic_site *site = table.sites; site; site = site->next) {
			all.passed += site->recent.passed;
			all.stopped += site->recent.stopped;
			list = json_page_add(list, traffic_site_json(site));
		}
		root = json_page_add(traffic_counts_json(all),
				     json_pack("{s:I,s:b,s:o}", "since",
					       (json_int_t)table.since_ms / 1000, "since_start",
					       table.is_since_start, "sites", list));
	}
	arena_deinit(&arena);
	return root;
}
