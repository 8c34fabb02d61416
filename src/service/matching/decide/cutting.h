/*
 * The photograph for a card, cut out of a camera's frame: docs/decisions.md#cutting-a-portrait.
 *
 * The frame passes the guards of any capture, since only it shows the edges of a print. The
 * worker's JPEG is then read as a picture of its own, so a later call finds the same in it.
 */
#ifndef SERVICE_DECIDE_CUTTING_H
#define SERVICE_DECIDE_CUTTING_H

#include "biomatch/v1/analysis_service.pb-c.h"
#include "probe.h"

struct cutting {
	struct face_cut place;
	struct probe portrait; /* it has no report if nothing was cut */
};

/* The face stage, after probe_run of a frame with is_scene. `wanted` has FACE_* for the JPEG. */
int cutting_run(struct service_call *call, struct faceworker *worker, const struct probe *frame,
		unsigned wanted, struct cutting *cutting) BM_MUST_CHECK;
/* Returns the response's message, or NULL when memory is out. */
Biomatch__V1__Portrait *cutting_report(struct service_call *call, const struct face_cut *place,
				       struct bytes jpeg);

#endif
