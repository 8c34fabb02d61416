/*
 * What every comparison shares: the threshold of the purpose, the band, the raw
 * score where it is allowed, and the basis reported with each decision.
 */
#ifndef SERVICE_DECIDE_MATCH_H
#define SERVICE_DECIDE_MATCH_H

#include "biomatch/v1/common.pb-c.h"
#include "service/core/call.h"

/* How strictly a call compares. */
struct strictness {
	double rate, refer_rate; /* the purpose's targets; the latter 0 where it has none */
	float threshold;
	float refer_threshold;      /* from here to the threshold a score is referred */
	uint64_t references;        /* that a probe is compared with */
	uint64_t attempts;          /* that the thresholds are corrected for */
	double each_rate;           /* what is left of the rate for one reference */
	const char *calibration_id; /* that they are from; NULL for the pack's */
};

/* Which of a subject's references a purpose compares with. */
struct gallery_references references_of_purpose(const struct policy_purpose *purpose);

/*
 * For comparisons: the purpose's target FMR over all attempts of the call
 * together, each frame of the probe against each of so many references.
 */
int strictness_of_comparison(struct service_call *call, uint64_t references,
			     struct strictness *out);
/*
 * For a search of galleries together: the per-comparison FMR f that meets the
 * purpose's FPIR over all references and attempts, 1 - (1 - f)^(n attempts) = FPIR
 * (ISO/IEC 19795-1, independent comparisons). Where the purpose asks for what was measured on the
 * galleries, each has its part of the FPIR, and the strictest threshold is that of all. BM_ETARGET
 * where the calibration's sample cannot support it.
 */
int strictness_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			 struct strictness *out);

/* The same for a probe and a reference that are so recognisable: 0..1, 0 for not known. */
struct strictness strictness_of_pair(const struct service_call *call, struct strictness how,
				     float probe, float reference);

/* The name of the model that made the gallery's templates: the pack's own where that did. */
const char *model_of_gallery(const struct service_call *call, const struct gallery_info *gallery);
/* *finding is BM_EUNCERTAIN where the decision is to refer, else 0. */
Biomatch__V1__Decision decide_score(const struct strictness *how, float score, int *finding);
/* The coarse band of a score. */
Biomatch__V1__ScoreBand score_band(const struct service_call *call, const struct strictness *how,
				   float score);
/* The exact score, or *out NULL where the purpose may not see it. */
int raw_score(struct service_call *call, const struct strictness *how, float score,
	      Biomatch__V1__RawScore **out);
/* As the audit log calls it. */
const char *decision_text(Biomatch__V1__Decision decision);
/* What was compared, and how strictly, also in the outcome; NULL when memory is out. */
Biomatch__V1__MatchBasis *match_basis(struct service_call *call, const struct strictness *how,
				      uint64_t compared, struct outcome *outcome);
/* The one score of a comparison; gallery and subject are NULL for a picture that was brought. */
int match_note_score(struct service_call *call, const char *gallery, const char *subject,
		     float score, struct outcome *outcome) BM_MUST_CHECK;
/* Finds a gallery of the service's model. */
int find_gallery(struct service_call *call, struct gallery_snapshot *snapshot, const char *name,
		 const char *field, struct gallery_info *out);

#endif
