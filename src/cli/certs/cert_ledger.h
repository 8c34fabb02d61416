/* A CA's record, indexed by name and by key, as it was when it was opened. */
#ifndef CLI_CERT_LEDGER_H
#define CLI_CERT_LEDGER_H

#include "cert.h"
#include "cert_record.h"

/* The JSON objects serve as hash tables. A key is its SHA-256, as in the record. */
struct cert_ledger {
	json_t *names;   /* endpoint -> key -> true, for the CA's valid certificates */
	json_t *keys;    /* key -> endpoint, for the same */
	json_t *revoked; /* key -> true */
};

/* Returns false if memory runs out. Call cert_ledger_deinit then, too. */
bool cert_ledger_init(struct cert_ledger *ledger, const struct cert_record *record,
		      const X509 *ca) BM_MUST_CHECK;
void cert_ledger_deinit(struct cert_ledger *ledger);
/* Returns why this key must not be certified for this endpoint, or NULL. */
const char *cert_ledger_conflict(const struct cert_ledger *ledger, const char *uri,
				 const char *key);
/*
 * Warns of a single new certificate that the policy has no use for, or that is there twice. The
 * policy is in the folder above the CA's, or else in the CA's own. Without one it says nothing.
 */
void cert_ledger_warn(const struct cert_record *record, const X509 *cert, const struct issuer *by);

#endif
