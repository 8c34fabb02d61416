#include "calibration.h"

#include <math.h>
#include <stdio.h>
#include <time.h>

#include "base/clock.h"
#include "base/log.h"
#include "base/utc.h"
#include "measurement.h"
#include "service/core/times.h"

/* With so much of its time or of its references used up, the log says so, as the alert does. */
#define CALIBRATION_WARN      0.9
#define CALIBRATION_REPEAT_NS (3600 * CLOCK_NS_PER_SEC)
#define CALIBRATION_MEMORY    ((size_t)1 << 20)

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

static int calibration_fail(struct service_call *call, const struct gallery_info *gallery,
			    const char *why)
{
	return call_failf(call, BM_ETARGET, NULL,
			  "gallery %s %s; measure it: biomatch calibrate --gallery %s",
			  gallery->name, why, gallery->name);
}

static struct calibration_use calibration_used(const Biomatch__Node__V1__Measurement *measurement,
					       const struct gallery_info *gallery)
{
	return (struct calibration_use){
		.is_kept = true,
		.age = (double)(clock_wall_ms() - measurement->measured_ms) / CALIBRATION_AGE_MS,
		.references = (double)gallery->encounters /
			      (double)(CALIBRATION_GROWTH * measurement->references),
		.model = !measurement_is_of(measurement, gallery)};
}

int calibration_read_use(struct service *service, const struct gallery_info *gallery,
			 struct calibration_use *out)
{
	Biomatch__Node__V1__Measurement *measurement;
	struct arena arena;
	int error;

	*out = (struct calibration_use){0};
	arena_init(&arena, CALIBRATION_MEMORY);
	error = measurement_read(service, gallery, &arena, &measurement);
	if (!error && measurement)
		*out = calibration_used(measurement, gallery);
	arena_deinit(&arena);
	return error;
}

/* Within its bounds a measurement says how strict the gallery has to be searched. */
static int calibration_check(struct service_call *call, const struct calibration_use *used,
			     const struct gallery_info *gallery)
{
	if (used->model > 0)
		return calibration_fail(call, gallery, "has other templates than were measured");
	if (used->references > 1)
		return calibration_fail(call, gallery,
					"has more than twice the references that were measured");
	if (used->age > 1)
		return calibration_fail(call, gallery, "was measured more than a year ago");
	return 0;
}

/* Searches will be refused before long: whoever reads the log can measure in time. */
static void calibration_warn(struct service *service, const struct calibration_use *used,
			     const struct gallery_info *gallery)
{
	int64_t now_ns = clock_monotonic_ns(), due_ns = atomic_load(&service->calibration_due_ns);

	if (fmax(used->age, used->references) <= CALIBRATION_WARN || now_ns < due_ns ||
	    !atomic_compare_exchange_strong(&service->calibration_due_ns, &due_ns,
					    now_ns + CALIBRATION_REPEAT_NS))
		return;
	log_warning("calibration_ends", "gallery=%s age=%.2f references=%.2f", gallery->name,
		    used->age, used->references);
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

static int calibration_apply(struct service_call *call,
			     const Biomatch__Node__V1__Measurement *measurement, double fpir,
			     float *threshold)
{
	if (calibration_threshold(measurement, call->purpose, fpir, threshold))
		return 0;
	return call_failf(
		call, BM_ETARGET, NULL,
		"this search needs an FPIR of %.3g in gallery %s, where %u probes support "
		"%.3g; raise the target, or measure with more: biomatch calibrate "
		"--gallery %s --probes %.0f",
		fpir, measurement->gallery, measurement->probes,
		accuracy_least_fpir(measurement->probes), measurement->gallery,
		ceil(log(1 - ACCURACY_CONFIDENCE) / log1p(-fpir)));
}

/* A gallery that was never measured: it may be small enough for the calibration of the pack. */
static int calibration_of_pack(struct service_call *call, const struct gallery_info *gallery,
			       double fpir, float *threshold)
{
	double smallest;

	if (!pack_threshold(call_pack(call), policy_search_fmr(fpir, gallery->encounters),
			    threshold, &smallest))
		return 0;
	return calibration_fail(call, gallery,
				"was never measured, and is too large for the model pack's "
				"calibration");
}

static int calibration_of_gallery(struct service_call *call, const struct gallery_info *gallery,
				  double fpir, struct calibration *out)
{
	Biomatch__Node__V1__Measurement *measurement;
	struct calibration_use used;
	int error = measurement_read(call->service, gallery, &call->arena, &measurement);

	*out = (struct calibration){0};
	if (error)
		return error;
	if (!measurement)
		return calibration_of_pack(call, gallery, fpir, &out->threshold);
	used = calibration_used(measurement, gallery);
	error = calibration_check(call, &used, gallery);
	if (!error)
		calibration_warn(call->service, &used, gallery);
	/* Each reference that came later may be one more stranger: the union bound. */
	if (!error && gallery->encounters > measurement->references)
		fpir *= (double)measurement->references / (double)gallery->encounters;
	if (!error)
		error = calibration_apply(call, measurement, fpir, &out->threshold);
	calibration_name(measurement->gallery, "", measurement->measured_ms, out->id);
	return error;
}

/* By what was measured on each gallery: with the strictest threshold all hold their part. */
int calibration_of_search(struct service_call *call, const struct gallery_info *galleries, size_t n,
			  struct strictness *out)
{
	const double each = out->rate / (double)(n * out->attempts);
	struct calibration one;
	int error = 0;

	for (size_t i = 0; !error && i < n; i++) {
		if (!galleries[i].set)
			continue;
		error = calibration_of_gallery(call, &galleries[i], each, &one);
		if (error || (isfinite(out->threshold) && one.threshold <= out->threshold))
			continue;
		out->threshold = one.threshold;
		strcpy(out->calibration_id, one.id);
	}
	return error;
}
