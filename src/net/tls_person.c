/* The person whom a client's certificate names, as on a smart card. */
#include <openssl/objects.h>
#include <openssl/x509v3.h>
#include <string.h>

#include "base/certname.h"
#include "tls.h"

#define PERSON_FAULT(what, option)                                                                 \
	"the certificate needs exactly one " what                                                  \
	", of 1 to 255 bytes of text, in the field that officers." option " names"

/*
 * Copies a value to `out`, which must be "". Returns false for a second value, and for one that is
 * empty, too long or has a control character.
 */
static bool person_copy(const ASN1_STRING *string, char out[NET_PEER_MAX])
{
	unsigned char *text = NULL;
	const int len = ASN1_STRING_to_UTF8(&text, string);
	bool is_good = !*out && len > 0 && len < NET_PEER_MAX;

	for (int i = 0; is_good && i < len; i++)
		is_good = text[i] >= ' ';
	if (is_good) {
		memcpy(out, text, (size_t)len);
		out[len] = '\0';
	}
	OPENSSL_free(text);
	return is_good;
}

/* Active Directory names machines and services "DESK7$@..." and "host/desk7@...". */
static bool person_copy_upn(const X509 *certificate, char out[NET_PEER_MAX])
{
	GENERAL_NAMES *names = X509_get_ext_d2i(certificate, NID_subject_alt_name, NULL, NULL);
	bool is_good = true;

	for (int i = 0; is_good && i < sk_GENERAL_NAME_num(names); i++) {
		const ASN1_STRING *upn = certname_upn(sk_GENERAL_NAME_value(names, i));

		is_good = !upn || person_copy(upn, out);
	}
	GENERAL_NAMES_free(names);
	if (strpbrk(out, "$/"))
		*out = '\0';
	return is_good;
}

/* A missing field is no fault: `out` stays "". */
static bool person_copy_field(const X509 *certificate, const char *field, char out[NET_PEER_MAX])
{
	const X509_NAME *subject = X509_get_subject_name(certificate);
	ASN1_OBJECT *object;
	bool is_good;

	if (!strcmp(field, CERTNAME_UPN))
		return person_copy_upn(certificate, out);
	object = OBJ_txt2obj(field, 0);
	is_good = object != NULL;
	for (int at = -1; is_good && (at = X509_NAME_get_index_by_OBJ(subject, object, at)) >= 0;) {
		if (!certname_is_folder(subject, at))
			is_good = person_copy(
				X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)), out);
	}
	ASN1_OBJECT_free(object);
	return is_good;
}

/* Returns what is wrong with a personal certificate, or NULL. */
static const char *person_read(const X509 *certificate, const struct net_options *options,
			       struct net_peer *peer)
{
	const char *fields = options->id_field;
	char field[CERTNAME_MAX];

	while (fields && !*peer->staff_id && certname_next_field(&fields, field)) {
		if (!person_copy_field(certificate, field, peer->staff_id))
			return PERSON_FAULT("staff id", "id_field");
	}
	if (!person_copy_field(certificate, options->title_field, peer->title))
		return PERSON_FAULT("title", "rank_field");
	if (!*peer->staff_id && !*peer->title)
		return NULL;
	if (!person_copy_field(certificate, options->person_field, peer->person) || !*peer->person)
		return PERSON_FAULT("name", "name_field");
	return NULL;
}

void tls_read_person(const SSL *ssl, const struct net_options *options, struct net_peer *peer)
{
	if (!options->title_field)
		return;
	peer->impersonal = person_read(SSL_get0_peer_certificate(ssl), options, peer);
	if (peer->impersonal)
		*peer->person = '\0';
}
