/*
 * What is stored of a call's pictures: the file, a portrait, or nothing. The process that has read
 * a picture also draws its portrait, if one is needed. A worker has one process at a time, so a
 * picture is decoded again if the call has since read another one, or has left the face thread.
 */
#ifndef SERVICE_DECIDE_KEPT_H
#define SERVICE_DECIDE_KEPT_H

#include "service/core/call.h"

/* Returns what the probe's encounter keeps. Only a request's first probe becomes an encounter. */
enum policy_keep kept_with_encounter(const struct service_call *call, const struct probe *probe);
/* Returns FACE_HOLD if the picture may have to be drawn, else 0. */
unsigned kept_wanted(const struct service_call *call, const struct probe *picture);
/* The face stage: draws the portrait that Enrol or UpdateEncounter may store. */
int kept_draw_for_write(struct service_call *call, struct faceworker *worker,
			struct probe *probe) BM_MUST_CHECK;
/* Has the portraits drawn that the call's case keeps, before the writer gets the call. */
void kept_ask_for_case(struct service_call *call);

/* The writer: these two return the bytes to store. A case may have no probe, and get no bytes. */
struct bytes kept_for_encounter(const struct service_call *call, const struct probe *probe);
struct bytes kept_for_case(const struct service_call *call, const struct probe *probe);

/* Replaces a stored picture by a JPEG that every browser shows. */
int kept_display(struct service_call *call, struct faceworker *worker,
		 ProtobufCBinaryData *picture) BM_MUST_CHECK;
/* Returns the document's picture that an enrolment has brought, or NULL. */
struct probe *kept_document(const struct service_call *call);
/* The face stage: draws its portrait, if a case would keep one. */
void kept_draw_document(struct service_call *call, struct faceworker *worker);

#endif
