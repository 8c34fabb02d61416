#include "lineage.h"

#include <openssl/err.h>
#include <openssl/sha.h>
#include <openssl/x509v3.h>
#include <stdio.h>
#include <string.h>

#include "bytes.h"
#include "certs.h"

/* The signature is in a comment, because that extension needs no object identifier of our own. */
#define LINEAGE_COMMENT       "successor of a biomatch CA: "
#define LINEAGE_STATEMENT_LEN (sizeof(LINEAGE_COMMENT) + SHA256_DIGEST_LENGTH)
#define LINEAGE_SIGNATURE_MAX 5120

static bool lineage_hash_string(EVP_MD_CTX *hash, const ASN1_STRING *text)
{
	const int len = text ? ASN1_STRING_length(text) : 0;
	char head[16];

	snprintf(head, sizeof(head), "%d:", len);
	return EVP_DigestUpdate(hash, head, strlen(head)) == 1 &&
	       (!len || EVP_DigestUpdate(hash, ASN1_STRING_get0_data(text), (size_t)len) == 1);
}

static const ASN1_STRING *lineage_extension(const X509 *cert, int nid)
{
	const int at = X509_get_ext_by_NID(cert, nid, -1);

	return at < 0 ? NULL : X509_EXTENSION_get_data(X509_get_ext(cert, at));
}

bool lineage_id(const X509 *cert, char out[LINEAGE_HEX])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	EVP_MD_CTX *hash = EVP_MD_CTX_new();
	const uint8_t *subject;
	size_t len;
	const bool done =
		hash && EVP_DigestInit_ex(hash, EVP_sha256(), NULL) == 1 &&
		lineage_hash_string(hash, X509_get0_pubkey_bitstr(cert)) &&
		lineage_hash_string(hash, lineage_extension(cert, NID_subject_alt_name)) &&
		lineage_hash_string(hash, lineage_extension(cert, NID_ext_key_usage)) &&
		X509_NAME_get0_der(X509_get_subject_name(cert), &subject, &len) == 1 &&
		EVP_DigestUpdate(hash, subject, len) == 1 &&
		EVP_DigestFinal_ex(hash, digest, NULL) == 1;

	EVP_MD_CTX_free(hash);
	if (done)
		bytes_to_hex(digest, LINEAGE_HEX / 2, out);
	return done;
}

/* It is positive and has 20 bytes, the most that RFC 5280 allows. Our certificates have 16. */
void lineage_serial_of_hash(const char *hex, char out[LINEAGE_HEX])
{
	snprintf(out, LINEAGE_HEX, "7F%.38s", hex);
}

bool lineage_key_serial(const X509 *cert, char out[LINEAGE_HEX])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];
	char hex[2 * sizeof(digest) + 1];

	if (X509_pubkey_digest(cert, EVP_sha256(), digest, NULL) != 1)
		return false;
	bytes_to_hex(digest, sizeof(digest), hex);
	lineage_serial_of_hash(hex, out);
	return true;
}

ASN1_INTEGER *lineage_parse_serial(const char *hex)
{
	BIGNUM *number = NULL;
	ASN1_INTEGER *serial = BN_hex2bn(&number, hex) ? BN_to_ASN1_INTEGER(number, NULL) : NULL;

	BN_free(number);
	return serial;
}

static bool lineage_statement(const X509 *next, uint8_t out[LINEAGE_STATEMENT_LEN])
{
	memcpy(out, LINEAGE_COMMENT, sizeof(LINEAGE_COMMENT));
	return X509_pubkey_digest(next, EVP_sha256(), out + sizeof(LINEAGE_COMMENT), NULL) == 1;
}

static const EVP_MD *lineage_digest(const EVP_PKEY *key)
{
	return EVP_PKEY_is_a(key, "EC") || EVP_PKEY_is_a(key, "RSA") ? EVP_sha256() : NULL;
}

bool lineage_endorse(X509 *next, EVP_PKEY *former)
{
	uint8_t statement[LINEAGE_STATEMENT_LEN], signature[LINEAGE_SIGNATURE_MAX];
	char text[sizeof(LINEAGE_COMMENT) + 2 * sizeof(signature)] = LINEAGE_COMMENT;
	ASN1_IA5STRING *comment = ASN1_IA5STRING_new();
	EVP_MD_CTX *signer = EVP_MD_CTX_new();
	size_t len = sizeof(signature);
	bool done = comment && signer && lineage_statement(next, statement) &&
		    EVP_DigestSignInit(signer, NULL, lineage_digest(former), NULL, former) == 1 &&
		    EVP_DigestSign(signer, signature, &len, statement, sizeof(statement)) == 1;

	if (done)
		bytes_to_hex(signature, len, text + strlen(LINEAGE_COMMENT));
	done = done && ASN1_STRING_set(comment, text, -1) == 1 &&
	       X509_add1_ext_i2d(next, NID_netscape_comment, comment, 0, 0) == 1;
	EVP_MD_CTX_free(signer);
	ASN1_IA5STRING_free(comment);
	return done;
}

/* Returns the length of the signature, or 0 if there is none. */
static size_t lineage_read_signature(const X509 *ca, uint8_t out[LINEAGE_SIGNATURE_MAX])
{
	ASN1_IA5STRING *comment = X509_get_ext_d2i(ca, NID_netscape_comment, NULL, NULL);
	char text[sizeof(LINEAGE_COMMENT) + 2 * (size_t)LINEAGE_SIGNATURE_MAX] = "";
	const size_t head = strlen(LINEAGE_COMMENT);
	size_t len = 0;

	if (comment)
		snprintf(text, sizeof(text), "%.*s", ASN1_STRING_length(comment),
			 (const char *)ASN1_STRING_get0_data(comment));
	if (strncmp(text, LINEAGE_COMMENT, head) != 0 ||
	    OPENSSL_hexstr2buf_ex(out, LINEAGE_SIGNATURE_MAX, &len, text + head, '\0') != 1)
		len = 0;
	ASN1_IA5STRING_free(comment);
	ERR_clear_error();
	return len;
}

bool lineage_is_successor(const X509 *ca)
{
	uint8_t signature[LINEAGE_SIGNATURE_MAX];

	return lineage_read_signature(ca, signature) > 0;
}

bool lineage_endorses(const X509 *former, const X509 *next)
{
	uint8_t statement[LINEAGE_STATEMENT_LEN], signature[LINEAGE_SIGNATURE_MAX];
	const size_t len = lineage_read_signature(next, signature);
	EVP_PKEY *key = X509_get0_pubkey(former);
	EVP_MD_CTX *check = len && key ? EVP_MD_CTX_new() : NULL;
	const bool is_valid =
		check && lineage_statement(next, statement) &&
		EVP_DigestVerifyInit(check, NULL, lineage_digest(key), NULL, key) == 1 &&
		EVP_DigestVerify(check, signature, len, statement, sizeof(statement)) == 1;

	EVP_MD_CTX_free(check);
	ERR_clear_error();
	return is_valid;
}

bool lineage_has_successor(const X509 *former, const STACK_OF(X509) * cas)
{
	for (int i = 0; i < sk_X509_num(cas); i++) {
		if (lineage_endorses(former, sk_X509_value(cas, i)))
			return true;
	}
	return false;
}

bool lineage_inherits(const X509 *ca, const X509 *former)
{
	return !ASN1_STRING_cmp(X509_get0_pubkey_bitstr(ca), X509_get0_pubkey_bitstr(former)) ||
	       lineage_endorses(former, ca);
}

/* The name alone proves nothing, because all CAs of `biomatch cert ca` have the same. */
static bool lineage_names_same_issuer(X509 *one, X509 *other)
{
	const ASN1_OCTET_STRING *a = X509_get0_authority_key_id(one);
	const ASN1_OCTET_STRING *b = X509_get0_authority_key_id(other);

	return a && b && !ASN1_OCTET_STRING_cmp(a, b) && !X509_issuer_name_cmp(one, other);
}

bool lineage_continues(X509 *later, X509 *cert, const STACK_OF(X509) * cas)
{
	const X509 *former = certs_find_signer(cas, cert), *ca = certs_find_signer(cas, later);

	if (!former)
		return lineage_names_same_issuer(later, cert);
	return ca && lineage_inherits(ca, former);
}

const char *lineage_renewed_path(const char *ca, char out[PATH_MAX])
{
	const char *slash = strrchr(ca, '/');

	snprintf(out, PATH_MAX, "%.*sca.renewed", slash ? (int)(slash + 1 - ca) : 0, ca);
	return out;
}
