#include "cert_crl.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/lineage.h"

/* The next content of a list's file. */
struct cert_crl {
	X509_CRL *list;
	BIO *file; /* has the lists of other CAs */
	bool differs;
};

static bool cert_crl_add_serial(X509_CRL *list, ASN1_INTEGER *serial, int64_t at_s)
{
	X509_REVOKED *revoked = X509_REVOKED_new();
	ASN1_TIME *when = ASN1_TIME_set(NULL, (time_t)at_s);
	const bool done = revoked && when && X509_REVOKED_set_serialNumber(revoked, serial) == 1 &&
			  X509_REVOKED_set_revocationDate(revoked, when) == 1 &&
			  X509_CRL_add0_revoked(list, revoked) == 1;

	if (!done)
		X509_REVOKED_free(revoked);
	ASN1_TIME_free(when);
	return done;
}

static bool cert_crl_add(struct cert_crl *next, const char *hex, int64_t at_s)
{
	ASN1_INTEGER *serial = lineage_parse_serial(hex);
	bool done = serial != NULL;
	X509_REVOKED *found;

	if (done && !X509_CRL_get0_by_serial(next->list, &found, serial)) {
		done = cert_crl_add_serial(next->list, serial, at_s);
		next->differs = true;
	}
	ASN1_INTEGER_free(serial);
	return done;
}

static bool cert_crl_copy_entries(X509_CRL *list, X509_CRL *former)
{
	const STACK_OF(X509_REVOKED) *all = X509_CRL_get_REVOKED(former);

	for (int i = 0; i < sk_X509_REVOKED_num(all); i++) {
		X509_REVOKED *copy = X509_REVOKED_dup(sk_X509_REVOKED_value(all, i));

		if (!copy || X509_CRL_add0_revoked(list, copy) != 1) {
			X509_REVOKED_free(copy);
			return false;
		}
	}
	return true;
}

/* Nothing publishes this list at intervals, so it holds as long as the CA. */
static bool cert_crl_sign(X509_CRL *list, const struct issuer *ca)
{
	ASN1_TIME *now = X509_gmtime_adj(NULL, CERT_BACKDATE_S);
	ASN1_INTEGER *number = ASN1_INTEGER_new();
	X509_EXTENSION *key_id;
	X509V3_CTX context;
	bool done;

	X509V3_set_ctx(&context, ca->cert, NULL, NULL, list, 0);
	key_id = X509V3_EXT_conf_nid(NULL, &context, NID_authority_key_identifier, "keyid,issuer");
	done = now && number && key_id && X509_CRL_set_version(list, X509_CRL_VERSION_2) == 1 &&
	       X509_CRL_set_issuer_name(list, X509_get_subject_name(ca->cert)) == 1 &&
	       X509_CRL_set1_lastUpdate(list, now) == 1 &&
	       X509_CRL_set1_nextUpdate(list, X509_get0_notAfter(ca->cert)) == 1 &&
	       ASN1_INTEGER_set_int64(number, clock_wall_ms()) == 1 &&
	       X509_CRL_add1_ext_i2d(list, NID_crl_number, number, 0, 0) == 1 &&
	       X509_CRL_add_ext(list, key_id, -1) == 1 && X509_CRL_sort(list) == 1 &&
	       X509_CRL_sign(list, ca->key, cert_digest(ca->key)) > 0;
	X509_EXTENSION_free(key_id);
	ASN1_INTEGER_free(number);
	ASN1_TIME_free(now);
	return done;
}

static bool cert_crl_keep(struct cert_crl *next, const struct issuer *ca, X509_CRL *former)
{
	const ASN1_TIME *end = X509_CRL_get0_nextUpdate(former);

	if (X509_CRL_verify(former, X509_get0_pubkey(ca->cert)) != 1)
		return PEM_write_bio_X509_CRL(next->file, former) == 1;
	next->differs |= end && ASN1_TIME_compare(end, X509_get0_notAfter(ca->cert)) < 0;
	return cert_crl_copy_entries(next->list, former);
}

/* The list names each revoked key, whichever CA has certified it. Other programs need the serials.
 */
static bool cert_crl_add_revoked(struct cert_crl *next, const struct issuer *ca,
				 const struct cert_record *record)
{
	char own[CERT_HEX_MAX], key[LINEAGE_HEX];
	bool done = cert_hash_key(X509_get_X509_PUBKEY(ca->cert), own);

	for (size_t i = 0; done && i < record->n; i++) {
		const struct cert_entry *entry = &record->entries[i];
		const int64_t at_s = entry->revoked_s ? entry->revoked_s : clock_wall_ms() / 1000;

		if (!cert_entry_is_revoked(record, ca->cert, entry))
			continue;
		lineage_serial_of_hash(entry->key, key);
		done = cert_crl_add(next, key, at_s) &&
		       (strcmp(entry->ca, own) != 0 || cert_crl_add(next, entry->serial, at_s));
	}
	return done;
}

static int cert_crl_update(const struct cli *cli, const struct issuer *ca,
			   const struct cert_record *record, const struct cert_record *into,
			   bool is_forced)
{
	struct cert_crl next = {X509_CRL_new(), BIO_new(BIO_s_mem()), is_forced};
	bool done = next.list && next.file;
	int result;

	for (int i = 0; done && i < sk_X509_CRL_num(into->lists); i++)
		done = cert_crl_keep(&next, ca, sk_X509_CRL_value(into->lists, i));
	done = done && cert_crl_add_revoked(&next, ca, record);
	if (done && !next.differs)
		result = EXIT_DONE;
	else if (done && cert_crl_sign(next.list, ca) &&
		 PEM_write_bio_X509_CRL(next.file, next.list) == 1)
		result = cert_replace(cli, into->list_path, next.file);
	else
		result = cert_fail_openssl(cli, "sign the revocation list");
	X509_CRL_free(next.list);
	BIO_free(next.file);
	return result;
}

int cert_crl_write(const struct cli *cli, const struct issuer *ca, const struct cert_record *record,
		   const struct cert_record *into)
{
	return cert_crl_update(cli, ca, record, into, true);
}

int cert_crl_refresh(const struct cli *cli, const struct issuer *ca,
		     const struct cert_record *record)
{
	return cert_crl_update(cli, ca, record, record, false);
}
