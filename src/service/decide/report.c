#include "report.h"

#include "base/clock.h"

Biomatch__V1__Reason report_reason(int finding)
{
	switch (finding) {
	case BM_ENOFACE:
		return BIOMATCH__V1__REASON__REASON_NO_FACE;
	case BM_EMANYFACES:
		return BIOMATCH__V1__REASON__REASON_SEVERAL_FACES;
	case BM_EFACESMALL:
		return BIOMATCH__V1__REASON__REASON_FACE_TOO_SMALL;
	case BM_EFACECUT:
		return BIOMATCH__V1__REASON__REASON_FACE_INCOMPLETE;
	case BM_EUNRECOGNISABLE:
		return BIOMATCH__V1__REASON__REASON_FACE_NOT_RECOGNISABLE;
	case BM_EATTACK:
		return BIOMATCH__V1__REASON__REASON_PRESENTATION_ATTACK;
	case BM_EFRAMES:
		return BIOMATCH__V1__REASON__REASON_FRAMES_DIFFER;
	case BM_EATTEMPTS:
		return BIOMATCH__V1__REASON__REASON_ATTEMPTS_EXCEEDED;
	case BM_ELOWQUALITY:
		return BIOMATCH__V1__REASON__REASON_LOW_QUALITY;
	case BM_ENOPORTRAIT:
		return BIOMATCH__V1__REASON__REASON_NOT_A_PORTRAIT;
	case BM_EUNCERTAIN:
		return BIOMATCH__V1__REASON__REASON_UNCERTAIN;
	case BM_ENOREFERENCE:
		return BIOMATCH__V1__REASON__REASON_NO_REFERENCE;
	case BM_EEXPIRED:
		return BIOMATCH__V1__REASON__REASON_REFERENCE_EXPIRED;
	default:
		return BIOMATCH__V1__REASON__REASON_UNSPECIFIED;
	}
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
