#include "summary.h"

static int summary_order(const struct summary *line, const char *purpose, const char *cameras)
{
	return strcmp(line->row.purpose, purpose) ?: strcmp(line->row.cameras, cameras);
}

/* Finds or inserts a line. Returns NULL if memory is out. */
static struct summary *summary_enter(struct arena *arena, struct summary **at,
				     const struct policy_purpose *purpose, char *cameras)
{
	struct summary *line;

	while (*at && summary_order(*at, purpose->name, cameras) < 0)
		at = &(*at)->next;
	if (*at && !summary_order(*at, purpose->name, cameras))
		return *at;
	line = arena_alloc(arena, sizeof(*line));
	if (!line)
		return NULL;
	biomatch__v1__camera_group__init(&line->row);
	line->row.purpose = arena_strndup(arena, purpose->name, strlen(purpose->name));
	line->row.cameras = cameras;
	line->row.target = purpose->pad_bpcer;
	line->next = *at;
	*at = line;
	return line->row.purpose ? line : NULL;
}

static void summary_count(const struct overview *overview, const struct overview_endpoint *one,
			  struct summary *line)
{
	Biomatch__V1__CameraGroup *sum = &line->row;
	const Biomatch__V1__CameraGroup *stored =
		one->has_item ? &one->row
			      : thresholds_inherit(&overview->from, sum->purpose, sum->cameras);

	if (!stored || !stored->accepted)
		sum->uncommissioned++;
	else if (!sum->accepted || stored->accepted->threshold < sum->accepted->threshold)
		sum->accepted = stored->accepted;
	if (sum->uncommissioned)
		sum->accepted = NULL;
	sum->endpoints += policy_has_estate(overview->from.policy);
	sum->people += one->row.people;
	sum->people_referred += one->row.people_referred;
	sum->people_needed += one->row.people_needed;
	line->all++;
	line->changed += one->row.changed != 0;
	line->referring_more += strcmp(one->row.drift, "more") == 0;
	line->referring_fewer += strcmp(one->row.drift, "fewer") == 0;
}

static int summary_add_endpoint(const struct overview *overview,
				const struct overview_endpoint *one, struct summary **first)
{
	const struct policy *policy = overview->from.policy;
	const struct policy_purpose *purpose;
	struct policy_cameras cameras;
	size_t at = 0;

	while ((purpose = policy_next_learner(policy, one->row.endpoint, &at, &cameras))) {
		struct summary *line =
			summary_enter(overview->from.arena, first, purpose, one->row.cameras);

		if (!line)
			return BM_ENOMEM;
		summary_count(overview, one, line);
	}
	return 0;
}

/* Without an estate, a group's threshold may be in force for endpoints that have not called yet. */
static int summary_add_groups(const struct overview *overview, struct summary **first)
{
	for (const struct group_threshold *at = overview->from.groups; at; at = at->next) {
		const struct policy_purpose *purpose =
			policy_find(overview->from.policy, at->stored->purpose);
		struct summary *line;

		if (!purpose || !purpose->pad_bpcer ||
		    !overview_wants(overview, at->stored->cameras))
			continue;
		line = summary_enter(overview->from.arena, first, purpose, at->stored->cameras);
		if (!line)
			return BM_ENOMEM;
		if (!line->all)
			line->row.accepted = at->stored->accepted;
	}
	return 0;
}

int summary_make(const struct overview *overview, struct summary **first, size_t *n)
{
	int error = 0;

	*first = NULL;
	*n = 0;
	for (size_t i = 0; !error && i < overview->n; i++)
		error = summary_add_endpoint(overview, &overview->endpoints[i], first);
	if (!error && !policy_has_estate(overview->from.policy))
		error = summary_add_groups(overview, first);
	for (const struct summary *line = *first; line; line = line->next)
		++*n;
	return error;
}
