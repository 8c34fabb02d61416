#include "roll_pages.h"

#include <inttypes.h>

#include "base/log.h"
#include "metrics.gen.h"
#include "ops.h"
#include "service/roll.h"

static const char *const roll_duties[] = {[POLICY_OPEN] = "open",
					  [POLICY_CLOSED] = "closed",
					  [POLICY_IRREGULAR] = "irregular",
					  [POLICY_OFFICE] = "office"};

static bool roll_make(const struct ops *ops, struct arena *arena, struct roll_table *out)
{
	const int error = service_roll(ops->service, arena, out);

	if (error)
		log_error("estate_not_counted", "reason=%s", bm_error_reason(error));
	return !error;
}

/* Each count has one name in JSON and one metric. */
static const struct {
	const char *name;
	const struct metric *metric;
} roll_columns[] = {{"expected", &metric_estate_expected},
		    {"certified", &metric_estate_certified},
		    {"connected", &metric_estate_connected},
		    {"missing", &metric_estate_missing},
		    {"waiting", &metric_estate_waiting},
		    {"overdue", &metric_estate_overdue},
		    {"longest_wait", &metric_estate_longest_wait_seconds}};
#define ROLL_COLUMNS (sizeof(roll_columns) / sizeof(roll_columns[0]))

static double roll_cell(const struct roll_counts *c, size_t column)
{
	const double wait_s = (double)c->longest_wait_ms / 1000;
	const double cells[ROLL_COLUMNS] = {c->expected, c->certified, c->connected, c->missing,
					    c->waiting,  c->overdue,   wait_s};

	return cells[column];
}

static void roll_write_column(const struct roll_table *table, size_t column, FILE *out)
{
	metrics_write_head(out, roll_columns[column].metric);
	for (const struct roll_site *site = table->sites; site; site = site->next) {
		for (const struct roll_group *group = site->groups; group; group = group->next)
			metrics_write_sample(out, roll_columns[column].metric,
					     (const char *[]){site->name, group->class},
					     roll_cell(&group->counts, column));
	}
}

void roll_write_metrics(const struct ops *ops, FILE *out)
{
	struct arena arena = {0};
	struct roll_table table;

	if (roll_make(ops, &arena, &table)) {
		for (size_t column = 0; column < ROLL_COLUMNS; column++)
			roll_write_column(&table, column, out);
		metrics_write_head(out, &metric_estate_site_away);
		for (const struct roll_site *site = table.sites; site; site = site->next)
			metrics_write_sample(out, &metric_estate_site_away, &site->name,
					     site->is_away);
		metrics_write_value(out, &metric_estate_partial, table.is_partial);
	}
	arena_deinit(&arena);
}

static void roll_put_counts(const struct roll_counts *counts, FILE *out)
{
	for (size_t column = 0; column < ROLL_COLUMNS; column++)
		fprintf(out, ",\"%s\":%.10g", roll_columns[column].name, roll_cell(counts, column));
}

static bool roll_is_absent(const struct roll_endpoint *endpoint)
{
	return !endpoint->is_connected;
}

static bool roll_is_uncertified(const struct roll_endpoint *endpoint)
{
	return endpoint->certificate != ROLL_VALID;
}

/* Writes the numbers of some endpoints, as in "3, 17-19". */
static void roll_put_numbers(const struct roll_group *group, const char *name,
			     bool (*wants)(const struct roll_endpoint *), FILE *out)
{
	const struct roll_endpoint *all = group->endpoints;
	const char *comma = "";

	fprintf(out, ",\"%s\":\"", name);
	for (unsigned i = 0; i < group->counts.expected; i++) {
		const unsigned first = i;

		if (!wants(&all[i]))
			continue;
		while (i + 1 < group->counts.expected && all[i + 1].number == all[i].number + 1 &&
		       wants(&all[i + 1]))
			i++;
		fprintf(out, "%s%u", comma, all[first].number);
		if (i > first)
			fprintf(out, "-%u", all[i].number);
		comma = ", ";
	}
	fputc('"', out);
}

static void roll_put_endpoints(const struct roll_group *group, FILE *out)
{
	static const char *const certificates[] = {[ROLL_UNKNOWN] = "unknown",
						   [ROLL_VALID] = "valid",
						   [ROLL_EXPIRED] = "expired",
						   [ROLL_REVOKED] = "revoked"};

	fputs(",\"endpoints\":[", out);
	for (unsigned i = 0; i < group->counts.expected; i++) {
		const struct roll_endpoint *one = &group->endpoints[i];

		fprintf(out,
			"%s{\"number\":%u,\"connected\":%s,\"seen\":%" PRId64
			",\"certificate\":\"%s\",\"until\":%" PRId64 "}",
			i ? "," : "", one->number, one->is_connected ? "true" : "false",
			one->seen_ms / 1000, certificates[one->certificate],
			one->certified_until_ms / 1000);
	}
	fputc(']', out);
}

/* The names of sites and classes need no escape. */
static void roll_put_site(const struct roll_site *site, bool with_endpoints, FILE *out)
{
	fprintf(out, "{\"site\":\"%s\",\"state\":\"%s\"", site->name,
		site->is_away ? "away" : roll_duties[site->duty]);
	roll_put_counts(&site->counts, out);
	fputs(",\"classes\":[", out);
	for (const struct roll_group *group = site->groups; group; group = group->next) {
		fprintf(out, "{\"class\":\"%s\",\"state\":\"%s\"", group->class,
			group->counts.missing && !group->counts.connected
				? "away"
				: roll_duties[group->duty]);
		roll_put_counts(&group->counts, out);
		roll_put_numbers(group, "absent", roll_is_absent, out);
		roll_put_numbers(group, "uncertified", roll_is_uncertified, out);
		if (with_endpoints)
			roll_put_endpoints(group, out);
		fputs(group->next ? "}," : "}", out);
	}
	fputs(site->next ? "]}," : "]}", out);
}

static bool roll_put(const struct ops *ops, bool with_endpoints, FILE *out)
{
	struct arena arena = {0};
	struct roll_table table;
	const bool is_made = roll_make(ops, &arena, &table);

	if (is_made) {
		fprintf(out, "{\"partial\":%s,\"max_wait\":%" PRIu64,
			table.is_partial ? "true" : "false", table.max_wait_ms / 1000);
		roll_put_counts(&table.counts, out);
		fputs(",\"sites\":[", out);
		for (const struct roll_site *site = table.sites; site; site = site->next)
			roll_put_site(site, with_endpoints, out);
	}
	fputs(is_made ? "]}" : "null", out);
	arena_deinit(&arena);
	return is_made;
}

void roll_write_summary(const struct ops *ops, FILE *out)
{
	(void)roll_put(ops, false, out);
}

int roll_render(void *ops, FILE *out)
{
	return roll_put(ops, true, out) ? 200 : 503;
}
