/*
 * Requests to the OpenID provider, by HTTPS.
 *
 * Thread: those of sign_in.c; a request blocks for ten seconds at most.
 * Errors: BM_EPROVIDER with the cause in the call and in the log; BM_ENOMEM.
 * Owns: the caller releases each JSON value with json_decref.
 */
#ifndef SERVICE_OFFICERS_PROVIDER_H
#define SERVICE_OFFICERS_PROVIDER_H

#include <jansson.h>

#include "service/core/call.h"

int provider_init(void) BM_MUST_CHECK;
void provider_deinit(void);

/* Fetches the provider's metadata (OpenID Connect Discovery 1.0). */
int provider_discover(struct service_call *call, json_t **out) BM_MUST_CHECK;
/*
 * Posts a form as this service's client, to the endpoint that the metadata has under a name. The
 * form has names and values in turn, and ends with NULL. An answer of OAuth with "error" is no
 * error.
 */
int provider_post(struct service_call *call, const json_t *metadata, const char *endpoint,
		  const char *const *form, json_t **out) BM_MUST_CHECK;
/* Fetches the claims from the UserInfo endpoint. */
int provider_user_info(struct service_call *call, const json_t *metadata, const char *access_token,
		       json_t **out) BM_MUST_CHECK;
/* Makes the address of the authorization endpoint with a form as its query, in the call's memory.
 */
int provider_page(struct service_call *call, const json_t *metadata, const char *const *form,
		  char **out) BM_MUST_CHECK;
/* The same for the page that signs out (RP-Initiated Logout 1.0); "" if the provider has none. */
int provider_sign_out_page(struct service_call *call, const json_t *metadata, const char *id_token,
			   const char *redirect_uri, char **out) BM_MUST_CHECK;
/* Requests that page without a browser, which is enough for some providers. Logs a failure. */
void provider_sign_out(struct service_call *call, const char *page);

/* Fails the call with a text that quotes the provider, as one line of whole characters. */
#define PROVIDER_TEXT_MAX 420
int provider_refuse(struct service_call *call, int error, const char *text);

/* Returns a text of an object, or "" if it has none of this name. */
static inline const char *provider_text(const json_t *object, const char *name)
{
	const char *text = json_string_value(json_object_get(object, name));

	return text ? text : "";
}

#endif
