/*
 * What the frames of one probe have in common: the probe's template. docs/decisions.md#frames has
 * the statistics.
 */
#ifndef SERVICE_DECIDE_FRAMES_H
#define SERVICE_DECIDE_FRAMES_H

#include "probe.h"

/* A weighted sum of the templates of one model. It begins as all zeros. */
struct fusion {
	const struct pack *pack;
	float sum[PACK_MAX_DIM], recognisability, weight;
};

void fusion_add(struct fusion *fusion, const struct model_view *view, float weight);
/* Multiplies the weights of all templates so far. */
void fusion_fade(struct fusion *fusion, float factor);
/* Makes the mean of at least one template. The view borrows from the fusion. */
int fusion_end(struct fusion *fusion, struct model_view *out) BM_MUST_CHECK;

/* Fuses the frames, which were looked at, into the probe. A finding is not an error. */
int frames_fuse(struct service_call *call, struct probe *probe);
/* Returns the number of frames that were not skipped; 0 for a probe that has none. */
unsigned frames_count_used(const struct probe *probe);
/* Tells what became of each frame; nothing for a probe that has none. */
int frames_report(struct service_call *call, const struct probe *probe,
		  Biomatch__V1__ProbeReport *out);

#endif
