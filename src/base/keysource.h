/*
 * The one way in which all programs load a key. Its name is a path, "credential:NAME" (keyfile.h)
 * or a PKCS#11 URI (pkcs11.h). A file or credential holds the key itself, a PKCS#11 URI, or the key
 * wrapped by an AES key of a token. A wrapped key is text: a first line that says so, the URI of
 * the AES key, and the result of AES-GCM in hexadecimal.
 *
 * Thread: any.
 * Errors: BM_EKEY or BM_ETOKEN, with the cause and the next step in keyfile_fault; BM_ENOMEM.
 * Owns: nothing. keysource_deinit wipes the key.
 */
#ifndef BASE_KEYSOURCE_H
#define BASE_KEYSOURCE_H

#include <openssl/types.h>

#include "bytes.h"
#include "keyfile.h"

#define KEYSOURCE_URI_MAX   1024
#define KEYSOURCE_SHOWN_MAX 256

struct keysource {
	struct keyfile file;         /* the key, unwrapped; empty if it stays in a token */
	char uri[KEYSOURCE_URI_MAX]; /* names the token's key or the wrapping key; or "" */
	bool in_token;
};

/* Call keysource_deinit after a failure, too. */
int keysource_init(struct keysource *source, const char *name) BM_MUST_CHECK;
void keysource_deinit(struct keysource *source);

/* Returns whether a name is a path, which may be relative to some directory. */
bool keysource_is_path(const char *name);
/* Returns the name for a message, without a PIN. */
const char *keysource_shown(const char *name, char out[KEYSOURCE_SHOWN_MAX]);
/* Writes the name and why the key could not be used, after this error. Returns the error. */
int keysource_explain(const char *name, int error, char *message, size_t room);
/* As stamp_of_path, but a key that has no file of its own has a stamp, too. */
uint64_t keysource_stamp(const char *name);

/* Copies 1 to max secrets of len bytes each. Only its owner may have access to the file. */
int keysource_get_secrets(const struct keysource *source, uint8_t *out, size_t len, size_t max,
			  size_t *n) BM_MUST_CHECK;
/*
 * Loads a private key. Returns BM_ETLS if a certificate is given and the key belongs to another
 * one.
 */
int keysource_open_private(const char *name, const X509 *certificate, EVP_PKEY **out) BM_MUST_CHECK;
/* Makes the content of a file that holds the key wrapped by the token's key of this URI. */
int keysource_wrap(const char *uri, struct bytes key, struct keyfile *out) BM_MUST_CHECK;

/* A key as a file in memory, for a reader that needs a path, or that is about to give up root. */
struct keysource_copy {
	int fd; /* the caller closes it; -1 if the key is a plain file or in a token, and has no
		   copy */
	char path[32];
};

int keysource_copy(const char *name, struct keysource_copy *out) BM_MUST_CHECK;

#endif
