/*
 * What the frames of one probe have in common: the probe's template. docs/pictures.md#frames has
 * the statistics.
 */
#ifndef SERVICE_DECIDE_FRAMES_H
#define SERVICE_DECIDE_FRAMES_H

#include "probe.h"

/* Fuses the frames, which were looked at, into the probe. A finding is not an error. */
int frames_fuse(struct service_call *call, struct probe *probe);
/* Tells what became of each frame; nothing for a probe that has none. */
int frames_report(struct service_call *call, const struct probe *probe,
		  Biomatch__V1__ProbeReport *out);

#endif
