/* When the certificates and lists of each country end. */
#include <stdlib.h>
#include <string.h>

#include "base/utc.h"
#include "trust.h"

static struct passive_end *trust_end_of(struct passive_trust *trust, const X509_NAME *name)
{
	char country[3];

	source_country(name, country);
	for (size_t i = 0; i < trust->n_ends; i++) {
		if (!strcmp(trust->ends[i].country, country))
			return &trust->ends[i];
	}
	memcpy(trust->ends[trust->n_ends].country, country, sizeof(country));
	return &trust->ends[trust->n_ends++];
}

int trust_measure(struct passive_trust *trust)
{
	const int n = sk_X509_num(trust->authorities);

	trust->ends = calloc((size_t)n + trust->n_lists, sizeof(*trust->ends));
	if (!trust->ends)
		return BM_ENOMEM;
	for (int i = 0; i < n; i++) {
		const X509 *csca = sk_X509_value(trust->authorities, i);
		struct passive_end *end = trust_end_of(trust, X509_get_subject_name(csca));
		int64_t at = utc_from_asn1(X509_get0_notAfter(csca));

		end->csca_s = at > end->csca_s ? at : end->csca_s;
	}
	for (size_t i = 0; i < trust->n_lists; i++) {
		const X509_CRL *crl = trust->lists[i].crl;
		struct passive_end *end;
		int64_t at = utc_from_asn1(X509_CRL_get0_nextUpdate(crl));

		if (!trust->lists[i].held)
			continue;
		end = trust_end_of(trust, X509_CRL_get_issuer(crl));
		end->checks_lists = rules_for(&trust->revocation, end->country) != TRUST_OFF;
		if (at > end->list_s) {
			end->list_s = at;
			end->list_lifetime_s = at - utc_from_asn1(X509_CRL_get0_lastUpdate(crl));
		}
	}
	return 0;
}

size_t passive_ends(const struct passive_trust *trust, const struct passive_end **out)
{
	*out = trust->ends;
	return trust->n_ends;
}
