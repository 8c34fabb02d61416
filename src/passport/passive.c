#include "passive.h"

#include <openssl/err.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/crypto.h"
#include "chain.h"
#include "der.h"
#include "message.h"
#include "mrz.h"
#include "sod.h"
#include "states.h"
#include "trust.h"

#define DG1 1
#define DG2 2
/* An EF.SOD has one signer; Doc 9303-10 allows more. */
#define MAX_SIGNERS 4

/* The first bytes of the data groups (Doc 9303-10). */
#define DG1_TAG 0x61
#define DG2_TAG 0x75

struct passive_judge {
	const struct passive_trust *trust;
	const struct passive_files *files;
	int64_t now_ms;
	struct passive_verdict *verdict;
	char country[3]; /* as the signer's issuer names it, also where it is not trusted */
};

static void passive_note(const struct passive_judge *judge, enum passive_finding finding,
			 enum passive_result result)
{
	struct passive_verdict *verdict = judge->verdict;

	verdict->findings |= 1u << finding;
	if (result == PASSIVE_AUTHENTIC || result < verdict->result)
		return;
	if (result > verdict->result || finding < verdict->finding)
		verdict->finding = finding;
	verdict->result = result;
}

static void passive_note_malformed(const struct passive_judge *judge, enum passive_file file)
{
	judge->verdict->malformed |= 1u << file;
	passive_note(judge, PASSIVE_MALFORMED, PASSIVE_NOT_AUTHENTIC);
}

/*
 * A signer may be for some types of documents only, named as in the machine-readable zone (Doc
 * 9303-12): passports begin with P, cards with I, A or C, visas with V.
 */
static bool passive_may_sign(const X509 *certificate)
{
	ASN1_OBJECT *type = OBJ_txt2obj(CHAIN_DOCUMENT_TYPES, 1);
	const ASN1_OCTET_STRING *value;
	int at;

	if (!type)
		return false;
	at = X509_get_ext_by_OBJ(certificate, type, -1);
	ASN1_OBJECT_free(type);
	if (at < 0)
		return true;
	value = X509_EXTENSION_get_data(X509_get_ext(certificate, at));
	return sod_lists_travel(
		(struct bytes){ASN1_STRING_get0_data(value), (size_t)ASN1_STRING_length(value)});
}

/* Signs data, and is not one of the CSCA's other signers, which have an extended usage (Doc
 * 9303-12, 7.1.1). Without the extension OpenSSL reports every usage. */
static bool passive_is_signer(X509 *certificate)
{
	uint32_t flags = X509_get_extension_flags(certificate);

	return flags & EXFLAG_KUSAGE && X509_get_key_usage(certificate) & KU_DIGITAL_SIGNATURE &&
	       !(flags & (EXFLAG_XKUSAGE | EXFLAG_INVALID)) && !X509_check_ca(certificate) &&
	       passive_may_sign(certificate);
}

/* SHA-1 may be referred to a person where it is all that is wrong: see documents.sha1. */
static void passive_note_digest(const struct passive_judge *judge, enum sod_strength strength)
{
	bool refer = strength == SOD_SHA1 &&
		     rules_for(&judge->trust->sha1, judge->country) == TRUST_REFER;

	if (strength != SOD_STRONG)
		passive_note(judge, PASSIVE_ALGORITHM,
			     refer ? PASSIVE_UNDETERMINED : PASSIVE_NOT_AUTHENTIC);
}

/*
 * The digest of a signer's certificate or of the data groups. To replace either, a forger needs a
 * second preimage, and SHA-1 is broken for collisions only. Italy and Spain use it there.
 */
static void passive_note_issued_digest(const struct passive_judge *judge,
				       enum sod_strength strength)
{
	if (strength != SOD_SHA1 || rules_for(&judge->trust->sha1, judge->country) == TRUST_STRICT)
		passive_note_digest(judge, strength);
}

static void passive_check_strength(const struct passive_judge *judge, X509 *signer, X509 *csca)
{
	int digest = NID_undef, bits = 0;

	if (!chain_key_is_strong(signer) || !chain_key_is_strong(csca))
		passive_note(judge, PASSIVE_ALGORITHM, PASSIVE_NOT_AUTHENTIC);
	if (!X509_get_signature_info(signer, &digest, NULL, &bits, NULL))
		bits = 0;
	passive_note_issued_digest(judge, digest == NID_sha1      ? SOD_SHA1
					  : bits < CHAIN_MIN_BITS ? SOD_WEAK
								  : SOD_STRONG);
}

static void passive_check_revocation(const struct passive_judge *judge, X509 *signer, X509 *csca)
{
	int rule = rules_for(&judge->trust->revocation, judge->country);

	if (rule == TRUST_OFF)
		return;
	switch (trust_look_up(judge->trust, csca, signer, judge->now_ms)) {
	case TRUST_GOOD:
		break;
	case TRUST_REVOKED:
		passive_note(judge, PASSIVE_SIGNER_REVOKED, PASSIVE_NOT_AUTHENTIC);
		break;
	case TRUST_SUSPECTED:
		passive_note(judge, PASSIVE_SIGNER_REVOKED, PASSIVE_UNDETERMINED);
		break;
	case TRUST_UNKNOWN:
		if (rule == TRUST_HARD)
			passive_note(judge, PASSIVE_REVOCATION_UNKNOWN, PASSIVE_UNDETERMINED);
		else
			passive_note(judge, PASSIVE_REVOCATION_UNCHECKED, PASSIVE_AUTHENTIC);
		break;
	}
}

/* From the signer's certificate to a CSCA that is trusted, now. */
static void passive_check_chain(const struct passive_judge *judge, X509 *signer)
{
	const struct trust_issuer issuer = trust_find_issuer(judge->trust, signer, judge->now_ms);

	if (!issuer.certificate) {
		passive_note(judge, PASSIVE_SIGNER_UNKNOWN,
			     issuer.forged ? PASSIVE_NOT_AUTHENTIC : PASSIVE_UNDETERMINED);
		return;
	}
	source_country(X509_get_subject_name(issuer.certificate), judge->verdict->country);
	if (issuer.chain == TRUST_CHAIN_EXPIRED)
		passive_note(judge, PASSIVE_SIGNER_EXPIRED, PASSIVE_NOT_AUTHENTIC);
	else if (issuer.chain != TRUST_CHAIN_VALID)
		passive_note(judge, PASSIVE_SIGNER_UNKNOWN, PASSIVE_NOT_AUTHENTIC);
	passive_check_strength(judge, signer, issuer.certificate);
	passive_check_revocation(judge, signer, issuer.certificate);
}

/* Cuts a file to its stated length. Returns false if it is not a whole one with this first byte. */
static bool passive_trim(struct bytes *file, uint8_t tag)
{
	struct bytes rest = *file;
	struct der stated;

	if (!file->len || *file->data != tag || !der_take(&rest, &stated))
		return false;
	*file = stated.whole;
	return true;
}

struct bytes passive_trim_dg2(struct bytes file)
{
	if (!passive_trim(&file, DG2_TAG))
		ERR_clear_error();
	return file;
}

/*
 * The parsers read a data group to its stated length, so that part is compared first. A state may
 * also have signed the padding. Either digest covers all that is parsed.
 */
static void passive_check_group(const struct passive_judge *judge, struct bytes object,
				enum passive_file which, struct bytes file)
{
	const long group = which == PASSIVE_FILE_DG1 ? DG1 : DG2;
	enum sod_strength strength = SOD_STRONG;
	struct bytes stated = file;
	const bool is_group = passive_trim(&stated, group == DG1 ? DG1_TAG : DG2_TAG);
	enum sod_match match = sod_compare(object, group, stated, &strength);

	if (match == SOD_OTHER && stated.len < file.len)
		match = sod_compare(object, group, file, &strength);
	switch (match) {
	case SOD_MALFORMED:
		passive_note_malformed(judge, PASSIVE_FILE_SOD);
		break;
	case SOD_OTHER:
		if (is_group)
			passive_note(judge, PASSIVE_DIGEST, PASSIVE_NOT_AUTHENTIC);
		else
			passive_note_malformed(judge, which);
		break;
	case SOD_SAME:
		break;
	}
	passive_note_issued_digest(judge, strength);
}

/*
 * A state may have signed a zone with a mistake in it, so that alone forges nothing: a person has
 * to look. A state that is not the signer's is another matter.
 */
static void passive_check_zone(const struct passive_judge *judge)
{
	struct mrz_fields fields;

	_Static_assert(sizeof(fields.birth) == sizeof(judge->verdict->birth), "one form of date");
	if (!mrz_check(judge->files->dg1, &fields))
		passive_note(judge, PASSIVE_CHECK_DIGITS, PASSIVE_UNDETERMINED);
	memcpy(judge->verdict->birth, fields.birth, sizeof(fields.birth));
	bytes_wipe(fields.birth, sizeof(fields.birth));
	if (*fields.state == ' ' || !*judge->country)
		return;
	switch (states_compare(fields.state, judge->country)) {
	case STATES_SAME:
		break;
	case STATES_OTHER:
		passive_note(judge, PASSIVE_ISSUING_STATE, PASSIVE_NOT_AUTHENTIC);
		break;
	case STATES_UNKNOWN:
		passive_note(judge, PASSIVE_ISSUING_STATE, PASSIVE_UNDETERMINED);
		break;
	}
}

/* Everything is checked, whatever was found before: who looks into it needs the whole picture. */
static void passive_judge_signer(struct passive_judge *judge, CMS_ContentInfo *cms,
				 CMS_SignerInfo *info)
{
	const struct bytes object = message_content(cms);
	bool misnamed;
	X509 *signer = message_find_signer(cms, info, &misnamed);
	struct message_digests used;

	*judge->verdict = (struct passive_verdict){0};
	if (!signer || CMS_signed_get_attr_count(info) <= 0) {
		passive_note_malformed(judge, PASSIVE_FILE_SOD);
		X509_free(signer);
		return;
	}
	source_country(X509_get_issuer_name(signer), judge->country);
	if (misnamed)
		passive_note(judge, PASSIVE_SIGNER_IDENTIFIER, PASSIVE_AUTHENTIC);
	if (!passive_is_signer(signer))
		passive_note(judge, PASSIVE_SIGNER_UNKNOWN, PASSIVE_NOT_AUTHENTIC);
	else
		passive_check_chain(judge, signer);
	if (!message_verify(cms, info, signer, &used))
		passive_note(judge, PASSIVE_SIGNATURE, PASSIVE_NOT_AUTHENTIC);
	passive_note_digest(judge, sod_judge_digest(used.content));
	passive_note_digest(judge, sod_judge_digest(used.attributes));
	passive_check_group(judge, object, PASSIVE_FILE_DG2, judge->files->dg2);
	if (judge->files->dg1.len) {
		passive_check_group(judge, object, PASSIVE_FILE_DG1, judge->files->dg1);
		if (!(judge->verdict->malformed & 1u << PASSIVE_FILE_DG1))
			passive_check_zone(judge);
	}
	X509_free(signer);
}

/* One signer who holds is enough. */
static void passive_judge_message(struct passive_judge *judge, CMS_ContentInfo *cms)
{
	STACK_OF(CMS_SignerInfo) *infos = CMS_get0_SignerInfos(cms);
	struct passive_verdict *best = judge->verdict, verdict = {0};
	int n = sk_CMS_SignerInfo_num(infos);

	if (!sod_is_security_object(cms) || n < 1 || n > MAX_SIGNERS) {
		passive_note_malformed(judge, PASSIVE_FILE_SOD);
		return;
	}
	judge->verdict = &verdict;
	for (int i = 0; i < n && (!i || best->result != PASSIVE_AUTHENTIC); i++) {
		passive_judge_signer(judge, cms, sk_CMS_SignerInfo_value(infos, i));
		if (!i || verdict.result < best->result)
			*best = verdict;
	}
	judge->verdict = best;
	bytes_wipe(verdict.birth, sizeof(verdict.birth));
}

int passive_check(const struct passive_trust *trust, const struct passive_files *files,
		  int64_t now_ms, struct passive_verdict *out)
{
	struct passive_judge judge = {
		.trust = trust, .files = files, .now_ms = now_ms, .verdict = out};
	CMS_ContentInfo *cms;

	*out = (struct passive_verdict){0};
	(void)crypto_ran_out();
	cms = sod_parse(files->sod);
	if (cms)
		passive_judge_message(&judge, cms);
	else
		passive_note_malformed(&judge, PASSIVE_FILE_SOD);
	CMS_ContentInfo_free(cms);
	ERR_clear_error();
	/*
	 * What fails for want of memory says nothing of a document; nor does a list prove anything
	 * that was not found for want of it.
	 */
	return crypto_ran_out() ? BM_ENOMEM : 0;
}
