/*
 * Whether the rates hold within groups of people: strangers of one group are compared with each
 * other, at the thresholds that the service uses (ISO/IEC 19795-10).
 */
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/text/csv.h"
#include "base/text/spelling.h"
#include "calibrate.h"

static const double group_targets[] = {1e-3, 1e-4, 1e-5};
#define GROUP_TARGETS (sizeof(group_targets) / sizeof(group_targets[0]))

static struct group *group_named(struct groups *groups, const char *name, size_t people)
{
	struct group *grown;

	for (size_t i = 0; i < groups->n; i++) {
		if (!strcasecmp(groups->list[i].name, name))
			return &groups->list[i];
	}
	grown = reallocarray(groups->list, groups->n + 1, sizeof(*grown));
	if (!grown)
		return NULL;
	groups->list = grown;
	grown += groups->n++;
	*grown = (struct group){strdup(name), calloc(people + 1, sizeof(bool))};
	return grown->name && grown->has ? grown : NULL;
}

struct groups_reading {
	const char *path;
	const struct pictures *pictures;
	struct groups *groups;
	char (*folded)[NAME_MAX + 1]; /* the labels */
	struct lookup by_folded;
	size_t rows, strangers; /* all, and those whose name has no picture */
};

/* The person of this name, else of another spelling of it. */
static bool group_find_person(const struct groups_reading *r, const char *name, uint32_t *person)
{
	char folded[NAME_MAX + 1];

	return lookup_find(&r->pictures->by_label, name, person) ||
	       (!spelling_fold(name, folded, sizeof(folded)) &&
		lookup_find(&r->by_folded, folded, person));
}

/*
 * NAME,GROUP; a name may be in several groups, and need not have a picture. Whoever is in the group
 * "-" is left out everywhere.
 */
static int group_add_person(void *ctx, const struct csv_row *row)
{
	struct groups_reading *r = ctx;
	char name[SPELLING_MAX];
	struct group *group;
	uint32_t person;

	if (row->fault && row->fault != CSV_OVERFULL)
		return complain(BM_EINVAL, "%s, line %zu: not NAME,GROUP: %s", r->path, row->number,
				csv_fault_text(row->fault));
	if (row->fault || !*row->cells[0] || spelling_plain(row->cells[1], name, sizeof(name)) ||
	    !*name)
		return complain(BM_EINVAL, "%s, line %zu: not NAME,GROUP", r->path, row->number);
	group = group_named(r->groups, name, r->pictures->n_labels);
	if (group && group_find_person(r, row->cells[0], &person))
		group->has[person] = r->groups->known = true;
	else
		r->strangers++;
	r->rows++;
	return group ? 0 : BM_ENOMEM;
}

static int groups_read_table(struct groups_reading *r)
{
	static const char *const people[] = {"name", "person", "subject", NULL}, *const groups[] = {
											 "group",
											 NULL};
	static const struct csv_format format = {
		.columns = {{people, true}, {groups, true}}, .n = 2, .header_optional = true};
	char message[CSV_MESSAGE_LEN];
	struct csv *csv = NULL;
	int error = csv_open(r->path, &format, &csv, message);

	for (uint32_t i = 0; !error && i < r->pictures->n_labels; i++) {
		if (!spelling_fold(r->pictures->labels[i], r->folded[i], sizeof(r->folded[i])))
			error = lookup_add(&r->by_folded, r->folded[i], i);
	}
	if (!error)
		error = csv_each(csv, group_add_person, r);
	csv_close(csv);
	return *message ? complain(error, "%s", message) : error;
}

/* Takes those who are left out from the other groups, and their group to the end of the list. */
static void groups_leave_out(struct groups *groups, size_t people)
{
	struct group last;

	for (size_t i = 0; !groups->left_out && i < groups->n; i++) {
		if (strcmp(groups->list[i].name, "-") != 0)
			continue;
		last = groups->list[i];
		groups->list[i] = groups->list[--groups->n];
		groups->list[groups->n] = last;
		groups->left_out = last.has;
	}
	for (size_t i = 0; groups->left_out && i < groups->n; i++) {
		for (size_t p = 0; p < people; p++)
			groups->list[i].has[p] &= !groups->left_out[p];
	}
}

int groups_read(const char *path, const struct pictures *pictures, struct groups *out)
{
	struct groups_reading r = {
		path,   pictures, out, calloc(pictures->n_labels + 1, sizeof(*r.folded)),
		{NULL}, 0,        0};
	int error;

	*out = (struct groups){0};
	error = r.folded ? groups_read_table(&r) : BM_ENOMEM;
	lookup_free(&r.by_folded);
	free(r.folded);
	if (!error && !out->known)
		error = complain(BM_EINVAL,
				 "%s names nobody who has a picture: a name is that of the "
				 "person's directory",
				 path);
	if (!error && r.strangers)
		complain(0,
			 "%s: %zu of %zu rows name nobody who has a picture, and are not counted",
			 path, r.strangers, r.rows);
	if (!error)
		groups_leave_out(out, pictures->n_labels);
	else
		groups_free(out);
	return error;
}

void groups_free(struct groups *groups)
{
	for (size_t i = 0; i < groups->n + (groups->left_out != NULL); i++) {
		free(groups->list[i].name);
		free(groups->list[i].has);
	}
	free(groups->list);
	*groups = (struct groups){0};
}

/* Chooses the pictures of a group, NULL for everybody, and prints how many can be compared. */
static void group_choose(const struct pack *pack, const struct pictures *pictures,
			 const struct looks *looks, const struct groups *groups,
			 const struct group *group, bool *chosen)
{
	const struct pack_recognisability *gate = &pack->recognisability;
	bool *seen = calloc(pictures->n_labels + 1, sizeof(*seen));
	size_t people = 0, n = 0, failed = 0;
	struct accuracy_rate fta;

	for (size_t i = 0; seen && i < looks->n; i++) {
		const struct look *look = &looks->list[i];
		const uint32_t person = pictures->list[i].label;

		chosen[i] =
			group ? group->has[person] : !groups->left_out || !groups->left_out[person];
		if (!chosen[i])
			continue;
		people += !seen[person];
		seen[person] = true;
		failed += !look->made || (gate->weights && look->recognisability < gate->probe);
		n++;
	}
	free(seen);
	fta = accuracy_share((double)failed, (double)n);
	printf("| %s | %zu | %zu | %.2f %% (%.2f to %.2f) ", group ? group->name : "all", people, n,
	       100 * fta.rate, 100 * fta.low, 100 * fta.high);
}

static void group_print(const struct accuracy_point *points, size_t n)
{
	for (size_t i = 0; i < n; i++) {
		const struct accuracy_rate *fmr = &points[i].fmr, *fnmr = &points[i].fnmr;
		const double times = fmr->rate / group_targets[i];

		printf("%s| %.0e | %.2e (%.2e to %.2e) | %.1f ", i ? "| | | | " : "",
		       group_targets[i], fmr->rate, fmr->low, fmr->high, times);
		if (fnmr->low <= 0 && fnmr->high >= 1)
			puts("| no mates |");
		else
			printf("| %.2f %% (%.2f to %.2f) |\n", 100 * fnmr->rate, 100 * fnmr->low,
			       100 * fnmr->high);
	}
}

static int group_report(const struct pack *pack, const struct pictures *pictures,
			const struct looks *looks, const struct groups *groups,
			const struct group *group, const float *scores, size_t n)
{
	bool *chosen = calloc(looks->n + 1, sizeof(*chosen));
	struct accuracy_point points[GROUP_TARGETS];
	struct gated gated;
	int error;

	if (!chosen)
		return BM_ENOMEM;
	group_choose(pack, pictures, looks, groups, group, chosen);
	error = gated_open(pack, pictures, looks, chosen, &gated);
	gated.set.alike = true;
	if (!error)
		error = accuracy_measure_at(&gated.set, scores, n, points);
	if (!error)
		group_print(points, n);
	else if (error == BM_EINVAL)
		puts("| | no two people to compare | | |");
	gated_close(&gated);
	free(chosen);
	return error == BM_EINVAL ? 0 : error;
}

int groups_report(const struct pack *pack, const struct pictures *pictures,
		  const struct looks *looks, const struct groups *groups)
{
	float scores[GROUP_TARGETS];
	double smallest;
	size_t n = 0;
	int error;

	while (n < GROUP_TARGETS && !pack_threshold(pack, group_targets[n], &scores[n], &smallest))
		n++;
	puts("\nStrangers of one group, at the pack's thresholds; people weigh alike:\n\n"
	     "| group | people | pictures | failure to acquire (95 %) | FMR promised | FMR (95 %) "
	     "| times the promise | FNMR (95 %) |\n|---|--:|--:|--:|--:|--:|--:|--:|");
	error = group_report(pack, pictures, looks, groups, NULL, scores, n);
	for (size_t i = 0; !error && i < groups->n; i++)
		error = group_report(pack, pictures, looks, groups, &groups->list[i], scores, n);
	return error;
}
