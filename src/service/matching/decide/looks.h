/*
 * The workers' looks at the pictures of one probe. Face threads that have nothing else to do join
 * in, each with its own worker. They write only reports, and the call stays with its thread.
 */
#ifndef SERVICE_DECIDE_LOOKS_H
#define SERVICE_DECIDE_LOOKS_H

#include "service/core/call.h"

/*
 * Fills the report and the error of each picture among n probes. After a worker's own failure,
 * later pictures may be left out. If there is a picture, the caller runs on a face thread.
 */
void looks_take(const struct service_call *call, const struct probe *probes, size_t n,
		struct face_report *const *reports, int *errors);
/* Returns a worker's error if the picture is to blame for it, and otherwise 0. */
int looks_damage(int error);

#endif
