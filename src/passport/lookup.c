/* Who issued a document signer, and whether it was revoked. */
#include <openssl/x509v3.h>
#include <string.h>

#include "chain.h"
#include "signature.h"
#include "trust.h"

enum lookup_key { LOOKUP_NAMED, LOOKUP_OTHER, LOOKUP_UNNAMED };

/* Whether the signer's certificate names this CSCA's key; some name none, and some a wrong one. */
static enum lookup_key lookup_compare_key(X509 *signer, X509 *csca)
{
	const ASN1_OCTET_STRING *wanted = X509_get0_authority_key_id(signer);
	const ASN1_OCTET_STRING *its = X509_get0_subject_key_id(csca);

	if (!wanted || !its)
		return LOOKUP_UNNAMED;
	return ASN1_OCTET_STRING_cmp(wanted, its) ? LOOKUP_OTHER : LOOKUP_NAMED;
}

static enum trust_chain lookup_check_chain(X509 *signer, X509 *csca, int64_t now_ms)
{
	STACK_OF(X509) *anchors = sk_X509_new_null();
	int error = anchors && sk_X509_push(anchors, csca)
			    ? chain_verify(signer, anchors, NULL, now_ms)
			    : X509_V_ERR_OUT_OF_MEM;

	sk_X509_free(anchors);
	if (error == X509_V_ERR_CERT_HAS_EXPIRED || error == X509_V_ERR_CERT_NOT_YET_VALID)
		return TRUST_CHAIN_EXPIRED;
	return error == X509_V_OK ? TRUST_CHAIN_VALID : TRUST_CHAIN_BROKEN;
}

/*
 * A state has several keys under one name, and several certificates for one key: roots, renewed
 * ones, link certificates. The one with the best chain counts, whatever their order.
 */
struct trust_issuer trust_find_issuer(const struct passive_trust *trust, X509 *signer,
				      int64_t now_ms)
{
	const X509_NAME *name = X509_get_issuer_name(signer);
	struct trust_issuer found = {0};

	for (int wrongly_named = 0; wrongly_named < 2; wrongly_named++) {
		for (int i = 0; i < sk_X509_num(trust->authorities); i++) {
			X509 *csca = sk_X509_value(trust->authorities, i);
			enum trust_chain chain;
			enum lookup_key key;

			if (X509_NAME_cmp(X509_get_subject_name(csca), name) != 0)
				continue;
			key = lookup_compare_key(signer, csca);
			if ((key == LOOKUP_OTHER) != wrongly_named)
				continue;
			if (!signature_verify_certificate(signer, csca)) {
				found.forged = found.forged || key == LOOKUP_NAMED;
				continue;
			}
			chain = lookup_check_chain(signer, csca, now_ms);
			if (chain >= found.chain)
				found = (struct trust_issuer){.certificate = csca, .chain = chain};
			if (chain == TRUST_CHAIN_VALID)
				return found;
		}
	}
	found.forged = found.forged && !found.certificate;
	return found;
}

/* A critical extension limits what a list covers: what it names is revoked, and no more is said. */
static bool lookup_list_holds(const X509_CRL *crl, time_t now)
{
	const ASN1_TIME *next = X509_CRL_get0_nextUpdate(crl);

	return X509_cmp_time(X509_CRL_get0_lastUpdate(crl), &now) < 0 && next &&
	       X509_cmp_time(next, &now) > 0 && X509_CRL_get_ext_by_critical(crl, 1, -1) < 0;
}

static bool lookup_is_listed(X509_CRL *crl, X509 *signer)
{
	X509_REVOKED *entry;

	return X509_CRL_get0_by_serial(crl, &entry, X509_get_serialNumber(signer)) == 1;
}

enum trust_state trust_look_up(const struct passive_trust *trust, X509 *issuer, X509 *signer,
			       int64_t now_ms)
{
	enum defects_state defect = defects_find(&trust->defects, signer);
	enum trust_state state = TRUST_UNKNOWN;
	char name[SOURCE_NAME_KEY];

	if (defect == DEFECTS_REVOKED)
		return TRUST_REVOKED;
	source_name_key(X509_get_subject_name(issuer), name);
	for (size_t i = 0; i < trust->n_lists; i++) {
		const struct trust_list *list = &trust->lists[i];

		if (!list->held || strcmp(list->issuer, name) != 0)
			continue;
		/* What an old list has revoked stays so. */
		if (lookup_is_listed(list->crl, signer))
			return TRUST_REVOKED;
		if (lookup_list_holds(list->crl, (time_t)(now_ms / 1000)))
			state = TRUST_GOOD;
	}
	return defect == DEFECTS_SUSPECTED ? TRUST_SUSPECTED : state;
}
