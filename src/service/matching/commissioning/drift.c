#include "drift.h"

#include <math.h>
#include <stdlib.h>

#include "base/ascending.h"
#include "match/accuracy/accuracy.h"

/*
 * Two medians count as different from this distance on, in log odds. Smaller changes are usual from
 * day to day.
 */
#define DRIFT_DISTANCE 3.0f
/*
 * A capture counts as half a trial, which widens the interval. Retries are not independent, and
 * many endpoints are tested at once.
 */
#define DRIFT_WEIGHT 0.5
/* One person's attempts raise no alert. */
#define DRIFT_LEAST_REFERRED 10
/*
 * The expected share of referrals is at least this. An endpoint has too few captures to test a
 * lower one.
 */
#define DRIFT_LEAST_SHARE 0.1

static void drift_count(struct overview_endpoint *one, const struct recent_captures *captures,
			float threshold)
{
	const Biomatch__V1__LearntThreshold *accepted = one->row.accepted;
	/* A group may have another threshold under each purpose. */
	const bool counts_all = accepted && !one->has_item;
	double usual = fmax(one->row.target, DRIFT_LEAST_SHARE);
	unsigned below = 0;

	one->captures = 0;
	for (size_t i = 0; i < SCORES_CAPTURES; i++) {
		if (counts_all ? captures->thresholds[i] > 0
			       : captures->thresholds[i] == threshold) {
			one->captures++;
			below += captures->is_below[i];
		}
	}
	if (accepted && accepted->referred)
		usual = fmax(usual, accepted->referred->rate);
	one->refers_many =
		below >= DRIFT_LEAST_REFERRED &&
		accuracy_share(DRIFT_WEIGHT * below, DRIFT_WEIGHT * one->captures).low > usual;
}

/*
 * Returns how far the scores have risen. A threshold from version 1.2 has no median, so a fall
 * cannot be detected for it.
 */
static float drift_rise(struct overview_endpoint *one)
{
	const Biomatch__V1__CameraGroup *row = &one->row;

	if (row->people < PROPOSAL_PEOPLE)
		return 0;
	if (row->accepted->median > 0)
		return proposal_odds(row->median) - proposal_odds(row->accepted->median);
	return fmaxf(proposal_threshold(one->odds, row->people, row->target, -INFINITY) -
			     proposal_odds(row->accepted->threshold),
		     0);
}

void drift_judge(struct overview_endpoint *one, const struct recent_captures *captures,
		 float threshold)
{
	float rise;

	drift_count(one, captures, threshold);
	if (!one->row.accepted)
		return;
	rise = drift_rise(one);
	if (one->refers_many || rise <= -DRIFT_DISTANCE)
		one->row.drift = (char *)(uintptr_t) "more";
	else if (rise >= DRIFT_DISTANCE)
		one->row.drift = (char *)(uintptr_t) "fewer";
}

/*
 * Refused people leave no score until an officer clears them. So a camera is also dim if it refers
 * many while most of its neighbours do not.
 */
static void drift_compare(struct overview_endpoint *all, size_t n, float *medians)
{
	size_t n_medians = 0, people = 0, calm = 0, referring = 0;
	float usual = 0;

	for (const struct overview_endpoint *one = all; one < all + n; one++) {
		if (one->row.people)
			medians[n_medians++] = proposal_odds(one->row.median);
		people += one->row.people;
		referring += one->refers_many;
		calm += !one->refers_many && (one->captures || one->row.people);
	}
	if (n_medians) {
		/* The upper median is used, so that the dimmer of only two cameras is found. */
		qsort(medians, n_medians, sizeof(*medians), ascending_float);
		usual = medians[n_medians / 2];
	}
	for (struct overview_endpoint *one = all; one < all + n; one++) {
		const bool is_comparable = one->row.people >= OVERVIEW_SOME_PEOPLE &&
					   people - one->row.people >= PROPOSAL_PEOPLE;

		one->row.is_dim =
			(one->refers_many && calm >= referring) ||
			(is_comparable && proposal_odds(one->row.median) <= usual - DRIFT_DISTANCE);
	}
}

int drift_find_dim(struct overview_endpoint *all, size_t n)
{
	float *medians = calloc(n + 1, sizeof(*medians));

	if (!medians)
		return BM_ENOMEM;
	for (size_t first = 0, end = 1; first < n; first = end++) {
		while (end < n &&
		       policy_are_neighbours(all[first].row.endpoint, all[end].row.endpoint))
			end++;
		drift_compare(all + first, end - first, medians);
	}
	free(medians);
	return 0;
}
