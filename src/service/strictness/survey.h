/*
 * A survey: every pair of a sample of enrolled people is scored, to see by how much the pack's
 * thresholds have to rise to hold their false match rates among these people.
 */
#ifndef SERVICE_STRICTNESS_SURVEY_H
#define SERVICE_STRICTNESS_SURVEY_H

#include "match/accuracy/accuracy.h"
#include "store/gallery/gallery.h"

/* People in a sample. The most support a rate of 5e-6, and take about a second. */
#define SURVEY_MIN 100
#define SURVEY_MAX 4096

struct survey_point {
	double target;
	struct accuracy_rate by_pack; /* at the pack's threshold for the target */
	float raise;                  /* of that threshold; never negative */
};

struct survey {
	int64_t measured_ms;
	size_t people;
	struct survey_point points[ACCURACY_MAX_POINTS]; /* targets descending */
	size_t n_points;                                 /* 0 where there are too few people */
};

/* The references of a sample, each of another person. */
struct survey_sample;

/* Copies those of n rows that are still in use, SURVEY_MAX at most. */
int survey_sample_new(struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
		      const struct pack *pack, const uint64_t *rows, size_t n,
		      struct survey_sample **out) BM_MUST_CHECK;
void survey_sample_free(struct survey_sample *sample);
int survey_measure(const struct survey_sample *sample, struct survey *out) BM_MUST_CHECK;
/* For any rate: the larger of the two points around it; beyond them, that of the last one. */
float survey_raise(const struct survey *survey, double fmr);

#endif
