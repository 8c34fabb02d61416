/*
 * Document signers that a defect list (BSI TR-03129-2, 7) names as revoked. What else such a list
 * tells of a signer's documents is passed over.
 */
#ifndef PASSPORT_DEFECTS_H
#define PASSPORT_DEFECTS_H

#include <openssl/x509.h>

#include "base/bytes.h"
#include "biomatch/error.h"

struct defect;

struct defects {
	struct defect *all;
	size_t n, room;
};

enum defects_state {
	DEFECTS_NONE,
	DEFECTS_SUSPECTED, /* under investigation, or for a reason that is not told */
	DEFECTS_REVOKED,
};

/* Adds the signers of a list: what its message signs. BM_EINVAL, BM_ENOMEM. */
int defects_read(struct defects *defects, struct bytes list) BM_MUST_CHECK;
enum defects_state defects_find(const struct defects *defects, X509 *signer);
void defects_free(struct defects *defects);

#endif
