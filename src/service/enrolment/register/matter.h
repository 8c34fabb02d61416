/*
 * The matter of a legal hold. The audit log has only its SHA-256, so a hold that a replay has
 * placed stands for "sha256:" and that hash in hexadecimal. Both texts mean the same matter.
 *
 * Thread: any.  Errors: those of audit_hash.
 */
#ifndef SERVICE_REGISTER_MATTER_H
#define SERVICE_REGISTER_MATTER_H

#include "store/audit/audit.h"
#include "store/gallery/gallery_store.h"

void matter_of_hash(const uint8_t hash[AUDIT_HASH_LEN], char out[GALLERY_MATTER_MAX + 1]);
/* Finds out whether the first text has the hash of the second. */
int matter_stands_for(const char *hashed, const char *name, bool *out) BM_MUST_CHECK;
/* Finds out whether two texts are equal, or one stands for the other by its hash. */
int matter_compare(const char *a, const char *b, bool *is_same) BM_MUST_CHECK;

#endif
