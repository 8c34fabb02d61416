/*
 * Identifies the officer who makes a call. A session or a personal certificate authenticates an
 * officer. If the purpose allows it, the request may state a name and a rank instead.
 */
#ifndef SERVICE_CORE_OFFICER_H
#define SERVICE_CORE_OFFICER_H

#include "call.h"
#include "store/gallery/gallery.h"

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
/* Decrypts the request's session, whether it has ended or not. *out is NULL if it is invalid. */
int officer_read_session(struct service_call *call,
			 const Biomatch__V1__OfficerSession **out) BM_MUST_CHECK;
/* Sets the rank that the policy gives the staff id, or else the title. Returns false for none. */
bool officer_find_rank(const struct service_call *call, Biomatch__V1__Officer *officer);
/* Returns a text in lower case, in the call's memory; NULL without memory. */
char *officer_copy_lower(struct service_call *call, const char *text);

/*
 * Returns the ids of the call's officer as one text, in the call's memory; NULL without memory.
 * Store it beside the name, and compare it only with the functions below. An officer's id is a key,
 * too. With the key "", as of a stated name, the name decides.
 */
char *officer_key(struct service_call *call);
/* Returns whether the call's officer is this person. */
bool officer_is(const struct service_call *call, const char *name, const char *key);
/* Returns whether the call's officer is another person. Both are false if nobody can tell. */
bool officer_is_other(const struct service_call *call, const char *name, const char *key);
/* Returns 0 for another person, else `refusal` with the cause. */
int officer_check_other(struct service_call *call, const char *name, const char *key,
			int refusal) BM_MUST_CHECK;
/* Compares names by their letters and digits alone, without case. */
bool officer_same_name(const char *one, const char *other);

/* Writes the caller's endpoint, and checksums of its officer. Returns the length. */
#define OFFICER_APPROVER_LEN 320
size_t officer_name_approver(const struct service_call *call, char out[OFFICER_APPROVER_LEN]);
/*
 * Returns whether a note of officer_name_approver may name the caller's endpoint or officer, and
 * notes the cause for BM_EAPPROVALOWN. Cuts the note to the endpoint.
 */
bool officer_is_approver(struct service_call *call, char approver[GALLERY_NOTE_MAX]);

/* Encrypts a message as text that only this endpoint can bring back, and only for this use. */
int officer_seal(struct service_call *call, const char *use, const ProtobufCMessage *message,
		 char **out) BM_MUST_CHECK;
/* Decrypts a text of officer_seal. Any error except BM_ENOMEM means that the text is invalid. */
int officer_unseal(struct service_call *call, const char *use, const char *text,
		   const ProtobufCMessageDescriptor *type, ProtobufCMessage **out) BM_MUST_CHECK;
#define OFFICER_SESSION "session"

#endif
