#include "certs.h"

#include <openssl/err.h>
#include <openssl/pem.h>
#include <string.h>

#include "bytes.h"
#include "file.h"
#include "pem.h"

#define CERTS_FILE_MAX ((size_t)64 << 20)

X509 *certs_parse_first(const char *text)
{
	BIO *in = BIO_new_mem_buf(text, -1);
	X509 *cert = in ? PEM_read_bio_X509(in, NULL, pem_no_pass_phrase, NULL) : NULL;

	BIO_free(in);
	ERR_clear_error();
	return cert;
}

/* It frees `in`, which may be NULL. */
static STACK_OF(X509) * certs_consume(BIO *in)
{
	STACK_OF(X509) *certs = in ? sk_X509_new_null() : NULL;
	X509 *cert;

	while (certs && (cert = PEM_read_bio_X509_AUX(in, NULL, pem_no_pass_phrase, NULL))) {
		if (sk_X509_push(certs, cert))
			continue;
		X509_free(cert);
		certs_free(certs);
		certs = NULL;
	}
	BIO_free(in);
	ERR_clear_error();
	return certs;
}

STACK_OF(X509) * certs_parse(const char *text)
{
	return certs_consume(BIO_new_mem_buf(text, -1));
}

STACK_OF(X509) * certs_read(const char *path)
{
	uint8_t *data;
	size_t len;
	STACK_OF(X509) * certs;

	if (file_read(path, CERTS_FILE_MAX, &data, &len))
		return NULL;
	certs = certs_consume(BIO_new_mem_buf(data, (int)len));
	bytes_discard(data, len);
	return certs;
}

void certs_free(STACK_OF(X509) * certs)
{
	sk_X509_pop_free(certs, X509_free);
}

/* It frees `out`. */
static char *certs_finish_text(BIO *out, bool is_whole)
{
	char *data = NULL;
	const long len = is_whole ? BIO_get_mem_data(out, &data) : 0;
	char *text = is_whole ? strndup(data ? data : "", (size_t)len) : NULL;

	BIO_free(out);
	return text;
}

char *certs_format_one(const X509 *cert)
{
	BIO *out = BIO_new(BIO_s_mem());

	return certs_finish_text(out, out && PEM_write_bio_X509(out, cert) == 1);
}

char *certs_format(const STACK_OF(X509) * certs)
{
	BIO *out = BIO_new(BIO_s_mem());
	bool done = out != NULL;

	for (int i = 0; done && i < sk_X509_num(certs); i++)
		done = PEM_write_bio_X509(out, sk_X509_value(certs, i)) == 1;
	return certs_finish_text(out, done);
}

X509 *certs_find_signer(const STACK_OF(X509) * cas, X509 *cert)
{
	X509 *signer = NULL;

	for (int i = 0; !signer && i < sk_X509_num(cas); i++) {
		X509 *ca = sk_X509_value(cas, i);

		if (!X509_NAME_cmp(X509_get_subject_name(ca), X509_get_issuer_name(cert)) &&
		    X509_verify(cert, X509_get0_pubkey(ca)) == 1)
			signer = ca;
	}
	ERR_clear_error();
	return signer;
}
