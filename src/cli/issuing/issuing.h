/*
 * One run of `cert estate` or `cert officers`. Functions that return an int return an exit code. A
 * fault of one endpoint is a remark, and the run continues. A file that cannot be written ends the
 * run.
 */
#ifndef CLI_ISSUING_ISSUING_H
#define CLI_ISSUING_ISSUING_H

#include "cli/certs/cert_ledger.h"
#include "policy/members.h"

struct issuing {
	const struct cli *cli;
	struct policy *policy;
	char policy_path[PATH_MAX], ca_base[PATH_MAX];
	struct issuer ca;
	char ca_key[CERT_HEX_MAX]; /* as in the record */
	int64_t ca_until_s;
	struct cert_record record; /* locked, except in a dry run */
	struct cert_ledger ledger;
	json_t *issued, *renewed, *remarks, *skipped; /* arrays */
	size_t chosen, lacking; /* endpoints; those of them without a valid certificate */
};

/* run.c */
/* Reads the policy. Call issuing_close after a failure, too. */
int issuing_open(struct issuing *run, const struct cli *cli, const char *folder) BM_MUST_CHECK;
int issuing_open_ca(struct issuing *run) BM_MUST_CHECK;
void issuing_close(struct issuing *run);

/* report.c */
/* Returns whether the options choose this endpoint. */
bool issuing_chooses(const struct issuing *run, const struct policy_member *member);
/* Returns why a name is no member of the estate. */
const char *issuing_why_unlisted(const struct issuing *run, const char *uri);
/* Either file or uri may be "". */
int issuing_remark(struct issuing *run, const char *file, const char *uri,
		   const char *why) BM_MUST_CHECK;
/* Names a file that has no request. Unlike a remark, this does not change the exit code. */
int issuing_skip(struct issuing *run, const char *file) BM_MUST_CHECK;
int issuing_report(const struct issuing *run) BM_MUST_CHECK;

/* endpoint.c */
/* Certifies the key of a request. hash is that key's. */
int issuing_sign(struct issuing *run, const struct policy_member *member, EVP_PKEY *key,
		 const char *hash) BM_MUST_CHECK;
/* Renews the endpoint's certificate in the folder, or makes a key and its first certificate. */
int issuing_provide(struct issuing *run, const struct policy_member *member) BM_MUST_CHECK;
/* Puts the CA's certificate into the folder, unless that has a ca.pem. */
int issuing_copy_ca(const struct issuing *run, const char *folder) BM_MUST_CHECK;

/* requests.c */
int issuing_sign_requests(struct issuing *run) BM_MUST_CHECK;

#endif
