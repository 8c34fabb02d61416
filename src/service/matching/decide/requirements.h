/*
 * What a purpose asks of a picture beyond a face that can be compared: that it
 * looks live, and is good enough. A capture is held to the purpose's own minima,
 * a photograph that it is compared with to the rules for portraits where the
 * purpose has them applied. Both apply to a picture for Analyse, and to any picture
 * that is stored. If a portrait is cut out of a frame, they apply to the portrait alone.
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
/* Whether it stores this probe or frame. That is its first, and not one that it compares with. */
bool requirements_stores_probe(const struct service_call *call, const struct probe *probe);
/* The rules for further faces in the picture, FACE_*. They are the same for every call. */
unsigned requirements_rules(const struct service_call *call, const struct probe *probe);
/*
 * Judges a picture or template whose face the pack has read. A poor one gets a finding, or a
 * shortfall if the purpose compares it all the same.
 */
void requirements_check(const struct service_call *call, struct probe *probe);
/*
 * Returns a pack's recognisability of a probe, lowered if the picture is below the purpose's
 * minima. It is then at least half as uncertain as the least probe, and more so the further it is
 * below.
 */
float requirements_limit(const struct service_call *call, const struct probe *probe,
			 const struct pack *pack, float recognisability);
/* Tells what was judged. */
int requirements_report(struct service_call *call, const struct probe *probe,
			Biomatch__V1__ProbeReport *out);
/* Fails with the finding of a probe, for RPCs that have no decision to give. */
int requirements_fail(struct service_call *call, const struct probe *probe);
/* The component of a picture that is furthest below the purpose's minima. */
enum quality_component requirements_worst(const struct service_call *call,
					  const struct probe *probe);

#endif
