/* The certificates, revocation lists and defect lists that passports are judged by. */
#ifndef PASSPORT_TRUST_H
#define PASSPORT_TRUST_H

#include <openssl/x509.h>
#include <stdatomic.h>

#include "defects.h"
#include "passive.h"
#include "rules.h"
#include "source.h"

struct trust_list {
	X509_CRL *crl;
	char issuer[SOURCE_NAME_KEY];
	bool held; /* the CSCA that has or had this name has signed it */
};

enum trust_revocation { TRUST_OFF, TRUST_SOFT, TRUST_HARD };
enum trust_sha1 { TRUST_REFUSE, TRUST_REFER, TRUST_STRICT };

struct passive_trust {
	atomic_uint refs;
	STACK_OF(X509) * authorities;
	struct trust_list *lists;
	size_t n_lists, room;
	struct defects defects;
	struct rules revocation, sha1;
	struct passive_end *ends;
	size_t n_ends;
};

/* From worst to best. */
enum trust_chain { TRUST_CHAIN_BROKEN, TRUST_CHAIN_EXPIRED, TRUST_CHAIN_VALID };

/* The CSCA certificate whose key signed this one. */
struct trust_issuer {
	X509 *certificate; /* the trust's; NULL where there is none */
	enum trust_chain chain;
	bool forged; /* there is none, but one whose key the certificate names */
};
struct trust_issuer trust_find_issuer(const struct passive_trust *trust, X509 *signer,
				      int64_t now_ms);

enum trust_state {
	TRUST_GOOD,
	TRUST_UNKNOWN, /* no list that holds now */
	TRUST_SUSPECTED,
	TRUST_REVOKED,
};
/* ends.c: fills in ends. */
int trust_measure(struct passive_trust *trust) BM_MUST_CHECK;

enum trust_state trust_look_up(const struct passive_trust *trust, X509 *issuer, X509 *signer,
			       int64_t now_ms);

#endif
