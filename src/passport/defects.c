#include "defects.h"

#include <openssl/evp.h>
#include <openssl/x509v3.h>
#include <stdlib.h>

#include "der.h"

/* id-CertRevoked, 0.4.0.127.0.7.3.1.5.1.1 */
static const uint8_t certificate_revoked[] = {0x04, 0x00, 0x7f, 0x00, 0x07,
					      0x03, 0x01, 0x05, 0x01, 0x01};

struct defect {
	X509_NAME *issuer; /* with the serial number; NULL where the key is named */
	ASN1_INTEGER *serial;
	ASN1_OCTET_STRING *key_id;
	uint8_t hash[EVP_MAX_MD_SIZE]; /* of the whole certificate */
	size_t hash_len;               /* 0 where the rest is enough */
	const EVP_MD *md;
	enum defects_state state;
};

/* What a status code says of the certificate (BSI TR-03135-1, table 5.54). */
static enum defects_state defects_state_of(struct bytes parameters)
{
	struct bytes status;

	(void)der_take_tag(&parameters, DER_CONTEXT(0), &parameters);
	if (!der_take_tag(&parameters, V_ASN1_ENUMERATED, &status) || status.len != 1)
		return DEFECTS_SUSPECTED;
	switch (*status.data) {
	case 0: /* no details */
	case 2: /* used for tests */
	case 3: /* by the issuer */
	case 4: /* by the list's signer */
		return DEFECTS_REVOKED;
	default:
		return DEFECTS_SUSPECTED;
	}
}

/* Version 1 has a sequence for each defect, version 2 a [0]. */
static enum defects_state defects_read_known(struct bytes known)
{
	enum defects_state worst = DEFECTS_NONE, state;
	struct bytes type;
	struct der each;

	while (der_take(&known, &each)) {
		struct bytes in = each.value;

		if (each.tag != V_ASN1_SEQUENCE && each.tag != DER_CONTEXT(0))
			continue;
		if (!der_take_tag(&in, V_ASN1_OBJECT, &type) ||
		    type.len != sizeof(certificate_revoked) ||
		    memcmp(type.data, certificate_revoked, type.len) != 0)
			continue;
		state = defects_state_of(in);
		worst = state > worst ? state : worst;
	}
	return worst;
}

static bool defects_read_signer(struct bytes *in, struct defect *out)
{
	struct bytes id;
	const unsigned char *at;

	if (der_take_tag(in, DER_CONTEXT(0), &id)) {
		out->key_id = ASN1_OCTET_STRING_new();
		return out->key_id && id.len <= INT_MAX &&
		       ASN1_OCTET_STRING_set(out->key_id, id.data, (int)id.len);
	}
	if (!der_take_tag(in, V_ASN1_SEQUENCE, &id))
		return true;
	at = id.data;
	out->issuer = d2i_X509_NAME(NULL, &at, (long)id.len);
	if (out->issuer)
		out->serial = d2i_ASN1_INTEGER(NULL, &at, (long)(id.data + id.len - at));
	return out->serial != NULL;
}

static void defects_clear(struct defect *defect)
{
	X509_NAME_free(defect->issuer);
	ASN1_INTEGER_free(defect->serial);
	ASN1_OCTET_STRING_free(defect->key_id);
}

static int defects_add(struct defects *defects, const struct defect *defect)
{
	if (defects->n == defects->room) {
		size_t room = defects->room ? 2 * defects->room : 16;
		struct defect *all = reallocarray(defects->all, room, sizeof(*all));

		if (!all)
			return BM_ENOMEM;
		defects->all = all;
		defects->room = room;
	}
	defects->all[defects->n++] = *defect;
	return 0;
}

static int defects_read_one(struct defects *defects, struct bytes in, const EVP_MD *md)
{
	struct defect defect = {.md = md};
	struct bytes hash = {0}, known;
	int error = BM_EINVAL;

	if (defects_read_signer(&in, &defect)) {
		(void)der_take_tag(&in, V_ASN1_OCTET_STRING, &hash);
		if (hash.len <= sizeof(defect.hash) && der_take_tag(&in, V_ASN1_SET, &known)) {
			if (hash.len)
				memcpy(defect.hash, hash.data, hash.len);
			defect.hash_len = hash.len;
			defect.state = defects_read_known(known);
			error = 0;
		}
	}
	if (!error && defect.state != DEFECTS_NONE &&
	    (defect.serial || defect.key_id || defect.hash_len)) {
		error = defects_add(defects, &defect);
		if (!error)
			return 0;
	}
	defects_clear(&defect);
	return error;
}

int defects_read(struct defects *defects, struct bytes list)
{
	struct bytes in, version, all;
	ASN1_OBJECT *algorithm;
	const unsigned char *at;
	struct der hash, each;
	const EVP_MD *md;
	int error = 0;

	if (!der_take_tag(&list, V_ASN1_SEQUENCE, &in) ||
	    !der_take_tag(&in, V_ASN1_INTEGER, &version) || !der_take(&in, &hash) ||
	    hash.tag != V_ASN1_OBJECT || !der_take_tag(&in, V_ASN1_SET, &all))
		return BM_EINVAL;
	at = hash.whole.data;
	algorithm = d2i_ASN1_OBJECT(NULL, &at, (long)hash.whole.len);
	md = EVP_get_digestbyobj(algorithm);
	ASN1_OBJECT_free(algorithm);
	while (!error && der_take(&all, &each))
		error = defects_read_one(defects, each.value, md);
	return error;
}

static bool defects_names(const struct defect *defect, X509 *signer)
{
	const ASN1_OCTET_STRING *key_id = X509_get0_subject_key_id(signer);
	unsigned char hash[EVP_MAX_MD_SIZE];
	unsigned len;

	if (defect->serial && (ASN1_INTEGER_cmp(defect->serial, X509_get0_serialNumber(signer)) ||
			       X509_NAME_cmp(defect->issuer, X509_get_issuer_name(signer))))
		return false;
	if (defect->key_id && (!key_id || ASN1_OCTET_STRING_cmp(defect->key_id, key_id)))
		return false;
	return !defect->hash_len || (defect->md && X509_digest(signer, defect->md, hash, &len) &&
				     len == defect->hash_len && !memcmp(hash, defect->hash, len));
}

enum defects_state defects_find(const struct defects *defects, X509 *signer)
{
	enum defects_state worst = DEFECTS_NONE;

	for (size_t i = 0; i < defects->n; i++) {
		if (defects->all[i].state > worst && defects_names(&defects->all[i], signer))
			worst = defects->all[i].state;
	}
	return worst;
}

void defects_free(struct defects *defects)
{
	for (size_t i = 0; i < defects->n; i++)
		defects_clear(&defects->all[i]);
	free(defects->all);
	*defects = (struct defects){0};
}
