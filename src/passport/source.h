/* Certificates, revocation lists and CMS messages in a file, PEM or DER. */
#ifndef PASSPORT_SOURCE_H
#define PASSPORT_SOURCE_H

#include <openssl/x509.h>
#include <stdbool.h>

#include "base/bytes.h"
#include "biomatch/error.h"

/* A larger file is refused: the PKD's largest has 80 MB. */
#define SOURCE_MAX_FILE ((size_t)256 << 20)

/*
 * Who is given what is found. The first two become the owner of the object; an error of theirs ends
 * the reading. skip hears of what cannot be read: its kind and its number in the file, from 1.
 */
struct source_sink {
	int (*certificate)(void *context, X509 *certificate);
	int (*list)(void *context, X509_CRL *list);
	int (*cms)(void *context, struct bytes message);
	void (*skip)(void *context, const char *what, unsigned number);
	void *context;
};

/* One object in DER; BM_EINVAL where it is none of these. */
int source_read_der(struct bytes der, const struct source_sink *sink) BM_MUST_CHECK;
/* A file in PEM or DER, told apart by content; BM_EINVAL where it is neither. */
int source_read(struct bytes file, const struct source_sink *sink) BM_MUST_CHECK;

/* Whether a certificate is a CA's, as old CSCA certificates show it, too: by being self-issued. */
bool source_is_authority(X509 *certificate);
/* The countryName in capitals, "" where there is none of two letters. */
void source_country(const X509_NAME *name, char country[3]);

/*
 * Country and common name: what a state's CSCA keeps when it changes its key, while a serial number
 * or a unit in its name may change.
 */
#define SOURCE_NAME_KEY 160
void source_name_key(const X509_NAME *name, char key[SOURCE_NAME_KEY]);

#endif
