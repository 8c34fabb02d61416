#include "message.h"

#include <limits.h>
#include <string.h>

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
	if (found && !X509_up_ref(found))
		found = NULL;
	sk_X509_pop_free(certificates, X509_free);
	return found;
}

bool message_verify(CMS_ContentInfo *cms, CMS_SignerInfo *info, X509 *signer)
{
	unsigned char passed[4096];
	bool holds = false;
	BIO *content;

	/* Without signed attributes those of another signature could pass for the content. */
	if (CMS_signed_get_attr_count(info) <= 0)
		return false;
	CMS_SignerInfo_set1_signer_cert(info, signer);
	content = CMS_dataInit(cms, NULL);
	if (content) {
		while (BIO_read(content, passed, sizeof(passed)) > 0)
			;
		holds = CMS_SignerInfo_verify(info) == 1 &&
			CMS_SignerInfo_verify_content(info, content) == 1;
	}
	BIO_free_all(content);
	return holds;
}

struct bytes message_content(CMS_ContentInfo *cms)
{
	ASN1_OCTET_STRING **content = CMS_get0_content(cms);

	if (!content || !*content)
		return (struct bytes){0};
	return (struct bytes){ASN1_STRING_get0_data(*content),
			      (size_t)ASN1_STRING_length(*content)};
}
