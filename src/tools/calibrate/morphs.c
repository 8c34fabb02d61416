/*
 * Morphs, in the terms of ISO/IEC 20059: how many match both of their people (MMPMR), how many the
 * morph check misses (MACER), and how many honest applicants it refers (BPCER).
 *
 * Each person's first picture is the photograph, or has gone into the morphs. Their last one is the
 * live capture, and their reference in the gallery.
 */
#include <math.h>
#include <string.h>

#include "remainders.h"

static const double morphs_bpcers[] = {0.1, 0.01, 0.001}, morphs_fmrs[] = {1e-3, 1e-4};
#define MORPHS_BPCERS (sizeof(morphs_bpcers) / sizeof(morphs_bpcers[0]))
#define MORPHS_FMRS   (sizeof(morphs_fmrs) / sizeof(morphs_fmrs[0]))

struct morphs_tally {
	/* As the service would have them; NAN where the pack supports none. */
	float of_bpcer[MORPHS_BPCERS], of_fmr[MORPHS_FMRS];
	size_t references;
	size_t honest, referred[MORPHS_BPCERS];
	size_t morphs, match_both[MORPHS_FMRS];
	size_t searched, found[MORPHS_BPCERS]; /* morphs that match their applicant */
};

static void morphs_set_thresholds(const struct remainders *all, struct morphs_tally *tally)
{
	double smallest;

	for (size_t p = 0; p < all->n_people; p++)
		tally->references += all->people[p].last != NULL;
	for (size_t i = 0; i < MORPHS_BPCERS; i++) {
		const double each = -expm1(log1p(-morphs_bpcers[i]) / (double)tally->references);

		if (pack_remainder_threshold(all->pack, each, &tally->of_bpcer[i], &smallest))
			tally->of_bpcer[i] = NAN;
	}
	for (size_t i = 0; i < MORPHS_FMRS; i++) {
		if (pack_threshold(all->pack, morphs_fmrs[i], &tally->of_fmr[i], &smallest))
			tally->of_fmr[i] = NAN;
	}
}

/* Counts the thresholds at which an application is referred. False if it does not match. */
static bool morphs_search(const struct remainders *all, const struct remainders_face *photograph,
			  const struct remainders_person *applicant, const float *thresholds,
			  size_t *referred)
{
	struct remainders_application one;
	float best = -INFINITY;

	if (!remainders_apply(all, photograph, applicant->last, &one))
		return false;
	for (size_t p = 0; p < all->n_people; p++) {
		if (all->people[p].last)
			best = fmaxf(best, remainders_meet(all, &one, all->people[p].last));
	}
	for (size_t i = 0; i < MORPHS_BPCERS; i++)
		referred[i] += best >= thresholds[i];
	return true;
}

static float morphs_best_attempt(const struct pack *pack, const struct remainders_face *morph,
				 const struct remainders_person *person)
{
	float best = -INFINITY;

	for (size_t i = 1; i < person->n; i++)
		best = fmaxf(best, remainders_score(pack, morph, person->first[i]));
	return best;
}

/* The two people of a directory APPLICANT+PARTNER. */
static int morphs_find_people(const struct remainders *all, const struct pictures *people,
			      const char *label, const struct remainders_person *out[2])
{
	const char *plus = strchr(label, '+');
	uint32_t applicant, partner;
	char name[256];

	snprintf(name, sizeof(name), "%.*s", plus ? (int)(plus - label) : 0, label);
	if (!plus || !lookup_find(&people->by_label, name, &applicant) ||
	    !lookup_find(&people->by_label, plus + 1, &partner) || applicant == partner)
		return complain(BM_EINVAL,
				"%s does not name two people of PICTURES; put morphs into "
				"directories APPLICANT+PARTNER",
				label);
	out[0] = &all->people[applicant];
	out[1] = &all->people[partner];
	return 0;
}

static void morphs_count_one(const struct remainders *all, const struct remainders_face *morph,
			     const struct remainders_person *const two[2],
			     struct morphs_tally *tally)
{
	const float least = fminf(morphs_best_attempt(all->pack, morph, two[0]),
				  morphs_best_attempt(all->pack, morph, two[1]));

	tally->morphs++;
	for (size_t i = 0; i < MORPHS_FMRS; i++)
		tally->match_both[i] += least >= tally->of_fmr[i];
	tally->searched += morphs_search(all, morph, two[0], tally->of_bpcer, tally->found);
}

static int morphs_count(const struct remainders *all, const struct pictures *people,
			const struct look_how *how, const char *path, struct morphs_tally *tally)
{
	struct pictures morphs;
	struct looks looks = {0};
	int error = pictures_list(path, &morphs);

	if (error)
		return error;
	error = look_at(&morphs, all->pack, how, &looks);
	for (size_t i = 0; !error && i < looks.n; i++) {
		const struct remainders_person *two[2] = {0};
		struct remainders_face morph;

		error = morphs_find_people(all, people, morphs.labels[morphs.list[i].label], two);
		if (!error && two[0] && two[0]->n > 1 && two[1]->n > 1 &&
		    remainders_read_face(all->pack, &looks, i, &morph))
			morphs_count_one(all, &morph, two, tally);
	}
	if (!error)
		printf("%zu of %zu morphs are usable, with two usable pictures of both people; %zu "
		       "match their applicant\n",
		       tally->morphs, looks.n, tally->searched);
	looks_free(&looks);
	pictures_free(&morphs);
	return error;
}

static void morphs_print_rate(size_t k, size_t n, float threshold)
{
	struct accuracy_rate rate;

	if (isnan(threshold) || !n) {
		fputs(isnan(threshold) ? " not supported |" : " |", stdout);
		return;
	}
	rate = accuracy_exact_share(k, n);
	printf(" %.2f %% (%.2f to %.2f) |", 100 * rate.rate, 100 * rate.low, 100 * rate.high);
}

static void morphs_print(const struct morphs_tally *tally)
{
	printf("%zu honest applicants in a gallery of %zu, at the thresholds that the pack had\n\n"
	       "| BPCER wanted | BPCER (95 %%) | MACER (95 %%) |\n|--:|--:|--:|\n",
	       tally->honest, tally->references);
	for (size_t i = 0; i < MORPHS_BPCERS; i++) {
		printf("| %g %% |", 100 * morphs_bpcers[i]);
		morphs_print_rate(tally->referred[i], tally->honest, tally->of_bpcer[i]);
		morphs_print_rate(tally->searched - tally->found[i], tally->searched,
				  tally->of_bpcer[i]);
		putchar('\n');
	}
	if (tally->morphs)
		fputs("\n| FMR | MMPMR (95 %) |\n|--:|--:|\n", stdout);
	for (size_t i = 0; tally->morphs && i < MORPHS_FMRS; i++) {
		printf("| %.0e |", morphs_fmrs[i]);
		morphs_print_rate(tally->match_both[i], tally->morphs, tally->of_fmr[i]);
		putchar('\n');
	}
}

int morphs_report(const struct pack *pack, const struct look_how *how,
		  const struct pictures *pictures, const struct looks *looks, const char *morphs,
		  const char *source, bool write)
{
	struct morphs_tally tally = {0};
	struct remainders all;
	int error = remainders_open(pack, pictures, looks, &all);

	if (error)
		goto out;
	morphs_set_thresholds(&all, &tally);
	for (size_t p = 0; p < all.n_people; p++) {
		const struct remainders_person *person = &all.people[p];

		tally.honest += person->n > 1 && morphs_search(&all, person->first[0], person,
							       tally.of_bpcer, tally.referred);
	}
	if (!tally.honest)
		error = complain(BM_EINVAL, "nobody has two usable pictures that match");
	if (!error && morphs)
		error = morphs_count(&all, pictures, how, morphs, &tally);
	if (!error)
		error = remainders_calibrate(&all, write ? how->pack_dir : NULL, source);
	if (!error)
		morphs_print(&tally);
out:
	remainders_close(&all);
	return error;
}
