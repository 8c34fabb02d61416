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

static const struct selector verify_times = {"biomatch_rpc_seconds_bucket", {"method", "Verify"}};
static const struct selector all_calls = {"biomatch_rpcs_total", {NULL}};
static const struct selector good_calls = {"biomatch_rpcs_total", {"status", "OK"}};

/* The series of a rule with the same values of the labels in by. */
struct group {
	char about[ALERTS_ABOUT_MAX];
	double what, per;
	bool has_what, has_per;
};

/* A group for which a rule holds, whether it fires already or not. */
struct held {
	char about[ALERTS_ABOUT_MAX];
	int64_t since_ms; /* uptime */
	bool is_pending;  /* alerts_list has yet to list it */
};

/* What holds of one rule. alerts_list sets the fields after the first two. */
struct holding {
	struct held *list; /* by what they are about */
	size_t n;
	int64_t wait_ms;
	const char *first; /* what the first alert that fires is about; NULL if none fires */
	bool is_unseen;    /* it fires only because of readiness, before the metrics show it */
};

struct alerts {
	pthread_mutex_t lock;
	struct history history;
	int64_t boot_ms; /* by the newest wall clock; added to an uptime, it gives a date */
	struct holding holdings[]; /* one for each rule */
};

int alerts_open(struct alerts **out)
{
	struct alerts *alerts = calloc(1, sizeof(*alerts) + n_rules * sizeof(*alerts->holdings));

	if (!alerts)
		return BM_ENOMEM;
	pthread_mutex_init(&alerts->lock, NULL);
	*out = alerts;
	return 0;
}

void alerts_close(struct alerts *alerts)
{
	for (size_t i = 0; i < n_rules; i++)
		free(alerts->holdings[i].list);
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

/* A struct group and a struct held begin with their text. */
static int alerts_compare_about(const void *one, const void *other)
{
	return strcmp(one, other);
}

/* Adds up the groups that are about the same, and sorts them. Returns how many are left. */
static size_t alerts_join_groups(struct group *groups, size_t n)
{
	size_t kept = 0;

	qsort(groups, n, sizeof(*groups), alerts_compare_about);
	for (size_t i = 0; i < n; i++) {
		struct group *last = &groups[kept ? kept - 1 : 0];

		if (!kept || strcmp(last->about, groups[i].about) != 0) {
			groups[kept++] = groups[i];
			continue;
		}
		last->what += groups[i].what;
		last->per += groups[i].per;
		last->has_what |= groups[i].has_what;
		last->has_per |= groups[i].has_per;
	}
	return kept;
}

/* Adds up the values of the rule by group. out has room for all series. Returns their number. */
static size_t alerts_gather_groups(const struct history *history, const struct rule *rule,
				   struct group *out)
{
	const struct history_point *now = history_newest(history);
	const struct history_point *from =
		history_before(history, now->at_ms - (int64_t)rule->window_s * 1000);
	size_t n = 0;

	for (size_t i = 0; i < history->n_series; i++) {
		const struct sample *series = &history->series[i];
		bool what = history_selects(&rule->what, series);
		bool per = rule->per.family && history_selects(&rule->per, series);
		double value = history_value(now, i);

		if ((!what && !per) || !history_has(now, i))
			continue;
		value -= rule->window_s ? history_value(from, i) : 0;
		out[n] = (struct group){.what = what ? value : 0,
					.per = per ? value : 0,
					.has_what = what,
					.has_per = per};
		alerts_describe_group(rule, series, out[n++].about);
	}
	return alerts_join_groups(out, n);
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

static const struct held *alerts_find_held(const struct holding *holding, const char *about)
{
	if (!holding->n)
		return NULL;
	return bsearch(about, holding->list, holding->n, sizeof(*holding->list),
		       alerts_compare_about);
}

/* Leaves in groups those for which the rule holds. Returns their number. */
static size_t alerts_judge_rule(const struct alerts *alerts, const struct rule *rule,
				struct group *groups)
{
	const struct history_point *now = history_newest(&alerts->history), *from;
	size_t n, kept = 0;

	if (rule->test == RULE_P99_ABOVE) {
		from = history_before(&alerts->history,
				      now->at_ms - (int64_t)rule->window_s * 1000);
		*groups = (struct group){0};
		return history_quantile(&alerts->history, &rule->what, from, now, 0.99) >
		       rule->limit;
	}
	n = alerts_gather_groups(&alerts->history, rule, groups);
	for (size_t i = 0; i < n; i++) {
		if (alerts_rule_holds(rule, &groups[i], alerts->boot_ms + now->at_ms))
			groups[kept++] = groups[i];
	}
	return kept;
}

/* A group that has held before keeps its beginning. */
static int alerts_hold(struct holding *holding, const struct group *groups, size_t n,
		       int64_t now_ms)
{
	struct held *list = n ? calloc(n, sizeof(*list)) : NULL;

	if (n && !list)
		return BM_ENOMEM;
	for (size_t i = 0; i < n; i++) {
		const struct held *before = alerts_find_held(holding, groups[i].about);

		strcpy(list[i].about, groups[i].about);
		list[i].since_ms = before ? before->since_ms : now_ms;
	}
	free(holding->list);
	*holding = (struct holding){.list = list, .n = n};
	return 0;
}

static int alerts_judge_all(struct alerts *alerts)
{
	struct group *groups = reallocarray(NULL, alerts->history.n_series + 1, sizeof(*groups));
	int error = groups ? 0 : BM_ENOMEM;

	for (size_t i = 0; i < n_rules && !error; i++)
		error = alerts_hold(&alerts->holdings[i], groups,
				    alerts_judge_rule(alerts, &rules[i], groups),
				    history_newest(&alerts->history)->at_ms);
	free(groups);
	return error;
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
		error = alerts_judge_all(alerts);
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

static bool alerts_fires(const struct holding *holding, const struct held *held, int64_t now_ms)
{
	return held && held->since_ms + holding->wait_ms <= now_ms;
}

/* Returns whether a rule that fires does so about this, or about more. */
static bool alerts_covers(const struct holding *holding, const char *about, int64_t now_ms)
{
	char whole[ALERTS_ABOUT_MAX];
	char *comma;

	if (alerts_is_part(about, holding->first))
		return true;
	strcpy(whole, about);
	while (!alerts_fires(holding, alerts_find_held(holding, whole), now_ms)) {
		comma = strrchr(whole, ',');
		if (!comma)
			return false;
		*comma = '\0';
	}
	return true;
}

/* Whether one alert follows from another that fires about the same, or about more. */
static bool alerts_follows(const struct alerts *alerts, const struct rule *rule, const char *about,
			   int64_t now_ms)
{
	for (size_t i = 0; rule->follows && i < n_rules; i++) {
		char for_this[2 * ALERTS_ABOUT_MAX];

		if (!alerts->holdings[i].first)
			continue;
		snprintf(for_this, sizeof(for_this), "%s for %s", rules[i].name, about);
		if (history_is_one_of(for_this, rule->follows) ||
		    (history_is_one_of(rules[i].name, rule->follows) &&
		     alerts_covers(&alerts->holdings[i], about, now_ms)))
			return true;
	}
	return false;
}

static void alerts_find_firing(struct holding *holding, const struct rule *rule, bool at_once,
			       int64_t now_ms)
{
	holding->wait_ms = at_once ? 0 : (int64_t)rule->for_s * 1000;
	holding->is_unseen = at_once && !holding->n;
	holding->first = holding->is_unseen ? "" : NULL;
	for (struct held *held = holding->list; held && held < holding->list + holding->n; held++) {
		held->is_pending = alerts_fires(holding, held, now_ms);
		if (held->is_pending && !holding->first)
			holding->first = held->about;
	}
}

/* Adds up to `most` further alerts of a rule to a list of n. Returns the new length. */
static size_t alerts_list_rule(struct alerts *alerts, size_t number, size_t most, int64_t now_ms,
			       struct alert out[ALERTS_MAX], size_t n)
{
	struct holding *holding = &alerts->holdings[number];
	const struct rule *rule = &rules[number];

	if (holding->is_unseen && n < ALERTS_MAX && !alerts_follows(alerts, rule, "", now_ms))
		out[n++] = alerts_of_rule(rule, "", alerts->boot_ms + now_ms);
	holding->is_unseen = false;
	for (size_t i = 0; i < holding->n && most && n < ALERTS_MAX; i++) {
		struct held *held = &holding->list[i];

		if (held->is_pending && !alerts_follows(alerts, rule, held->about, now_ms)) {
			out[n++] =
				alerts_of_rule(rule, held->about,
					       alerts->boot_ms + held->since_ms + holding->wait_ms);
			most--;
		}
		held->is_pending = false;
	}
	return n;
}

size_t alerts_list(struct alerts *alerts, const char *const *reasons, size_t n_reasons,
		   struct alert out[ALERTS_MAX])
{
	/* If the list is too short for all places, it still names every rule that fires. */
	static const struct {
		size_t most;
		bool with_warnings;
	} rounds[] = {{1, true}, {16, false}, {ALERTS_MAX, false}, {ALERTS_MAX, true}};
	int64_t now_ms;
	size_t n = 0;

	pthread_mutex_lock(&alerts->lock);
	now_ms = alerts->history.n_points ? history_newest(&alerts->history)->at_ms : 0;
	for (size_t i = 0; i < n_rules; i++)
		alerts_find_firing(&alerts->holdings[i], &rules[i],
				   alerts_names_reason(&rules[i], reasons, n_reasons), now_ms);
	for (size_t round = 0; round < sizeof(rounds) / sizeof(*rounds); round++) {
		for (size_t i = 0; i < n_rules; i++) {
			if (rules[i].critical || rounds[round].with_warnings)
				n = alerts_list_rule(alerts, i, rounds[round].most, now_ms, out, n);
		}
	}
	pthread_mutex_unlock(&alerts->lock);
	qsort(out, n, sizeof(out[0]), alerts_compare);
	return n;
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
