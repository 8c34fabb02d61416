/*
 * An ONNX file does not say which order of colours and which range of values it was trained on.
 * The usual ones are tried and compared by d' (Daugman's decidability), which still differs where
 * a small sample shows no errors.
 */
#include <math.h>
#include <stdlib.h>
#include <string.h>

#include "base/parse.h"
#include "match/score/score.h"
#include "new.h"

#define TRIALS_MIN_PEOPLE 8
#define TRIALS_PER_PERSON 3
/* What the two laxest points of a calibration need. */
#define TRIALS_MIN_PAIRS (20 * ACCURACY_MIN_FALSE_MATCHES)
/* Below this nearly a quarter of all decisions are wrong at any threshold. */
#define TRIALS_MIN_SEPARATION 1.5

static const struct trial trials_ranges[MAX_TRIALS / 2] = {
	{.mean = 127.5f, .scale = 127.5f},
	{.mean = 0, .scale = 255},
	{.mean = 0, .scale = 1},
	{.mean = 127.5f, .scale = 1},
};

/* The sample has the first pictures of people who have several. The paths are borrowed. */
int trials_choose(struct draft *d)
{
	const struct pictures *all = &d->pictures;
	size_t *left = calloc(all->n_labels, sizeof(*left));

	if (!left)
		return BM_ENOMEM;
	for (size_t i = 0; i < all->n; i++)
		left[all->list[i].label]++;
	for (size_t i = 0; i < all->n_labels; i++) {
		d->n_mated += left[i] > 1;
		d->n_pairs += left[i] * (all->n - left[i]);
		left[i] = left[i] < 2 ? 0 : TRIALS_PER_PERSON;
	}
	d->n_pairs /= 2;
	for (size_t i = 0; i < all->n && d->n_tried < TRIALS_PICTURES; i++) {
		if (!left[all->list[i].label])
			continue;
		left[all->list[i].label]--;
		d->tried_at[d->n_tried] = i;
		d->tried[d->n_tried++] = all->list[i];
	}
	free(left);
	return 0;
}

int trials_check(const struct draft *d)
{
	const size_t most = needs_most(d);

	if (d->n_mated >= TRIALS_MIN_PEOPLE && d->n_pairs >= TRIALS_MIN_PAIRS)
		return 0;
	return complain(BM_EINVAL,
			"too few people to calibrate: %zu with several pictures (%d are needed), "
			"and %zu non-mate pairs (%d); add a directory of pictures for each person, "
			"at least %zu pictures in all for %s",
			d->n_mated, TRIALS_MIN_PEOPLE, d->n_pairs, TRIALS_MIN_PAIRS,
			most ?: needs_pictures(1e-4), most ? "the policy" : "an FMR of 1e-4");
}

size_t trials_count(const struct draft *d)
{
	if (d->options->feed.scale > 0)
		return 1;
	return d->recogniser.imported.channels == 1 ? MAX_TRIALS / 2 : MAX_TRIALS;
}

/* Returns the number of mate pairs. */
static double trials_score(const struct pictures *sample, const struct looks *looks,
			   struct trial *t)
{
	double n[2] = {0}, sum[2] = {0}, squares[2] = {0}, variance;

	for (size_t a = 0; a < looks->n; a++) {
		for (size_t b = 0; b < a && looks->list[a].made; b++) {
			const bool mate = sample->list[a].label == sample->list[b].label;
			const double score =
				(double)score_dot(looks->templates + a * looks->dim,
						  looks->templates + b * looks->dim, looks->dim);

			/* A picture without a template has zeros. */
			n[mate] += looks->list[b].made;
			sum[mate] += score;
			squares[mate] += score * score;
		}
	}
	if (n[0] < 1 || n[1] < 1)
		return 0;
	t->strangers = sum[0] / n[0];
	t->mates = sum[1] / n[1];
	variance =
		(squares[0] / n[0] - pow(t->strangers, 2) + squares[1] / n[1] - pow(t->mates, 2)) /
		2;
	t->separation = (t->mates - t->strangers) / sqrt(fmax(variance, 1e-8));
	return n[1];
}

static int trials_refuse(const struct draft *d, int error)
{
	const struct recogniser *r = &d->recogniser;

	if (error != BM_EPACK || r->work)
		return complain(error, "the face worker cannot run %s; the lines above say why",
				d->origin.file);
	return complain(
		error,
		"%s, for %u by %u pixels, is not a usable recogniser: %s, and OpenCV cannot "
		"run it either; export it without that node",
		d->origin.file, r->imported.width, r->imported.side, r->not_built_in);
}

/* Keeps the looks of the best trial, so that its pictures need not be looked at again. */
static void trials_rank(struct draft *d, const struct trial *t, struct looks *looks)
{
	size_t at = d->n_trials++;

	for (; at && d->trials[at - 1].separation < t->separation; at--)
		d->trials[at] = d->trials[at - 1];
	d->trials[at] = *t;
	looks_free(at ? looks : &d->tried_looks);
	if (!at)
		d->tried_looks = *looks;
}

/* After the first trial, a network may fail on values that it is not made for. */
static int trials_try(struct draft *d, const struct pictures *sample, struct trial feed,
		      enum pack_colour colour)
{
	struct trial t = {.colour = colour, .mean = feed.mean, .scale = feed.scale};
	const bool first = !d->n_trials;
	struct look_how how = d->how;
	struct looks looks;
	int error = draft_write(d, &t);

	if (error)
		return error;
	how.quiet = !first || !d->recogniser.work;
	error = look_at(sample, d->pack, &how, &looks);
	if (error && first)
		return trials_refuse(d, error);
	if (error && error != BM_EPACK)
		return error;
	error = 0;
	if (trials_score(sample, &looks, &t) < TRIALS_MIN_PEOPLE && first) {
		calibration_print_losses(stderr, d->pack, &looks);
		error = complain(BM_EINVAL, "too few pictures have a usable face; use pictures "
					    "that show one face each");
	}
	trials_rank(d, &t, &looks);
	return error;
}

static int trials_try_all(struct draft *d, const struct pictures *sample)
{
	const struct trial *stated = &d->options->feed;
	const bool grey = d->recogniser.imported.channels == 1;
	int error = 0;

	if (stated->scale > 0 && grey != (stated->colour == PACK_GREY))
		return complain(BM_EINVAL, "%s needs %s in --feed", d->origin.file,
				grey ? "grey" : "rgb or bgr");
	if (stated->scale > 0)
		return trials_try(d, sample, *stated, stated->colour);
	for (size_t i = 0; !error && i < MAX_TRIALS / 2; i++) {
		error = trials_try(d, sample, trials_ranges[i], grey ? PACK_GREY : PACK_RGB);
		if (!error && !grey)
			error = trials_try(d, sample, trials_ranges[i], PACK_BGR);
	}
	return error;
}

int trials_parse(const char *text, struct trial *out)
{
	char colour[8], mean[32], scale[32], more;
	double m, s;

	if (sscanf(text, "%7[^,],%31[^,],%31[^,]%c", colour, mean, scale, &more) != 3 ||
	    parse_double(mean, 0, 255, &m) || parse_double(scale, 1e-3, 1e3, &s))
		return BM_EINVAL;
	*out = (struct trial){.mean = (float)m, .scale = (float)s};
	while (out->colour < PACK_GREY && strcmp(colour, draft_colours[out->colour]))
		out->colour++;
	return strcmp(colour, draft_colours[out->colour]) ? BM_EINVAL : 0;
}

int trials_run(struct draft *d)
{
	const struct pictures sample = {.list = d->tried, .n = d->n_tried};
	int error = trials_try_all(d, &sample);

	if (!error && d->trials[0].separation < TRIALS_MIN_SEPARATION)
		error = complain(BM_EINVAL,
				 "%s does not tell these people apart (d' is %.2f at best, %.1f is "
				 "needed); check that it is a face recogniser, that --points "
				 "states its crop unless that is ArcFace's, and that each "
				 "directory holds one person",
				 d->origin.file, d->trials[0].separation, TRIALS_MIN_SEPARATION);
	return error ? error : draft_write(d, &d->trials[0]);
}

void trials_print(FILE *to, const struct draft *d)
{
	const struct trial *best = d->trials;

	fputs("| colours | mean | scale | mean score of mates | of non-mates | d' "
	      "|\n|---|--:|--:|--:|--:|--:|\n",
	      to);
	for (const struct trial *t = best; t < best + d->n_trials; t++)
		fprintf(to, "| %s | %g | %g | %.3f | %.3f | %.2f |\n", draft_colours[t->colour],
			(double)t->mean, (double)t->scale, t->mates, t->strangers, t->separation);
	if (d->n_trials == 1) {
		fputs("\nThese were stated with --feed; no others were tried.\n", to);
		return;
	}
	fprintf(to, "\n%s with mean %g and scale %g wins by %.2f in d', on %zu pictures.\n",
		draft_colours[best->colour], (double)best->mean, (double)best->scale,
		best->separation - best[1].separation, d->n_tried);
	if (d->n_tried < TRIALS_PICTURES / 2 || best[1].separation > 0.98 * best->separation)
		fputs("That may be chance. If the recogniser's publisher names others, state them "
		      "with --feed.\n",
		      to);
}
