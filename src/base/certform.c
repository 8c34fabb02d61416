#include "certform.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pkcs12.h>
#include <stdbool.h>
#include <stdlib.h>

#include "bytes.h"
#include "file.h"
#include "input.h"

#define CERTFORM_MAX_FILE ((size_t)4 << 20)

static bool certform_is(struct bytes file, const ASN1_ITEM *type)
{
	ASN1_VALUE *value = ASN1_item_d2i(NULL, &file.data, (long)file.len, type);
	const bool is = value != NULL;

	ASN1_item_free(value, type);
	return is;
}

static bool certform_is_key(struct bytes file)
{
	EVP_PKEY *key = d2i_AutoPrivateKey(NULL, &file.data, (long)file.len);
	const bool is = key != NULL;

	EVP_PKEY_free(key);
	return is;
}

/* Only certificates. Nobody should be advised to unpack a message whose signature was refused. */
static bool certform_is_bundle(struct bytes file)
{
	PKCS7 *message = d2i_PKCS7(NULL, &file.data, (long)file.len);
	const bool is = message && PKCS7_type_is_signed(message) &&
			sk_PKCS7_SIGNER_INFO_num(PKCS7_get_signer_info(message)) == 0;

	PKCS7_free(message);
	return is;
}

static const char *certform_of(struct bytes file)
{
	if (!strncmp((const char *)file.data, "\xff\xfe", 2))
		return "it is UTF-16; convert it with 'iconv -f utf-16 -t ascii FILE'";
	if (strstr((const char *)file.data, "-----BEGIN PKCS7"))
		return "it is PKCS #7; convert it with 'openssl pkcs7 -print_certs -in FILE'";
	if (*file.data != (V_ASN1_SEQUENCE | V_ASN1_CONSTRUCTED))
		return NULL;
	if (certform_is(file, ASN1_ITEM_rptr(X509)))
		return "it is DER; convert it with 'openssl x509 -inform der -in FILE'";
	if (certform_is(file, ASN1_ITEM_rptr(PKCS12)))
		return "it is PKCS #12; convert it with 'openssl pkcs12 -noenc -in FILE -out NEW'";
	if (certform_is_bundle(file))
		return "it is PKCS #7; convert it with 'openssl pkcs7 -inform der -print_certs -in "
		       "FILE'";
	return certform_is_key(file)
		       ? "it is DER; convert it with 'openssl pkey -inform der -in FILE -out NEW'"
		       : NULL;
}

const char *certform_advice(const char *path)
{
	const char *advice;
	struct stat st;
	uint8_t *data;
	size_t len;

	if (input_is_refused(path))
		return input_strerror(ESPIPE);
	/* A FIFO that OpenSSL has read would wait for another writer. */
	if (stat(path, &st) || !S_ISREG(st.st_mode) ||
	    file_read(path, CERTFORM_MAX_FILE, &data, &len))
		return NULL;
	ERR_set_mark();
	advice = certform_of((struct bytes){data, len});
	ERR_pop_to_mark();
	bytes_discard(data, len);
	return advice;
}
