/* The person whom a client's certificate names, as on a smart card. */
#include <openssl/objects.h>
#include <string.h>

#include "tls.h"

/* Returns false if the field is missing, is there twice, is too long or has a control character. */
static bool person_copy_field(const X509_NAME *subject, const char *field, char out[NET_PEER_MAX])
{
	ASN1_OBJECT *object = OBJ_txt2obj(field, 0);
	const int at = object ? X509_NAME_get_index_by_OBJ(subject, object, -1) : -1;
	unsigned char *text = NULL;
	int len = 0;

	if (at >= 0 && X509_NAME_get_index_by_OBJ(subject, object, at) < 0)
		len = ASN1_STRING_to_UTF8(
			&text, X509_NAME_ENTRY_get_data(X509_NAME_get_entry(subject, at)));
	for (int i = 0; i < len; i++) {
		if (text[i] < ' ' || len >= NET_PEER_MAX)
			len = 0;
	}
	if (len > 0)
		memcpy(out, text, (size_t)len);
	OPENSSL_free(text);
	ASN1_OBJECT_free(object);
	return len > 0;
}

void tls_read_person(const SSL *ssl, const struct net_options *options, struct net_peer *peer)
{
	const X509_NAME *subject;

	if (!options->title_field)
		return;
	subject = X509_get_subject_name(SSL_get0_peer_certificate(ssl));
	if (person_copy_field(subject, options->title_field, peer->title))
		person_copy_field(subject, options->person_field, peer->person);
}
