/*
 * The inside of pkcs11.h: one object for each token, which owns the session and the login of all
 * its keys. Tokens, libraries and the digests of refused PINs last until the process ends.
 *
 * Thread: pkcs11_token_get on any; all else in an errand of the token's queue.
 * Errors: those of pkcs11.h.
 */
#ifndef BASE_PKCS11_TOKEN_H
#define BASE_PKCS11_TOKEN_H

#include <p11-kit/pkcs11.h>
#include <stdatomic.h>

#include "errand.h"
#include "pkcs11.h"

struct pkcs11_token {
	struct pkcs11_token *next;
	struct pkcs11_module *module;
	struct pkcs11_value label, manufacturer, model, serial; /* as the URI has them */
	struct errand_queue queue;
	atomic_uint keys; /* that are open */
	CK_SLOT_ID slot;
	CK_SESSION_HANDLE session; /* CK_INVALID_HANDLE if there is none */
	uint64_t sessions;         /* counts them; the handle of an object is valid in one */
	uint64_t module_starts;    /* the module's count when the session began */
};

/* What the library needs for one operation with a key. */
struct pkcs11_handle {
	CK_FUNCTION_LIST *module;
	CK_SESSION_HANDLE session;
	CK_OBJECT_HANDLE object;
};

/* Loads the library, but does not start it. */
int pkcs11_token_get(const struct pkcs11_uri *uri, struct pkcs11_token **out) BM_MUST_CHECK;
/* Returns the session, which may be a new one. pkcs11_token_leave follows a failure, too. */
int pkcs11_token_enter(struct pkcs11_token *token, struct pkcs11_handle *out) BM_MUST_CHECK;
int pkcs11_token_log_in(const struct pkcs11_token *token,
			const struct pkcs11_uri *uri) BM_MUST_CHECK;
void pkcs11_token_leave(struct pkcs11_token *token);
void pkcs11_token_disconnect(struct pkcs11_token *token);
/*
 * Ends the library, so that the next use starts it again: many find a restarted token only then.
 * Returns false if it was started within the last second, or if others use it.
 */
bool pkcs11_token_reset(struct pkcs11_token *token);
/* Sets keyfile_fault. Returns BM_ETOKEN if the fault may pass by itself, otherwise BM_EKEY. */
int pkcs11_fail(const char *what, CK_RV result);

/* pkcs11_operations.c */
CK_RV pkcs11_read(const struct pkcs11_handle *key, CK_OBJECT_HANDLE object, CK_ATTRIBUTE_TYPE type,
		  void *out, CK_ULONG *len);
CK_RV pkcs11_operate(const struct pkcs11_handle *key, enum pkcs11_operation operation,
		     struct bytes in, uint8_t *out, CK_ULONG *len);

#endif
