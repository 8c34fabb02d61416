/*
 * What may be believed of a face worker: hostile pictures ran in it, so its answer
 * and its report are looked at before anything is done with them.
 */
#ifndef FACE_WORKER_REPORT_H
#define FACE_WORKER_REPORT_H

#include <stdbool.h>

#include "face/face.h"
#include "face/lane.h"

/* True for a code that face_engine_run may return. */
bool report_result_valid(int result);
/*
 * True when every number in a report can be worked with, and none is missing that
 * was wanted of a face; dim is the pack's.
 */
bool report_valid(const struct face_report *report, uint32_t dim, unsigned wanted);
/* Returns whether each unread face of a lane continues a settled place of its own. */
bool report_places_valid(const struct face_report *reports, const struct face_lane *lane);
/* True if the bytes begin and end as a JPEG does, so that no browser takes them for a page. */
bool report_jpeg_valid(const uint8_t *data, size_t len);

#endif
