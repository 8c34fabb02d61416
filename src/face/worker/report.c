#include "report.h"
#include "face/pack/pack.h"
#include "face/quality/ofiq.h"
#include "face/quality/quality.h"

#include <math.h>
#include <string.h>

/* Further than any picture reaches, pixels. */
#define FARTHEST 1e7f
/* The longest that face.run can be. */
#define LONGEST_US 60000000u
/* Measures: FACE_ALONE is a rule. */
#define KNOWN (FACE_QUALITY | FACE_LIVENESS | FACE_FEATURES | FACE_OFIQ)

/* False for what is not a number, too. */
static bool between(float value, float least, float most)
{
	return value >= least && value <= most;
}

static bool point_valid(float x, float y)
{
	return between(x, -FARTHEST, FARTHEST) && between(y, -FARTHEST, FARTHEST);
}

static bool face_valid(const struct face_found *face)
{
	for (int i = 0; i < 5; i++) {
		if (!point_valid(face->landmarks[i].x, face->landmarks[i].y))
			return false;
	}
	return point_valid(face->x, face->y) && between(face->width, 0, FARTHEST) &&
	       between(face->height, 0, FARTHEST) && between(face->confidence, 0, 1.001f) &&
	       between(face->eye_distance, 0, FARTHEST);
}

/* They are counted in the metrics. */
static bool times_valid(const struct face_report *report)
{
	const uint32_t times[] = {report->decode_us, report->detect_us,  report->align_us,
				  report->embed_us,  report->quality_us, report->liveness_us};

	for (size_t i = 0; i < sizeof(times) / sizeof(times[0]); i++) {
		if (times[i] > LONGEST_US)
			return false;
	}
	return true;
}

static bool embedding_valid(const struct face_report *report, uint32_t dim)
{
	double norm = 0;

	if (!report->n_faces || report->dim != dim)
		return false;
	/* What is not finite is no norm either. */
	for (uint32_t i = 0; i < dim; i++)
		norm += (double)report->embedding[i] * (double)report->embedding[i];
	return fabs(norm - 1.0) < 1e-3;
}

static bool measures_valid(const struct face_report *report)
{
	for (int i = 0; i < QUALITY_COMPONENTS; i++) {
		uint8_t value = report->quality.value[i];

		if (value > QUALITY_MAX && value != QUALITY_UNKNOWN)
			return false;
	}
	if (report->n_features > PACK_MAX_FEATURES)
		return false;
	for (uint32_t i = 0; i < report->n_features; i++) {
		if (!isfinite(report->features[i]))
			return false;
	}
	for (int i = 0; i < OFIQ_COMPONENTS; i++) {
		if (!isnan(report->ofiq[i]) && !between(report->ofiq[i], -FARTHEST, FARTHEST))
			return false;
	}
	return between(report->pose.yaw, -360, 360) && between(report->pose.roll, -360, 360) &&
	       between(report->liveness, 0, 1) && between(report->recognisability, 0, 1) &&
	       between(report->room, 0, FARTHEST) && between(report->doubt, 0, 1000) &&
	       between(report->colour, 0, FARTHEST) && report->verdict <= FACE_VERDICT_ATTACK &&
	       !(report->measured & ~KNOWN);
}

bool report_valid(const struct face_report *report, uint32_t dim, unsigned wanted)
{
	if (report->n_faces > FACE_MAX_FACES ||
	    (uint64_t)report->width * report->height > FACE_MAX_JPEG_PIXELS ||
	    !measures_valid(report) || !times_valid(report) || report->turned % 90 ||
	    report->turned >= 360)
		return false;
	/* What was asked for is not left out, except for a face in a lane that has no template. */
	if (report->n_faces && (wanted & KNOWN & ~report->measured) &&
	    !(wanted & FACE_EACH && report->finding == BM_EFACESMALL))
		return false;
	for (uint32_t i = 0; i < report->n_faces; i++) {
		if (!face_valid(&report->faces[i]))
			return false;
	}
	switch (report->finding) {
	case 0:
		return wanted & FACE_PLACES || embedding_valid(report, dim);
	case BM_ENOFACE:
	case BM_EMANYFACES:
		return !(wanted & FACE_EACH) || !report->n_faces;
	case BM_EFACESMALL:
		return true;
	case BM_EFACECUT:
		return !(wanted & FACE_EACH) || embedding_valid(report, dim);
	default:
		return false;
	}
}

bool report_places_valid(const struct face_report *reports, const struct face_lane *lane)
{
	uint32_t taken = 0;

	for (const struct face_report *one = reports; one->n_faces; one++) {
		if (!one->place)
			continue;
		if (one->place > lane->n_places || !lane->places[one->place - 1].is_settled ||
		    taken & 1u << one->place || one->finding != BM_EFACESMALL || one->is_outside)
			return false;
		taken |= 1u << one->place;
	}
	return true;
}

bool report_jpeg_valid(const uint8_t *data, size_t len)
{
	return len >= 5 && !memcmp(data, "\xff\xd8\xff", 3) &&
	       !memcmp(data + len - 2, "\xff\xd9", 2);
}

bool report_result_valid(int result)
{
	switch (result) {
	case 0:
	case BM_EIMGFORMAT:
	case BM_EDG2:
	case BM_EIMGTRUNC:
	case BM_EIMGCORRUPT:
	case BM_EIMGSIZE:
	case BM_EIMGSMALL:
	case BM_ENOMEM:
	case BM_EINTERNAL:
		return true;
	default:
		return false;
	}
}
