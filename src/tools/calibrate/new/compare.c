/*
 * Compares the new pack with the pack in use, on the same pictures. Each gets the threshold at
 * which it has the same FMR on them. Only pairs that both packs accept are counted, and each person
 * has the same weight.
 */
#include <math.h>
#include <stdlib.h>

#include "new.h"

#define COMPARE_FMR 1e-4
#define COMPARE_Z   1.96

struct compare_side {
	const struct pack *pack;
	const struct looks *looks;
	float threshold;
};

struct compare_person {
	double pairs, missed[2];
};

struct compare {
	const struct draft *draft;
	struct compare_side sides[2]; /* the new pack, and the one in use */
	struct compare_person *people;
	bool *chosen; /* by picture */
};

static bool compare_accepts(const struct compare_side *side, size_t at, bool as_reference)
{
	const struct pack_recognisability *gate = &side->pack->recognisability;
	const struct look *look = &side->looks->list[at];

	return look->made &&
	       (!gate->weights ||
		look->recognisability >= (as_reference ? gate->reference : gate->probe));
}

static bool compare_can_pair(const struct compare_side *side, size_t a, size_t b)
{
	return (compare_accepts(side, a, true) && compare_accepts(side, b, false)) ||
	       (compare_accepts(side, b, true) && compare_accepts(side, a, false));
}

static bool compare_misses(const struct compare_side *side, size_t a, size_t b)
{
	const struct looks *looks = side->looks;
	const float margin = pack_margin(side->pack, looks->list[a].recognisability,
					 looks->list[b].recognisability);

	return pack_score(side->pack, looks->templates + a * looks->dim,
			  looks->templates + b * looks->dim, margin) < side->threshold + margin;
}

static void compare_count_mates(struct compare *c)
{
	const struct pictures *pictures = &c->draft->pictures;

	for (size_t a = 0; a < pictures->n; a++) {
		struct compare_person *person = &c->people[pictures->list[a].label];

		for (size_t b = 0; b < a; b++) {
			if (pictures->list[b].label != pictures->list[a].label ||
			    !compare_can_pair(&c->sides[0], a, b) ||
			    !compare_can_pair(&c->sides[1], a, b))
				continue;
			person->pairs++;
			for (unsigned s = 0; s < 2; s++)
				person->missed[s] += compare_misses(&c->sides[s], a, b);
		}
	}
}

static bool compare_has(const struct compare *c, const struct group *group, size_t person)
{
	const bool *left_out = c->draft->groups.left_out;

	return group ? group->has[person] : !left_out || !left_out[person];
}

/*
 * Each person gives one difference. The interval counts half a person more on either side (Agresti
 * and Min 2005), so that it is not empty if the packs never disagree.
 */
static void compare_mates(const struct compare *c, const struct group *group,
			  struct comparison_row *row)
{
	double n = 0, sum = 0, squares = 1, mean, reach;

	for (size_t i = 0; i < c->draft->pictures.n_labels; i++) {
		const struct compare_person *p = &c->people[i];

		row->people += compare_has(c, group, i);
		if (!compare_has(c, group, i) || p->pairs < 1)
			continue;
		n++;
		for (unsigned s = 0; s < 2; s++)
			row->fnmr[s] += p->missed[s] / p->pairs;
		sum += (p->missed[0] - p->missed[1]) / p->pairs;
		squares += pow((p->missed[0] - p->missed[1]) / p->pairs, 2);
	}
	row->has_mates = n > 0;
	if (!row->has_mates)
		return;
	row->fnmr[0] /= n;
	row->fnmr[1] /= n;
	mean = sum / (n + 2);
	reach = COMPARE_Z * sqrt((squares / (n + 2) - mean * mean) / (n + 2));
	row->difference = (struct accuracy_rate){sum / n, fmax(fmin(mean - reach, sum / n), -1),
						 fmin(fmax(mean + reach, sum / n), 1)};
}

/* Measures one pack on the chosen pictures. Returns BM_EINVAL if they have no two people. */
static int compare_measure(const struct compare *c, const struct compare_side *side,
			   struct accuracy_point *out)
{
	struct gated gated;
	int error = gated_open(side->pack, &c->draft->pictures, side->looks, c->chosen, &gated);

	gated.set.alike = true;
	if (!error)
		error = accuracy_measure_at(&gated.set, &side->threshold, 1, out);
	gated_close(&gated);
	return error;
}

static int compare_group(struct compare *c, const struct group *group, struct comparison_row *row)
{
	const struct pictures *pictures = &c->draft->pictures;
	double n = 0;
	int error = 0;

	row->name = group ? group->name : "all";
	compare_mates(c, group, row);
	for (size_t i = 0; i < pictures->n; i++) {
		const bool member = compare_has(c, group, pictures->list[i].label);

		n += member;
		c->chosen[i] = member;
		for (unsigned s = 0; member && s < 2; s++) {
			row->refused[s] += !compare_accepts(&c->sides[s], i, false);
			c->chosen[i] &= compare_accepts(&c->sides[s], i, false);
		}
	}
	for (unsigned s = 0; s < 2; s++) {
		struct accuracy_point point = {0};

		row->refused[s] /= fmax(n, 1);
		error = error ?: compare_measure(c, &c->sides[s], &point);
		row->fmr[s] = point.fmr;
	}
	row->has_strangers = !error;
	return error == BM_EINVAL ? 0 : error;
}

/* Measures the pack in use at the threshold of its own calibration. */
static int compare_own_threshold(const struct compare *c, struct comparison *out)
{
	struct compare_side side = c->sides[1];
	double smallest;

	out->has_own = out->rows[0].has_strangers && side.pack->calibration_len &&
		       !pack_threshold(side.pack, out->target, &side.threshold, &smallest);
	return out->has_own ? compare_measure(c, &side, &out->own) : 0;
}

int compare_packs(const struct draft *d, struct comparison *out)
{
	struct compare c = {d,
			    {{d->pack, &d->looks, 0}, {d->in_use, &d->in_use_looks, 0}},
			    calloc(d->pictures.n_labels, sizeof(*c.people)),
			    calloc(d->pictures.n, sizeof(*c.chosen))};
	size_t at = 0;
	int error = BM_ENOMEM;

	while (at + 1 < d->accuracy.n_points && at + 1 < d->in_use_accuracy.n_points &&
	       d->accuracy.targets[at] > 1.01 * COMPARE_FMR)
		at++;
	c.sides[0].threshold = d->accuracy.points[at].score;
	c.sides[1].threshold = d->in_use_accuracy.points[at].score;
	*out = (struct comparison){.target = d->accuracy.targets[at],
				   .rows = calloc(d->groups.n + 1, sizeof(*out->rows)),
				   .n = d->groups.n + 1};
	if (c.people && c.chosen && out->rows) {
		compare_count_mates(&c);
		error = compare_group(&c, NULL, out->rows) ?: compare_own_threshold(&c, out);
	}
	for (size_t i = 1; !error && i < out->n; i++)
		error = compare_group(&c, &d->groups.list[i - 1], &out->rows[i]);
	free(c.people);
	free(c.chosen);
	return error;
}

static void compare_print_row(FILE *to, const struct comparison_row *row, double target)
{
	fprintf(to, "| %s | %zu | %.1f / %.1f |", row->name, row->people, 100 * row->refused[0],
		100 * row->refused[1]);
	for (unsigned s = 0; row->has_strangers && s < 2; s++)
		fprintf(to, " %.1f (%.1f to %.1f) %c", row->fmr[s].rate / target,
			row->fmr[s].low / target, row->fmr[s].high / target, s ? '|' : '/');
	if (!row->has_strangers)
		fputs(" no two people |", to);
	if (row->has_mates)
		fprintf(to, " %.2f / %.2f | %+.2f (%+.2f to %+.2f) |\n", 100 * row->fnmr[0],
			100 * row->fnmr[1], 100 * row->difference.rate, 100 * row->difference.low,
			100 * row->difference.high);
	else
		fputs(" no mates | |\n", to);
}

void compare_print(FILE *to, const struct draft *d)
{
	const struct comparison *c = &d->comparison;

	fprintf(to,
		"The new pack %s beside %s, the pack in use, on the same pictures.\nBoth "
		"thresholds "
		"are set for an FMR of %.0e on these pictures. Each cell has new / in use.\n\n"
		"| group | people | pictures refused, %% | FMR, times the target (95 %%) | FNMR, "
		"%% | "
		"difference in FNMR (95 %%) |\n|---|--:|--:|--:|--:|--:|\n",
		d->pack->model, d->in_use->model, c->target);
	for (size_t i = 0; i < c->n; i++)
		compare_print_row(to, &c->rows[i], c->target);
	fputc('\n', to);
	if (c->has_own)
		fprintf(to,
			"With its own calibration, %s has an FMR of %.1e and an FNMR of %.2f %% "
			"here.\n",
			d->in_use->model, c->own.fmr.rate, 100 * c->own.fnmr.rate);
	if (d->n_faulty || d->pack->n_crowds)
		fputs("The new pack has learnt from these people, which favours it.\n", to);
	if (c->n == 1)
		fputs("Groups were not compared; --groups=FILE names them.\n", to);
}
