#include "liveness.h"

#include <math.h>

#include "base/clock.h"
#include "base/log.h"
#include "camera_faults.h"
#include "face/pack/pack.h"
#include "policy/step/attack.h"
#include "service/matching/commissioning/thresholds.h"
#include "service/matching/standing/attempts.h"
#include "watch/metrics/metrics.h"

_Static_assert(FACE_VERDICT_LIVE == (int)BIOMATCH__V1__CAMERA_VERDICT__CAMERA_VERDICT_LIVE &&
		       FACE_VERDICT_ATTACK ==
			       (int)BIOMATCH__V1__CAMERA_VERDICT__CAMERA_VERDICT_ATTACK,
	       "a request's verdict is used as it is");

static bool liveness_is_judged(const struct service_call *call, const struct probe *probe)
{
	return probe->role == PROBE_CAPTURE && call->purpose->pad != POLICY_PAD_OFF;
}

bool liveness_is_required(const struct service_call *call, const struct probe *probe)
{
	return liveness_is_judged(call, probe) && call->purpose->pad != POLICY_PAD_RECORD;
}

/* Analyse decides nothing: it says what it saw. A frame of Walk shows other people, too. */
static bool liveness_rejects(const struct service_call *call)
{
	return call->purpose->pad == POLICY_PAD_REJECT && call->rpc->operation != POLICY_ANALYSE &&
	       call->rpc->operation != POLICY_WALK;
}

/*
 * Guidance says whether liveness can be judged, but not how. If Analyse takes a passport's
 * photograph, its answer is the decision, and counts as an attempt instead.
 */
static bool liveness_is_withheld(const struct service_call *call)
{
	return call->rpc->operation == POLICY_ANALYSE && attempts_guard_liveness(call) &&
	       !call->purpose->portrait;
}

int liveness_prepare(struct service_call *call, Biomatch__V1__CameraVerdict verdict,
		     struct probe *probe)
{
	struct policy_cameras cameras;

	if ((unsigned)verdict > FACE_VERDICT_ATTACK)
		return call_fail(call, BM_EINVAL, probe->field,
				 "camera_verdict is LIVE, FAILED, ATTACK or unset");
	if (probe->role == PROBE_CAPTURE)
		probe->verdict = (enum face_verdict)verdict;
	if (!liveness_is_judged(call, probe))
		return 0;
	policy_cameras_of(call->policy->policy, call->purpose, call->client.uri, &cameras);
	probe->wanted |= FACE_LIVENESS | (liveness_is_withheld(call) ? FACE_UNSCORED : 0);
	probe->liveness.by_camera = cameras.judge_liveness;
	probe->liveness.threshold = (float)cameras.threshold ?: call->pack->liveness_lenient;
	if (cameras.threshold)
		return 0;
	return thresholds_find(call, cameras.name, &probe->liveness.threshold);
}

static enum liveness_result liveness_compare(const struct liveness *liveness)
{
	return liveness->score >= liveness->threshold ? LIVENESS_LIVE : LIVENESS_ATTACK;
}

/*
 * The networks take spoilt faces for attacks. Returns the finding of such a face, else 0. Most
 * prints miss a kiosk's min_quality, so that is an excuse only below the minima of a gate, or for
 * lack of light.
 */
static int liveness_excuse(const struct service_call *call, const struct probe *probe)
{
	const uint8_t light = call->purpose->min_quality.value[QUALITY_UNDER_EXPOSURE];
	const struct quality gate = {.value = {[QUALITY_INTER_EYE_DISTANCE] = 30,
					       [QUALITY_UNDER_EXPOSURE] = light,
					       [QUALITY_OVER_EXPOSURE] = 20,
					       [QUALITY_POSE_YAW] = 30}};
	const struct quality *has = &probe->report->quality;

	if (has->value[QUALITY_UNDER_EXPOSURE] < QUALITY_DARK ||
	    has->value[QUALITY_SHARPNESS] < QUALITY_BLURRED ||
	    has->value[QUALITY_MOUTH_VISIBLE] < QUALITY_COVERED)
		return probe->shortfall ?: BM_EUNRECOGNISABLE;
	return probe->shortfall != BM_ELOWQUALITY || quality_falls_short(has, &gate)
		       ? probe->shortfall
		       : 0;
}

static enum liveness_result liveness_judge(const struct service_call *call,
					   const struct probe *probe, double least_room)
{
	const struct face_report *report = probe->report;

	if (probe->verdict == FACE_VERDICT_ATTACK)
		return LIVENESS_ATTACK;
	if (!report->n_faces || !liveness_is_judged(call, probe))
		return LIVENESS_UNSEEN;
	if (probe->verdict == FACE_VERDICT_FAILED)
		return LIVENESS_CAMERA_DOUBT;
	if (probe->liveness.by_camera)
		return probe->verdict == FACE_VERDICT_LIVE ? LIVENESS_LIVE : LIVENESS_NO_VERDICT;
	if (memcmp(report->liveness_id, call->pack->liveness_id, PACK_LIVENESS_ID_LEN) != 0)
		return LIVENESS_PACK_CHANGED;
	if (!pack_has_room(call->pack, report->room, least_room))
		return LIVENESS_NO_ROOM;
	return report->colour < FACE_MIN_COLOUR ? LIVENESS_NO_COLOUR
						: liveness_compare(&probe->liveness);
}

void liveness_look(const struct service_call *call, struct probe *probe, double least_room)
{
	struct liveness *liveness = &probe->liveness;

	if (probe->role != PROBE_CAPTURE)
		return;
	if (probe->report->verdict > probe->verdict)
		probe->verdict = probe->report->verdict;
	liveness->by_camera |= probe->verdict > FACE_VERDICT_LIVE;
	liveness->score = probe->report->liveness;
	liveness->result = liveness_judge(call, probe, least_room);
	if (liveness->result >= LIVENESS_LIVE && liveness_is_withheld(call))
		liveness->result = LIVENESS_UNSEEN;
	else if (probe->verdict == FACE_VERDICT_ATTACK)
		probe->finding = BM_EATTACK;
	else if (!probe->finding && liveness->result != LIVENESS_LIVE &&
		 liveness_is_required(call, probe))
		probe->finding = liveness->result == LIVENESS_ATTACK ? liveness_excuse(call, probe)
								     : BM_ENOROOM;
}

/* However lenient the threshold is, the networks must find a live face more likely than not. */
bool liveness_is_clear(const struct service_call *call, const struct probe *frame)
{
	const struct liveness *liveness = &frame->liveness;
	const double least = fmax(liveness_log_odds(liveness->threshold) + LIVENESS_CLEARANCE, 0);

	if (!liveness_is_judged(call, frame))
		return true;
	return liveness->result == LIVENESS_LIVE &&
	       (liveness->by_camera || liveness_log_odds(liveness->score) >= least);
}

void liveness_add(struct liveness *all, const struct liveness *frame)
{
	const bool is_judged = frame->result >= LIVENESS_LIVE;
	double sum;

	if (!all->frames || (is_judged && all->by_camera)) {
		*all = *frame;
		all->frames = is_judged;
		return;
	}
	if (!is_judged || frame->by_camera)
		return;
	sum = all->frames * liveness_log_odds(all->score) + liveness_log_odds(frame->score);
	all->score = (float)(1 / (1 + exp(-sum / ++all->frames)));
	all->result = liveness_compare(all);
}

void liveness_fuse(struct probe *probe)
{
	struct liveness all = {0};

	for (size_t i = 0; i < probe->n_frames; i++) {
		if (!probe->frames[i].finding)
			liveness_add(&all, &probe->frames[i].liveness);
	}
	if (all.frames)
		probe->liveness = all;
}

bool liveness_refuses(const struct service_call *call, const struct probe *probe)
{
	return probe->liveness.result == LIVENESS_ATTACK &&
	       (probe->liveness.by_camera || liveness_is_required(call, probe));
}

int liveness_decide(struct service_call *call, struct probe *probe)
{
	const struct liveness *liveness = &probe->liveness;

	if (!probe->finding && liveness_refuses(call, probe))
		probe_refer(probe, BM_EATTACK);
	probe->is_clear_attack =
		probe->finding == BM_EATTACK &&
		(liveness->by_camera || attack_is_clear(liveness->score, liveness->threshold));
	return probe->finding == BM_EATTACK && liveness_rejects(call)
		       ? call_fail(call, BM_EATTACK, probe->field, NULL)
		       : 0;
}

/* Walk counts no attempts. */
bool liveness_invites_retry(const struct service_call *call, const struct probe *probe)
{
	return probe->liveness.result == LIVENESS_ATTACK && !probe->is_clear_attack &&
	       call->rpc->operation != POLICY_WALK && attempts_guard_liveness(call) &&
	       !attempts_use_last(call);
}

static void liveness_name_camera(const struct service_call *call,
				 const struct policy_endpoint *endpoint, const char *camera,
				 const char *cause)
{
	char name[CAMERA_NAME_LEN];

	camera_name(endpoint, camera, name);
	if (camera_faults_add(call->service->unjudged_cameras, name, cause, clock_monotonic_ns()))
		log_warning("liveness_not_judged", "camera=%s cause=%s", name, cause);
}

void liveness_count(const struct service_call *call, const char *camera, const struct probe *probe)
{
	static const char *const modes[] = {[POLICY_PAD_OFF] = "off",
					    [POLICY_PAD_REFER] = "refer",
					    [POLICY_PAD_REJECT] = "reject",
					    [POLICY_PAD_RECORD] = "record"};
	struct metrics *metrics = call->service->options.metrics;
	const struct liveness *liveness = &probe->liveness;
	struct policy_endpoint endpoint;
	const char *supplier;

	/* A face that is too small, cut off or one of several is referred for that. */
	if (!liveness->result || (probe->report && probe->report->finding) ||
	    policy_endpoint_parse(call->client.uri, &endpoint))
		return;
	supplier = policy_supplier(call->policy->policy, call->client.uri);
	if (!*supplier)
		supplier = "none";
	metrics_add(metrics, METRICS_LIVENESS,
		    (const char *[]){liveness_result_name(liveness), modes[call->purpose->pad],
				     endpoint.class, supplier},
		    1);
	if (liveness_has_fault(liveness))
		liveness_name_camera(call, &endpoint, camera, liveness_result_name(liveness));
	if (liveness->result >= LIVENESS_LIVE && !liveness->by_camera)
		metrics_observe_share(metrics, METRICS_LIVENESS_SCORE,
				      (const char *[]){endpoint.class, supplier},
				      (double)liveness->score);
}

int liveness_report(struct service_call *call, const struct probe *probe,
		    Biomatch__V1__Liveness **out)
{
	const struct liveness *liveness = &probe->liveness;
	Biomatch__V1__Liveness *told;

	if (!liveness->result)
		return 0;
	*out = told = call_message(call, &biomatch__v1__liveness__descriptor);
	if (!told)
		return BM_ENOMEM;
	told->live = liveness->result == LIVENESS_LIVE;
	told->too_close = liveness->result == LIVENESS_NO_ROOM;
	told->room = probe->report->room;
	told->judged_by = (char *)(uintptr_t)liveness_judge_name(liveness);
	if (liveness->result < LIVENESS_LIVE)
		told->not_judged = (char *)(uintptr_t)liveness_result_name(liveness);
	if (!call->purpose->raw_scores || *told->not_judged || liveness->by_camera)
		return 0;
	told->raw = call_message(call, &biomatch__v1__raw_liveness__descriptor);
	if (!told->raw)
		return BM_ENOMEM;
	told->raw->score = liveness->score;
	told->raw->threshold = liveness->threshold;
	return 0;
}
