#include "frames.h"
#include "liveness.h"
#include "neighbourhood.h"
#include "report.h"

#include <float.h>
#include <math.h>

#include "face/pack/pack.h"
#include "face/quality/quality.h"
#include "match/score/score.h"

/*
 * Frames of one capture match one another at this false match rate, or they are
 * not of one face. It bounds what fusing can add to a stranger's score.
 */
#define FRAMES_FMR 0.001
/* A template has no quality value: it counts like a picture of medium quality. */
#define FRAMES_TEMPLATE_WEIGHT (QUALITY_MAX / 2)

void fusion_add(struct fusion *fusion, const struct model_view *view, float weight)
{
	fusion->pack = view->pack;
	for (size_t i = 0; i < view->pack->dim; i++)
		fusion->sum[i] += weight * view->embedding[i];
	fusion->recognisability += weight * view->recognisability;
	fusion->weight += weight;
}

void fusion_fade(struct fusion *fusion, float factor)
{
	for (size_t i = 0; fusion->pack && i < fusion->pack->dim; i++)
		fusion->sum[i] *= factor;
	fusion->recognisability *= factor;
	fusion->weight *= factor;
}

int fusion_end(struct fusion *fusion, struct model_view *out)
{
	*out = (struct model_view){fusion->pack, fusion->sum,
				   fusion->recognisability / fusion->weight};
	/* Frames that are alike never cancel out. */
	return score_normalise(fusion->sum, fusion->pack->dim);
}

static unsigned frames_weight(const struct probe *frame)
{
	uint8_t overall;

	if (!frame->report)
		return FRAMES_TEMPLATE_WEIGHT;
	overall = frame->report->quality.value[QUALITY_OVERALL];
	if (overall == QUALITY_UNKNOWN)
		return FRAMES_TEMPLATE_WEIGHT;
	return overall ? overall : 1;
}

/* Whether a frame's finding is about the whole capture. Another frame makes up for any other. */
static bool frames_is_grave(const struct service_call *call, const struct probe *frame)
{
	return (frame->finding == BM_ENOPORTRAIT && frame->role == PROBE_GIVEN) ||
	       (frame->finding == BM_EMANYFACES && call->purpose->one_face) ||
	       (frame->stale == FRESH_SEEN_BEFORE && !frame->report->finding);
}

/*
 * How well a frame speaks for the capture: an attack by its camera's verdict, a grave one, a good
 * one by its weight, a poor one by its recognisability, a stale one, and one that at least shows a
 * face. A damaged one comes last, because an officer could not look at it.
 */
static float frames_rank(const struct service_call *call, const struct probe *frame)
{
	if (frame->damage)
		return -INFINITY;
	if (frame->verdict == FACE_VERDICT_ATTACK)
		return INFINITY;
	if (frames_is_grave(call, frame))
		return FLT_MAX;
	if (!frame->finding)
		return frame->shortfall ? frame->recognisability : 1 + (float)frames_weight(frame);
	if (frame->stale)
		return -1;
	return frame->report && frame->report->n_faces ? -2 : -3;
}

/* The probe takes the place of its best frame, which is returned. */
static const struct probe *frames_choose(const struct service_call *call, struct probe *probe)
{
	const struct probe *chosen = probe->frames;

	for (size_t i = 1; i < probe->n_frames; i++) {
		if (frames_rank(call, &probe->frames[i]) > frames_rank(call, chosen))
			chosen = &probe->frames[i];
	}
	probe->picture = chosen->picture;
	probe->report = chosen->report;
	probe->finding = chosen->finding;
	probe->shortfall = chosen->shortfall;
	probe->stale = chosen->stale;
	return chosen;
}

/* Poor frames share their fault, and fusing would add it up. One is used if none is good. */
static void frames_skip_poor(struct probe *probe, const struct probe *chosen)
{
	for (struct probe *frame = probe->frames; frame < probe->frames + probe->n_frames;
	     frame++) {
		if (frame != chosen && !frame->finding && frame->shortfall)
			probe_refer(frame, frame->shortfall);
	}
}

/*
 * A frame that looks presented adds nothing to the template, so a live face beside it vouches for
 * nothing. Returns whether there was one.
 */
static bool frames_skip_presented(const struct service_call *call, struct probe *probe)
{
	bool found = false;

	for (struct probe *frame = probe->frames; frame < probe->frames + probe->n_frames;
	     frame++) {
		if (!frame->finding && liveness_refuses(call, frame)) {
			probe_refer(frame, BM_EATTACK);
			found = true;
		}
	}
	return found;
}

static float frames_score(const struct neighbourhoods *neighbourhoods, const float *one,
			  const float *other)
{
	const struct neighbours_face faces[] = {{.template = one}, {.template = other}};
	const float score = pack_score(neighbourhoods->pack, one, other, 0);

	return score - neighbourhoods_deduct(neighbourhoods, score, &faces[0], &faces[1]);
}

static int frames_check_alike(struct service_call *call, struct probe *probe)
{
	const struct pack *pack = call->pack;
	struct neighbourhoods neighbourhoods;
	double smallest;
	float least;

	if (pack_threshold(pack, FRAMES_FMR, &least, &smallest))
		return call_failf(call, BM_ETARGET, probe->field,
				  "frames need a calibration that supports a false match rate of "
				  "%g",
				  FRAMES_FMR);
	neighbourhoods_open_call(&neighbourhoods, call);
	for (size_t i = 0; i < probe->n_frames; i++) {
		const float *one = probe->frames[i].embedding;

		for (size_t j = 0; one && j < i; j++) {
			const float *other = probe->frames[j].embedding;

			if (other && frames_score(&neighbourhoods, one, other) < least)
				probe->finding = BM_EFRAMES;
		}
	}
	neighbourhoods_close(&neighbourhoods);
	return 0;
}

static int frames_add_up(struct service_call *call, struct probe *probe)
{
	struct fusion *fusion = call_alloc(call, sizeof(*fusion));
	struct model_view fused;
	int error;

	if (!fusion)
		return BM_ENOMEM;
	for (struct probe *frame = probe->frames; frame < probe->frames + probe->n_frames;
	     frame++) {
		const struct model_view view = {call->pack, frame->embedding,
						frame->recognisability};

		if (frame->finding)
			continue;
		frame->weight = frames_weight(frame);
		fusion_add(fusion, &view, frame->weight);
	}
	error = fusion_end(fusion, &fused);
	probe->embedding = fused.embedding;
	probe->recognisability = fused.recognisability;
	return error;
}

/* A camera's verdict of attack refers the capture even if that frame's picture is lost. */
static void frames_heed_damaged(struct probe *probe)
{
	for (size_t i = 0; i < probe->n_frames; i++) {
		if (!probe->frames[i].damage || probe->frames[i].verdict != FACE_VERDICT_ATTACK)
			continue;
		probe->finding = BM_EATTACK;
		probe->liveness.result = LIVENESS_ATTACK;
		probe->liveness.by_camera = true;
	}
}

int frames_fuse(struct service_call *call, struct probe *probe)
{
	const struct probe *chosen = frames_choose(call, probe);
	int error;

	probe->liveness = chosen->liveness;
	frames_heed_damaged(probe);
	if (probe->finding)
		return 0;
	frames_skip_poor(probe, chosen);
	liveness_fuse(probe);
	error = frames_check_alike(call, probe);
	if (error)
		return error;
	if (frames_skip_presented(call, probe) &&
	    (probe->finding || liveness_refuses(call, probe) || !frames_count_used(probe))) {
		probe->liveness.result = LIVENESS_ATTACK;
		probe->finding = BM_EATTACK;
	}
	if (probe->finding)
		return 0;
	frames_choose(call, probe);
	return frames_add_up(call, probe);
}

unsigned frames_count_used(const struct probe *probe)
{
	unsigned n = 0;

	for (size_t i = 0; i < probe->n_frames; i++)
		n += !probe->frames[i].finding;
	return n;
}

int frames_report(struct service_call *call, const struct probe *probe,
		  Biomatch__V1__ProbeReport *out)
{
	const size_t n = probe->n_frames + probe->n_unread;

	if (!n)
		return 0;
	out->frames = call_alloc(call, n * sizeof(*out->frames));
	if (!out->frames)
		return BM_ENOMEM;
	for (; out->n_frames < n; out->n_frames++) {
		const struct probe *frame = &probe->frames[out->n_frames];
		Biomatch__V1__FrameReport *told =
			call_message(call, &biomatch__v1__frame_report__descriptor);

		if (!told)
			return BM_ENOMEM;
		told->reason = report_reason(frame->finding);
		if (frame->damage)
			told->damage = (char *)(uintptr_t)bm_error_reason(frame->damage);
		told->weight = frame->weight;
		told->unread = out->n_frames >= probe->n_frames;
		out->frames[out->n_frames] = told;
	}
	return 0;
}
