/*
 * Whether a capture looks live, by the purpose's `pad`: docs/decisions.md#liveness.
 */
#ifndef SERVICE_DECIDE_LIVENESS_H
#define SERVICE_DECIDE_LIVENESS_H

#include "probe.h"

/* Whether the decision depends on the probe's liveness, so that a template will not do. */
bool liveness_is_required(const struct service_call *call, const struct probe *probe);
/* Notes the request's verdict on a picture, who judges the picture, and by which threshold. */
int liveness_prepare(struct service_call *call, Biomatch__V1__CameraVerdict verdict,
		     struct probe *probe) BM_MUST_CHECK;
/*
 * Notes how live a picture looks. If the decision depends on that, a face that cannot be judged
 * gets a finding. So does a dark, blurred, covered or poor one that does not look live. A capture
 * that its camera calls an attack gets that finding under every purpose.
 */
void liveness_look(const struct service_call *call, struct probe *probe, double least_room);
/* Whether a frame looks so live that no other is needed, or the purpose does not ask. */
bool liveness_is_clear(const struct service_call *call, const struct probe *frame);
/*
 * Adds a frame to the liveness of a capture or passage, which begins as zeros. The mean log odds of
 * the judged frames decide. If the networks had to judge a frame, the camera's verdicts on others
 * do not count.
 */
void liveness_add(struct liveness *all, const struct liveness *frame);
/* Gives a probe the liveness of its usable frames together. */
void liveness_fuse(struct probe *probe);
/* Whether a face was not judged for a reason that the person cannot correct. */
static inline bool liveness_has_fault(const struct liveness *liveness)
{
	return liveness->result > LIVENESS_NO_ROOM && liveness->result < LIVENESS_LIVE;
}
/* Whether a probe or frame looks presented, and the decision depends on that. */
bool liveness_refuses(const struct service_call *call, const struct probe *probe);
/* Once for a capture: sets the finding of an attack, or fails if the purpose rejects it. */
int liveness_decide(struct service_call *call, struct probe *probe) BM_MUST_CHECK;
/* Whether a capture has missed the threshold only narrowly, and a further try would be counted. */
bool liveness_invites_retry(const struct service_call *call, const struct probe *probe);
/* Counts a capture in the metrics, once for all of its frames. camera is as for camera_name. */
void liveness_count(const struct service_call *call, const char *camera, const struct probe *probe);
/* Leaves *out alone if nothing was judged. */
int liveness_report(struct service_call *call, const struct probe *probe,
		    Biomatch__V1__Liveness **out) BM_MUST_CHECK;

#endif
