#include "signed_list.h"

#include <openssl/x509v3.h>
#include <string.h>
#include <time.h>

#include "chain.h"
#include "der.h"
#include "message.h"
#include "sod.h"

/* Extended usages of those who sign a list (Doc 9303-12, 7.1.1; TR-03129-2, 7.2). */
#define MASTER_LIST_SIGNER "2.23.136.1.1.3"
#define DEFECT_LIST_SIGNER "0.4.0.127.0.7.3.11.2.1.2"

/* The certificates in a master list: SEQUENCE { version INTEGER, SET OF Certificate }. */
static bool signed_list_open(struct bytes content, struct bytes *certificates)
{
	struct bytes in, version;

	return der_take_tag(&content, V_ASN1_SEQUENCE, &in) && !content.len &&
	       der_take_tag(&in, V_ASN1_INTEGER, &version) &&
	       der_take_tag(&in, V_ASN1_SET, certificates) && !in.len;
}

static int signed_list_give(struct bytes certificates, const struct source_sink *sink)
{
	struct der each;
	unsigned number = 0;
	int error = 0;

	while (!error && der_take(&certificates, &each)) {
		const unsigned char *at = each.whole.data;
		X509 *certificate = d2i_X509(NULL, &at, (long)each.whole.len);

		number++;
		if (certificate && at == each.whole.data + each.whole.len) {
			error = sink->certificate(sink->context, certificate);
			continue;
		}
		X509_free(certificate);
		sink->skip(sink->context, "certificate", number);
	}
	if (!error && certificates.len)
		sink->skip(sink->context, "everything from certificate", number + 1);
	return error;
}

/* A root that is not trusted ends a chain where a link certificate of the same key would go on. */
static void signed_list_add_link(STACK_OF(X509) * to, X509 *certificate)
{
	if (certificate && (X509_self_signed(certificate, 0) || !sk_X509_push(to, certificate)))
		X509_free(certificate);
}

/* What may stand between a list's signer and an anchor: from the message, and from the list itself.
 */
static STACK_OF(X509) * signed_list_find_links(CMS_ContentInfo *cms, struct bytes certificates)
{
	STACK_OF(X509) *own = CMS_get1_certs(cms), *links = sk_X509_new_null();
	struct der each;

	while (links && sk_X509_num(own) > 0)
		signed_list_add_link(links, sk_X509_pop(own));
	while (links && der_take(&certificates, &each)) {
		const unsigned char *at = each.whole.data;

		signed_list_add_link(links, d2i_X509(NULL, &at, (long)each.whole.len));
	}
	sk_X509_pop_free(own, X509_free);
	return links;
}

/* Other signers of the same CSCA, those of passports above all, may not sign lists. */
static bool signed_list_may_sign(X509 *signer, const char *usage)
{
	EXTENDED_KEY_USAGE *usages = X509_get_ext_d2i(signer, NID_ext_key_usage, NULL, NULL);
	bool may = !usages && X509_check_ca(signer); /* some CSCAs sign their lists themselves */
	char text[64];

	for (int i = 0; !may && i < sk_ASN1_OBJECT_num(usages); i++)
		may = OBJ_obj2txt(text, sizeof(text), sk_ASN1_OBJECT_value(usages, i), 1) > 0 &&
		      !strcmp(text, usage);
	EXTENDED_KEY_USAGE_free(usages);
	return may;
}

static enum signed_list_fault signed_list_verify(CMS_ContentInfo *cms, CMS_SignerInfo *info,
						 X509 *signer)
{
	struct message_digests used;
	bool holds = message_verify(cms, info, signer, &used);

	if (sod_judge_digest(used.content) != SOD_STRONG ||
	    sod_judge_digest(used.attributes) != SOD_STRONG)
		return SIGNED_LIST_UNSIGNED;
	return holds ? SIGNED_LIST_HOLDS : SIGNED_LIST_CHANGED;
}

static enum signed_list_fault signed_list_check_signer(CMS_ContentInfo *cms, CMS_SignerInfo *info,
						       const char *usage, STACK_OF(X509) * anchors,
						       STACK_OF(X509) * links)
{
	enum signed_list_fault fault = SIGNED_LIST_UNSIGNED;
	bool misnamed;
	X509 *signer = message_find_signer(cms, info, &misnamed);

	if (signer && signed_list_may_sign(signer, usage) && chain_key_is_strong(signer) &&
	    chain_verify(signer, anchors, links, (int64_t)time(NULL) * 1000) == X509_V_OK)
		fault = signed_list_verify(cms, info, signer);
	X509_free(signer);
	return fault;
}

static enum signed_list_fault signed_list_check(CMS_ContentInfo *cms, const char *usage,
						STACK_OF(X509) * anchors, struct bytes certificates)
{
	STACK_OF(CMS_SignerInfo) *infos = CMS_get0_SignerInfos(cms);
	STACK_OF(X509) *links = signed_list_find_links(cms, certificates);
	enum signed_list_fault fault = SIGNED_LIST_UNSIGNED;

	for (int i = 0; fault != SIGNED_LIST_HOLDS && i < sk_CMS_SignerInfo_num(infos); i++) {
		enum signed_list_fault its = signed_list_check_signer(
			cms, sk_CMS_SignerInfo_value(infos, i), usage, anchors, links);

		fault = its == SIGNED_LIST_UNSIGNED ? fault : its;
	}
	sk_X509_pop_free(links, X509_free);
	return fault;
}

enum signed_list_fault signed_list_read(struct bytes message, STACK_OF(X509) * anchors,
					const struct source_sink *sink, bool *defects, int *error)
{
	static const char *const master[] = {MESSAGE_MASTER_LIST, NULL};
	static const char *const defect[] = {MESSAGE_DEFECT_LIST, NULL};
	CMS_ContentInfo *cms = message_parse(message);
	enum signed_list_fault fault = SIGNED_LIST_NONE;
	struct bytes certificates = {0};

	*error = 0;
	*defects = cms && message_is(cms, defect);
	if (*defects)
		fault = signed_list_check(cms, DEFECT_LIST_SIGNER, anchors, certificates);
	else if (cms && message_is(cms, master) &&
		 signed_list_open(message_content(cms), &certificates))
		fault = signed_list_check(cms, MASTER_LIST_SIGNER, anchors, certificates);
	if (fault == SIGNED_LIST_HOLDS && !*defects)
		*error = signed_list_give(certificates, sink);
	CMS_ContentInfo_free(cms);
	return fault;
}
