/* Measures and reports the error rates of presentation attack detection (liveness). */
#include <dirent.h>
#include <errno.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "calibrate.h"
#include "face/face.h"

#define MAX_SPECIES 64
#define STEPS       9 /* thresholds 0.1 to 0.9 */
/* A policy's thresholds are from 1 to 999 of so many. */
#define FINE_STEPS 1000

struct pad_run {
	const struct pack *pack;
	const struct look_how *how;
	double room;
};

/* The scores of one kind of presentation, of those that were judged. */
struct presentations {
	char name[256];
	size_t n, without, too_close;
	float *scores;
	size_t n_people;
	/*
	 * Kish's effective number of people, which intervals go by. Pictures of one person tend to
	 * pass or fail together, so they count as one trial.
	 */
	double trials;
};

static int pad_keep_scores(const struct pad_run *run, const struct pictures *pictures,
			   const struct looks *looks, struct presentations *out)
{
	size_t *judged = calloc(pictures->n_labels, sizeof(*judged));
	double squares = 0;

	out->scores = calloc(looks->n, sizeof(*out->scores));
	if (!out->scores || !judged) {
		free(judged);
		return BM_ENOMEM;
	}
	for (size_t i = 0; i < looks->n; i++) {
		const struct look *look = &looks->list[i];

		if (look->liveness < 0) {
			out->without++;
		} else if (!pack_has_room(run->pack, look->room, run->room)) {
			out->too_close++;
		} else {
			out->scores[out->n++] = look->liveness;
			judged[pictures->list[i].label]++;
		}
	}
	for (size_t i = 0; i < pictures->n_labels; i++) {
		out->n_people += judged[i] > 0;
		squares += pow((double)judged[i], 2);
	}
	out->trials = out->n ? pow((double)out->n, 2) / squares : 0;
	free(judged);
	return 0;
}

static int look_at_directory(const char *path, const struct pad_run *run, struct presentations *out)
{
	struct pictures pictures;
	struct looks looks;
	int error = pictures_list(path, &pictures);

	if (error)
		return error;
	error = look_at(&pictures, run->pack, run->how, &looks);
	if (!error) {
		error = pad_keep_scores(run, &pictures, &looks, out);
		looks_free(&looks);
	}
	pictures_free(&pictures);
	return error;
}

static int pad_by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

static int is_species(const struct dirent *entry)
{
	return entry->d_name[0] != '.' && (entry->d_type == DT_DIR || entry->d_type == DT_LNK);
}

static int look_at_species(const char *attacks, const struct pad_run *run,
			   struct presentations *out, size_t *n)
{
	struct dirent **list;
	int found = scandir(attacks, &list, is_species, pad_by_name), error = 0;
	char path[4096];

	*n = 0;
	if (found <= 0) {
		if (!found)
			free(list);
		return complain(BM_EINVAL, "%s holds no directory for each kind of attack",
				attacks);
	}
	if (found > MAX_SPECIES)
		error = complain(BM_EINVAL, "more than %d kinds of attack", MAX_SPECIES);
	for (int i = 0; i < found; i++) {
		snprintf(path, sizeof(path), "%s/%s", attacks, list[i]->d_name);
		if (!error) {
			snprintf(out[i].name, sizeof(out[i].name), "%s", list[i]->d_name);
			error = look_at_directory(path, run, &out[i]);
			*n = (size_t)i + 1;
		}
		free(list[i]);
	}
	free(list);
	return error;
}

/* Of those that were judged, the share that counts as live, or as an attack. */
static struct accuracy_rate share(const struct presentations *p, double threshold, bool live)
{
	size_t k = 0;

	for (size_t i = 0; i < p->n; i++)
		k += (p->scores[i] >= (float)threshold) == live;
	return accuracy_share(p->n ? (double)k / (double)p->n * p->trials : 0, p->trials);
}

static void print_rate(struct accuracy_rate r)
{
	printf(" %6.2f %% (%.2f to %.2f) |", 100 * r.rate, 100 * r.low, 100 * r.high);
}

static void pad_print_head(const char *first, const struct presentations *species, size_t n)
{
	printf("%s| threshold | BPCER |", first ?: "");
	for (size_t i = 0; i < n; i++)
		printf(" APCER %s |", species[i].name);
	printf(" highest APCER |\n|--:|--:|");
	for (size_t i = 0; i <= n + (first ? 1 : 0); i++)
		printf("--:|");
	putchar('\n');
}

/* The rest of a row, after its threshold. */
static void pad_print_rates(double threshold, const struct presentations *live,
			    const struct presentations *species, size_t n)
{
	double worst = 0;

	print_rate(share(live, threshold, false));
	for (size_t i = 0; i < n; i++) {
		const struct accuracy_rate r = share(&species[i], threshold, true);

		worst = fmax(worst, r.rate);
		print_rate(r);
	}
	printf(" %.2f %% |\n", 100 * worst);
}

/* The highest threshold whose BPCER, or the upper end of its interval, is no more than wanted; 0
 * for none. */
static double pad_find_threshold(const struct presentations *live, double wanted, bool surely)
{
	for (int step = FINE_STEPS - 1; step; step--) {
		const struct accuracy_rate r = share(live, (double)step / FINE_STEPS, false);

		if ((surely ? r.high : r.rate) <= wanted + 1e-12)
			return (double)step / FINE_STEPS;
	}
	return 0;
}

static void pad_print_wanted(double wanted, bool surely, const struct presentations *live,
			     const struct presentations *species, size_t n)
{
	const double threshold = pad_find_threshold(live, wanted, surely);

	printf("| %s %g %% |", surely ? "surely at most" : "at most", 100 * wanted);
	if (threshold) {
		printf(" %.3f |", threshold);
		pad_print_rates(threshold, live, species, n);
	} else {
		printf(" none: %s |\n", surely && pad_find_threshold(live, wanted, false)
						? "measure more people"
						: "more are refused even at 0.001");
	}
}

static void pad_print_counts(const char *name, const struct presentations *p)
{
	printf("%s: %zu judged, %zu without a face, %zu too close; %zu people were judged\n", name,
	       p->n, p->without, p->too_close, p->n_people);
}

static void print_report(double bpcer, const struct presentations *live,
			 const struct presentations *species, size_t n)
{
	static const double usual[] = {0.01, 0.05, 0.1};
	const size_t n_wanted = bpcer ? 1 : sizeof(usual) / sizeof(usual[0]);

	pad_print_head(NULL, species, n);
	for (int step = 1; step <= STEPS; step++) {
		printf("| %.1f |", step / 10.0);
		pad_print_rates(step / 10.0, live, species, n);
	}
	putchar('\n');
	pad_print_head("| wanted BPCER ", species, n);
	for (size_t i = 0; i < n_wanted; i++) {
		pad_print_wanted(bpcer ?: usual[i], false, live, species, n);
		pad_print_wanted(bpcer ?: usual[i], true, live, species, n);
	}
	printf("\nIntervals are of 95 %% and count people, not pictures. \"Surely\" holds for the "
	       "whole interval.\n\n");
	pad_print_counts("bona fide", live);
	for (size_t i = 0; i < n; i++)
		pad_print_counts(species[i].name, &species[i]);
}

int pad_report(const struct pack *pack, const struct look_how *how,
	       const struct pad_options *options, const char *bona_fide, const char *attacks)
{
	const struct pad_run run = {pack, how, options->room ?: PAD_ROOM};
	struct presentations *species = calloc(MAX_SPECIES, sizeof(*species)), live = {.n = 0};
	size_t n = 0;
	int error = species ? 0 : BM_ENOMEM;

	if (!error && !pack->n_liveness)
		error = complain(BM_EINVAL, "%s has no model of liveness", pack->model);
	if (!error)
		error = look_at_directory(bona_fide, &run, &live);
	if (!error && !live.n)
		error = complain(
			BM_EINVAL,
			"no picture below %s can be judged: %zu have no face, %zu too little room "
			"around it; use the camera's whole pictures, or lower --room",
			bona_fide, live.without, live.too_close);
	if (!error)
		error = look_at_species(attacks, &run, species, &n);
	if (!error)
		print_report(options->bpcer, &live, species, n);
	for (size_t i = 0; species && i < MAX_SPECIES; i++)
		free(species[i].scores);
	free(live.scores);
	free(species);
	return error;
}
