#include "traffic.h"

#include <stdio.h>
#include <string.h>

#include "base/utc.h"
#include "roll.h"

const char *traffic_describe_span(const json_t *traffic, char out[TRAFFIC_TEXT_LEN])
{
	char at[UTC_SIZE];

	if (json_is_true(json_object_get(traffic, "since_start")))
		snprintf(out, TRAFFIC_TEXT_LEN, "since the start at %s",
			 utc_format_time(roll_number(traffic, "since"), at));
	else
		snprintf(out, TRAFFIC_TEXT_LEN, "in the last 15 minutes");
	return out;
}

/* The share is rounded down, so 100 % means everybody. */
const char *traffic_describe(const json_t *traffic, const json_t *site, char out[TRAFFIC_TEXT_LEN])
{
	const long long n = roll_number(site ?: traffic, "travellers");
	char span[TRAFFIC_TEXT_LEN];

	traffic_describe_span(traffic, span);
	if (n)
		snprintf(out, TRAFFIC_TEXT_LEN, "%lld traveller%s %.64s, %lld %% passed", n,
			 n == 1 ? "" : "s", span, 100 * roll_number(site ?: traffic, "passed") / n);
	else
		snprintf(out, TRAFFIC_TEXT_LEN, "no travellers %.64s", span);
	return out;
}

static const char *traffic_add_reloads(const json_t *stop, char out[TRAFFIC_TEXT_LEN])
{
	static const char *const reloads[][2] = {{"reload", "; a reload came just before,"},
						 {"earlier_reload", ", and an earlier one"}};
	char at[UTC_SIZE];

	for (size_t i = 0; i < 2; i++) {
		const json_t *reload = json_object_get(stop, reloads[i][0]);
		const size_t len = strlen(out);

		if (reload)
			snprintf(out + len, TRAFFIC_TEXT_LEN - len, "%s at %s, with policy %.64s",
				 reloads[i][1], utc_format_time(roll_number(reload, "at"), at),
				 roll_text(reload, "policy"));
	}
	return out;
}

const char *traffic_describe_stop(const json_t *site, const json_t *stop,
				  char out[TRAFFIC_TEXT_LEN])
{
	char at[UTC_SIZE];

	snprintf(out, TRAFFIC_TEXT_LEN, "%.63s/%.63s is stopped since %s, mostly by %.48s",
		 roll_text(site, "site"), roll_text(stop, "class"),
		 utc_format_time(roll_number(stop, "since"), at), roll_text(stop, "reason"));
	return traffic_add_reloads(stop, out);
}

const char *traffic_describe_cause(const json_t *site, const json_t *cause,
				   char out[TRAFFIC_TEXT_LEN])
{
	const long long n = roll_number(site, "travellers"), since = roll_number(cause, "since");
	char at[UTC_SIZE];

	snprintf(out, TRAFFIC_TEXT_LEN,
		 "%.63s has stopped %lld of %lld traveller%s; at class %.63s mostly by %.48s%s%s",
		 roll_text(site, "site"), n - roll_number(site, "passed"), n, n == 1 ? "" : "s",
		 roll_text(cause, "class"), roll_text(cause, "reason"), since ? ", since " : "",
		 since ? utc_format_time(since, at) : "");
	return traffic_add_reloads(cause, out);
}

size_t traffic_count_stopped(const json_t *traffic)
{
	const json_t *sites = json_object_get(traffic, "sites");
	size_t n = 0;

	for (size_t i = 0; i < json_array_size(sites); i++) {
		const json_t *site = json_array_get(sites, i);

		n += json_is_true(json_object_get(site, "mostly_stopped")) ||
		     json_array_size(json_object_get(site, "stops"));
	}
	return n;
}
