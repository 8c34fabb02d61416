#include "message.h"

#include <limits.h>
#include <openssl/pkcs7.h>
#include <string.h>

#include "signature.h"

#define OID_ROOM 64

CMS_ContentInfo *message_parse(struct bytes der)
{
	const unsigned char *at = der.data;
	CMS_ContentInfo *cms;

	if (!der.len || der.len > LONG_MAX)
		return NULL;
	cms = d2i_CMS_ContentInfo(NULL, &at, (long)der.len);
	if (cms && at == der.data + der.len && OBJ_obj2nid(CMS_get0_type(cms)) == NID_pkcs7_signed)
		return cms;
	CMS_ContentInfo_free(cms);
	return NULL;
}

bool message_is(CMS_ContentInfo *cms, const char *const *types)
{
	const ASN1_OBJECT *type = CMS_get0_eContentType(cms);
	char text[OID_ROOM];
	int len = type ? OBJ_obj2txt(text, sizeof(text), type, 1) : 0;

	for (; len > 0 && len < OID_ROOM && *types; types++) {
		if (!strcmp(*types, text))
			return true;
	}
	return false;
}

static X509 *message_find_serial(STACK_OF(X509) * certificates, const ASN1_INTEGER *serial)
{
	X509 *found = NULL;

	for (int i = 0; serial && i < sk_X509_num(certificates); i++) {
		X509 *at = sk_X509_value(certificates, i);

		if (ASN1_INTEGER_cmp(X509_get0_serialNumber(at), serial) != 0)
			continue;
		if (found)
			return NULL;
		found = at;
	}
	return found;
}

X509 *message_find_signer(CMS_ContentInfo *cms, CMS_SignerInfo *info, bool *misnamed)
{
	STACK_OF(X509) *certificates = CMS_get1_certs(cms);
	ASN1_INTEGER *serial = NULL;
	X509 *found = NULL;

	for (int i = 0; !found && i < sk_X509_num(certificates); i++) {
		if (!CMS_SignerInfo_cert_cmp(info, sk_X509_value(certificates, i)))
			found = sk_X509_value(certificates, i);
	}
	*misnamed = !found;
	if (!found && CMS_SignerInfo_get0_signer_id(info, NULL, NULL, &serial))
		found = message_find_serial(certificates, serial);
	if (!found && sk_X509_num(certificates) == 1)
		found = sk_X509_value(certificates, 0);
	if (found && !X509_up_ref(found))
		found = NULL;
	sk_X509_pop_free(certificates, X509_free);
	return found;
}

/* The value of a signed attribute that occurs once, with one value of this type; else NULL. */
static const void *message_find_attribute(const CMS_SignerInfo *info, int nid, int type)
{
	return CMS_signed_get0_data_by_OBJ(info, OBJ_nid2obj(nid), -3, type);
}

/* Without signed attributes those of another signature could pass for the content. */
static bool message_names_content(const CMS_SignerInfo *info, struct bytes content, int digest)
{
	const ASN1_OCTET_STRING *named =
		message_find_attribute(info, NID_pkcs9_messageDigest, V_ASN1_OCTET_STRING);
	const EVP_MD *md = EVP_get_digestbynid(digest);
	unsigned char hash[EVP_MAX_MD_SIZE];
	unsigned len;

	return named && md && message_find_attribute(info, NID_pkcs9_contentType, V_ASN1_OBJECT) &&
	       EVP_Digest(content.data, content.len, hash, &len, md, NULL) &&
	       (unsigned)ASN1_STRING_length(named) == len &&
	       !memcmp(ASN1_STRING_get0_data(named), hash, len);
}

/* The caller frees the stack; its attributes belong to the message. */
static STACK_OF(X509_ATTRIBUTE) * message_list_attributes(const CMS_SignerInfo *info)
{
	STACK_OF(X509_ATTRIBUTE) *all = sk_X509_ATTRIBUTE_new_null();

	for (int i = 0; all && i < CMS_signed_get_attr_count(info); i++) {
		if (!sk_X509_ATTRIBUTE_push(all, CMS_signed_get_attr(info, i))) {
			sk_X509_ATTRIBUTE_free(all);
			return NULL;
		}
	}
	return all;
}

/* Verifies by signatureAlgorithm, whose digest OpenSSL's CMS ignores. */
static bool message_verify_attributes(CMS_SignerInfo *info, const X509_ALGOR *algorithm, int digest,
				      EVP_PKEY *key)
{
	const ASN1_ITEM *type = ASN1_ITEM_rptr(PKCS7_ATTR_VERIFY);
	const ASN1_STRING *value = CMS_SignerInfo_get0_signature(info);
	const struct bytes signature = {ASN1_STRING_get0_data(value),
					(size_t)ASN1_STRING_length(value)};
	STACK_OF(X509_ATTRIBUTE) *attributes = message_list_attributes(info);
	unsigned char *der = NULL;
	int len = attributes ? ASN1_item_i2d((const void *)attributes, &der, type) : 0;
	bool holds =
		len > 0 && key &&
		(ASN1_item_verify(type, algorithm, value, attributes, key) == 1 ||
		 signature_verify_bare(signature, (struct bytes){der, (size_t)len}, digest, key));

	OPENSSL_free(der);
	sk_X509_ATTRIBUTE_free(attributes);
	return holds;
}

bool message_verify(CMS_ContentInfo *cms, CMS_SignerInfo *info, X509 *signer,
		    struct message_digests *used)
{
	X509_ALGOR *digest, *algorithm;
	int named;

	CMS_SignerInfo_get0_algs(info, NULL, NULL, &digest, &algorithm);
	used->content = used->attributes = OBJ_obj2nid(digest->algorithm);
	if (!message_names_content(info, message_content(cms), used->content))
		return false;
	CMS_SignerInfo_set1_signer_cert(info, signer);
	if (CMS_SignerInfo_verify(info) == 1)
		return true;
	named = signature_find_digest(algorithm);
	if (named != NID_undef)
		used->attributes = named;
	return message_verify_attributes(info, algorithm, used->attributes,
					 X509_get0_pubkey(signer));
}

struct bytes message_content(CMS_ContentInfo *cms)
{
	ASN1_OCTET_STRING **content = CMS_get0_content(cms);

	if (!content || !*content)
		return (struct bytes){0};
	return (struct bytes){ASN1_STRING_get0_data(*content),
			      (size_t)ASN1_STRING_length(*content)};
}
