/*
 * What ExamineFile has read in a file, sealed for the importer. An import examines its files before
 * it stores the first. It then hands these bytes back, so that no face is read twice, and the
 * daemon keeps nothing meanwhile.
 *
 * Thread: that of the call.  Owns: results are in the call's arena.
 */
#ifndef SERVICE_REGISTER_EXAMINED_H
#define SERVICE_REGISTER_EXAMINED_H

#include "service/core/call.h"
#include "service/matching/decide/copies.h"

/*
 * ExamineFile searches no gallery with more references. That keeps an import linear, and an
 * importer cannot use it to look for a face in a nation's register.
 */
#define EXAMINED_MAX_SEARCHED 10000

/* Returns whether the call's purpose imports files. No other learns what the gallery has of one. */
bool examined_is_allowed(const struct service_call *call);
/* Fails with BM_EDENIED if it does not. `field` may be NULL. */
int examined_allow(struct service_call *call, const char *field) BM_MUST_CHECK;

/* Seals a picture or a template that was hashed and read. */
int examined_seal(struct service_call *call, const struct probe *probe,
		  ProtobufCBinaryData *out) BM_MUST_CHECK;
/* out->embedding is NULL if the file has no usable face. BM_ETEMPLATE for any other bytes. */
int examined_open_face(struct service_call *call, ProtobufCBinaryData sealed,
		       struct copies_face *out) BM_MUST_CHECK;
/* Sets probe->examined if the bytes are about this very picture, and have all that is wanted. */
int examined_reuse(struct service_call *call, ProtobufCBinaryData sealed,
		   struct probe *probe) BM_MUST_CHECK;

#endif
