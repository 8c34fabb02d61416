#include "source.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

static int source_read_certificate(struct bytes der, const struct source_sink *sink)
{
	const unsigned char *at = der.data;
	X509 *certificate = d2i_X509(NULL, &at, (long)der.len);

	if (certificate && at == der.data + der.len)
		return sink->certificate(sink->context, certificate);
	X509_free(certificate);
	return BM_EINVAL;
}

static int source_read_list(struct bytes der, const struct source_sink *sink)
{
	const unsigned char *at = der.data;
	X509_CRL *list = d2i_X509_CRL(NULL, &at, (long)der.len);

	if (list && at == der.data + der.len)
		return sink->list(sink->context, list);
	X509_CRL_free(list);
	return BM_EINVAL;
}

/* ContentInfo begins with an object identifier, a certificate and a list with a sequence. */
static bool source_is_cms(struct bytes der)
{
	const unsigned char *at = der.data;
	int tag, class;
	long len;

	if (!der.len || ASN1_get_object(&at, &len, &tag, &class, (long)der.len) & 0x80 ||
	    tag != V_ASN1_SEQUENCE || at >= der.data + der.len)
		return false;
	return *at == V_ASN1_OBJECT;
}

int source_read_der(struct bytes der, const struct source_sink *sink)
{
	int error;

	if (der.len > LONG_MAX)
		return BM_EINVAL;
	if (source_is_cms(der))
		return sink->cms(sink->context, der);
	error = source_read_certificate(der, sink);
	if (error == BM_EINVAL)
		error = source_read_list(der, sink);
	ERR_clear_error();
	return error;
}

/* A block of PEM; other kinds than ours are passed over. */
static int source_read_block(const char *name, struct bytes der, const struct source_sink *sink)
{
	if (!strcmp(name, PEM_STRING_X509) || !strcmp(name, PEM_STRING_X509_OLD))
		return source_read_certificate(der, sink);
	if (!strcmp(name, PEM_STRING_X509_CRL))
		return source_read_list(der, sink);
	if (!strcmp(name, PEM_STRING_CMS) || !strcmp(name, PEM_STRING_PKCS7))
		return sink->cms(sink->context, der);
	return 0;
}

static int source_read_pem(BIO *in, const struct source_sink *sink)
{
	unsigned char *data = NULL;
	char *name = NULL, *header = NULL;
	unsigned number = 0;
	int error = 0;
	long len;

	while (!error) {
		const size_t left = BIO_ctrl_pending(in);

		ERR_clear_error();
		number++;
		if (PEM_read_bio(in, &name, &header, &data, &len)) {
			error = source_read_block(name, (struct bytes){data, (size_t)len}, sink);
			OPENSSL_free(name);
			OPENSSL_free(header);
			OPENSSL_free(data);
		} else if (ERR_GET_REASON(ERR_peek_last_error()) == PEM_R_NO_START_LINE) {
			break;
		} else {
			/* A damaged block is consumed; only a lack of memory leaves it unread. */
			error = BIO_ctrl_pending(in) < left ? BM_EINVAL : BM_ENOMEM;
		}
		if (error == BM_EINVAL) {
			sink->skip(sink->context, "block", number);
			error = 0;
		}
	}
	ERR_clear_error();
	return error ? error : number > 1 ? 0 : BM_EINVAL;
}

int source_read(struct bytes file, const struct source_sink *sink)
{
	BIO *in;
	int error;

	if (!file.len || file.len > INT_MAX)
		return BM_EINVAL;
	if (*file.data == (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED))
		return source_read_der(file, sink);
	in = BIO_new_mem_buf(file.data, (int)file.len);
	error = in ? source_read_pem(in, sink) : BM_ENOMEM;
	BIO_free(in);
	return error;
}

bool source_is_authority(X509 *certificate)
{
	if (X509_get_extension_flags(certificate) & EXFLAG_KUSAGE &&
	    X509_get_key_usage(certificate) & KU_KEY_CERT_SIGN)
		return true;
	return X509_check_ca(certificate) || !X509_NAME_cmp(X509_get_subject_name(certificate),
							    X509_get_issuer_name(certificate));
}

void source_country(const X509_NAME *name, char country[3])
{
	unsigned char *text = NULL;
	int at = X509_NAME_get_index_by_NID(name, NID_countryName, -1), len = -1;

	memset(country, 0, 3);
	if (at >= 0)
		len = ASN1_STRING_to_UTF8(&text,
					  X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
	for (int i = 0; len == 2 && i < len; i++) {
		unsigned char upper = (unsigned char)(text[i] & ~0x20u);

		country[i] = upper >= 'A' && upper <= 'Z' ? (char)upper : '?';
	}
	OPENSSL_free(text);
}

void source_name_key(const X509_NAME *name, char key[SOURCE_NAME_KEY])
{
	int at = X509_NAME_get_index_by_NID(name, NID_commonName, -1), len = 0;
	unsigned char *text = NULL;
	char country[3];

	if (at >= 0)
		len = ASN1_STRING_to_UTF8(&text,
					  X509_NAME_ENTRY_get_data(X509_NAME_get_entry(name, at)));
	source_country(name, country);
	if (len > 0)
		snprintf(key, SOURCE_NAME_KEY, "%s/%.*s", country, len, (const char *)text);
	else
		snprintf(key, SOURCE_NAME_KEY, "%s#%lx", country,
			 X509_NAME_hash_ex(name, NULL, NULL, NULL));
	for (char *c = key; *c; c++) {
		if (*c >= 'A' && *c <= 'Z')
			*c = (char)(*c | 0x20);
	}
	OPENSSL_free(text);
}
