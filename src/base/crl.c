#include "crl.h"

#include <openssl/err.h>
#include <openssl/sha.h>
#include <stdlib.h>
#include <string.h>

#include "crypto.h"
#include "utc.h"

/* `biomatch cert revoke` dates its lists back by five minutes. */
#define CRL_BACKDATED_MIN_MS 290000
#define CRL_BACKDATED_MAX_MS 360000

int crl_identify(struct bytes der, struct crl_id *out)
{
	uint8_t digest[SHA256_DIGEST_LENGTH];

	if (!SHA256(der.data, der.len, digest))
		return BM_ENOMEM;
	memcpy(out->bytes, digest, sizeof(out->bytes));
	return 0;
}

bool crl_same_ca(const X509 *a, const X509 *b)
{
	return !ASN1_STRING_cmp(X509_get0_pubkey_bitstr(a), X509_get0_pubkey_bitstr(b)) &&
	       !X509_subject_name_cmp(a, b);
}

static const X509 *crl_find_signer(X509_CRL *list, const STACK_OF(X509) * cas)
{
	for (int i = 0; i < sk_X509_num(cas); i++) {
		const X509 *ca = sk_X509_value(cas, i);

		if (!X509_NAME_cmp(X509_get_subject_name(ca), X509_CRL_get_issuer(list)) &&
		    X509_CRL_verify(list, X509_get0_pubkey(ca)) == 1)
			return ca;
	}
	return NULL;
}

static void crl_read_facts(struct crl *crl)
{
	X509_REVOKED *entry;
	int64_t number;

	crl->made_ms = 1000 * utc_from_asn1(X509_CRL_get0_lastUpdate(crl->parsed));
	crl->ends_ms = 1000 * utc_from_asn1(X509_CRL_get0_nextUpdate(crl->parsed));
	crl->number = X509_CRL_get_ext_d2i(crl->parsed, NID_crl_number, NULL, NULL);
	/* Only the number marks such a list: it is the time in milliseconds, and the date is set
	 * back. */
	crl->is_final = crl->number && ASN1_INTEGER_get_int64(&number, crl->number) == 1 &&
			number > crl->made_ms + CRL_BACKDATED_MIN_MS &&
			number < crl->made_ms + CRL_BACKDATED_MAX_MS;
	/* The first lookup sorts the entries, which no handshake should wait for. */
	(void)X509_CRL_get0_by_serial(crl->parsed, &entry, X509_get0_serialNumber(crl->ca));
}

static int crl_parse(struct crl *crl, const STACK_OF(X509) * cas)
{
	const uint8_t *at = crl->der;

	crl->parsed = d2i_X509_CRL(NULL, &at, (long)crl->len);
	if (!crl->parsed || at != crl->der + crl->len)
		return BM_EINVAL;
	crl->ca = crl_find_signer(crl->parsed, cas);
	if (!crl->ca)
		return BM_ETLS;
	crl_read_facts(crl);
	return 0;
}

int crl_init(struct crl *crl, struct bytes der, const STACK_OF(X509) * cas)
{
	int error;

	*crl = (struct crl){.len = der.len};
	if (!der.len)
		return BM_EINVAL;
	crl->der = malloc(der.len);
	if (!crl->der)
		return BM_ENOMEM;
	memcpy(crl->der, der.data, der.len);
	(void)crypto_ran_out();
	error = crl_parse(crl, cas);
	if (crypto_ran_out())
		error = BM_ENOMEM;
	ERR_clear_error();
	return error ? error : crl_identify(der, &crl->id);
}

int crl_init_copy(struct crl *crl, const struct crl *from)
{
	*crl = *from;
	crl->der = malloc(from->len);
	crl->parsed = X509_CRL_up_ref(from->parsed) == 1 ? from->parsed : NULL;
	crl->number = from->number ? ASN1_INTEGER_dup(from->number) : NULL;
	if (!crl->der || !crl->parsed || (from->number && !crl->number))
		return BM_ENOMEM;
	memcpy(crl->der, from->der, from->len);
	return 0;
}

void crl_deinit(struct crl *crl)
{
	ASN1_INTEGER_free(crl->number);
	X509_CRL_free(crl->parsed);
	free(crl->der);
}

static const ASN1_OCTET_STRING *crl_extension(const struct crl *crl, int nid)
{
	const int at = X509_CRL_get_ext_by_NID(crl->parsed, nid, -1);

	return at < 0 ? NULL : X509_EXTENSION_get_data(X509_CRL_get_ext(crl->parsed, at));
}

/* A CA may divide its entries among distribution points, and between a base and a delta. */
static bool crl_same_scope(const struct crl *a, const struct crl *b)
{
	const ASN1_OCTET_STRING *one = crl_extension(a, NID_issuing_distribution_point);
	const ASN1_OCTET_STRING *other = crl_extension(b, NID_issuing_distribution_point);

	return a->ca == b->ca && a->is_final == b->is_final &&
	       !crl_extension(a, NID_delta_crl) == !crl_extension(b, NID_delta_crl) &&
	       (one && other ? !ASN1_STRING_cmp(one, other) : one == other);
}

static bool crl_includes(const struct crl *whole, const struct crl *part)
{
	const STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(part->parsed);
	X509_REVOKED *found;

	for (int i = 0; i < sk_X509_REVOKED_num(entries); i++) {
		const X509_REVOKED *entry = sk_X509_REVOKED_value(entries, i);

		if (!X509_CRL_get0_by_serial(whole->parsed, &found,
					     X509_REVOKED_get0_serialNumber(entry)))
			return false;
	}
	return true;
}

static int crl_compare_numbers(const struct crl *a, const struct crl *b)
{
	return a->number && b->number ? ASN1_INTEGER_cmp(a->number, b->number)
				      : !!a->number - !!b->number;
}

bool crl_replaces(const struct crl *later, const struct crl *former)
{
	const int order = crl_compare_numbers(later, former);

	/* Other servers do not get a long list, so they still need the former one. */
	if (!crl_same_scope(later, former) ||
	    (later->len > CRL_SHARED_MAX && former->len <= CRL_SHARED_MAX))
		return false;
	if (!later->is_final && (order || later->made_ms != former->made_ms))
		return order >= 0 && later->made_ms >= former->made_ms;
	if (!crl_includes(later, former))
		return false;
	if (!crl_includes(former, later))
		return true;
	return order ? order > 0 : memcmp(&later->id, &former->id, sizeof(later->id)) > 0;
}
