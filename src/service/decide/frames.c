#include "frames.h"
#include "neighbourhood.h"
#include "report.h"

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

/* What another frame of the same capture makes up for. Any other finding speaks of all. */
static bool frames_is_passing(int finding)
{
	return finding == BM_ENOFACE || finding == BM_EFACESMALL || finding == BM_EFACECUT ||
	       finding == BM_EUNRECOGNISABLE || finding == BM_ELOWQUALITY || finding == BM_ENOROOM;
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

static const struct probe *frames_first_grave(const struct probe *probe)
{
	for (size_t i = 0; i < probe->n_frames; i++) {
		int finding = probe->frames[i].finding;

		if (finding && !frames_is_passing(finding))
			return &probe->frames[i];
	}
	return NULL;
}

static const struct probe *frames_heaviest(const struct probe *probe)
{
	const struct probe *best = NULL;

	for (size_t i = 0; i < probe->n_frames; i++) {
		const struct probe *frame = &probe->frames[i];

		if (!frame->finding && (!best || frame->weight > best->weight))
			best = frame;
	}
	return best;
}

/* The probe reports its best frame, or the first finding that speaks of all frames. */
static void frames_choose(struct probe *probe)
{
	const struct probe *chosen = frames_first_grave(probe);

	if (!chosen)
		chosen = frames_heaviest(probe);
	if (!chosen)
		chosen = &probe->frames[0];
	probe->picture = chosen->picture;
	probe->report = chosen->report;
	probe->finding = chosen->finding;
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
	size_t dim = call->pack->dim;
	float *sum = call_alloc(call, dim * sizeof(*sum)), seen = 0, weights = 0;
	int error;

	if (!sum)
		return BM_ENOMEM;
	for (size_t i = 0; i < probe->n_frames; i++) {
		const struct probe *frame = &probe->frames[i];

		for (size_t d = 0; frame->embedding && d < dim; d++)
			sum[d] += (float)frame->weight * frame->embedding[d];
	}
	for (size_t i = 0; i < probe->n_frames; i++) {
		const struct probe *frame = &probe->frames[i];

		weights += frame->embedding ? (float)frame->weight : 0;
		seen += frame->embedding ? (float)frame->weight * frame->recognisability : 0;
	}
	probe->recognisability = seen / weights;
	/* Frames that are alike never cancel out. */
	error = score_normalise(sum, dim);
	probe->embedding = sum;
	return error;
}

int frames_fuse(struct service_call *call, struct probe *probe)
{
	int error;

	for (size_t i = 0; i < probe->n_frames; i++) {
		if (!probe->frames[i].finding)
			probe->frames[i].weight = frames_weight(&probe->frames[i]);
	}
	frames_choose(probe);
	if (probe->finding)
		return 0;
	error = frames_check_alike(call, probe);
	return error || probe->finding ? error : frames_add_up(call, probe);
}

int frames_report(struct service_call *call, const struct probe *probe,
		  Biomatch__V1__ProbeReport *out)
{
	if (!probe->n_frames)
		return 0;
	out->frames = call_alloc(call, probe->n_frames * sizeof(*out->frames));
	if (!out->frames)
		return BM_ENOMEM;
	for (; out->n_frames < probe->n_frames; out->n_frames++) {
		const struct probe *frame = &probe->frames[out->n_frames];
		Biomatch__V1__FrameReport *told =
			call_message(call, &biomatch__v1__frame_report__descriptor);

		if (!told)
			return BM_ENOMEM;
		told->reason = report_reason(frame->finding);
		told->weight = frame->weight;
		out->frames[out->n_frames] = told;
	}
	return 0;
}
