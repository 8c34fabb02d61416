#include "compare_estate.h"

#include <inttypes.h>
#include <string.h>

#include "base/clock.h"
#include "base/utc.h"
#include "words.h"

/* A line names so many runs of numbers at most. */
#define ESTATES_RUNS 4

/* A question about each endpoint of `own`, which `other` helps to answer. */
struct estates_query {
	const struct policy *own, *other;
	const struct policy_purpose *purpose; /* of `own`, if the question is about one */
	const struct estate_group *group;     /* if it is only about this one */
	bool is_new;                          /* `own` is the later policy */
	int64_t now_ms;
	bool (*selects)(const struct estates_query *q, const struct estate_group *group,
			uint64_t number);
};

/* The endpoints that a question has selected. */
struct estates_selection {
	uint64_t n;
	bool are_gates;
	bool has_more; /* than its runs */
	size_t n_runs;
	struct estates_run {
		const struct estate_group *group;
		uint64_t first, last;
	} runs[ESTATES_RUNS];
};

static bool estates_is_same_post(const struct estate_group *a, const struct estate_group *b)
{
	return !strcmp(a->site, b->site) && !strcmp(a->class, b->class);
}

static bool estates_is_in_service(const struct estate_group *group, int64_t now_ms)
{
	return now_ms >= group->from_ms && now_ms < group->until_ms;
}

static bool estates_has_same_settings(const struct estate_group *a, const struct estate_group *b)
{
	return !strcmp(a->supplier, b->supplier) && !strcmp(a->camera, b->camera) &&
	       a->from_ms == b->from_ms && a->until_ms == b->until_ms &&
	       a->any_site == b->any_site && a->judges_liveness == b->judges_liveness &&
	       a->region.left == b->region.left && a->region.top == b->region.top &&
	       a->region.right == b->region.right && a->region.bottom == b->region.bottom;
}

/* Selects an endpoint that may use the purpose today, and under the other policy may not. */
static bool estates_has_alone(const struct estates_query *q, const struct estate_group *group,
			      uint64_t number)
{
	/* NOLINTNEXTLINE(clang-analyzer-core.NullDereference): this question has a purpose. */
	const struct policy_purpose *other = policy_find(q->other, q->purpose->name);
	struct estate_search search =
		estate_search(q->other, group->site, group->class, number, number);

	if (!estates_is_in_service(group, q->now_ms))
		return false;
	if (other && !q->other->n_groups)
		return !policy_is_for(other, group->class, "");
	for (const struct estate_group *g; other && (g = estate_next(&search));) {
		if (estate_lists(g, number) && estates_is_in_service(g, q->now_ms))
			return !policy_is_for(other, g->class, g->supplier);
	}
	return true;
}

/*
 * Selects an endpoint that has other settings under the other policy. One that leaves the service
 * today has a line for each of its purposes instead.
 */
static bool estates_has_own_settings(const struct estates_query *q,
				     const struct estate_group *group, uint64_t number)
{
	struct estate_search search =
		estate_search(q->other, group->site, group->class, number, number);
	bool is_listed = false;

	for (const struct estate_group *g; (g = estate_next(&search));) {
		if (!estate_lists(g, number))
			continue;
		if (estates_has_same_settings(g, group))
			return false;
		is_listed = true;
	}
	return q->is_new || is_listed || q->now_ms < group->from_ms;
}

static void estates_add(struct estates_selection *s, const struct estate_group *group,
			uint64_t number)
{
	struct estates_run *last = s->n_runs ? &s->runs[s->n_runs - 1] : NULL;

	s->n++;
	if (s->has_more)
		return;
	if (last && estates_is_same_post(last->group, group) && last->last + 1 == number)
		last->last = number;
	else if (s->n_runs < ESTATES_RUNS)
		s->runs[s->n_runs++] = (struct estates_run){group, number, number};
	else
		s->has_more = true;
}

static struct estates_selection estates_select(const struct estates_query *q)
{
	const struct estate_group *groups = q->group ?: q->own->groups;
	struct estates_selection s = {.are_gates = true};

	for (size_t i = 0; i < (q->group ? 1 : q->own->n_groups); i++) {
		const struct estate_group *g = &groups[i];
		const uint64_t before = s.n;

		if (q->purpose && !policy_is_for(q->purpose, g->class, g->supplier))
			continue;
		for (uint64_t number = g->first; number < g->first + g->count; number++) {
			if (estate_lists(g, number) && q->selects(q, g, number))
				estates_add(&s, g, number);
		}
		if (s.n > before && !words_is_gate(q->own, g) && !words_is_gate(q->other, g))
			s.are_gates = false;
	}
	return s;
}

/* Writes "74 gates lose", or "1 gate loses". */
static void estates_put_count(const struct estates_selection *s, const char *verb, FILE *out)
{
	fprintf(out, "%" PRIu64 " %s%s %s%s", s->n, s->are_gates ? "gate" : "endpoint",
		s->n == 1 ? "" : "s", verb, s->n == 1 ? "s" : "");
}

static void estates_put_runs(const struct estates_selection *s, FILE *out)
{
	for (size_t i = 0; i < s->n_runs; i++) {
		const struct estates_run *run = &s->runs[i];

		fprintf(out, "%s%s %s %" PRIu64, i ? ", " : ": ", run->group->site,
			run->group->class, run->first);
		if (run->last > run->first)
			fprintf(out, " to %" PRIu64, run->last);
	}
	fputs(s->has_more ? ", and others\n" : "\n", out);
}

static void estates_compare_purposes(struct estates_query q, FILE *out)
{
	q.selects = estates_has_alone;
	for (size_t i = 0; i < q.own->n_purposes; i++) {
		struct estates_selection s;

		q.purpose = &q.own->purposes[i];
		s = estates_select(&q);
		if (!s.n)
			continue;
		estates_put_count(&s, q.is_new ? "gain" : "lose", out);
		fprintf(out, " %s", q.purpose->name);
		estates_put_runs(&s, out);
	}
}

static void estates_put_day(const char *name, int64_t ms, FILE *out)
{
	char day[UTC_SIZE];

	if (ms != INT64_MIN && ms != INT64_MAX)
		fprintf(out, " (%s %s)", name, utc_format_day(ms / 1000, day));
}

static void estates_put_settings(const struct estate_group *g, FILE *out)
{
	if (*g->supplier)
		fprintf(out, " (supplier %s)", g->supplier);
	if (*g->camera)
		fprintf(out, " (camera %s)", g->camera);
	if (g->any_site)
		fputs(" (any_site)", out);
	if (g->judges_liveness)
		fputs(" (judges_liveness)", out);
	if (g->region.right > 0)
		fprintf(out, " (region %g to %g across and %g to %g down)", (double)g->region.left,
			(double)g->region.right, (double)g->region.top, (double)g->region.bottom);
	estates_put_day("from", g->from_ms, out);
	estates_put_day("until", g->until_ms, out);
}

static void estates_compare_settings(struct estates_query q, FILE *out)
{
	static const struct estate_group plain = {
		.supplier = "", .camera = "", .from_ms = INT64_MIN, .until_ms = INT64_MAX};

	q.selects = estates_has_own_settings;
	for (size_t i = 0; i < q.own->n_groups; i++) {
		struct estates_selection s;

		q.group = &q.own->groups[i];
		if (estates_has_same_settings(q.group, &plain))
			continue;
		s = estates_select(&q);
		if (!s.n)
			continue;
		fputs("estate: ", out);
		estates_put_count(&s, q.is_new ? "get" : "drop", out);
		fputs(" the settings", out);
		estates_put_settings(q.group, out);
		estates_put_runs(&s, out);
	}
}

static bool estates_is_served(const struct estates_query *q, const struct estate_group *group,
			      uint64_t number)
{
	(void)number;
	return estates_is_in_service(group, q->now_ms);
}

/* Without an estate, nobody can count who is shut out. So this lists who is not. */
static void estates_put_first(struct estates_query q, FILE *out)
{
	struct estates_selection s;

	q.selects = estates_is_served;
	s = estates_select(&q);
	fputs("estate: only listed endpoints are accepted; ", out);
	estates_put_count(&s, "remain", out);
	estates_put_runs(&s, out);
}

void compare_estates(const struct policy *from, const struct policy *to, FILE *out)
{
	const int64_t now_ms = clock_wall_ms();
	const struct estates_query former = {.own = from, .other = to, .now_ms = now_ms};
	const struct estates_query next = {
		.own = to, .other = from, .is_new = true, .now_ms = now_ms};

	if (to->n_groups && !from->n_groups)
		estates_put_first(next, out);
	if (from->n_groups && !to->n_groups)
		fputs("estate: every endpoint of the deployment is accepted\n", out);
	estates_compare_purposes(former, out);
	estates_compare_purposes(next, out);
	estates_compare_settings(former, out);
	estates_compare_settings(next, out);
}
