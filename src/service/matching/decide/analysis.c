#include <stdlib.h>

#include "biomatch/v1/analysis_service.pb-c.h"
#include "cutting.h"
#include "face/quality/ofiq.h"
#include "face/quality/quality.h"
#include "hint.h"
#include "report.h"
#include "requirements.h"

#define ANALYSIS_WANTED (FACE_QUALITY | FACE_BACKGROUND | FACE_OFIQ | FACE_SMALL_ONES)

struct analysis {
	struct probe picture;
	struct cutting cutting;
};

static int analysis_face(struct service_call *call, struct faceworker *worker)
{
	struct analysis *analysis = call->state;
	const int error = probe_run(call, worker, &analysis->picture);

	return error || !analysis->picture.is_scene
		       ? error
		       : cutting_run(call, worker, &analysis->picture, ANALYSIS_WANTED,
				     &analysis->cutting);
}

static int analyse_prepare(struct service_call *call)
{
	const Biomatch__V1__AnalyseRequest *request = CALL_REQUEST(call, Analyse);
	struct analysis *analysis = call->state;
	int error = call_allow(call, request->purpose, NULL);

	analysis->picture.is_scene = request->cut_portrait;
	analysis->picture.wanted = request->cut_portrait
					   ? FACE_QUALITY | FACE_SMALL_ONES | FACE_HOLD
					   : ANALYSIS_WANTED;
	return error ? error
		     : probe_prepare_image(call, request->image, "image", &analysis->picture);
}

static int analysis_by_value(const void *a, const void *b)
{
	const Biomatch__V1__Quality *x = *(Biomatch__V1__Quality *const *)a;
	const Biomatch__V1__Quality *y = *(Biomatch__V1__Quality *const *)b;

	return x->value != y->value ? (x->value > y->value) - (x->value < y->value)
				    : (x->component > y->component) - (x->component < y->component);
}

/* The enumerators stand in the order of the components, after one for none. */
_Static_assert((int)BIOMATCH__V1__QUALITY_COMPONENT__QUALITY_COMPONENT_RECOGNISABILITY ==
		       QUALITY_RECOGNISABILITY + 1,
	       "components and their names differ");
_Static_assert(QUALITY_RECOGNISABILITY + 1 == QUALITY_COMPONENTS, "a component has no name");

static int analyse_fill_quality(struct service_call *call, const struct quality *from,
				Biomatch__V1__AnalyseResponse *out)
{
	out->quality = call_alloc(call, QUALITY_COMPONENTS * sizeof(*out->quality));
	if (!out->quality)
		return BM_ENOMEM;
	for (int i = 0; i < QUALITY_COMPONENTS; i++) {
		Biomatch__V1__Quality *to;

		if (from->value[i] == QUALITY_UNKNOWN)
			continue;
		to = call_message(call, &biomatch__v1__quality__descriptor);
		if (!to)
			return BM_ENOMEM;
		to->component = (Biomatch__V1__QualityComponent)(i + 1);
		to->value = from->value[i];
		out->quality[out->n_quality++] = to;
	}
	qsort(out->quality, out->n_quality, sizeof(*out->quality), analysis_by_value);
	return 0;
}

static int analyse_fill_ofiq(struct service_call *call, const float native[OFIQ_COMPONENTS],
			     Biomatch__V1__AnalyseResponse *out)
{
	out->ofiq = call_alloc(call, OFIQ_COMPONENTS * sizeof(*out->ofiq));
	if (!out->ofiq)
		return BM_ENOMEM;
	for (int i = 0; i < OFIQ_COMPONENTS; i++) {
		Biomatch__V1__OfiqComponent *to =
			call_message(call, &biomatch__v1__ofiq_component__descriptor);

		if (!to)
			return BM_ENOMEM;
		to->name = (char *)(uintptr_t)ofiq_name(i);
		to->value = ofiq_value(i, (double)native[i]);
		to->native = to->value == OFIQ_NOT_ASSESSED ? 0 : native[i];
		out->ofiq[out->n_ofiq++] = to;
	}
	return 0;
}

static int analyse_fill_measures(struct service_call *call, const struct face_report *report,
				 Biomatch__V1__AnalyseResponse *out)
{
	Biomatch__V1__HeadPose *pose;
	int error;

	if (!(report->measured & FACE_QUALITY))
		return 0;
	pose = call_message(call, &biomatch__v1__head_pose__descriptor);
	if (!pose)
		return BM_ENOMEM;
	pose->yaw = report->pose.yaw;
	pose->roll = report->pose.roll;
	out->pose = pose;
	error = analyse_fill_quality(call, &report->quality, out);
	return error || !(report->measured & FACE_OFIQ)
		       ? error
		       : analyse_fill_ofiq(call, report->ofiq, out);
}

/* The frame's report gets the portrait's checks, and its liveness if that has refused it. */
static int analyse_fill_portrait(struct service_call *call, const struct cutting *cutting,
				 Biomatch__V1__AnalyseResponse *out)
{
	const struct probe *portrait = &cutting->portrait;
	const Biomatch__V1__ProbeReport *seen = probe_report(call, portrait);

	out->portrait = cutting_report(call, &cutting->place, portrait->picture);
	if (!seen || !out->portrait)
		return BM_ENOMEM;
	out->report->checks = seen->checks;
	out->report->n_checks = seen->n_checks;
	if (portrait->finding == BM_EATTACK || portrait->finding == BM_ENOROOM)
		out->report->liveness = seen->liveness;
	return 0;
}

static int analyse_decide(struct service_call *call, struct outcome *outcome)
{
	const struct analysis *analysis = call->state;
	const struct cutting *cutting = &analysis->cutting;
	const struct probe *picture =
		cutting->portrait.report ? &cutting->portrait : &analysis->picture;
	Biomatch__V1__AnalyseResponse *out =
		call_message(call, &biomatch__v1__analyse_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	out->usable = !picture->finding;
	out->reason = report_reason(picture->finding);
	out->hint =
		hint_make(call, hint_choose(call, picture, picture->finding ?: picture->shortfall));
	out->report = probe_report(call, &analysis->picture);
	out->times = report_times(call);
	outcome->response = &out->base;
	if (!out->hint || !out->report || !out->times ||
	    (picture->is_cut && analyse_fill_portrait(call, cutting, out)))
		return BM_ENOMEM;
	return analyse_fill_measures(call, picture->report, out);
}

const struct rpc analyse_rpc = {
	RPC_OF(AnalysisService, Analyse),
	.operation = POLICY_ANALYSE,
	.state_size = sizeof(struct analysis),
	.prepare = analyse_prepare,
	.face = analysis_face,
	.decide = analyse_decide,
};

static int extract_prepare(struct service_call *call)
{
	const Biomatch__V1__ExtractRequest *request = CALL_REQUEST(call, Extract);
	struct analysis *analysis = call->state;
	int error = call_allow(call, request->purpose, NULL);

	return error ? error
		     : probe_prepare_image(call, request->image, "image", &analysis->picture);
}

static int extract_decide(struct service_call *call, struct outcome *outcome)
{
	const struct probe *picture = &((struct analysis *)call->state)->picture;
	Biomatch__V1__ExtractResponse *out =
		call_message(call, &biomatch__v1__extract_response__descriptor);
	int error;

	if (!out)
		return BM_ENOMEM;
	if (picture->finding)
		return requirements_fail(call, picture);
	error = probe_seal(call, picture, &out->template_);
	out->report = probe_report(call, picture);
	out->times = report_times(call);
	outcome->response = &out->base;
	if (error)
		return error;
	return !out->report || !out->times ? BM_ENOMEM : 0;
}

const struct rpc extract_rpc = {
	RPC_OF(AnalysisService, Extract),
	.operation = POLICY_EXTRACT,
	.audit = true,
	.state_size = sizeof(struct analysis),
	.prepare = extract_prepare,
	.face = analysis_face,
	.decide = extract_decide,
};
