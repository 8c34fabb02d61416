/*
 * Stored pictures are no captures, unless the purpose has `pictures: files`:
 * docs/decisions.md#fresh-captures. Under such a purpose these functions find nothing.
 */
#ifndef SERVICE_DECIDE_FRESH_H
#define SERVICE_DECIDE_FRESH_H

#include "probe.h"

/*
 * Remembers the faces of a capture by their pixels, before its frames are fused. A repeated picture
 * gets the finding BM_ENOTFRESH. It is stale, too, unless it only repeats a frame of this capture.
 * Unread frames are remembered by their files. A second call finds the same.
 */
void fresh_sift(const struct service_call *call, struct probe *probe);
/*
 * The same for a face in a frame of a stream, which has a number of its own. The face is stale once
 * it has not changed for two seconds. Returns whether the stream has seen it, under any purpose.
 */
bool fresh_sift_sighting(const struct service_call *call, uint64_t stream, int64_t captured_ms,
			 struct probe *face);
/* Remembers a picture by its file, since some or all of its faces were not read. */
void fresh_remember_file(const struct service_call *call, const struct probe *picture);
/* Whether another endpoint is known to have sent this file. The picture needs only its hash. */
bool fresh_is_foreign_file(const struct service_call *call, const struct probe *picture);
/*
 * After each probe of a call was fused. The call's capture gets the finding BM_ENOTFRESH, in
 * place of any other, if it was sent before, or is a copy of the other probe or of the named
 * subject's references.
 */
int fresh_check(struct service_call *call, const struct probe *probe) BM_MUST_CHECK;
/* The same for the references of a subject whom a search has found. Opens a snapshot. */
int fresh_check_subject(struct service_call *call, struct probe *capture, const char *gallery,
			const char *subject) BM_MUST_CHECK;
/* After the commit: a capture that has succeeded is used up. */
void fresh_settle(struct service_call *call);
/* The same for another node's capture. Returns false if the name is that of an attempt instead. */
bool fresh_hear(struct service *service, const uint8_t name[KEYS_PSEUDONYM_LEN], int64_t ends_ms);

/* BM_ENOTFRESH if a template of the call's pack is a copy of a reference. Opens a snapshot. */
int fresh_check_reference(struct service_call *call, const char *gallery, const char *subject,
			  const float *embedding) BM_MUST_CHECK;
/* Counts, logs and alerts. camera is "" for an endpoint's only one. Any thread. */
void fresh_report(const struct service_call *call, const char *camera, enum fresh_cause cause);

#endif
