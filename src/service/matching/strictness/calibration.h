/* How strictly a gallery is searched by what was measured on it. */
#ifndef SERVICE_STRICTNESS_CALIBRATION_H
#define SERVICE_STRICTNESS_CALIBRATION_H

#include "base/clock.h"
#include "biomatch/node/v1/measurement.pb-c.h"
#include "biomatch/v1/admin_service.pb-c.h"
#include "service/matching/decide/match.h"
#include "store/gallery/gallery.h"

/* References that a gallery may grow to, in those that were there when it was measured. */
#define CALIBRATION_GROWTH 2
#define CALIBRATION_AGE_MS (366 * CLOCK_DAY_MS)

/* Finds a purpose's threshold for a rate. Returns false if the measurement does not support it. */
bool calibration_threshold(const Biomatch__Node__V1__Measurement *measurement,
			   const struct policy_purpose *purpose, double fpir, float *out);

/*
 * Sets the threshold of a search of galleries, each of which has its part of the FPIR. If neither
 * a gallery's measurement nor the pack's calibration supports that, it returns BM_EMEASURING while
 * the job is about to mend it, and otherwise BM_ETARGET.
 */
int calibration_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			  struct strictness *out) BM_MUST_CHECK;

/* As answers and the audit log name what was measured: the gallery, a class or "", and the day. */
void calibration_name(const char *gallery, const char *class, int64_t measured_ms,
		      char out[STRICTNESS_ID_LEN]);

/* What is kept of a gallery, as callers see it. */
int calibration_to_wire(struct service_call *call,
			const Biomatch__Node__V1__Measurement *measurement,
			Biomatch__V1__GalleryCalibration **out) BM_MUST_CHECK;

#endif
