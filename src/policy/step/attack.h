/*
 * Whether a failed check of liveness is a narrow miss, after which a person may try again.
 *
 * Thread: any.  Errors: none.
 */
#ifndef POLICY_STEP_ATTACK_H
#define POLICY_STEP_ATTACK_H

#include <math.h>
#include <stdbool.h>

/* A score is taken to be at least so far from 0 and 1, so that its log odds are finite. */
#define LIVENESS_SUREST 1e-6
/*
 * A face is clearly live this far above the threshold, in log odds, and a clear attack this far
 * below. An honest frame of a video is within about half of that of its capture's mean.
 */
#define LIVENESS_CLEARANCE 2.0

static inline double liveness_log_odds(float share)
{
	const double score = fmin(fmax((double)share, LIVENESS_SUREST), 1 - LIVENESS_SUREST);

	return log(score / (1 - score));
}

static inline bool attack_is_clear(float score, float threshold)
{
	return liveness_log_odds(score) < liveness_log_odds(threshold) - LIVENESS_CLEARANCE;
}

#endif
