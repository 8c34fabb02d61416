/* What makes certificates and what renews them have in common. */
#ifndef CLI_CERT_H
#define CLI_CERT_H

#include <openssl/x509.h>

#include "base/certname.h"
#include "cli/cli.h"

/* Clocks of endpoints differ. */
#define CERT_BACKDATE_S (-300)

/* A CA's certificate and key; for a new CA itself, both are the new ones. */
struct issuer {
	X509 *cert;
	EVP_PKEY *key;
	const char *base; /* the name of its files, without a suffix; borrowed */
};

/* The holder of a personal certificate. All texts are empty for a device. */
struct cert_person {
	char name[ub_common_name + 1], title[ub_title + 1], staff_id[CERTNAME_MAX];
};

/* Reads base.pem and base.key. An exit code; close the issuer after a failure, too. */
int cert_read_issuer(const struct cli *cli, const char *base, struct issuer *out) BM_MUST_CHECK;
/* The same, but refuses a CA whose certificates could not connect. */
int cert_open_issuer(const struct cli *cli, const char *base, struct issuer *out) BM_MUST_CHECK;
void cert_close_issuer(struct issuer *issuer);
/*
 * Has a CA certify a public key for the names among the arguments from first_name on, records the
 * certificate, and writes it to base.pem. Returns an exit code.
 */
int cert_certify(const struct cli *cli, const char *ca, const char *base, EVP_PKEY *key,
		 size_t first_name) BM_MUST_CHECK;
/*
 * Returns an endpoint's certificate, or NULL if OpenSSL fails. It ends with its CA at the latest.
 * person is NULL for a device.
 */
X509 *cert_make_endpoint(EVP_PKEY *key, const struct issuer *by, const char *uri,
			 const struct cert_person *person, unsigned days);
/* Runs one of the commands of `biomatch cert` with these arguments. */
int cert_run(const struct cli *cli, int (*run)(struct cli *), const char *const *args,
	     size_t n) BM_MUST_CHECK;
bool cert_staff_id_valid(const char *id);
/* Returns the first certificate of a PEM file, or NULL. */
X509 *cert_read_file(const char *path);
/* Returns why a certificate for this key could not connect, or NULL if it could. */
const struct failure *cert_judge_key(EVP_PKEY *key);
/* The same for a CA's key. It signs no handshake, so more kinds work. */
const struct failure *cert_judge_ca_key(EVP_PKEY *key);
/* Returns why a request, which may be NULL, cannot be signed; or NULL if it can. */
const struct failure *cert_judge_request(X509_REQ *request);
/* Returns the days of validity that the options ask for, or the default. */
unsigned cert_days(const struct options *options);
/*
 * Returns whether it is time to renew: in the last fifth of the lifetime, and the last 45 days at
 * most.
 */
bool cert_ends_soon(int64_t left_s, int64_t lifetime_s);
/* Replaces a file, or the target of a link, and keeps its owner and mode. Returns an exit code. */
int cert_replace(const struct cli *cli, const char *path, BIO *from) BM_MUST_CHECK;
/* A new key pair; NULL where OpenSSL fails. */
EVP_PKEY *cert_make_key(bool ed25519);
/* Signs a certificate again, valid for `seconds`. With 0 it keeps its end date. */
bool cert_sign_again(X509 *cert, const struct issuer *by, long seconds);
/* Returns the hash to sign with, or NULL if the key prescribes its own, as Ed25519 does. */
const EVP_MD *cert_digest(const EVP_PKEY *key);
/* Print what failed: "cannot read lane.key: No such file or directory". They give the exit code. */
int cert_fail(const struct cli *cli, const char *file, const char *why, const char *hint);
/* Reports the result of a cert_judge function. Returns EXIT_DONE if fault is NULL. */
int cert_refuse(const struct cli *cli, const char *file, const struct failure *fault) BM_MUST_CHECK;
/* Reports a key that keysource.h has refused. */
int cert_fail_key(const struct cli *cli, const char *name, int error);
int cert_fail_openssl(const struct cli *cli, const char *what);
int cert_fail_path(const struct cli *cli, const char *verb, const char *path, int error);

#endif
