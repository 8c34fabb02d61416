/*
 * Identifies the officer who makes a call. A session or a personal certificate authenticates an
 * officer. If the purpose allows it, the request may state a name and a rank instead.
 */
#ifndef SERVICE_CORE_OFFICER_H
#define SERVICE_CORE_OFFICER_H

#include "call.h"

/* The longest name of an authenticated officer, and the longest title and id, in bytes. */
#define OFFICER_TEXT_MAX 255

/* For the prepare stage: refuses a request that has to state a name and does not. */
int officer_check_named(struct service_call *call) BM_MUST_CHECK;
/*
 * Follows the prepare stage, which has returned `error`. Sets call->request.officer, also for the
 * entry of a call that was denied. Returns that error, or why the officer is refused.
 */
int officer_conclude(struct service_call *call, int error) BM_MUST_CHECK;
/* Finds the authenticated officer. Without one *out is NULL, and *refusal may say why. */
int officer_authenticate(struct service_call *call, Biomatch__V1__Officer **out,
			 const char **refusal) BM_MUST_CHECK;

/*
 * Returns whether the call's officer has this id, or this name in any spelling. The id may be "".
 */
bool officer_is(const struct service_call *call, const char *name, const char *id);

/* Writes the caller's endpoint, and checksums of its officer's name and id. Returns the length. */
#define OFFICER_APPROVER_LEN 320
size_t officer_name_approver(const struct service_call *call, char out[OFFICER_APPROVER_LEN]);
/*
 * Returns whether a text of officer_name_approver names the caller's endpoint or officer. Cuts the
 * text to the endpoint.
 */
bool officer_is_approver(const struct service_call *call, char *approver);

/* Encrypts a message as text that only this endpoint can bring back, and only for this use. */
int officer_seal(struct service_call *call, const char *use, const ProtobufCMessage *message,
		 char **out) BM_MUST_CHECK;
/* Decrypts a text of officer_seal. Any error except BM_ENOMEM means that the text is invalid. */
int officer_unseal(struct service_call *call, const char *use, const char *text,
		   const ProtobufCMessageDescriptor *type, ProtobufCMessage **out) BM_MUST_CHECK;
#define OFFICER_SESSION "session"

#endif
