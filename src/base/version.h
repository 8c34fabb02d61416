/*
 * The version of this build, as scripts/version prints it. It is in one small object, so that
 * another commit compiles nothing else anew.
 *
 * Thread: any.
 */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

#include <stdbool.h>
#include <stddef.h>

/* The previous release: the oldest that may run beside this one, as a standby, leader or node. */
#define VERSION_OLDEST_PEER "2.0.0"

/* Ends each refusal of an older peer. */
#define VERSION_PEER_STEP "stop that daemon and upgrade it (docs/install.md#upgrade)"

/* Room for a version, with its NUL. */
#define VERSION_SIZE 48

extern const char bm_version[];

/* Returns true if a peer's version, as in "1.5.0+git...", is before VERSION_OLDEST_PEER. */
bool version_is_too_old(const char *version);
/*
 * Copies the version with which a peer's text begins. It ends before the first character that no
 * version has, so it is safe in a log and in JSON.
 */
void version_copy(const char *text, size_t len, char out[VERSION_SIZE]);

#endif
