/* Signs a CA's revocation list. The functions print what failed, and return an exit code. */
#ifndef CLI_CERT_CRL_H
#define CLI_CERT_CRL_H

#include "cert_record.h"

/*
 * Writes what `record` has revoked to the list's file of `into`, which is locked. The file keeps
 * the lists of other CAs, and the entries of this CA's former list.
 */
int cert_crl_write(const struct cli *cli, const struct issuer *ca, const struct cert_record *record,
		   const struct cert_record *into) BM_MUST_CHECK;
/* Writes the record's own list, if that lacks a revocation or ends before the CA. */
int cert_crl_refresh(const struct cli *cli, const struct issuer *ca,
		     const struct cert_record *record) BM_MUST_CHECK;

#endif
