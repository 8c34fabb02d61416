#include "remainders.h"

#include <math.h>
#include <stdlib.h>

#include "match/score/score.h"

/* The rate at which documents are issued. */
#define REMAINDERS_FMR 1e-4
/* Scores from 0 to 1 are counted in steps of 0.0001. */
#define REMAINDERS_BINS 10000

bool remainders_read_face(const struct pack *pack, const struct looks *looks, size_t at,
			  struct remainders_face *out)
{
	const struct pack_recognisability *gate = &pack->recognisability;
	const struct look *look = &looks->list[at];

	if (!look->made || (gate->weights && look->recognisability < gate->reference))
		return false;
	*out = (struct remainders_face){.template = looks->templates + at * looks->dim,
					.recognisability = look->recognisability};
	pack_place(pack, pack->axes, out->template, &out->shares);
	return true;
}

int remainders_open(const struct pack *pack, const struct pictures *pictures,
		    const struct looks *looks, struct remainders *out)
{
	double smallest;

	*out = (struct remainders){.pack = pack,
				   .faces = calloc(looks->n + 1, sizeof(*out->faces)),
				   .people = calloc(pictures->n_labels + 1, sizeof(*out->people)),
				   .n_people = pictures->n_labels};
	if (!out->faces || !out->people)
		return BM_ENOMEM;
	if (pack_threshold(pack, REMAINDERS_FMR, &out->matches, &smallest))
		out->matches = pack->calibration[pack->calibration_len - 1].score;
	for (size_t i = 0; i < looks->n; i++) {
		struct remainders_face *face = &out->faces[out->n_faces];
		struct remainders_person *person = &out->people[pictures->list[i].label];

		if (!remainders_read_face(pack, looks, i, face))
			continue;
		face->person = pictures->list[i].label;
		if (person->n < REMAINDERS_PICTURES)
			person->first[person->n++] = face;
		person->last = face;
		out->n_faces++;
	}
	return 0;
}

void remainders_close(struct remainders *all)
{
	free(all->faces);
	free(all->people);
}

float remainders_score(const struct pack *pack, const struct remainders_face *a,
		       const struct remainders_face *b)
{
	const float margin = pack_margin(pack, a->recognisability, b->recognisability);
	const float cosine = score_dot(a->template, b->template, pack->dim);

	return pack_correct(pack, cosine, &a->shares, &b->shares, margin) - margin;
}

bool remainders_apply(const struct remainders *all, const struct remainders_face *photograph,
		      const struct remainders_face *capture, struct remainders_application *out)
{
	if (remainders_score(all->pack, photograph, capture) < all->matches)
		return false;
	out->capture = capture;
	/* A remainder has no crowd shares, since the service searches for it by the cosine. */
	out->remainder = (struct remainders_face){.template = out->template,
						  .recognisability = photograph->recognisability};
	pack_remainder(all->pack, photograph->template, capture->template, out->template);
	return true;
}

float remainders_meet(const struct remainders *all, const struct remainders_application *one,
		      const struct remainders_face *face)
{
	const struct pack *pack = all->pack;
	float score;

	if (face->person == one->capture->person)
		return -INFINITY;
	score = remainders_score(pack, &one->remainder, face);
	return score >= pack->band_stranger &&
			       remainders_score(pack, one->capture, face) >=
				       pack->calibration[pack->calibration_len - 1].score
		       ? -INFINITY
		       : score;
}

struct remainders_counts {
	uint64_t of[REMAINDERS_BINS], comparisons, applications;
	double sum, squares; /* of the cosines */
};

static void remainders_count_one(const struct remainders *all,
				 const struct remainders_application *one,
				 struct remainders_counts *counts)
{
	counts->applications++;
	for (size_t i = 0; i < all->n_faces; i++) {
		const float score = remainders_meet(all, one, &all->faces[i]);
		double cosine;

		if (isinf(score))
			continue;
		cosine = (double)score_dot(one->template, all->faces[i].template, all->pack->dim);
		counts->sum += cosine;
		counts->squares += cosine * cosine;
		counts->comparisons++;
		counts->of[(size_t)fminf(fmaxf(score, 0) * REMAINDERS_BINS, REMAINDERS_BINS - 1)]++;
	}
}

/* Each picture of a person is the photograph for each other one. */
static void remainders_count(const struct remainders *all, struct remainders_counts *counts)
{
	struct remainders_application one;

	for (size_t p = 0; p < all->n_people; p++) {
		const struct remainders_person *person = &all->people[p];

		for (size_t i = 0; i < person->n * person->n; i++) {
			const size_t photograph = i / person->n, capture = i % person->n;

			if (photograph != capture &&
			    remainders_apply(all, person->first[photograph], person->first[capture],
					     &one))
				remainders_count_one(all, &one, counts);
		}
	}
}

/* At 1e-2, 5e-3, 2e-3, 1e-3 and so on, as far as enough comparisons reach the score. */
static void remainders_find_points(const struct remainders_counts *counts,
				   struct pack_remainders *out)
{
	static const double steps[] = {1, 0.5, 0.2};
	const double n = fmax((double)counts->comparisons, 1), mean = counts->sum / n;

	out->comparisons = counts->comparisons;
	out->mean = (float)mean;
	out->deviation = (float)sqrt(fmax(counts->squares / n - mean * mean, 0));
	for (unsigned i = 0; out->n < PACK_MAX_CALIBRATION; i++) {
		const unsigned decade = 2 + i / 3;
		const double share = steps[i % 3] / pow(10, decade);
		const double allowed = share * (double)counts->comparisons;
		size_t bin = REMAINDERS_BINS;
		uint64_t above = 0;
		float score;

		if (allowed < ACCURACY_MIN_FALSE_MATCHES)
			break;
		while (bin > 1 && (double)(above + counts->of[bin - 1]) <= allowed)
			above += counts->of[--bin];
		score = (float)bin / REMAINDERS_BINS;
		if (!out->n || score > out->points[out->n - 1].score)
			out->points[out->n++] = (struct pack_operating_point){share, score};
	}
}

static void remainders_print(FILE *to, const struct pack_remainders *found)
{
	fprintf(to, "remainders:\n  source: %s\n  comparisons: %llu\n", found->source,
		(unsigned long long)found->comparisons);
	fprintf(to, "  mean: %.4f\n  deviation: %.4f\n  points:\n", (double)found->mean,
		(double)found->deviation);
	for (size_t i = 0; i < found->n; i++)
		fprintf(to, "    - {share: %.0e, score: %.4f}\n", found->points[i].fmr,
			(double)found->points[i].score);
	fputc('\n', to);
}

int remainders_calibrate(const struct remainders *all, const char *pack_dir, const char *source)
{
	struct remainders_counts *counts = calloc(1, sizeof(*counts));
	struct pack_remainders found = {.source = source};
	struct manifest_section section;

	if (!counts)
		return BM_ENOMEM;
	remainders_count(all, counts);
	remainders_find_points(counts, &found);
	printf("%llu honest applications, %llu comparisons of their remainders with strangers\n\n",
	       (unsigned long long)counts->applications, (unsigned long long)counts->comparisons);
	free(counts);
	if (found.n < 2)
		return pack_dir ? complain(BM_EINVAL,
					   "these comparisons are too few for any rate; add "
					   "more people with two pictures or more")
				: 0;
	remainders_print(stdout, &found);
	if (!pack_dir)
		return 0;
	if (manifest_begin(&section))
		return BM_ENOMEM;
	remainders_print(section.to, &found);
	return manifest_end(&section, 0, pack_dir, "remainders");
}
