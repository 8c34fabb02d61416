/*
 * The endpoint that a certificate names: its own URI biomatch://..., or else the result of the
 * first rule that fits its other names. Rules are lines of a pattern, a tab and an endpoint, as
 * server.endpoint_names in biomatchd.yaml(5) describes them.
 *
 * Thread: any.  Owns: nothing.
 */
#ifndef BASE_CERTNAME_H
#define BASE_CERTNAME_H

#include <openssl/types.h>
#include <stdbool.h>

#include "biomatch/error.h"

#define CERTNAME_SCHEME "biomatch://"
#define CERTNAME_UPN    "UPN"
#define CERTNAME_MAX    256

/*
 * Returns whether a URI has four parts of letters, digits, '-', '_' and '.', as the service reads
 * them.
 */
bool certname_is_endpoint(const char *uri);
/* Returns BM_EINVAL if a rule is wrong. The message describes the first such rule. */
int certname_check_rules(const char *rules, char message[CERTNAME_MAX]) BM_MUST_CHECK;
/*
 * out is "" if the certificate names no endpoint, or several. rules may be NULL. Returns BM_ETLS if
 * its names cannot be read.
 */
int certname_endpoint(const X509 *certificate, const char *rules,
		      char out[CERTNAME_MAX]) BM_MUST_CHECK;
/* Returns the user principal name of a GENERAL_NAME; NULL for any other kind of name. */
struct GENERAL_NAME_st;
const ASN1_STRING *certname_upn(const struct GENERAL_NAME_st *name);
/* Returns whether an entry of a subject is a folder of Active Directory, as CN=Users is. */
bool certname_is_folder(const X509_NAME *subject, int at);
/* Copies the next field of a list such as "serialNumber, UPN". Returns false after the last. */
bool certname_next_field(const char **list, char out[CERTNAME_MAX]);

#endif
