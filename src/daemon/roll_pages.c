#include "roll_pages.h"

#include <stdlib.h>

#include "base/log.h"
#include "base/memstream.h"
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

/* Puts the counts between the members of two objects, and takes both. */
static json_t *roll_row(json_t *row, const struct roll_counts *counts, json_t *rest)
{
	json_t *cells = json_pack(
		"{s:I,s:I,s:I,s:I,s:I,s:I,s:o}", "expected", (json_int_t)counts->expected,
		"certified", (json_int_t)counts->certified, "connected",
		(json_int_t)counts->connected, "missing", (json_int_t)counts->missing, "waiting",
		(json_int_t)counts->waiting, "overdue", (json_int_t)counts->overdue, "longest_wait",
		json_page_number((double)counts->longest_wait_ms / 1000));

	return json_page_add(json_page_add(row, cells), rest);
}

static bool roll_is_absent(const struct roll_endpoint *endpoint)
{
	return !endpoint->is_connected;
}

static bool roll_is_uncertified(const struct roll_endpoint *endpoint)
{
	return endpoint->certificate != ROLL_VALID;
}

/* Returns the numbers of some endpoints, as in "3, 17-19". */
static json_t *roll_numbers(const struct roll_group *group,
			    bool (*wants)(const struct roll_endpoint *))
{
	const struct roll_endpoint *all = group->endpoints;
	const char *comma = "";
	char *text = NULL;
	size_t len;
	FILE *out = memstream_open(&text, &len);
	json_t *numbers;

	if (!out)
		return NULL;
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
	numbers = fclose(out) ? NULL : json_string(text ? text : "");
	free(text);
	return numbers;
}

static json_t *roll_endpoints_json(const struct roll_group *group)
{
	static const char *const certificates[] = {[ROLL_UNKNOWN] = "unknown",
						   [ROLL_VALID] = "valid",
						   [ROLL_EXPIRED] = "expired",
						   [ROLL_REVOKED] = "revoked"};
	json_t *list = json_array();

	for (unsigned i = 0; i < group->counts.expected; i++) {
		const struct roll_endpoint *one = &group->endpoints[i];

		list = json_page_add(list, json_pack("{s:I,s:b,s:I,s:s,s:I}", "number",
						     (json_int_t)one->number, "connected",
						     one->is_connected, "seen",
						     (json_int_t)one->seen_ms / 1000, "certificate",
						     certificates[one->certificate], "until",
						     (json_int_t)one->certified_until_ms / 1000));
	}
	return json_pack("{s:o}", "endpoints", list);
}

static json_t *roll_group_json(const struct roll_group *group, bool with_endpoints)
{
	const bool is_away = group->counts.missing && !group->counts.connected;
	json_t *row = roll_row(json_pack("{s:s,s:s}", "class", group->class, "state",
					 is_away ? "away" : roll_duties[group->duty]),
			       &group->counts,
			       json_pack("{s:o,s:o}", "absent", roll_numbers(group, roll_is_absent),
					 "uncertified", roll_numbers(group, roll_is_uncertified)));

	return with_endpoints ? json_page_add(row, roll_endpoints_json(group)) : row;
}

static json_t *roll_travellers_json(const struct roll_site *site)
{
	json_t *list = json_array();

	for (const struct roll_traveller *one = site->travellers; one; one = one->next)
		list = json_page_add(list, json_pack("{s:s,s:s,s:I,s:b}", "class", one->gate.class,
						     "number", one->gate.number, "since",
						     (json_int_t)one->since_ms / 1000, "claimed",
						     one->is_claimed));
	return list;
}

static json_t *roll_site_json(const struct roll_site *site, bool with_endpoints)
{
	json_t *classes = json_array();

	for (const struct roll_group *group = site->groups; group; group = group->next)
		classes = json_page_add(classes, roll_group_json(group, with_endpoints));
	return roll_row(json_pack("{s:s,s:s}", "site", site->name, "state",
				  site->is_away ? "away" : roll_duties[site->duty]),
			&site->counts,
			json_pack("{s:o,s:o}", "classes", classes, "travellers",
				  roll_travellers_json(site)));
}

json_t *roll_json(const struct ops *ops, bool with_endpoints)
{
	struct arena arena = {0};
	struct roll_table table;
	json_t *root = NULL;

	if (roll_make(ops, &arena, &table)) {
		json_t *sites = json_array();

		for (const struct roll_site *site = table.sites; site; site = site->next)
			sites = json_page_add(sites, roll_site_json(site, with_endpoints));
		root = roll_row(json_pack("{s:b,s:I}", "partial", table.is_partial, "max_wait",
					  (json_int_t)table.max_wait_ms / 1000),
				&table.counts, json_pack("{s:o}", "sites", sites));
		if (table.has_utc_offset)
			root = json_page_add(root, json_pack("{s:i}", "utc_offset",
							     60 * table.utc_offset_minutes));
	}
	arena_deinit(&arena);
	return root;
}

int roll_render(void *ops, FILE *out)
{
	return json_page_write(roll_json(ops, true), 200, out);
}
