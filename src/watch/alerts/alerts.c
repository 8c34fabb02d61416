#include "alerts.h"

#include <math.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "rules.h"

#define SPAN_MS 60000
#define HOUR_MS (60 * SPAN_MS)

/* A smaller change of the boot's date is noise, which would make the dates of alerts flicker. */
#define LEAP_MS 500

/* What one rule is judged by: families are bounded to fewer combinations of labels. */
#define GROUPS_MAX 1024

static const struct selector verify_times = {"biomatch_rpc_seconds_bucket", {"method", "Verify"}};
static const struct selector all_calls = {"biomatch_rpcs_total", {NULL}};
static const struct selector good_calls = {"biomatch_rpcs_total", {"status", "OK"}};

/* The series of a rule with the same values of the labels in by. */
struct group {
	char about[ALERTS_ABOUT_MAX];
	double what, per;
	bool has_what, has_per;
};

/* A rule that holds, whether it fires already or not. */
struct held {
	const struct rule *rule;
	char about[ALERTS_ABOUT_MAX];
	int64_t since_ms; /* uptime */
	bool holds;       /* at the newest reading */
};

struct alerts {
	pthread_mutex_t lock;
	struct history history;
	int64_t boot_ms; /* by the newest wall clock; added to an uptime, it gives a date */
	struct held held[ALERTS_MAX];
	size_t n_held;
	struct group groups[GROUPS_MAX]; /* of the rule that is being judged */
	size_t n_groups;
};

int alerts_open(struct alerts **out)
{
	struct alerts *alerts = calloc(1, sizeof(*alerts));

	if (!alerts)
		return BM_ENOMEM;
	pthread_mutex_init(&alerts->lock, NULL);
	*out = alerts;
	return 0;
}

void alerts_close(struct alerts *alerts)
{
	history_deinit(&alerts->history);
	pthread_mutex_destroy(&alerts->lock);
	free(alerts);
}

static bool alerts_use(const char *family)
{
	for (size_t i = 0; i < n_rules; i++) {
		if (!strcmp(family, rules[i].what.family) ||
		    (rules[i].per.family && !strcmp(family, rules[i].per.family)))
			return true;
	}
	return false;
}

static void alerts_describe_group(const struct rule *rule, const struct sample *series,
				  char out[ALERTS_ABOUT_MAX])
{
	char value[READING_LABEL_MAX];
	int len = 0;

	out[0] = '\0';
	for (size_t i = 0; i < RULE_MAX_BY && rule->by[i] && len < ALERTS_ABOUT_MAX; i++) {
		reading_label(series, rule->by[i], value);
		len += snprintf(out + len, (size_t)(ALERTS_ABOUT_MAX - len), "%s%s %.100s",
				i ? ", " : "", rule->by[i], value);
	}
}

static struct group *alerts_find_group(struct alerts *alerts, const char *about)
{
	struct group *group;

	for (size_t i = 0; i < alerts->n_groups; i++) {
		if (!strcmp(alerts->groups[i].about, about))
			return &alerts->groups[i];
	}
	if (alerts->n_groups == GROUPS_MAX)
		return NULL;
	group = &alerts->groups[alerts->n_groups++];
	*group = (struct group){0};
	strcpy(group->about, about);
	return group;
}

/* Adds up the values of the rule by group. */
static void alerts_gather_groups(struct alerts *alerts, const struct rule *rule)
{
	const struct history *history = &alerts->history;
	const struct history_point *now = history_newest(history);
	const struct history_point *from =
		history_before(history, now->at_ms - (int64_t)rule->window_s * 1000);
	char about[ALERTS_ABOUT_MAX];

	alerts->n_groups = 0;
	for (size_t i = 0; i < history->n_series; i++) {
		const struct sample *series = &history->series[i];
		bool what = history_selects(&rule->what, series);
		bool per = rule->per.family && history_selects(&rule->per, series);
		double value = history_value(now, i);
		struct group *group;

		if ((!what && !per) || !history_has(now, i))
			continue;
		alerts_describe_group(rule, series, about);
		group = alerts_find_group(alerts, about);
		if (!group)
			return;
		value -= rule->window_s ? history_value(from, i) : 0;
		group->what += what ? value : 0;
		group->per += per ? value : 0;
		group->has_what |= what;
		group->has_per |= per;
	}
}

static bool alerts_rule_holds(const struct rule *rule, const struct group *group, int64_t now_ms)
{
	double value = rule->per.family ? group->what / group->per : group->what;

	if (rule->test == RULE_ENDS) {
		const double left = group->what - (double)now_ms / 1000;

		return group->has_what && left < rule->limit &&
		       (!group->has_per || left < rule->share * group->per);
	}
	if (!group->has_what || (rule->per.family && !group->has_per))
		return false;
	switch (rule->test) {
	case RULE_ABOVE:
		return value > rule->limit && group->what > rule->least;
	case RULE_AT_LEAST:
		return value >= rule->limit;
	case RULE_BELOW:
		return value < rule->limit;
	case RULE_UNEXPECTED:
		return group->what > group->per + 3 * sqrt(group->per) + 3;
	default:
		return false;
	}
}

/* Returns NULL if the list is full. A critical alert then takes the place of a warning. */
static struct held *alerts_make_room(struct alerts *alerts, const struct rule *rule)
{
	if (alerts->n_held < ALERTS_MAX)
		return &alerts->held[alerts->n_held++];
	for (size_t i = ALERTS_MAX; rule->critical && i; i--) {
		if (!alerts->held[i - 1].rule->critical)
			return &alerts->held[i - 1];
	}
	return NULL;
}

static void alerts_note_held(struct alerts *alerts, const struct rule *rule, const char *about)
{
	struct held *held = alerts->held;

	while (held < alerts->held + alerts->n_held &&
	       (held->rule != rule || strcmp(held->about, about) != 0))
		held++;
	if (held == alerts->held + alerts->n_held) {
		held = alerts_make_room(alerts, rule);
		if (!held)
			return;
		*held = (struct held){.rule = rule,
				      .since_ms = history_newest(&alerts->history)->at_ms};
		strcpy(held->about, about);
	}
	held->holds = true;
}

static void alerts_judge_rule(struct alerts *alerts, const struct rule *rule)
{
	const struct history_point *now = history_newest(&alerts->history), *from;

	if (rule->test == RULE_P99_ABOVE) {
		from = history_before(&alerts->history,
				      now->at_ms - (int64_t)rule->window_s * 1000);
		if (history_quantile(&alerts->history, &rule->what, from, now, 0.99) > rule->limit)
			alerts_note_held(alerts, rule, "");
		return;
	}
	alerts_gather_groups(alerts, rule);
	for (size_t i = 0; i < alerts->n_groups; i++) {
		if (alerts_rule_holds(rule, &alerts->groups[i], alerts->boot_ms + now->at_ms))
			alerts_note_held(alerts, rule, alerts->groups[i].about);
	}
}

static void alerts_judge_all(struct alerts *alerts)
{
	size_t kept = 0;

	for (size_t i = 0; i < alerts->n_held; i++)
		alerts->held[i].holds = false;
	for (size_t i = 0; i < n_rules; i++)
		alerts_judge_rule(alerts, &rules[i]);
	for (size_t i = 0; i < alerts->n_held; i++) {
		if (alerts->held[i].holds)
			alerts->held[kept++] = alerts->held[i];
	}
	alerts->n_held = kept;
}

int alerts_take(struct alerts *alerts, const struct reading *reading)
{
	const int64_t boot_ms = reading->at_ms - reading->uptime_ms;
	int error;

	pthread_mutex_lock(&alerts->lock);
	if (llabs(boot_ms - alerts->boot_ms) >= LEAP_MS)
		alerts->boot_ms = boot_ms;
	error = history_add(&alerts->history, reading, alerts_use);
	if (!error)
		alerts_judge_all(alerts);
	pthread_mutex_unlock(&alerts->lock);
	return error;
}

static int alerts_compare(const void *a, const void *b)
{
	const struct alert *x = a, *y = b;

	if (x->critical != y->critical)
		return y->critical - x->critical;
	return (x->since_ms > y->since_ms) - (x->since_ms < y->since_ms);
}

static struct alert alerts_of_rule(const struct rule *rule, const char *about, int64_t since_ms)
{
	struct alert alert = {.name = rule->name,
			      .summary = rule->summary,
			      .critical = rule->critical,
			      .since_ms = since_ms};

	strcpy(alert.about, about);
	return alert;
}

static bool alerts_names_reason(const struct rule *rule, const char *const *reasons, size_t n)
{
	while (n && !(rule->reasons && history_is_one_of(reasons[n - 1], rule->reasons)))
		n--;
	return n;
}

static bool alerts_has(const struct alert *list, size_t n, const char *name)
{
	while (n && strcmp(list[n - 1].name, name) != 0)
		n--;
	return n;
}

/* There must be one of this name. */
static const struct rule *alerts_find_rule(const char *name)
{
	const struct rule *rule = rules;

	while (strcmp(rule->name, name) != 0)
		rule++;
	return rule;
}

/*
 * "site hall, class lane" is a part of "site hall", and of itself. If their first labels differ,
 * nothing shows that it is not a part.
 */
static bool alerts_is_part(const char *part, const char *whole)
{
	const size_t len = strlen(whole);

	if (strncmp(part, whole, strcspn(whole, " ") + 1) != 0)
		return true;
	return !strncmp(part, whole, len) && (!part[len] || part[len] == ',');
}

/* Whether one alert follows from another that fires about the same, or about more. */
static bool alerts_follows(const struct alert *alert, const struct alert *list, size_t n)
{
	const struct rule *rule = alerts_find_rule(alert->name);

	for (size_t i = 0; rule->follows && i < n; i++) {
		char for_this[2 * ALERTS_ABOUT_MAX];

		snprintf(for_this, sizeof(for_this), "%s for %s", list[i].name, alert->about);
		if (history_is_one_of(for_this, rule->follows) ||
		    (history_is_one_of(list[i].name, rule->follows) &&
		     alerts_is_part(alert->about, list[i].about)))
			return true;
	}
	return false;
}

size_t alerts_list(struct alerts *alerts, const char *const *reasons, size_t n_reasons,
		   struct alert out[ALERTS_MAX])
{
	bool follows[ALERTS_MAX];
	int64_t now_ms;
	size_t n = 0, kept = 0;

	pthread_mutex_lock(&alerts->lock);
	now_ms = alerts->boot_ms +
		 (alerts->history.n_points ? history_newest(&alerts->history)->at_ms : 0);
	for (size_t i = 0; i < alerts->n_held; i++) {
		const struct held *held = &alerts->held[i];
		bool at_once = alerts_names_reason(held->rule, reasons, n_reasons);
		int64_t fires_ms = alerts->boot_ms + held->since_ms +
				   (at_once ? 0 : (int64_t)held->rule->for_s * 1000);

		if (fires_ms <= now_ms)
			out[n++] = alerts_of_rule(held->rule, held->about, fires_ms);
	}
	pthread_mutex_unlock(&alerts->lock);
	/* Readiness may know it before the metrics show it. */
	for (size_t i = 0; i < n_rules && n < ALERTS_MAX; i++) {
		if (alerts_names_reason(&rules[i], reasons, n_reasons) &&
		    !alerts_has(out, n, rules[i].name))
			out[n++] = alerts_of_rule(&rules[i], "", now_ms);
	}
	for (size_t i = 0; i < n; i++)
		follows[i] = alerts_follows(&out[i], out, n);
	for (size_t i = 0; i < n; i++) {
		if (!follows[i])
			out[kept++] = out[i];
	}
	qsort(out, kept, sizeof(out[0]), alerts_compare);
	return kept;
}

static struct alerts_span alerts_span_between(const struct alerts *alerts,
					      const struct history_point *from,
					      const struct history_point *to)
{
	const struct history *history = &alerts->history;
	/* The rule for a failing service says which statuses are its faults. */
	const struct selector faults = alerts_find_rule("BiomatchFailing")->what;
	double all = history_growth(history, &all_calls, from, to);
	double answered = history_growth(history, &good_calls, from, to);
	double failed = history_growth(history, &faults, from, to);

	return (struct alerts_span){
		.end_ms = alerts->boot_ms + to->at_ms,
		.seconds = (double)(to->at_ms - from->at_ms) / 1000,
		.answered = answered,
		.refused = all - answered - failed,
		.failed = failed,
		.p50 = history_quantile(history, &verify_times, from, to, 0.5),
		.p99 = history_quantile(history, &verify_times, from, to, 0.99),
	};
}

size_t alerts_hour(struct alerts *alerts, struct alerts_span *whole,
		   struct alerts_span out[ALERTS_SPANS])
{
	const struct history *history = &alerts->history;
	const struct history_point *from, *now;
	size_t n = 0;

	*whole = (struct alerts_span){.p50 = NAN, .p99 = NAN};
	pthread_mutex_lock(&alerts->lock);
	if (history->n_points) {
		now = history_newest(history);
		from = history_before(history, now->at_ms - HOUR_MS);
		*whole = alerts_span_between(alerts, from, now);
		for (size_t i = 0; i < history->n_points && n < ALERTS_SPANS; i++) {
			const struct history_point *to = history->points[i];

			if (to->at_ms - from->at_ms < SPAN_MS && (to != now || to == from))
				continue;
			out[n++] = alerts_span_between(alerts, from, to);
			from = to;
		}
	}
	pthread_mutex_unlock(&alerts->lock);
	return n;
}
