#include "traffic.h"

#include <stdio.h>
#include <string.h>

#include "base/utc.h"
#include "roll.h"

/* The share is rounded down, so 100 % means everybody. */
const char *traffic_describe(const json_t *counts, char out[TRAFFIC_TEXT_LEN])
{
	const long long n = roll_number(counts, "travellers");

	if (n)
		snprintf(out, TRAFFIC_TEXT_LEN,
			 "%lld traveller%s in the last 15 minutes, %lld %% passed", n,
			 n == 1 ? "" : "s", 100 * roll_number(counts, "passed") / n);
	else
		snprintf(out, TRAFFIC_TEXT_LEN, "no travellers in the last 15 minutes");
	return out;
}

static void traffic_write_stop(const json_t *site, const json_t *stop, char out[TRAFFIC_TEXT_LEN])
{
	const json_t *reload = json_object_get(stop, "reload");
	char at[UTC_SIZE];
	size_t len;

	snprintf(out, TRAFFIC_TEXT_LEN, "%.63s/%.63s is stopped since %s, mostly by %.48s",
		 roll_text(site, "site"), roll_text(stop, "class"),
		 utc_format_time(roll_number(stop, "since"), at), roll_text(stop, "reason"));
	len = strlen(out);
	if (reload)
		snprintf(out + len, TRAFFIC_TEXT_LEN - len,
			 "; a reload came just before, at %s, with policy %.64s",
			 utc_format_time(roll_number(reload, "at"), at),
			 roll_text(reload, "policy"));
}

bool traffic_describe_stop(const json_t *traffic, size_t number, char out[TRAFFIC_TEXT_LEN])
{
	const json_t *sites = json_object_get(traffic, "sites");

	for (size_t i = 0; i < json_array_size(sites); i++) {
		const json_t *site = json_array_get(sites, i);
		const json_t *stops = json_object_get(site, "stops");

		if (number < json_array_size(stops)) {
			traffic_write_stop(site, json_array_get(stops, number), out);
			return true;
		}
		number -= json_array_size(stops);
	}
	return false;
}
