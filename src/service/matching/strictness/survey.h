/*
 * A survey scores every pair of a sample of people. It makes the sample a neighbourhood, which
 * corrects scores, and it measures the false match rates with and without that.
 */
#ifndef SERVICE_STRICTNESS_SURVEY_H
#define SERVICE_STRICTNESS_SURVEY_H

#include "match/accuracy/accuracy.h"
#include "service/matching/decide/neighbourhood.h"
#include "store/gallery/gallery.h"

/* People in a sample. The most support a rate of 5e-6, and take about two seconds. */
#define SURVEY_MIN 60
#define SURVEY_MAX 4096

struct survey_point {
	double target;
	struct accuracy_rate by_pack;   /* at the pack's threshold for the target */
	struct accuracy_rate corrected; /* the same with the neighbourhood, if there is one */
	float raise;                    /* of that threshold for everybody; never negative */
};

struct survey {
	int64_t measured_ms;
	size_t people;
	struct survey_point points[ACCURACY_MAX_POINTS]; /* targets descending */
	size_t n_points;                                 /* 0 where there are too few people */
};

struct survey_sample;

/* An empty one for so many faces, SURVEY_MAX at most; NULL when memory is out. */
struct survey_sample *survey_sample_new(const struct pack *pack, size_t room);
void survey_sample_free(struct survey_sample *sample);
/* Copies a face. Faces of one person have one likeness. */
void survey_sample_add(struct survey_sample *sample, const float *template, float recognisability,
		       uint64_t likeness);
/* Copies a reference. BM_ENOREFERENCE if it is no longer in use. */
int survey_sample_add_row(struct survey_sample *sample, struct gallery_store *store,
			  struct gallery_snapshot *snapshot, const struct gallery_info *gallery,
			  uint64_t row, int64_t now_ms) BM_MUST_CHECK;
/* Returns a reference to the sample's faces, as a neighbourhood. Only a survey gives it a scale. */
struct neighbourhood *survey_sample_faces(struct survey_sample *sample);

/*
 * Once for a sample. *neighbourhood has the faces in their order, and no id yet; it is NULL with
 * too few people. A caller that needs none passes NULL.
 */
int survey_measure(struct survey_sample *sample, struct survey *out,
		   struct neighbourhood **neighbourhood) BM_MUST_CHECK;
/* For any rate: the larger of the two points around it; beyond them, that of the last one. */
float survey_raise(const struct survey *survey, double fmr);

#endif
