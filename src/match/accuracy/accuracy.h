/*
 * How well templates tell people apart: the scores of every pair of a labelled
 * set, and the error rates that follow from them (ISO/IEC 19795-1).
 *
 * Intervals are Wilson's (1927), 95 %, on the number of independent comparisons
 * that would vary as much as these do: pairs that share a person are not
 * independent. That number follows from how the rates of single persons scatter,
 * for FNMR as of a ratio over clusters, for FMR as of a U-statistic (Hoeffding
 * 1948). The latter counts a pair's own chance for both of its persons, so that an
 * interval errs on the wide side.
 *
 * Thread: any, each set its own; score_init comes first.
 * Errors: BM_ENOMEM; BM_EINVAL where there is no pair of one kind.
 */
#ifndef MATCH_ACCURACY_ACCURACY_H
#define MATCH_ACCURACY_ACCURACY_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define ACCURACY_MAX_POINTS 32
/* Fewer false matches than this are chance, not a measurement. */
#define ACCURACY_MIN_FALSE_MATCHES 30

/* Unit templates, dim floats apart, and whose each is: 0 to n_people - 1, in any order. */
struct accuracy_set {
	const float *rows; /* NULL if adjust knows the scores without them */
	const uint32_t *people;
	size_t n, dim, n_people;
	/*
	 * How uncertain each row is, 0 to 1: margin times the uncertainty of both is added to the
	 * threshold of a pair. NULL for none.
	 */
	const float *uncertainty;
	float margin;
	/*
	 * So many numbers of each row: the sum of their products is taken off the score of a pair,
	 * and counts towards that margin. NULL for none.
	 */
	const float *shares;
	size_t n_shares;
	const bool *probe_only; /* two of them are never compared; NULL for none */
	/* Turns a pair's cosine into its score, or NaN to leave the pair out. NULL for none. */
	float (*adjust)(const void *ctx, size_t a, size_t b, float cosine);
	const void *ctx;
	bool strangers_only; /* there need be no mates */
	bool alike; /* people weigh alike at given scores, however many pictures each has */
};

/* A share, and the interval that holds the true one. */
struct accuracy_rate {
	double rate, low, high; /* 0..1 */
};

/* At this score and above two templates are taken for one person's. */
struct accuracy_point {
	float score;
	struct accuracy_rate fmr, fnmr;
};

struct accuracy {
	uint64_t mates, non_mates; /* pairs */
	/*
	 * At target rates of 1, 0.5 and 0.2 times each power of ten from 1e-1 down to the last
	 * with ACCURACY_MIN_FALSE_MATCHES, the score being the lowest that no more reach.
	 */
	double targets[ACCURACY_MAX_POINTS];
	struct accuracy_point points[ACCURACY_MAX_POINTS];
	size_t n_points;
	float stranger; /* 99 % of non-mates stay below it */
	float mate;     /* half of the mates reach it */
};

/* Scores all n (n - 1) / 2 pairs, twice. */
int accuracy_measure(const struct accuracy_set *set, struct accuracy *out) BM_MUST_CHECK;

/* The rates at rising scores alone; BM_EINVAL where two people are never compared. */
int accuracy_measure_at(const struct accuracy_set *set, const float *scores, size_t n,
			struct accuracy_point *out) BM_MUST_CHECK;

/* Wilson's interval of k of n independent trials; n need not be whole. */
struct accuracy_rate accuracy_share(double k, double n);

/* Of every interval and limit. */
#define ACCURACY_CONFIDENCE 0.95

/* The exact interval of k of n independent trials (Clopper and Pearson 1934). */
struct accuracy_rate accuracy_exact_share(uint64_t k, uint64_t n);

/*
 * Searches of a gallery (ISO/IEC 19795-1, 1:N). A probe is one trial: how its comparisons depend
 * on each other does not matter, since only the highest score that a stranger gave it counts.
 *
 * A threshold is a tolerance limit (Wilks 1941): whatever the distribution of the scores, the true
 * FPIR is above the target with a chance of 5 % at most. So n probes support no less than
 * 1 - 0.05^(1/n), about 3/n.
 */
struct accuracy_strangers {
	const float *best; /* of each probe its best stranger's score, highest first */
	size_t n;          /* listed; what is lower may be left out */
	size_t probes;     /* in all */
};

/* The least FPIR that so many probes support. */
double accuracy_least_fpir(size_t probes);

/* The lowest threshold that holds an FPIR. BM_EINVAL where the probes do not support it. */
int accuracy_search_threshold(const struct accuracy_strangers *strangers, double fpir,
			      float *out) BM_MUST_CHECK;

/* Probes that accuracy_extrapolate needs, and how far it goes below what they support. */
#define ACCURACY_TAIL_PROBES  1000
#define ACCURACY_EXTRAPOLATED 100

/* A threshold beyond what was measured. */
struct accuracy_beyond {
	float estimate; /* the likeliest */
	float limit;    /* the upper end of its one-sided interval: the one to use */
	float shape;    /* of the tail; 0 is an exponential one */
};

/*
 * The same for an FPIR that the probes do not support: a generalised Pareto distribution is fitted
 * to the highest tenth of the scores (Pickands 1975), and the limit is that of the profile
 * likelihood of its quantile (Coles 2001, 4.3.3). The tail is never taken to be lighter than an
 * exponential one, which maxima of similarities approach from below, so that an error is on the
 * strict side. BM_EINVAL where there are too few probes, where it would go too far, or where the
 * limit is a score that no pair can have.
 */
int accuracy_extrapolate(const struct accuracy_strangers *strangers, double fpir,
			 struct accuracy_beyond *out) BM_MUST_CHECK;

#endif
