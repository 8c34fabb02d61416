/*
 * Passive authentication (ICAO Doc 9303-11, 5.1): whether the issuing state signed
 * what a passport chip holds. The document security object (EF.SOD) is a CMS
 * signature over digests of the chip's files, by a document signer whose
 * certificate a country signing CA (CSCA) issued. The CSCAs that are trusted, and
 * their revocation lists, are files of the operator.
 *
 * Signatures and chains are OpenSSL's: RSA, RSA-PSS and ECDSA on named or explicit
 * curves, with digests from SHA-224 up and keys of 80 bits of strength or more.
 * The signer's certificate and the data groups may use SHA-1.
 *
 * Thread: a trust is immutable once open; any thread.
 * Errors: BM_ECONF with the file and the reason in the message; BM_ENOMEM.
 */
#ifndef PASSPORT_PASSIVE_H
#define PASSPORT_PASSIVE_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/bytes.h"
#include "biomatch/error.h"

/* A longer EF.SOD is refused: with its certificate one has two to four thousand bytes. */
#define PASSIVE_MAX_SOD 65536u

#define PASSIVE_MESSAGE_LEN 512

struct passive_trust;

/* What is found about a document. The first that keeps it from being authentic has the lowest
 * number. */
enum passive_finding {
	PASSIVE_NOTHING,
	PASSIVE_MALFORMED,            /* a file in another form, or no signer with certificate */
	PASSIVE_ALGORITHM,            /* a digest or a key that is too weak, or not known */
	PASSIVE_SIGNER_UNKNOWN,       /* no document signer of a CSCA that is trusted */
	PASSIVE_SIGNER_EXPIRED,       /* its certificate, or its CSCA's, is not valid now */
	PASSIVE_SIGNER_REVOKED,       /* by its CSCA's list, or by a defect list */
	PASSIVE_REVOCATION_UNKNOWN,   /* no list of its CSCA holds now, and one must */
	PASSIVE_SIGNATURE,            /* the signature is not the signer's */
	PASSIVE_DIGEST,               /* a data group is not the one that was signed */
	PASSIVE_REVOCATION_UNCHECKED, /* no list of its CSCA holds now, and none must */
	PASSIVE_SIGNER_IDENTIFIER,    /* the signature names its certificate wrongly */
	PASSIVE_CHECK_DIGITS,  /* DG1 has no machine-readable zone whose check digits are right */
	PASSIVE_ISSUING_STATE, /* DG1 names another state than the signer's */
	PASSIVE_FINDINGS
};

/* As BSI TR-03135 has it; the worst of all findings counts. */
enum passive_result {
	PASSIVE_AUTHENTIC,
	PASSIVE_UNDETERMINED, /* what could be checked holds, and something could not */
	PASSIVE_NOT_AUTHENTIC,
};

enum passive_file { PASSIVE_FILE_SOD, PASSIVE_FILE_DG2, PASSIVE_FILE_DG1, PASSIVE_FILES };

struct passive_verdict {
	enum passive_result result;
	enum passive_finding finding; /* the first that led to the result; PASSIVE_NOTHING */
	uint32_t findings;            /* all of them: bit 1 << finding */
	uint32_t malformed; /* the files that PASSIVE_MALFORMED is about: bit 1 << passive_file */
	char country[3];    /* of the CSCA, as its certificate says; "" where it is not known */
	/* DG1's date of birth as YYMMDD, with '<' for unknown parts, or "". The caller wipes it. */
	char birth[7];
};

/*
 * Where trust comes from, and what is asked of a document. A path is a file or a directory: CSCA
 * certificates, link certificates among them, revocation lists and defect lists, PEM or DER. The
 * rules are words, or "default=WORD CC=WORD ..." with exceptions by country.
 */
struct passive_options {
	const char *csca;
	const char *crl;        /* more lists; NULL for none */
	const char *revocation; /* off, soft or hard; NULL: hard with crl, else soft */
	const char *sha1;       /* refuse, refer or strict; NULL: refuse */
};

/*
 * Without a single certificate nothing is opened. Where only some of the files, or of what they
 * hold, can be read, the message names the first that cannot; else it is empty.
 */
int passive_open(const struct passive_options *options, struct passive_trust **out,
		 char message[PASSIVE_MESSAGE_LEN]) BM_MUST_CHECK;
/* One more holder; every holder closes it. */
struct passive_trust *passive_ref(struct passive_trust *trust);
void passive_close(struct passive_trust *trust);

/* When trust in a country ends: its last CSCA certificate, and its last revocation list. */
struct passive_end {
	char country[3];
	int64_t csca_s, list_s; /* Unix time; 0 for none */
	int64_t list_lifetime_s;
	bool checks_lists; /* its rule of revocation is not "off" */
};
/* By country; the array lives as long as the trust. */
size_t passive_ends(const struct passive_trust *trust, const struct passive_end **out);

/* Whole files of a chip. A reader may have left bytes behind the length that each states. */
struct passive_files {
	struct bytes sod, dg2;
	struct bytes dg1; /* empty where it is not checked */
};

/* Returns a DG2 without the bytes behind its stated length. Any other file is returned whole. */
struct bytes passive_trim_dg2(struct bytes file);

/* Judges them at this time. */
int passive_check(const struct passive_trust *trust, const struct passive_files *files,
		  int64_t now_ms, struct passive_verdict *out) BM_MUST_CHECK;

#endif
