/*
 * The next content of a PEM file. It is written beside the file, so that it can be tried before it
 * takes that file's place. Functions that return a bool leave the cause of a failure in errno.
 */
#ifndef CLI_RENEWING_DRAFT_H
#define CLI_RENEWING_DRAFT_H

#include <limits.h>
#include <openssl/x509.h>
#include <stdbool.h>

#include "biomatch/error.h"

struct draft {
	char target[PATH_MAX];    /* the file itself, if its name was a symbolic link */
	char path[PATH_MAX + 16]; /* of the draft; "" unless it is on disk */
	char *text;
	bool differs;
	bool stands_in; /* it could not get the file's owner or group */
};

/* Reads the file. Close the draft after a failure, too. */
bool draft_open(struct draft *draft, const char *path) BM_MUST_CHECK;
/* Replaces a certificate, and keeps all other text. Either may be NULL, to add or to remove one. */
bool draft_change(struct draft *draft, const X509 *former, const X509 *next) BM_MUST_CHECK;
/* Writes the draft with the file's owner and mode. */
bool draft_write(struct draft *draft) BM_MUST_CHECK;
bool draft_commit(struct draft *draft) BM_MUST_CHECK;
/* Removes a draft that was not committed. */
void draft_close(struct draft *draft);

#endif
