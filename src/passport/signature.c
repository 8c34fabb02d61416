#include "signature.h"

#include <openssl/rsa.h>

#include "der.h"

static int signature_find_pss_digest(const X509_ALGOR *algorithm)
{
	RSA_PSS_PARAMS *pss =
		ASN1_TYPE_unpack_sequence(ASN1_ITEM_rptr(RSA_PSS_PARAMS), algorithm->parameter);
	int digest = NID_undef;

	if (pss)
		digest = pss->hashAlgorithm ? OBJ_obj2nid(pss->hashAlgorithm->algorithm) : NID_sha1;
	RSA_PSS_PARAMS_free(pss);
	return digest;
}

int signature_find_digest(const X509_ALGOR *algorithm)
{
	int nid = OBJ_obj2nid(algorithm->algorithm), digest;

	if (nid == NID_rsassaPss)
		return signature_find_pss_digest(algorithm);
	return OBJ_find_sigid_algs(nid, &digest, NULL) ? digest : NID_undef;
}

/* Encodes the DigestInfo without parameters. Returns its length, which is positive on success. */
static int signature_encode_bare(struct bytes data, int digest, unsigned char **out)
{
	const EVP_MD *md = EVP_get_digestbynid(digest);
	X509_SIG *info = md ? X509_SIG_new() : NULL;
	unsigned char hash[EVP_MAX_MD_SIZE];
	ASN1_OCTET_STRING *value;
	X509_ALGOR *algorithm;
	unsigned n;
	int len = 0;

	if (!info)
		return 0;
	X509_SIG_getm(info, &algorithm, &value);
	if (EVP_Digest(data.data, data.len, hash, &n, md, NULL) &&
	    X509_ALGOR_set0(algorithm, OBJ_nid2obj(digest), V_ASN1_UNDEF, NULL) &&
	    ASN1_OCTET_STRING_set(value, hash, (int)n))
		len = i2d_X509_SIG(info, out);
	X509_SIG_free(info);
	return len;
}

/* The signed block is compared whole and never parsed, so a forger has no byte to choose. */
bool signature_verify_bare(struct bytes signature, struct bytes data, int digest, EVP_PKEY *key)
{
	EVP_PKEY_CTX *ctx = key && EVP_PKEY_is_a(key, "RSA") ? EVP_PKEY_CTX_new(key, NULL) : NULL;
	unsigned char *expected = NULL;
	int len = ctx ? signature_encode_bare(data, digest, &expected) : 0;
	bool holds =
		len > 0 && EVP_PKEY_verify_init(ctx) == 1 &&
		EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_PADDING) == 1 &&
		EVP_PKEY_verify(ctx, signature.data, signature.len, expected, (size_t)len) == 1;

	OPENSSL_free(expected);
	EVP_PKEY_CTX_free(ctx);
	return holds;
}

/* A certificate or a list: SEQUENCE { signed part, algorithm, BIT STRING }. */
static bool signature_verify_item(const void *object, const ASN1_ITEM *type, int digest,
				  EVP_PKEY *key)
{
	unsigned char *der = NULL;
	int len = ASN1_item_i2d(object, &der, type);
	struct bytes whole = {der, len > 0 ? (size_t)len : 0}, in, bits;
	struct der part, algorithm;
	bool holds = der_take_tag(&whole, V_ASN1_SEQUENCE, &in) && der_take(&in, &part) &&
		     der_take(&in, &algorithm) && der_take_tag(&in, V_ASN1_BIT_STRING, &bits) &&
		     bits.len && !*bits.data &&
		     signature_verify_bare((struct bytes){bits.data + 1, bits.len - 1}, part.whole,
					   digest, key);

	OPENSSL_free(der);
	return holds;
}

bool signature_verify_certificate(X509 *certificate, const X509 *issuer)
{
	EVP_PKEY *key = X509_get0_pubkey(issuer);
	const X509_ALGOR *algorithm;

	if (X509_verify(certificate, key) == 1)
		return true;
	X509_get0_signature(NULL, &algorithm, certificate);
	return !X509_ALGOR_cmp(algorithm, X509_get0_tbs_sigalg(certificate)) &&
	       signature_verify_item(certificate, ASN1_ITEM_rptr(X509),
				     signature_find_digest(algorithm), key);
}

bool signature_verify_list(X509_CRL *list, const X509 *issuer)
{
	EVP_PKEY *key = X509_get0_pubkey(issuer);
	const X509_ALGOR *algorithm;

	if (X509_CRL_verify(list, key) == 1)
		return true;
	X509_CRL_get0_signature(list, NULL, &algorithm);
	return signature_verify_item(list, ASN1_ITEM_rptr(X509_CRL),
				     signature_find_digest(algorithm), key);
}
