/*
 * What every comparison shares: the threshold of the purpose, the band, the raw
 * score where it is allowed, and the basis reported with each decision.
 */
#ifndef SERVICE_DECIDE_MATCH_H
#define SERVICE_DECIDE_MATCH_H

#include <math.h>

#include "biomatch/v1/common.pb-c.h"
#include "service/core/call.h"

/* A gallery's name, a class of endpoints and a day. */
#define STRICTNESS_ID_LEN (GALLERY_NAME_MAX + 64 + 13)
/* The name of a sample, and how many samples one call may use. */
#define STRICTNESS_SAMPLE_LEN (GALLERY_NAME_MAX + 16)
#define STRICTNESS_SAMPLES    CALL_MAX_GALLERIES

/* How strictly a call compares. */
struct strictness {
	const struct pack *pack;
	double rate, refer_rate; /* the purpose's targets; the latter 0 where it has none */
	float threshold;
	float refer_threshold;                  /* from here to the threshold a score is referred */
	uint64_t attempts;                      /* that the thresholds are corrected for */
	double each_rate;                       /* what is left of the rate for one reference */
	char calibration_id[STRICTNESS_ID_LEN]; /* that they are from; "" for the pack's */
	float raised;          /* above the pack's threshold, by that calibration and by the next */
	float tightened;       /* by the rule for small galleries (small_gallery.h) */
	bool is_small_gallery; /* that rule applies, even if the threshold was high enough */
	/* The samples that correct the scores; see neighbourhood.h. */
	char sample_id[STRICTNESS_SAMPLES * STRICTNESS_SAMPLE_LEN];
};

/* What the threshold of a comparison depends on, beside the model and the references. */
struct terms {
	struct service *service;
	const struct policy_purpose *purpose;
	const char *uri;     /* of the endpoint; NULL where none asks */
	const char *gallery; /* NULL for a reference that was brought */
	unsigned frames;     /* each of which is an attempt */
};

/* What a search covers. */
struct search_size {
	uint64_t subjects, references;
};

/* What a score means. */
struct judgement {
	Biomatch__V1__Decision decision;
	int finding;                  /* why it is referred, else 0 */
	Biomatch__V1__ScoreBand band; /* 0 where nothing was compared */
	float score, deduction;
	float threshold; /* of this pair */
};

struct terms terms_of_call(const struct service_call *call);

/*
 * For comparisons: the purpose's target FMR over all attempts of the call
 * together, each frame of the probe against each of so many references. BM_ETARGET.
 */
int strictness_of_comparison(const struct terms *terms, const struct pack *pack,
			     uint64_t references, struct strictness *out);
/* Fails with BM_ETARGET, and says what the calibration lacks for so many comparisons. */
int strictness_refuse(struct service_call *call, const struct strictness *how,
		      uint64_t comparisons);
/*
 * For a search of galleries together: the per-comparison FMR f that meets the
 * purpose's FPIR over all references and attempts, 1 - (1 - f)^(n attempts) = FPIR
 * (ISO/IEC 19795-1, independent comparisons). Beyond the pack's calibration, or if the purpose asks
 * for it, the galleries' measurements apply (calibration_of_search, with its errors). However small
 * the galleries are, Identify and Walk compare no subject more loosely than a verification at the
 * purpose's target FMR would. A gallery whose `set` is 0 is left to another model, and only takes
 * its part of the FPIR.
 */
int strictness_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			 struct strictness *out);

/*
 * For a search of so many references that were named: they are comparisons like those of Verify.
 * Where the pack's calibration does not reach that far, what was measured on the whole galleries
 * holds for a part of them, too.
 */
int strictness_of_named(struct service_call *call, const struct gallery_info *galleries, size_t n,
			const struct search_size *size, struct strictness *out);
/*
 * Corrects a search's threshold for more attempts than it was made for, as far as the pack's
 * calibration reaches.
 */
void strictness_count_attempts(struct strictness *how, unsigned attempts);
/* The most references that a pack's calibration supports at an FPIR, for a probe of frames. */
static inline uint64_t strictness_room(const struct pack *pack, double fpir, unsigned frames)
{
	return (uint64_t)(log1p(-fpir) / log1p(-pack->calibration[pack->calibration_len - 1].fmr)) /
	       frames;
}

/*
 * Where a score becomes a decision, for every RPC and model. The deduction is that of the pair's
 * neighbours. probe and reference say how recognisable they are: 0..1, 0 for not known. An
 * unreadable face gets no NO_MATCH, and two are not compared.
 */
struct judgement match_judge(const struct strictness *how, float score, float deduction,
			     float probe, float reference);
/* Returns the strictness that would apply without the rule for small galleries. */
struct strictness strictness_untightened(const struct strictness *how);
/* Refers for this finding, unless it is 0. The band stays, so an officer sees how the faces
 * compare. */
void match_overrule(struct judgement *judged, int finding);
/* A poor picture is referred for its shortfall, which may be 0, only if its score is too low. */
void match_name_shortfall(struct judgement *judged, int shortfall);
/*
 * A third of the way from the threshold to the median of mates. A match by less than this is
 * narrow, and a score that is higher than another by this much is clearly better.
 */
float match_clearance(const struct strictness *how);
bool match_is_narrow(const struct strictness *how, const struct judgement *judged);
/* For a finding that left nothing to compare. */
struct judgement match_refer(int finding);

/* The name of the model that made the gallery's templates: the pack's own where that did. */
const char *model_of_gallery(const struct service_call *call, const struct gallery_info *gallery);
/* The exact score, or *out NULL where the purpose may not see it. */
int raw_score(struct service_call *call, const struct judgement *judged,
	      Biomatch__V1__RawScore **out);
/* As the audit log calls it. */
const char *decision_text(Biomatch__V1__Decision decision);
/* What was compared, and how strictly, also in the outcome; NULL when memory is out. */
Biomatch__V1__MatchBasis *match_basis(struct service_call *call, const struct strictness *how,
				      uint64_t compared, struct outcome *outcome);
/* A match deletes the call's counts of attempts, and a call that compared nothing returns them. */
void match_end_attempts(struct service_call *call, const struct judgement *judged);
/* Room in the outcome of a comparison: for its score, and for that of a rival. */
#define MATCH_SCORES 2
/* After match_basis: enters a call's one comparison in its attempts and its outcome. */
int match_conclude(struct service_call *call, const struct judgement *judged,
		   struct outcome *outcome, Biomatch__V1__RawScore **raw) BM_MUST_CHECK;
/* Finds a gallery of the service's model. */
int find_gallery(struct service_call *call, struct gallery_snapshot *snapshot, const char *name,
		 const char *field, struct gallery_info *out);
/* The gallery as it is about one model's templates. BM_EMODEL where it has none. */
int match_templates_of(const struct pack *pack, struct gallery_snapshot *snapshot,
		       const struct gallery_info *gallery, struct gallery_info *out) BM_MUST_CHECK;

#endif
