/*
 * PKCS#11 URIs (RFC 7512).
 *
 * Thread: any.  Errors: BM_EKEY, with keyfile_fault.  Owns: nothing; the caller wipes the PIN.
 */
#ifndef BASE_PKCS11_URI_H
#define BASE_PKCS11_URI_H

#include <stdbool.h>
#include <stddef.h>

#include "biomatch/error.h"

#define PKCS11_SCHEME "pkcs11:"

/* A decoded value, with a NUL after it. The length is 0 if the URI does not have the attribute. */
struct pkcs11_value {
	char text[256];
	size_t len;
};

struct pkcs11_uri {
	struct pkcs11_value token, manufacturer, model, serial, object, id;
	struct pkcs11_value module_path, pin_value, pin_source;
};

bool pkcs11_is_uri(const char *name);
int pkcs11_uri_parse(const char *text, struct pkcs11_uri *out) BM_MUST_CHECK;

#endif
