/*
 * Whether the rates hold within groups of people: strangers of one group are compared with each
 * other, at the thresholds that the service uses (ISO/IEC 19795-10).
 */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calibrate.h"

static const double group_targets[] = {1e-3, 1e-4, 1e-5};
#define GROUP_TARGETS (sizeof(group_targets) / sizeof(group_targets[0]))

static struct group *group_named(struct groups *groups, const char *name, size_t people)
{
	struct group *grown;

	for (size_t i = 0; i < groups->n; i++) {
		if (!strcmp(groups->list[i].name, name))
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

/*
 * NAME,GROUP; a name may be in several groups, and need not have a picture. Whoever is in the group
 * "-" is left out everywhere.
 */
static int group_add_person(struct groups *groups, const struct pictures *pictures, char *line)
{
	char *comma = strrchr(line, ',');
	struct group *group;

	if (!comma || comma == line || !comma[1])
		return BM_EINVAL;
	*comma = '\0';
	group = group_named(groups, comma + 1, pictures->n_labels);
	for (size_t i = 0; group && i < pictures->n_labels; i++) {
		if (!strcmp(pictures->labels[i], line))
			group->has[i] = groups->known = true;
	}
	return group ? 0 : BM_ENOMEM;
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
	FILE *file = fopen(path, "re");
	char *line = NULL;
	size_t size = 0;
	int error = 0;

	*out = (struct groups){0};
	if (!file)
		return complain(BM_EIO, "%s cannot be read: %m", path);
	for (size_t n = 1; !error && getline(&line, &size, file) > 0; n++) {
		line[strcspn(line, "\r\n")] = '\0';
		if (*line && (n > 1 || strcmp(line, "name,group") != 0))
			error = group_add_person(out, pictures, line);
		if (error == BM_EINVAL)
			complain(error, "%s, line %zu: not NAME,GROUP", path, n);
	}
	if (!error && ferror(file))
		error = complain(BM_EIO, "%s cannot be read", path);
	if (!error && !out->known)
		error = complain(BM_EINVAL,
				 "%s names nobody who has a picture: a name is that of the "
				 "person's directory",
				 path);
	free(line);
	fclose(file);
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

		printf("%s| %.0e | %.2e (%.2e to %.2e) | %.1f | %.2f %% (%.2f to %.2f) |\n",
		       i ? "| | | | " : "", group_targets[i], fmr->rate, fmr->low, fmr->high, times,
		       100 * fnmr->rate, 100 * fnmr->low, 100 * fnmr->high);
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
