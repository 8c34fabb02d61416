/* Joins the travellers of all daemons, and judges where they are stopped. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/param.h>

#include "traffic_state.h"

#define TRAFFIC_RECENT_MS (TRAFFIC_RECENT * TRAFFIC_MINUTE_MS)

/* Inserts by time. Of two visits at one time, the one that is inserted later stays later. */
static void traffic_insert(struct visit *list, size_t n, const struct visit *visit)
{
	for (; n && list[n - 1].at_ms > visit->at_ms; n--)
		list[n] = list[n - 1];
	list[n] = *visit;
}

/* A person who is refused at one daemon may try again at another. Returns how many are left. */
static size_t traffic_drop_replaced(struct visit *list, size_t n)
{
	size_t kept = 0;

	for (size_t i = 0; i < n; i++) {
		size_t later = list[i].reason ? i + 1 : n;

		while (later < n && !visit_replaces(&list[later], &list[i]))
			later++;
		if (later == n)
			list[kept++] = list[i];
	}
	return kept;
}

/* Fills traffic->merged with the last hour's visits of a site and class. Returns how many. */
static size_t traffic_merge(struct traffic *traffic, const struct traffic_group *like,
			    int64_t now_ms, uint32_t *endpoints)
{
	size_t n = 0;

	*endpoints = 0;
	for (size_t s = 0; s < traffic->n_sources; s++) {
		const struct traffic_group *group =
			traffic_find_group(&traffic->sources[s], like->site, like->class);

		for (size_t i = 0; group && i < group->n; i++) {
			if (!traffic_is_within(group->tries[i].visit.at_ms, now_ms,
					       TRAFFIC_HOUR_MS))
				continue;
			traffic_insert(traffic->merged, n++, &group->tries[i].visit);
			*endpoints = MAX(*endpoints, group->endpoints);
		}
	}
	return traffic_drop_replaced(traffic->merged, n);
}

/* Returns whether any daemon has stopped a traveller of this site and class lately. */
static bool traffic_has_recent_stop(const struct traffic *traffic, const struct traffic_group *like,
				    bool with_passers_by, int64_t now_ms)
{
	for (size_t s = 0; s < traffic->n_sources; s++) {
		const struct traffic_group *group =
			traffic_find_group(&traffic->sources[s], like->site, like->class);

		for (size_t i = group ? group->n : 0; i--;) {
			const struct visit *visit = &group->tries[i].visit;

			if (visit->reason && (with_passers_by || !visit->is_passer_by) &&
			    traffic_is_within(visit->at_ms, now_ms, TRAFFIC_RECENT_MS))
				return true;
		}
	}
	return false;
}

/* Returns the first or the last reload of any daemon after one time, and until another. */
static struct traffic_reload traffic_find_reload(const struct traffic *traffic, int64_t after_ms,
						 int64_t until_ms, bool is_last)
{
	struct traffic_reload found = {0};

	for (size_t s = 0; s < traffic->n_sources; s++) {
		for (size_t i = 0; i < TRAFFIC_RELOADS; i++) {
			const struct traffic_reload *one = &traffic->sources[s].reloads[i];

			if (one->at_ms && one->at_ms > after_ms && one->at_ms <= until_ms &&
			    (!found.at_ms || (one->at_ms > found.at_ms) == is_last))
				found = *one;
		}
	}
	return found;
}

/* Gives a stoppage of the merged visits its beginning, and the reloads that may have caused it. */
static void traffic_date_stop(const struct traffic *traffic, size_t n, size_t first,
			      struct traffic_stop *stop)
{
	const struct visit *visits = traffic->merged;
	const int64_t since_ms = visits[first].at_ms;
	int64_t worked_ms = since_ms - TRAFFIC_RECENT_MS;

	stop->since_ms = since_ms;
	stop->reload = traffic_find_reload(traffic, worked_ms, since_ms, true);
	for (size_t i = 0; i < first; i++)
		worked_ms = visits[i].reason ? worked_ms : MAX(worked_ms, visits[i].at_ms - 1);
	/* If nobody has passed between two reloads, the first is as likely a cause as the last. */
	stop->earlier = traffic_find_reload(traffic, worked_ms, since_ms, false);
	if (stop->earlier.at_ms) {
		if (!strcmp(stop->earlier.policy, stop->reload.policy))
			stop->earlier = (struct traffic_reload){0};
		return;
	}
	/* The first travellers may be ordinary referrals whose reason happens to be the same. */
	for (size_t i = first + 1; i < n && i <= first + STOPPAGE_BEFORE; i++) {
		const struct traffic_reload later =
			traffic_find_reload(traffic, since_ms, visits[i].at_ms, true);

		if (visits[i - 1].is_refused)
			return;
		if (later.at_ms && visits[i].reason) {
			stop->since_ms = visits[i].at_ms;
			stop->reload = later;
			return;
		}
	}
}

static void traffic_judge_alarm(struct traffic *traffic, size_t n, uint32_t endpoints,
				int64_t now_ms, struct traffic_alarm *alarm)
{
	struct stoppage found;

	if (!stoppage_find(traffic->merged, n, endpoints, alarm->is_settled, &found)) {
		*alarm = (struct traffic_alarm){0};
		return;
	}
	/* At a busy site, the visits lose the beginning before the alert is reported. */
	if (!alarm->is_settled && strcmp(alarm->stop.reason, found.reason) != 0)
		traffic_date_stop(traffic, n, found.first, &alarm->stop);
	if (!alarm->holds)
		alarm->found_ms = now_ms;
	alarm->holds = true;
	alarm->is_settled |= llabs(now_ms - alarm->found_ms) >= TRAFFIC_HOLD_MS;
	snprintf(alarm->stop.reason, sizeof(alarm->stop.reason), "%s", found.reason);
}

static void traffic_judge_group(struct traffic *traffic, struct traffic_group *group,
				int64_t now_ms)
{
	struct stoppage found;
	uint32_t endpoints = 0;
	size_t n = 0;

	if (traffic_has_recent_stop(traffic, group, true, now_ms))
		n = traffic_merge(traffic, group, now_ms, &endpoints);
	if (n && traffic_has_recent_stop(traffic, group, false, now_ms))
		traffic_judge_alarm(traffic, n, endpoints, now_ms, &group->alarm);
	else
		group->alarm = (struct traffic_alarm){0};
	if (!stoppage_find_any(traffic->merged, n, &found)) {
		group->run = (struct traffic_alarm){0};
	} else if (!group->run.is_settled) {
		traffic_date_stop(traffic, n, found.first, &group->run.stop);
		group->run.is_settled = found.lead >= STOPPAGE_LEAD;
	}
}

void traffic_judge(struct traffic *traffic, int64_t now_ms)
{
	pthread_mutex_lock(&traffic->lock);
	for (size_t i = 0; i < traffic->sources[0].n_groups; i++)
		traffic_judge_group(traffic, traffic->sources[0].groups[i], now_ms);
	for (size_t i = traffic->n_sources; --i;) {
		if (traffic_is_within(traffic->sources[i].heard_ms, now_ms, TRAFFIC_HOUR_MS))
			continue;
		traffic_deinit_source(&traffic->sources[i]);
		traffic->sources[i] = traffic->sources[--traffic->n_sources];
	}
	pthread_mutex_unlock(&traffic->lock);
}
