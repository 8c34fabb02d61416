#include <assert.h>
#include <math.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "accuracy.h"
#include "base/ascending.h"
#include "match/score/score.h"

/* A histogram of scores, -1 to 1, in the steps of a manifest's four places. */
#define BINS 20000
/* Templates that are compared with all later ones in one pass over those. */
#define AT_ONCE 16

/* Errors of a person at each point, and of how many comparisons; a pair counts for both. */
struct person {
	double compared, mated;
	double matched[ACCURACY_MAX_POINTS], missed[ACCURACY_MAX_POINTS];
};

/* What the two passes over the pairs fill. */
struct tally {
	const struct accuracy_set *set;
	struct accuracy *out;
	uint64_t *counts; /* of non-mates by score */
	float *mates;
	size_t n_mates;
	struct person *people;
	uint32_t *pictures; /* of each person, where people weigh alike; else NULL */
	double compared, mated;
};

typedef void visitor(struct tally *tally, size_t a, size_t b, float score);

static bool same_person(const struct accuracy_set *set, size_t a, size_t b)
{
	return set->people[a] == set->people[b];
}

static float margin_of(const struct accuracy_set *set, size_t a, size_t b)
{
	const float *one = set->shares + a * set->n_shares,
		    *other = set->shares + b * set->n_shares;
	const float margin =
		set->uncertainty ? set->margin * set->uncertainty[a] * set->uncertainty[b] : 0;
	float discount = 0;

	for (size_t i = 0; i < set->n_shares; i++)
		discount += one[i] * other[i];
	return fmaxf(margin, discount);
}

static int for_each_pair(struct tally *tally, visitor *visit)
{
	const struct accuracy_set *set = tally->set;
	float *scores = calloc((set->n + 1) * AT_ONCE, sizeof(*scores));

	if (!scores)
		return BM_ENOMEM;
	for (size_t first = 0; first + 1 < set->n; first += AT_ONCE) {
		size_t n = set->n - first - 1, m = n < AT_ONCE ? n : AT_ONCE;

		if (set->rows)
			score_kernel()->scan(set->rows + (first + 1) * set->dim, n,
					     set->rows + first * set->dim, m, set->dim, scores);
		for (size_t a = first; a < first + m; a++) {
			const float *of = scores + (a - first) * n;

			for (size_t b = a + 1; b < set->n; b++) {
				float score = of[b - first - 1];

				if (set->probe_only && set->probe_only[a] && set->probe_only[b])
					continue;
				if (set->adjust)
					score = set->adjust(set->ctx, a, b, score);
				if (!isnan(score))
					visit(tally, a, b, score - margin_of(set, a, b));
			}
		}
	}
	free(scores);
	return 0;
}

static void note_score(struct tally *tally, size_t a, size_t b, float score)
{
	double bin = (fmin(fmax((double)score, -1), 1) + 1) * (BINS / 2);

	if (same_person(tally->set, a, b))
		tally->mates[tally->n_mates++] = score;
	else
		tally->counts[bin < BINS ? (size_t)bin : BINS - 1]++;
	tally->out->non_mates += !same_person(tally->set, a, b);
}

/* A pair's part of all that is compared of its two people, or of its one. */
static double weight_of(const struct tally *tally, size_t a, size_t b)
{
	const uint32_t *people = tally->set->people;
	double n;

	if (!tally->pictures)
		return 1;
	n = tally->pictures[people[a]];
	return 1 /
	       (same_person(tally->set, a, b) ? n * (n - 1) / 2 : n * tally->pictures[people[b]]);
}

static void note_errors(struct tally *tally, size_t a, size_t b, float score)
{
	struct person *one = &tally->people[tally->set->people[a]];
	struct person *other = &tally->people[tally->set->people[b]];
	const struct accuracy *out = tally->out;
	const double weight = weight_of(tally, a, b);
	size_t at = 0;

	/* Points come with rising scores. */
	while (at < out->n_points && score >= out->points[at].score)
		at++;
	if (one == other) {
		one->mated += weight;
		for (; at < out->n_points; at++)
			one->missed[at] += weight;
		return;
	}
	one->compared += weight;
	other->compared += weight;
	while (at--) {
		one->matched[at] += weight;
		other->matched[at] += weight;
	}
}

static uint32_t *count_pictures(const struct accuracy_set *set)
{
	uint32_t *pictures = calloc(set->n_people + 1, sizeof(*pictures));

	for (size_t i = 0; pictures && i < set->n; i++)
		pictures[set->people[i]]++;
	return pictures;
}

static size_t count_mates(const struct accuracy_set *set)
{
	uint32_t *pictures = count_pictures(set);
	size_t pairs = 0;

	if (!pictures)
		return SIZE_MAX;
	for (size_t i = 0; i < set->n_people; i++)
		pairs += (size_t)pictures[i] * (pictures[i] - 1) / 2;
	free(pictures);
	return pairs;
}

/* The lowest score that at most so many non-mates reach. */
static float reached_by(const uint64_t *counts, double most)
{
	uint64_t n = 0;
	size_t bin = BINS;

	while (bin && (double)(n + counts[bin - 1]) <= most)
		n += counts[--bin];
	return (float)((double)bin * 2 / BINS - 1);
}

static void choose_points(struct tally *tally)
{
	static const double steps[] = {1, 0.5, 0.2};
	struct accuracy *out = tally->out;

	for (size_t i = 0; i < ACCURACY_MAX_POINTS; i++) {
		double target = steps[i % 3] / pow(10, (double)(i / 3) + 1);

		if (target * (double)out->non_mates < ACCURACY_MIN_FALSE_MATCHES)
			break;
		out->targets[i] = target;
		out->points[i].score = reached_by(tally->counts, target * (double)out->non_mates);
		out->n_points = i + 1;
	}
	out->stranger = reached_by(tally->counts, 0.01 * (double)out->non_mates);
	out->mate = tally->mates[tally->n_mates / 2];
}

/* The interval of a rate whose variance is known. */
static struct accuracy_rate rate_of(double rate, double variance, double trials, double people)
{
	double n = trials;

	if (rate > 0 && rate < 1)
		n = variance > 0 ? fmin(rate * (1 - rate) / variance, trials) : trials;
	else
		n = fmin(people, trials); /* nothing tells how they scatter */
	return accuracy_share(rate * n, n);
}

static struct accuracy_rate fmr_at(const struct tally *tally, size_t point)
{
	const size_t n = tally->set->n_people;
	double trials = tally->compared, matched = 0, rate, scatter = 0;

	for (size_t i = 0; i < n; i++)
		matched += tally->people[i].matched[point];
	rate = matched / (2 * trials);
	for (size_t i = 0; i < n; i++) {
		const struct person *p = &tally->people[i];

		scatter += pow(p->matched[point] - rate * p->compared, 2);
	}
	return rate_of(rate, scatter / (trials * trials), trials, (double)(n / 2));
}

static struct accuracy_rate fnmr_at(const struct tally *tally, size_t point)
{
	double trials = tally->mated, missed = 0, rate, scatter = 0, mated = 0;

	if (trials <= 0)
		return accuracy_share(0, 0);
	for (size_t i = 0; i < tally->set->n_people; i++) {
		missed += tally->people[i].missed[point];
		mated += tally->people[i].mated > 0;
	}
	rate = missed / trials;
	for (size_t i = 0; i < tally->set->n_people; i++) {
		const struct person *p = &tally->people[i];

		scatter += pow(p->missed[point] - rate * p->mated, 2);
	}
	return rate_of(rate, scatter / (trials * trials), trials, mated);
}

static void find_rates(struct tally *tally)
{
	for (size_t i = 0; i < tally->set->n_people; i++) {
		tally->compared += tally->people[i].compared / 2;
		tally->mated += tally->people[i].mated;
	}
	for (size_t i = 0; i < tally->out->n_points; i++) {
		tally->out->points[i].fmr = fmr_at(tally, i);
		tally->out->points[i].fnmr = fnmr_at(tally, i);
	}
}

static int measure(struct tally *tally)
{
	struct accuracy *out = tally->out;
	int error = for_each_pair(tally, note_score);

	if (error)
		return error;
	out->mates = tally->n_mates;
	if ((!out->mates && !tally->set->strangers_only) || !out->non_mates)
		return BM_EINVAL;
	qsort(tally->mates, tally->n_mates, sizeof(*tally->mates), ascending_float);
	choose_points(tally);
	error = for_each_pair(tally, note_errors);
	if (!error)
		find_rates(tally);
	return error;
}

int accuracy_measure_at(const struct accuracy_set *set, const float *scores, size_t n,
			struct accuracy_point *out)
{
	struct accuracy all = {.n_points = n};
	struct tally tally = {.set = set, .out = &all};
	int error = BM_ENOMEM;

	assert(n <= ACCURACY_MAX_POINTS);
	for (size_t i = 0; i < n; i++)
		all.points[i].score = scores[i];
	tally.people = calloc(set->n_people + 1, sizeof(*tally.people));
	tally.pictures = set->alike ? count_pictures(set) : NULL;
	if (tally.people && (tally.pictures || !set->alike))
		error = for_each_pair(&tally, note_errors);
	if (!error)
		find_rates(&tally);
	if (!error && tally.compared <= 0)
		error = BM_EINVAL;
	memcpy(out, all.points, n * sizeof(*out));
	free(tally.pictures);
	free(tally.people);
	return error;
}

int accuracy_measure(const struct accuracy_set *set, struct accuracy *out)
{
	struct tally tally = {.set = set, .out = out};
	size_t pairs = count_mates(set);
	int error = BM_ENOMEM;

	memset(out, 0, sizeof(*out));
	if (pairs == SIZE_MAX)
		return BM_ENOMEM;
	tally.counts = calloc(BINS, sizeof(*tally.counts));
	tally.mates = calloc(pairs + 1, sizeof(*tally.mates));
	tally.people = calloc(set->n_people + 1, sizeof(*tally.people));
	if (tally.counts && tally.mates && tally.people)
		error = measure(&tally);
	free(tally.people);
	free(tally.mates);
	free(tally.counts);
	return error;
}
