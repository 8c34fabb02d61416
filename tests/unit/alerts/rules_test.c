/*
 * The daemon judges the rules of config/prometheus as Prometheus does: the cases that promtool
 * runs (tests/prometheus/alerts.yml) are run here on the daemon's rules.
 */
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/conf/yaml.h"
#include "watch/alerts/alerts.h"
#include "watch/alerts/rules.h"

#define MINUTE_MS 60000
#define DAY_MS    INT64_C(86400000)
#define MINUTES   1200
#define SERIES    16

/* Only an observer outside the daemon can judge these. */
#define OUTSIDE "BiomatchDown|BiomatchRestarts|BiomatchEtcdAway|BiomatchPostgresRoomEnds"

struct feed {
	const char *name;
	double values[MINUTES];
	int n;
};

static struct yaml_tree *opened(const char *path)
{
	char message[YAML_MESSAGE_LEN];
	struct yaml_tree *tree;

	if (yaml_tree_open(path, &tree, message))
		fail_msg("%s", message);
	return tree;
}

/* An empty value where the map does not have the key. */
static const struct yaml_value *child(const struct yaml_value *map, const char *key)
{
	static const struct yaml_value none;
	const struct yaml_value *v = map->first;

	while (v && strcmp(v->key, key) != 0)
		v = v->next;
	return v ? v : &none;
}

static const char *text_of(const struct yaml_value *map, const char *key)
{
	const struct yaml_value *value = child(map, key);

	return value->text ? value->text : "";
}

static bool is_outside(const char *name)
{
	return history_is_one_of(name, OUTSIDE);
}

static double number(const char *text, char **end)
{
	/* strtod would read "0x4" as a hexadecimal number. */
	if (!strncmp(text, "0x", 2)) {
		*end = (char *)(uintptr_t)text + 1;
		return 0;
	}
	return strtod(text, end);
}

/* promtool's notation: "a", "axN" (a and N more), "a+bxN" (a, then b more each time, N times). */
static void expand(const char *text, struct feed *feed)
{
	while (*text) {
		char *end;
		double value = number(text, &end), step = 0;
		long times = 0;

		if (*end == '+')
			step = strtod(end, &end);
		if (*end == 'x')
			times = strtol(end + 1, &end, 10);
		assert_true(end != text && feed->n + times < MINUTES);
		for (long i = 0; i <= times; i++)
			feed->values[feed->n++] = value + step * (double)i;
		text = end + strspn(end, " ");
	}
}

static size_t read_feeds(const struct yaml_value *list, struct feed feeds[SERIES])
{
	size_t n = 0;

	for (const struct yaml_value *one = list->first; one; one = one->next) {
		assert_true(n < SERIES);
		feeds[n] = (struct feed){.name = text_of(one, "series")};
		expand(text_of(one, "values"), &feeds[n++]);
	}
	return n;
}

/* How far the wall clock is from the uptime. */
static int64_t clock_ahead_ms;

/* What the daemon would report of itself in this minute. */
static void take_minute(struct alerts *alerts, const struct feed *feeds, size_t n, int minute)
{
	struct reading reading;
	size_t len;
	char *text;
	FILE *out = open_memstream(&text, &len);

	assert_non_null(out);
	for (size_t i = 0; i < n; i++) {
		if (minute < feeds[i].n)
			fprintf(out, "%s %.17g\n", feeds[i].name, feeds[i].values[minute]);
	}
	assert_int_equal(fclose(out), 0);
	assert_int_equal(reading_parse(text, &reading), 0);
	reading.uptime_ms = (int64_t)minute * MINUTE_MS;
	reading.at_ms = reading.uptime_ms + clock_ahead_ms;
	assert_int_equal(alerts_take(alerts, &reading), 0);
	reading_deinit(&reading);
}

static size_t count_firing(struct alerts *alerts, const char *name, const char **severity)
{
	static struct alert list[ALERTS_MAX];
	size_t n = alerts_list(alerts, NULL, 0, list), found = 0;

	for (size_t i = 0; i < n; i++) {
		if (strcmp(list[i].name, name) != 0)
			continue;
		*severity = list[i].critical ? "critical" : "warning";
		found++;
	}
	return found;
}

static void run_case(const struct yaml_value *test)
{
	static struct feed feeds[SERIES];
	size_t n = read_feeds(child(test, "input_series"), feeds);
	struct alerts *alerts;
	int minute = 0;

	assert_int_equal(alerts_open(&alerts), 0);
	for (const struct yaml_value *at = child(test, "alert_rule_test")->first; at;
	     at = at->next) {
		const char *name = text_of(at, "alertname"), *severity = "";
		const struct yaml_value *wanted = child(at, "exp_alerts")->first;
		size_t expected = 0, found;

		for (; minute <= atoi(text_of(at, "eval_time")); minute++)
			take_minute(alerts, feeds, n, minute);
		for (const struct yaml_value *one = wanted; one; one = one->next)
			expected++;
		found = count_firing(alerts, name, &severity);
		if (found != expected)
			fail_msg("%s fires %zu times after %s, Prometheus %zu times", name, found,
				 text_of(at, "eval_time"), expected);
		if (wanted)
			assert_string_equal(severity,
					    text_of(child(wanted, "exp_labels"), "severity"));
	}
	alerts_close(alerts);
}

static void test_fires_when_prometheus_does(void **state)
{
	struct yaml_tree *tree = opened("tests/prometheus/alerts.yml");
	size_t n = 0;

	(void)state;
	for (const struct yaml_value *test = child(yaml_tree_root(tree), "tests")->first; test;
	     test = test->next) {
		if (is_outside(text_of(test, "name")))
			continue;
		run_case(test);
		n++;
	}
	assert_true(n > 20);
	yaml_tree_close(tree);
}

static const struct rule *find_rule(const char *name)
{
	for (size_t i = 0; i < n_rules; i++) {
		if (!strcmp(rules[i].name, name))
			return &rules[i];
	}
	return NULL;
}

static void test_rules_are_those_of_the_file(void **state)
{
	struct yaml_tree *tree = opened("config/prometheus/biomatchd.rules.yml");
	const struct yaml_value *group = child(yaml_tree_root(tree), "groups")->first;
	size_t n = 0;

	(void)state;
	for (const struct yaml_value *rule = child(group, "rules")->first; rule;
	     rule = rule->next) {
		const char *name = text_of(rule, "alert"), *wait = text_of(rule, "for");
		const struct rule *own = find_rule(name);

		if (is_outside(name)) {
			assert_null(own);
			continue;
		}
		assert_non_null(own);
		assert_string_equal(own->summary, text_of(child(rule, "annotations"), "summary"));
		assert_string_equal(own->critical ? "critical" : "warning",
				    text_of(child(rule, "labels"), "severity"));
		assert_int_equal(own->for_s, (strchr(wait, 'm') ? 60 : 1) * atoi(wait));
		n++;
	}
	assert_int_equal(n, n_rules);
	yaml_tree_close(tree);
}

/* Ninety calls a minute for two hours; one in ten takes up to a second, the others up to 100 ms. */
static void test_keeps_the_last_hour(void **state)
{
	struct feed feeds[] = {
		{.name = "biomatch_rpcs_total{method=\"Verify\",status=\"OK\"}"},
		{.name = "biomatch_rpcs_total{method=\"Verify\",status=\"NOT_FOUND\"}"},
		{.name = "biomatch_rpc_seconds_bucket{method=\"Verify\",le=\"0.1\"}"},
		{.name = "biomatch_rpc_seconds_bucket{method=\"Verify\",le=\"1\"}"},
		{.name = "biomatch_rpc_seconds_bucket{method=\"Verify\",le=\"+Inf\"}"}};
	struct alerts_span whole, spans[ALERTS_SPANS];
	struct alerts *alerts;
	size_t n;

	(void)state;
	expand("0+80x120", &feeds[0]);
	expand("0+10x120", &feeds[1]);
	expand("0+81x120", &feeds[2]);
	expand("0+90x120", &feeds[3]);
	expand("0+90x120", &feeds[4]);
	assert_int_equal(alerts_open(&alerts), 0);
	assert_int_equal(alerts_hour(alerts, &whole, spans), 0);
	assert_true(isnan(whole.p99));
	for (int minute = 0; minute <= 120; minute++)
		take_minute(alerts, feeds, 5, minute);
	n = alerts_hour(alerts, &whole, spans);
	assert_true(n >= 30 && n <= 60);
	assert_true(whole.answered >= 80 * 60 && whole.answered <= 80 * 62);
	assert_float_equal(whole.refused / whole.answered, 1.0 / 8, 1e-9);
	assert_float_equal(whole.failed, 0, 0);
	assert_float_equal(whole.p50, 0.1 * 45 / 81, 1e-9);
	assert_float_equal(whole.p99, 0.1 + 0.9 * (0.99 * 90 - 81) / 9, 1e-9);
	assert_int_equal(spans[n - 1].end_ms, 120 * MINUTE_MS);
	assert_float_equal(spans[n - 1].answered / spans[n - 1].seconds, 80.0 / 60, 1e-9);
	alerts_close(alerts);
}

/* The names of the alerts that fire, with these reasons of readiness. */
static const char *firing(struct alerts *alerts, const char *const *reasons, size_t n_reasons,
			  char out[256])
{
	static struct alert list[ALERTS_MAX];
	size_t n = alerts_list(alerts, reasons, n_reasons, list), len = 0;

	*out = '\0';
	for (size_t i = 0; i < n; i++)
		len += (size_t)snprintf(out + len, 256 - len, "%s%s", i ? " " : "", list[i].name);
	return out;
}

/* Whoever asks gets one verdict: not ready is a problem at once, and its consequences are none. */
static void test_a_cause_counts_once(void **state)
{
	static const char *const no_worker[] = {"NO_FACE_WORKER"}, *const full[] = {"STORE_FULL"};
	struct feed feeds[] = {
		{.name = "biomatch_face_workers_down"},
		{.name = "biomatch_pool_threads{pool=\"face\"}"},
		{.name = "biomatch_rpcs_total{method=\"Verify\",status=\"OK\"}"},
		{.name = "biomatch_rpcs_total{method=\"Verify\",status=\"UNAVAILABLE\"}"},
		{.name = "biomatch_certificate_expiry_seconds{certificate=\"server\"}"},
		{.name = "biomatch_certificate_expiry_seconds{certificate=\"client_ca\"}"}};
	struct alerts *alerts;
	char names[256];

	(void)state;
	expand("0x4 2x20", &feeds[0]);
	expand("2x25", &feeds[1]);
	expand("0+50x4 200x20", &feeds[2]);
	expand("0x4 0+50x20", &feeds[3]);
	expand("90000x25", &feeds[4]);
	expand("900000x25", &feeds[5]);
	assert_int_equal(alerts_open(&alerts), 0);
	assert_string_equal(firing(alerts, no_worker, 1, names), "BiomatchNoFaceWorker");
	for (int minute = 0; minute <= 5; minute++)
		take_minute(alerts, feeds, 4, minute);
	assert_string_equal(firing(alerts, NULL, 0, names), "");
	assert_string_equal(firing(alerts, no_worker, 1, names), "BiomatchNoFaceWorker");
	assert_string_equal(firing(alerts, full, 1, names), "BiomatchStoreFull");
	/* One CA ends soon, and the server's certificate at once, which is not said twice. */
	for (int minute = 6; minute <= 20; minute++)
		take_minute(alerts, feeds, 6, minute);
	assert_string_equal(
		firing(alerts, no_worker, 1, names),
		"BiomatchNoFaceWorker BiomatchCertificateExpired BiomatchCertificateExpires");
	alerts_close(alerts);
}

/* The last endpoint of a place has gone, and its certificate with it. */
static void test_a_series_that_ends(void **state)
{
	struct feed feeds[] = {{.name = "biomatch_pool_threads{pool=\"face\"}"},
			       {.name = "biomatch_estate_certificate_expiry_seconds{site=\"hall\","
					"class=\"kiosk\"}"}};
	struct alerts *alerts;
	char names[256];

	(void)state;
	expand("2x25", &feeds[0]);
	expand("900000x25", &feeds[1]);
	assert_int_equal(alerts_open(&alerts), 0);
	for (int minute = 0; minute <= 10; minute++)
		take_minute(alerts, feeds, 2, minute);
	assert_string_equal(firing(alerts, NULL, 0, names), "BiomatchEndpointCertificateExpires");
	for (int minute = 11; minute <= 20; minute++)
		take_minute(alerts, feeds, 1, minute);
	assert_string_equal(firing(alerts, NULL, 0, names), "");
	alerts_close(alerts);
}

/* Travellers who wait are not lost among warnings, and their cases are no second problem. */
static void test_critical_among_warnings(void **state)
{
	static struct feed feeds[ALERTS_MAX + 1];
	static struct alert list[ALERTS_MAX];
	static char names[ALERTS_MAX + 1][64];
	struct alerts *alerts;

	(void)state;
	for (int i = 0; i <= ALERTS_MAX; i++) {
		snprintf(names[i], sizeof(names[i]),
			 "biomatch_cases_time_used_ratio{purpose=\"p%d\"}", i);
		feeds[i].name = i < ALERTS_MAX
					? names[i]
					: "biomatch_estate_overdue{site=\"hall\",class=\"lane\"}";
		expand("1x2", &feeds[i]);
	}
	assert_int_equal(alerts_open(&alerts), 0);
	take_minute(alerts, feeds, ALERTS_MAX, 0);
	assert_int_equal(alerts_list(alerts, NULL, 0, list), ALERTS_MAX);
	take_minute(alerts, feeds, ALERTS_MAX + 1, 1);
	assert_int_equal(alerts_list(alerts, NULL, 0, list), 1);
	assert_string_equal(list[0].name, "BiomatchTravellersWait");
	alerts_close(alerts);
}

/*
 * Plays half an hour, in which the wall clock leaps before one minute. From the fifth minute on,
 * three rules hold: one at once, one after a wait, and one for a window of 15 minutes.
 */
static void play_a_leap(int leap_minute, int64_t leap_ms)
{
	static struct feed feeds[] = {{.name = "biomatch_clock_leap_seconds"},
				      {.name = "biomatch_face_workers_down"},
				      {.name = "biomatch_errors_total{reason=\"STORE_CORRUPT\"}"},
				      {.name = "biomatch_rpcs_total{status=\"OK\"}"}};
	static const char *const values[] = {"0x4 1x25", "0x4 1x25", "0x4 1x25", "0+10x30"};
	static struct alert list[ALERTS_MAX];
	struct alerts_span whole, spans[ALERTS_SPANS];
	struct alerts *alerts;

	for (size_t i = 0; i < 4; i++) {
		feeds[i].n = 0;
		expand(values[i], &feeds[i]);
	}
	assert_int_equal(alerts_open(&alerts), 0);
	for (int minute = 0; minute <= 30; minute++) {
		const char *severity;
		size_t n;

		clock_ahead_ms = 400 * DAY_MS + (minute >= leap_minute ? leap_ms : 0);
		take_minute(alerts, feeds, 4, minute);
		assert_int_equal(count_firing(alerts, "BiomatchClockDoubted", &severity),
				 minute >= 5);
		assert_int_equal(count_firing(alerts, "BiomatchFaceWorkersDown", &severity),
				 minute >= 10);
		assert_int_equal(count_firing(alerts, "BiomatchStoreCorrupt", &severity),
				 minute >= 5 && minute < 20);
		n = alerts_list(alerts, NULL, 0, list);
		for (size_t i = 0; i < n; i++)
			assert_int_equal(list[i].since_ms - clock_ahead_ms,
					 (list[i].critical ? 5 : 10) * MINUTE_MS);
		assert_int_equal(alerts_hour(alerts, &whole, spans), minute);
		assert_float_equal(whole.seconds, 60 * minute, 0);
		assert_float_equal(whole.answered, 10 * minute, 0);
		for (int i = 0; i < minute; i++)
			assert_int_equal(spans[i].end_ms - clock_ahead_ms, (i + 1) * MINUTE_MS);
	}
	clock_ahead_ms = 0;
	alerts_close(alerts);
}

static void test_a_leap_of_the_clock_only_moves_the_dates(void **state)
{
	static const int64_t leaps_ms[] = {-9 * DAY_MS, -MINUTE_MS, 4 * (int64_t)MINUTE_MS,
					   9 * DAY_MS};

	(void)state;
	for (size_t i = 0; i < sizeof(leaps_ms) / sizeof(leaps_ms[0]); i++) {
		for (int minute = 0; minute <= 21; minute++)
			play_a_leap(minute, leaps_ms[i]);
	}
}

int main(void)
{
	const struct CMUnitTest tests[] = {
		cmocka_unit_test(test_rules_are_those_of_the_file),
		cmocka_unit_test(test_fires_when_prometheus_does),
		cmocka_unit_test(test_critical_among_warnings),
		cmocka_unit_test(test_keeps_the_last_hour),
		cmocka_unit_test(test_a_cause_counts_once),
		cmocka_unit_test(test_a_series_that_ends),
		cmocka_unit_test(test_a_leap_of_the_clock_only_moves_the_dates),
	};

	return cmocka_run_group_tests(tests, NULL, NULL);
}
