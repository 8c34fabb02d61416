/*
 * Probes: from the request's picture or template to an embedding.
 */
#ifndef SERVICE_DECIDE_PROBE_H
#define SERVICE_DECIDE_PROBE_H

#include "biomatch/v1/common.pb-c.h"
#include "face/face.h"
#include "service/core/call.h"

/* Checks the request's probe once policy has named the purpose, and adds it to the call's. */
int probe_prepare(struct service_call *call, const Biomatch__V1__Probe *from, const char *field,
		  enum probe_role role, struct probe *probe);
/* The same for RPCs that take captures as pictures only. */
int probe_prepare_image(struct service_call *call, const Biomatch__V1__Image *from,
			const char *field, struct probe *probe);
/* Computes or unseals the embedding. A finding is not an error unless the purpose says so. */
int probe_run(struct service_call *call, struct faceworker *worker, struct probe *probe);
/*
 * The steps of probe_run, in order. They hash the inputs that have no hash yet, read n frames or a
 * probe without frames, apply the rules of a whole capture, and add a second model's view. A
 * damaged picture fails only in the third step, and only if the probe has no other.
 */
int probe_hash(struct service_call *call, struct probe *probe) BM_MUST_CHECK;
int probe_read(struct service_call *call, struct probe *inputs, size_t n) BM_MUST_CHECK;
int probe_conclude(struct service_call *call, struct faceworker *worker,
		   struct probe *probe) BM_MUST_CHECK;
int probe_look_again(struct service_call *call, struct probe *probe) BM_MUST_CHECK;
/* The last of these steps for any picture that the first model has read, whatever the call. */
int probe_add_second(struct service_call *call, struct probe *probe) BM_MUST_CHECK;
/*
 * The same for a stored face, if the second model decides and has its template. If encounter is
 * NULL, the subject's references are fused.
 */
int probe_load_second(struct service_call *call, struct gallery_snapshot *snapshot,
		      const char *gallery, const char *subject, const char *encounter,
		      struct probe *probe) BM_MUST_CHECK;
/*
 * Two steps of reading a picture: the worker's reports, and what the purpose makes of one.
 * liveness_decide follows.
 */
int probe_look(struct service_call *call, struct faceworker *worker, struct probe *probe,
	       struct face_report *reports) BM_MUST_CHECK;
void probe_judge(struct service_call *call, struct probe *probe, struct face_report *report);
/* The first of these steps for a frame of a lane, with a report for each face. */
int probe_look_at_each(struct service_call *call, struct faceworker *worker, struct probe *probe,
		       const struct face_lane *lane, struct face_report *reports) BM_MUST_CHECK;
/* The box of a picture's main face, in which another model finds the same face. */
struct face_region probe_face_region(const struct probe *picture);
/* Gives a probe that was looked at a finding, in place of its templates. */
static inline void probe_refer(struct probe *probe, int finding)
{
	probe->finding = finding;
	probe->embedding = NULL;
	probe->second = (struct model_view){0};
}

#define PROBE_VIEWS 2
/*
 * The probe by each model that may decide, the preferred one first; returns how many. A claim is
 * decided by the first one that has its templates and a calibration. Searches: see search_plan.h.
 */
size_t probe_views(const struct service_call *call, struct gallery_snapshot *snapshot,
		   const struct probe *probe, struct model_view out[PROBE_VIEWS]);

/* Attempts that thresholds are corrected for: used and unread frames, times the other probe's. */
unsigned probe_attempts(const struct service_call *call);

/* What was seen; NULL when memory is out. */
Biomatch__V1__ProbeReport *probe_report(struct service_call *call, const struct probe *probe);
/* Returns a report with only the picture's size and faces. `report` may be NULL. */
Biomatch__V1__ProbeReport *probe_report_faces(struct service_call *call,
					      const struct face_report *report);
/* Seals the probe's embedding for the caller. */
int probe_seal(struct service_call *call, const struct probe *probe, Biomatch__V1__Template **out);

#endif
