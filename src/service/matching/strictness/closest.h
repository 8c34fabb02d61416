/*
 * The closest pairs of a measurement, which set its thresholds. They travel in the sealed
 * measurement until it is complete. Then they are reported once, and are never stored.
 */
#ifndef SERVICE_STRICTNESS_CLOSEST_H
#define SERVICE_STRICTNESS_CLOSEST_H

#include "biomatch/v1/matching_service.pb-c.h"
#include "measurement.h"

#define CLOSEST_MAX 300

/* Makes room for the pairs of this call. */
int closest_prepare(struct service_call *call, Biomatch__Node__V1__Measurement *all) BM_MUST_CHECK;
/* Copies the pair into the measurement if it is among the closest. Two subjects are one pair. */
int closest_add(struct service_call *call, Biomatch__Node__V1__Measurement *all,
		const Biomatch__Node__V1__MeasuredPair *pair) BM_MUST_CHECK;
/* Removes the pairs of which an encounter was erased or moved since an earlier call found it. */
int closest_drop_erased(struct service_call *call, struct gallery_snapshot *snapshot,
			const struct gallery_info *gallery,
			Biomatch__Node__V1__Measurement *all) BM_MUST_CHECK;
/*
 * Adds the pairs that set the thresholds of out->points to the response, and their subjects to the
 * outcome's scores, which must have room for them. The measurement has no pairs afterwards.
 */
int closest_report(struct service_call *call, Biomatch__Node__V1__Measurement *all,
		   Biomatch__V1__MeasureGalleryResponse *out,
		   struct outcome *outcome) BM_MUST_CHECK;

#endif
