/*
 * What a purpose asks of a picture beyond a face that can be compared: that it
 * looks live, and is good enough. A capture is held to the purpose's own minima,
 * a photograph that it is compared with to the rules for portraits where the
 * purpose has them applied. Both apply to a picture for Analyse, and to a photograph
 * that is stored.
 */
#ifndef SERVICE_DECIDE_REQUIREMENTS_H
#define SERVICE_DECIDE_REQUIREMENTS_H

#include "probe.h"

/* What has to be judged of this probe, FACE_*; 0 for what nothing is asked of. */
unsigned requirements_wanted(const struct service_call *call, const struct probe *probe);
/* Whether the rules for portraits apply to it. */
bool requirements_asks_portrait(const struct service_call *call, const struct probe *probe);
/* Whether the call stores its capture as a reference. */
bool requirements_stores(const struct service_call *call);
/* Whether the picture has to show one person alone: all that is enrolled or compared with. */
bool requirements_alone(const struct service_call *call, const struct probe *probe);
/* Sets the finding of a picture that falls short, or fails where the purpose rejects it. */
int requirements_check(struct service_call *call, struct probe *probe);
/*
 * BM_EUNRECOGNISABLE where the probe's face is less recognisable than the pack's gate asks, else 0.
 * What is enrolled or compared with is held to more than what is verified.
 */
int requirements_recognise(const struct service_call *call, const struct probe *probe);
/* Tells what was judged. */
int requirements_report(struct service_call *call, const struct probe *probe,
			Biomatch__V1__ProbeReport *out);
/* Fails with the finding of a probe, for RPCs that have no decision to give. */
int requirements_fail(struct service_call *call, const struct probe *probe);
/* The component of a picture that is furthest below the purpose's minima. */
enum quality_component requirements_worst(const struct service_call *call,
					  const struct probe *probe);

#endif
