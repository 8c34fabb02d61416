/*
 * Material for passive authentication, made with OpenSSL: a country's CSCA, document signers,
 * revocation lists, and signed document security objects.
 */
#ifndef TESTS_SUPPORT_SOD_H
#define TESTS_SUPPORT_SOD_H

#include <openssl/cms.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <openssl/x509v3.h>
#include <stdbool.h>
#include <string.h>
#include <time.h>

#include "base/bytes.h"

enum sod_kind { SOD_RSA, SOD_PSS, SOD_EC_NAMED, SOD_EC_EXPLICIT, SOD_BRAINPOOL, SOD_KINDS };

struct sod_authority {
	EVP_PKEY *key;
	X509 *certificate;
};

static inline EVP_PKEY *sod_make_key(enum sod_kind kind)
{
	EVP_PKEY *key;

	if (kind == SOD_RSA || kind == SOD_PSS)
		return EVP_RSA_gen(2048);
	key = EVP_EC_gen(kind == SOD_BRAINPOOL ? "brainpoolP256r1" : "prime256v1");
	if (key && kind == SOD_EC_EXPLICIT)
		assert_int_equal(EVP_PKEY_set_utf8_string_param(key, OSSL_PKEY_PARAM_EC_ENCODING,
								"explicit"),
				 1);
	return key;
}

static inline void sod_extend(X509 *to, X509 *issuer, int nid, const char *value)
{
	X509_EXTENSION *extension;
	X509V3_CTX ctx;

	X509V3_set_ctx(&ctx, issuer, to, NULL, NULL, 0);
	extension = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
	assert_non_null(extension);
	assert_int_equal(X509_add_ext(to, extension, -1), 1);
	X509_EXTENSION_free(extension);
}

/* documentTypeList of one type (Doc 9303-12). */
static inline void sod_limit_types(X509 *to, char type, bool bare)
{
	const uint8_t list[] = {0x30, 8, 0x02, 1, 0, 0x31, 3, 0x13, 1, (uint8_t)type};
	const uint8_t strings[] = {0x30, 3, 0x13, 1, (uint8_t)type};
	ASN1_OBJECT *oid = OBJ_txt2obj("2.23.136.1.1.6.2", 1);
	ASN1_OCTET_STRING *value = ASN1_OCTET_STRING_new();
	X509_EXTENSION *extension;

	assert_int_equal(ASN1_OCTET_STRING_set(value, bare ? strings : list,
					       bare ? sizeof(strings) : sizeof(list)),
			 1);
	extension = X509_EXTENSION_create_by_OBJ(NULL, oid, 0, value);
	assert_int_equal(X509_add_ext(to, extension, -1), 1);
	X509_EXTENSION_free(extension);
	ASN1_OCTET_STRING_free(value);
	ASN1_OBJECT_free(oid);
}

struct sod_wanted {
	enum sod_kind kind;
	const char *name, *country;         /* NULL for "ut" */
	const EVP_PKEY *key;                /* NULL for a new one */
	const X509_NAME *subject;           /* instead of name and country */
	const struct sod_authority *issuer; /* NULL for a CSCA */
	long from_s, to_s;                  /* from now */
	const char *usage, *extended_usage; /* NULL for what it should be, "" for none */
	const char *types;                  /* of documents, one letter; NULL for no such list */
	const EVP_MD *md;                   /* NULL for SHA-256 */
	bool unusual;                       /* no flag of a CA; types without the set around them */
};

static inline void sod_make(const struct sod_wanted *wanted, struct sod_authority *out)
{
	static long serial = 1;
	/* One of another's making is a link certificate: a new key, certified with the old one. */
	const bool authority = !wanted->issuer || wanted->subject;
	X509_NAME *name = X509_NAME_new();
	X509 *issuer;

	out->key = wanted->key ? EVP_PKEY_dup((EVP_PKEY *)(uintptr_t)wanted->key)
			       : sod_make_key(wanted->kind);
	out->certificate = X509_new();
	assert_non_null(out->key);
	assert_non_null(out->certificate);
	issuer = wanted->issuer ? wanted->issuer->certificate : out->certificate;
	X509_NAME_add_entry_by_txt(
		name, "C", MBSTRING_ASC,
		(const unsigned char *)(wanted->country ? wanted->country : "ut"), -1, -1, 0);
	X509_NAME_add_entry_by_txt(name, "CN", MBSTRING_ASC, (const unsigned char *)wanted->name,
				   -1, -1, 0);
	X509_set_version(out->certificate, 2);
	ASN1_INTEGER_set(X509_get_serialNumber(out->certificate), serial++);
	X509_gmtime_adj(X509_getm_notBefore(out->certificate), wanted->from_s);
	X509_gmtime_adj(X509_getm_notAfter(out->certificate), wanted->to_s);
	X509_set_subject_name(out->certificate, wanted->subject ? wanted->subject : name);
	X509_set_issuer_name(out->certificate,
			     wanted->issuer ? X509_get_subject_name(issuer) : name);
	X509_set_pubkey(out->certificate, out->key);
	if (authority && !wanted->unusual)
		sod_extend(out->certificate, issuer, NID_basic_constraints,
			   "critical,CA:TRUE,pathlen:0");
	if (!wanted->usage || *wanted->usage)
		sod_extend(out->certificate, issuer, NID_key_usage,
			   wanted->usage ? wanted->usage
			   : authority   ? "critical,keyCertSign,cRLSign"
					 : "critical,digitalSignature");
	sod_extend(out->certificate, issuer, NID_subject_key_identifier, "hash");
	if (wanted->issuer)
		sod_extend(out->certificate, issuer, NID_authority_key_identifier, "keyid");
	if (wanted->types)
		sod_limit_types(out->certificate, *wanted->types, wanted->unusual);
	if (wanted->extended_usage)
		sod_extend(out->certificate, issuer, NID_ext_key_usage, wanted->extended_usage);
	assert_true(X509_sign(out->certificate, wanted->issuer ? wanted->issuer->key : out->key,
			      wanted->md ? wanted->md : EVP_sha256()) > 0);
	X509_NAME_free(name);
}

static inline void sod_free(struct sod_authority *authority)
{
	EVP_PKEY_free(authority->key);
	X509_free(authority->certificate);
}

/* A list of this CSCA, with one signer or none. */
static inline X509_CRL *sod_revoke(const struct sod_authority *csca, const X509 *signer,
				   long from_s, long to_s)
{
	X509_CRL *crl = X509_CRL_new();
	ASN1_TIME *at = X509_gmtime_adj(NULL, from_s);

	X509_CRL_set_version(crl, 1);
	X509_CRL_set_issuer_name(crl, X509_get_subject_name(csca->certificate));
	X509_CRL_set1_lastUpdate(crl, at);
	if (signer) {
		X509_REVOKED *revoked = X509_REVOKED_new();

		X509_REVOKED_set_serialNumber(
			revoked, (ASN1_INTEGER *)(uintptr_t)X509_get0_serialNumber(signer));
		X509_REVOKED_set_revocationDate(revoked, at);
		X509_CRL_add0_revoked(crl, revoked);
	}
	X509_gmtime_adj(at, to_s);
	X509_CRL_set1_nextUpdate(crl, at);
	ASN1_TIME_free(at);
	assert_true(X509_CRL_sign(crl, csca->key, EVP_sha256()) > 0);
	return crl;
}

/* Appends a tag, a length of at most 65,535 and what it holds. */
static inline size_t sod_put(uint8_t *to, uint8_t tag, const uint8_t *value, size_t len)
{
	size_t at = 0;

	to[at++] = tag;
	if (len > 255)
		to[at++] = 0x82;
	else if (len > 127)
		to[at++] = 0x81;
	if (len > 255)
		to[at++] = (uint8_t)(len >> 8);
	to[at++] = (uint8_t)len;
	memmove(to + at, value, len);
	return at + len;
}

/* LDSSecurityObject with data groups 1 and 2; of LDS 1.8 with newer. */
static inline size_t sod_security_object(const EVP_MD *md, struct bytes dg1, struct bytes dg2,
					 bool newer, uint8_t *out)
{
	/* LDSVersionInfo: "0108" and Unicode's version */
	static const uint8_t versions[] = {0x30, 14, 0x13, 4,   '0', '1', '0', '8',
					   0x13, 6,  '0',  '4', '0', '0', '0', '0'};
	const struct bytes groups[] = {dg1, dg2};
	uint8_t hashes[1024], one[512], all[2048], digest[256];
	unsigned char *der = NULL;
	unsigned int len;
	size_t n = 0, at = 0, used;
	int oid;

	for (uint8_t group = 1; group <= 2; group++) {
		const uint8_t number[] = {0x02, 0x01, group};

		assert_int_equal(EVP_Digest(groups[group - 1].data, groups[group - 1].len, digest,
					    &len, md, NULL),
				 1);
		memcpy(one, number, sizeof(number));
		used = sizeof(number) + sod_put(one + sizeof(number), 0x04, digest, len);
		n += sod_put(hashes + n, 0x30, one, used);
	}
	oid = i2d_ASN1_OBJECT(OBJ_nid2obj(EVP_MD_get_type(md)), &der);
	assert_true(oid > 0);
	at = sod_put(all, 0x02, (const uint8_t[]){newer}, 1);
	at += sod_put(all + at, 0x30, der, (size_t)oid);
	OPENSSL_free(der);
	at += sod_put(all + at, 0x30, hashes, n);
	if (newer) {
		memcpy(all + at, versions, sizeof(versions));
		at += sizeof(versions);
	}
	return sod_put(out, 0x30, all, at);
}

struct sod_signing {
	const struct sod_authority *signer, *second; /* NULL for one alone */
	enum sod_kind kind;
	const EVP_MD *md, *group_md; /* NULL for SHA-256 */
	const char *type;            /* NULL for a security object's */
	struct bytes dg1;
	bool without_certificate, without_attributes;
	bool by_key;   /* the signer is named by its key, not by issuer and serial number */
	bool misnamed; /* the issuer's name is in another order */
	bool newer;    /* LDS 1.8 */
};

static inline void sod_reorder_issuer(CMS_SignerInfo *info)
{
	X509_NAME *issuer = NULL;
	X509_NAME_ENTRY *first;

	assert_int_equal(CMS_SignerInfo_get0_signer_id(info, NULL, &issuer, NULL), 1);
	first = X509_NAME_delete_entry(issuer, 0);
	assert_int_equal(X509_NAME_add_entry(issuer, first, -1, 0), 1);
	X509_NAME_ENTRY_free(first);
}

static inline void sod_add_signer(CMS_ContentInfo *cms, const struct sod_signing *how,
				  const struct sod_authority *signer, unsigned flags)
{
	CMS_SignerInfo *info = CMS_add1_signer(cms, signer->certificate, signer->key,
					       how->md ? how->md : EVP_sha256(), flags);

	assert_non_null(info);
	if (how->kind == SOD_PSS)
		assert_int_equal(EVP_PKEY_CTX_set_rsa_padding(CMS_SignerInfo_get0_pkey_ctx(info),
							      RSA_PKCS1_PSS_PADDING),
				 1);
}

/* Any content in a signed message, DER, which the caller frees. */
static inline struct bytes sod_sign_content(const struct sod_signing *how, struct bytes content)
{
	const unsigned flags = CMS_BINARY | CMS_PARTIAL | CMS_KEY_PARAM | CMS_NOSMIMECAP |
			       (how->without_certificate ? CMS_NOCERTS : 0) |
			       (how->without_attributes ? CMS_NOATTR : 0) |
			       (how->by_key ? CMS_USE_KEYID : 0);
	ASN1_OBJECT *type = OBJ_txt2obj(how->type ? how->type : "2.23.136.1.1.1", 1);
	CMS_ContentInfo *cms = CMS_sign(NULL, NULL, NULL, NULL, flags);
	BIO *in = BIO_new_mem_buf(content.data, (int)content.len);
	unsigned char *der = NULL;
	int n;

	assert_non_null(cms);
	assert_int_equal(CMS_set1_eContentType(cms, type), 1);
	if (how->second)
		sod_add_signer(cms, how, how->second, flags);
	sod_add_signer(cms, how, how->signer, flags);
	CMS_set_detached(cms, 0);
	assert_int_equal(CMS_final(cms, in, NULL, flags), 1);
	if (how->misnamed)
		sod_reorder_issuer(sk_CMS_SignerInfo_value(CMS_get0_SignerInfos(cms), 0));
	n = i2d_CMS_ContentInfo(cms, &der);
	assert_true(n > 0);
	BIO_free(in);
	CMS_ContentInfo_free(cms);
	ASN1_OBJECT_free(type);
	return (struct bytes){der, (size_t)n};
}

/* A whole EF.SOD, which the caller frees. */
static inline struct bytes sod_sign(const struct sod_signing *how, struct bytes dg2)
{
	uint8_t object[2560], *wrapped;
	size_t len = sod_security_object(how->group_md ? how->group_md : EVP_sha256(), how->dg1,
					 dg2, how->newer, object);
	struct bytes der = sod_sign_content(how, (struct bytes){object, len});

	wrapped = malloc(der.len + 8);
	assert_non_null(wrapped);
	len = sod_put(wrapped, 0x77, der.data, der.len);
	OPENSSL_free((void *)(uintptr_t)der.data);
	return (struct bytes){wrapped, len};
}

#endif
