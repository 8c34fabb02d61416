/*
 * Keys in files and in systemd's credentials. Most code wants keysource.h, which adds tokens.
 *
 * A name is a path or "credential:NAME". If a path does not exist but PATH.cred does, that file is
 * the key as `systemd-creds encrypt` writes it. In a unit, systemd has decrypted it. Outside of
 * one, systemd-creds(1) is run, which needs root.
 *
 * Thread: any.
 * Errors: BM_EKEY; keyfile_fault returns the cause and the next step.
 * Owns: nothing. The caller wipes a struct keyfile.
 */
#ifndef BASE_KEYFILE_H
#define BASE_KEYFILE_H

#include <limits.h>
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "biomatch/error.h"

#define KEYFILE_MAX        ((size_t)32 << 10)
#define KEYFILE_CREDENTIAL "credential:"
#define KEYFILE_ENCRYPTED  ".cred"

struct keyfile {
	uint8_t data[KEYFILE_MAX + 1]; /* a NUL follows the content */
	size_t len;
	bool is_credential; /* it is a copy, or was decrypted: the name is no file to write to */
	bool is_exposed;    /* others than its owner may read or write the file */
};

int keyfile_read(const char *name, struct keyfile *out) BM_MUST_CHECK;
/* Finds a credential of this process's unit. Returns false if there is none. */
bool keyfile_find_credential(const char *name, char path[PATH_MAX]);
/* Returns whether the name leads to a key, which this process may still be unable to read. */
bool keyfile_exists(const char *name);
/* Returns whether PATH.cred exists. */
bool keyfile_has_encrypted(const char *path);
/*
 * Returns whether the key is a credential, and its origin was replaced after systemd had copied it.
 */
bool keyfile_is_outdated(const char *name, const char *origin);

/*
 * Returns why the last use of a key failed on this thread, without the key's name. Never holds a
 * PIN.
 */
const char *keyfile_fault(void);
/* Sets the text that keyfile_fault returns. */
__attribute__((format(printf, 1, 2))) void keyfile_set_fault(const char *format, ...);
#define keyfile_fail(...) (keyfile_set_fault(__VA_ARGS__), BM_EKEY)

#endif
