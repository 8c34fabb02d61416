#include "calibration.h"

#include <math.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/utc.h"
#include "growth.h"
#include "hurry.h"
#include "service/core/times.h"

/* What holds a rate in a gallery. */
struct calibration {
	float threshold;
	char id[STRICTNESS_ID_LEN]; /* "" for the pack's */
};

void calibration_name(const char *gallery, const char *class, int64_t measured_ms,
		      char out[STRICTNESS_ID_LEN])
{
	char day[UTC_SIZE];

	snprintf(out, STRICTNESS_ID_LEN, "%s%s%s@%s", gallery, *class ? "/" : "", class,
		 utc_format_day(measured_ms / 1000, day));
}

int calibration_to_wire(struct service_call *call,
			const Biomatch__Node__V1__Measurement *measurement,
			Biomatch__V1__GalleryCalibration **out)
{
	Biomatch__V1__GalleryCalibration *to =
		call_message(call, &biomatch__v1__gallery_calibration__descriptor);
	char *id = call_alloc(call, STRICTNESS_ID_LEN);

	if (!to || !id)
		return BM_ENOMEM;
	calibration_name(measurement->gallery, "", measurement->measured_ms, id);
	to->calibration_id = id;
	to->max_references = CALIBRATION_GROWTH * measurement->references;
	to->valid_until = time_to_wire(call, measurement->measured_ms + CALIBRATION_AGE_MS);
	to->least_fpir = accuracy_least_fpir(measurement->probes);
	*out = to;
	return to->valid_until ? 0 : BM_ENOMEM;
}

/* The threshold of the next smaller rate that was extrapolated; 0 for none. */
static float calibration_beyond(const Biomatch__Node__V1__Measurement *measurement, double fpir)
{
	const double decades = log10(accuracy_least_fpir(measurement->probes) / fpir);
	const double step = ceil(decades * MEASUREMENT_STEPS - 1e-6);
	float threshold = 0;
	size_t at;

	if (!(step <= MEASUREMENT_BEYOND))
		return 0;
	at = (step > 1 ? (size_t)step - 1 : 0) * sizeof(threshold);
	if (at + sizeof(threshold) <= measurement->beyond.len)
		memcpy(&threshold, measurement->beyond.data + at, sizeof(threshold));
	return threshold;
}

bool calibration_threshold(const Biomatch__Node__V1__Measurement *measurement,
			   const struct policy_purpose *purpose, double fpir, float *out)
{
	const struct accuracy_strangers strangers = measurement_strangers(measurement);

	if (!accuracy_search_threshold(&strangers, fpir, out))
		return true;
	*out = purpose->calibration == POLICY_CALIBRATION_EXTRAPOLATED
		       ? calibration_beyond(measurement, fpir)
		       : 0;
	return *out > 0;
}

/* Each reference that came after the measurement may be one more stranger: the union bound. */
static bool calibration_reaches(const Biomatch__Node__V1__Measurement *measurement,
				const struct policy_purpose *purpose, double fpir,
				uint64_t references, float *out)
{
	if (references > measurement->references)
		fpir *= (double)measurement->references / (double)references;
	return measurement->probes >= MEASUREMENT_MIN &&
	       references <= CALIBRATION_GROWTH * measurement->references &&
	       calibration_threshold(measurement, purpose, fpir, out);
}

/*
 * A declined successor takes over once the stored measurement is too old or outgrown, but it lowers
 * no threshold. Age alone ends nothing, because no door may close after a long stop.
 */
static bool calibration_by_measurement(const Biomatch__Node__V1__Measurement *stored,
				       const struct policy_purpose *purpose, double fpir,
				       uint64_t references, struct calibration *out)
{
	const Biomatch__Node__V1__Measurement *used = stored;
	bool reaches = calibration_reaches(stored, purpose, fpir, references, &out->threshold);
	float next;

	if ((!reaches || clock_wall_ms() - stored->measured_ms > CALIBRATION_AGE_MS) &&
	    stored->successor &&
	    calibration_reaches(stored->successor, purpose, fpir, references, &next)) {
		if (!reaches && !calibration_threshold(stored, purpose, fpir, &out->threshold))
			out->threshold = next;
		out->threshold = fmaxf(out->threshold, next);
		used = stored->successor;
		reaches = true;
	}
	calibration_name(used->gallery, "", used->measured_ms, out->id);
	return reaches;
}

/* A measurement that is too small for a rate still shows a score that strangers have reached. */
static void calibration_exceed_strangers(const Biomatch__Node__V1__Measurement *stored,
					 struct calibration *out)
{
	const struct accuracy_strangers strangers = measurement_strangers(stored);

	if (stored->probes && strangers.n && strangers.best[0] >= out->threshold) {
		out->threshold = nextafterf(strangers.best[0], 2);
		calibration_name(stored->gallery, "", stored->measured_ms, out->id);
	}
}

static int calibration_of_gallery(struct service_call *call, const struct gallery_info *gallery,
				  double rate, unsigned shares, struct calibration *out)
{
	const struct policy_purpose *purpose = call->purpose;
	const double fpir = rate / shares;
	Biomatch__Node__V1__Measurement *stored;
	const int error = measurement_read(call->service, gallery, &call->arena, &stored);
	struct growth growth;
	float by_pack;
	double smallest;
	const bool has_pack = !pack_threshold(
		call_pack(call), policy_search_fmr(fpir, gallery->encounters), &by_pack, &smallest);

	if (error)
		return error;
	growth = growth_of(call->policy->policy, call_pack(call), gallery, stored);
	if (growth_lacks_own(&growth, purpose))
		return BM_ETARGET;
	if (has_pack && !policy_goes_by_gallery(purpose))
		growth.measurement = NULL;
	if (growth.measurement &&
	    calibration_by_measurement(stored, purpose, fpir, gallery->encounters, out))
		return 0;
	if (has_pack) {
		*out = (struct calibration){.threshold = by_pack};
		if (growth.measurement)
			calibration_exceed_strangers(stored, out);
		return 0;
	}
	if (!purpose->expected_only && shares <= growth_shares(purpose) &&
	    growth_gains(&growth, purpose, shares))
		return hurry_refuse(call, gallery);
	return call_failf(call, BM_ETARGET, NULL,
			  "this search needs an FPIR of %.3g in gallery %s, which has too many "
			  "references for the pack's calibration, and whose measurement would need "
			  "%.0f people; raise target_fpir, or send fewer frames or galleries",
			  fpir, gallery->name, ceil(log(1 - ACCURACY_CONFIDENCE) / log1p(-fpir)));
}

/* By what was measured on each gallery: with the strictest threshold all hold their part. */
int calibration_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			  struct strictness *out)
{
	const unsigned shares = (unsigned)(n * out->attempts);
	struct calibration one;
	int error = 0;

	for (size_t i = 0; !error && i < n; i++) {
		if (!galleries[i].set)
			continue;
		error = calibration_of_gallery(call, &galleries[i], out->rate, shares, &one);
		if (error || (isfinite(out->threshold) && one.threshold <= out->threshold))
			continue;
		out->threshold = one.threshold;
		strcpy(out->calibration_id, one.id);
	}
	return error;
}
