#include "report.h"

#include "base/clock.h"

/* By Reason. */
static const int report_findings[] = {
	[BIOMATCH__V1__REASON__REASON_NO_FACE] = BM_ENOFACE,
	[BIOMATCH__V1__REASON__REASON_SEVERAL_FACES] = BM_EMANYFACES,
	[BIOMATCH__V1__REASON__REASON_FACE_TOO_SMALL] = BM_EFACESMALL,
	[BIOMATCH__V1__REASON__REASON_NO_REFERENCE] = BM_ENOREFERENCE,
	[BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED] = BM_EEXPIRED,
	[BIOMATCH__V1__REASON__REASON_FACE_INCOMPLETE] = BM_EFACECUT,
	[BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK] = BM_EATTACK,
	[BIOMATCH__V1__REASON__REASON_FRAMES_DIFFER] = BM_EFRAMES,
	[BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED] = BM_EATTEMPTS,
	[BIOMATCH__V1__REASON__REASON_LOW_QUALITY] = BM_ELOWQUALITY,
	[BIOMATCH__V1__REASON__REASON_NOT_A_PORTRAIT] = BM_ENOPORTRAIT,
	[BIOMATCH__V1__REASON__REASON_UNCERTAIN] = BM_EUNCERTAIN,
	[BIOMATCH__V1__REASON__REASON_FACE_NOT_RECOGNISABLE] = BM_EUNRECOGNISABLE,
	[BIOMATCH__V1__REASON__REASON_OTHER_FITS_BETTER] = BM_EOTHERFITS,
	[BIOMATCH__V1__REASON__REASON_UNDER_AGE] = BM_EUNDERAGE,
	[BIOMATCH__V1__REASON__REASON_REFERENCE_TOO_OLD] = BM_ETOOOLD,
	[BIOMATCH__V1__REASON__REASON_FACES_DIFFER] = BM_EFACESDIFFER,
	[BIOMATCH__V1__REASON__REASON_NEWER_CAPTURE] = BM_ENEWER,
	[BIOMATCH__V1__REASON__REASON_CAPTURE_NOT_FRESH] = BM_ENOTFRESH,
	[BIOMATCH__V1__REASON__REASON_LIVENESS_NOT_JUDGED] = BM_ENOROOM,
	[BIOMATCH__V1__REASON__REASON_MORPH_SUSPECTED] = BM_EMORPH,
	[BIOMATCH__V1__REASON__REASON_PHOTOGRAPH_DIFFERS] = BM_EDIFFERS,
	[BIOMATCH__V1__REASON__REASON_EARLIER_FINDING] = BM_EEARLIER,
	[BIOMATCH__V1__REASON__REASON_DUPLICATE] = BM_EDUPLICATE,
	[BIOMATCH__V1__REASON__REASON_DOCUMENT_NEEDED] = BM_ENODOCUMENT,
	[BIOMATCH__V1__REASON__REASON_DOCUMENT_UNTRUSTED] = BM_EUNTRUSTED,
};
#define REPORT_REASONS (sizeof(report_findings) / sizeof(report_findings[0]))

Biomatch__V1__Reason report_reason(int finding)
{
	size_t reason = REPORT_REASONS - 1;

	while (reason && report_findings[reason] != finding)
		reason--;
	return (Biomatch__V1__Reason)reason;
}

int report_finding(Biomatch__V1__Reason reason)
{
	/* Only cases have this reason, so it has no error of its own. */
	if (reason == BIOMATCH__V1__REASON__REASON_NOT_MATCHED)
		return BM_EFACESDIFFER;
	return (size_t)reason < REPORT_REASONS ? report_findings[reason] : 0;
}

static uint32_t report_microseconds(int64_t ns)
{
	int64_t us = ns / CLOCK_NS_PER_US;

	return us > UINT32_MAX ? UINT32_MAX : (uint32_t)us;
}

Biomatch__V1__StageTimes *report_times(struct service_call *call)
{
	Biomatch__V1__StageTimes *out = call_message(call, &biomatch__v1__stage_times__descriptor);

	if (!out)
		return NULL;
	out->queue_us = report_microseconds(call->times.queue_ns);
	out->decode_us = call->times.decode_us;
	out->detect_us = call->times.detect_us;
	out->align_us = call->times.align_us;
	out->embed_us = call->times.embed_us;
	out->quality_us = call->times.quality_us;
	out->liveness_us = call->times.liveness_us;
	out->match_us = report_microseconds(call->times.match_ns);
	return out;
}

Biomatch__V1__MeasuredShare *report_share(struct service_call *call,
					  const struct accuracy_rate *share)
{
	Biomatch__V1__MeasuredShare *out =
		call_message(call, &biomatch__v1__measured_share__descriptor);

	if (!out)
		return NULL;
	out->rate = share->rate;
	out->low = share->low;
	out->high = share->high;
	return out;
}
