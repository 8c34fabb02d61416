#include "sealed.h"

#include <limits.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/rsa.h>
#include <stdio.h>
#include <string.h>

#include "base/base64.h"
#include "base/keysource.h"
#include "base/pem.h"
#include "base/pkcs11.h"

#define SPLITTER "#KEY_SPLITTER#"
/* Since 1.2.0 a version stands before the thumbprint of the certificate and the key. */
#define VERSION "VER_R2"
#define AAD     32u
#define NONCE   12u
#define TAG     16u
/* Before, the nonce was the end of the document. */
#define OLD_NONCE 16u
#define MAX_RSA   1024u

void sealed_keys_deinit(struct sealed_keys *keys)
{
	while (keys->n)
		EVP_PKEY_free(keys->all[--keys->n]);
}

static int sealed_add_key(struct sealed_keys *keys, EVP_PKEY *key)
{
	if (key && keys->n < SEALED_MAX_KEYS && EVP_PKEY_is_a(key, "RSA") &&
	    EVP_PKEY_get_size(key) <= (int)MAX_RSA) {
		keys->all[keys->n++] = key;
		return 0;
	}
	EVP_PKEY_free(key);
	return keyfile_fail("must have 1 to %u private RSA keys in PEM without a pass phrase",
			    SEALED_MAX_KEYS);
}

static int sealed_read_source(const struct keysource *source, struct sealed_keys *out)
{
	EVP_PKEY *key;
	BIO *bio;
	int error = 0;

	if (source->in_token) {
		error = pkcs11_open_pkey(source->uri, NULL, &key);
		return error ? error : sealed_add_key(out, key);
	}
	bio = BIO_new_mem_buf(source->file.data, (int)source->file.len);
	if (!bio)
		return BM_ENOMEM;
	while (!error &&
	       ((key = PEM_read_bio_PrivateKey(bio, NULL, pem_no_pass_phrase, NULL)) || !out->n))
		error = sealed_add_key(out, key);
	BIO_free(bio);
	return error;
}

int sealed_keys_read(struct sealed_keys *keys, const char *path, char message[256])
{
	struct sealed_keys fresh = {0};
	struct keysource source;
	char reason[240];
	int error = keysource_init(&source, path);

	if (!error)
		error = sealed_read_source(&source, &fresh);
	keysource_deinit(&source);
	ERR_clear_error();
	if (!error) {
		sealed_keys_deinit(keys);
		*keys = fresh;
		return 0;
	}
	sealed_keys_deinit(&fresh);
	keysource_explain(path, error, reason, sizeof(reason));
	snprintf(message, 256, "datashare.key: %s", reason);
	return error == BM_ETOKEN ? error : BM_ECONF;
}

static bool sealed_open_key(EVP_PKEY *rsa, struct bytes sealed, uint8_t key[MAX_RSA])
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(rsa, NULL);
	size_t len = MAX_RSA;
	bool ok = ctx && EVP_PKEY_decrypt_init(ctx) == 1 &&
		  EVP_PKEY_CTX_set_rsa_padding(ctx, RSA_PKCS1_OAEP_PADDING) == 1 &&
		  EVP_PKEY_CTX_set_rsa_oaep_md(ctx, EVP_sha256()) == 1 &&
		  EVP_PKEY_CTX_set_rsa_mgf1_md(ctx, EVP_sha256()) == 1 &&
		  EVP_PKEY_decrypt(ctx, key, &len, sealed.data, sealed.len) == 1 && len == 32;

	EVP_PKEY_CTX_free(ctx);
	return ok;
}

/* The sealed AES key is at the end of the head. */
static bool sealed_find_key(const struct sealed_keys *keys, struct bytes head, uint8_t key[MAX_RSA])
{
	for (size_t i = 0; i < keys->n; i++) {
		size_t len = (size_t)EVP_PKEY_get_size(keys->all[i]);

		if (len <= head.len &&
		    sealed_open_key(keys->all[i], (struct bytes){head.data + head.len - len, len},
				    key))
			return true;
	}
	return false;
}

/* How a document is encrypted: the cipher's text with its tag behind it. */
struct sealed_document {
	struct bytes aad, nonce, text;
};

static bool sealed_read_document(struct bytes data, bool is_new, struct sealed_document *out)
{
	if (data.len < AAD + TAG)
		return false;
	if (is_new)
		*out = (struct sealed_document){.aad = {data.data, AAD},
						.nonce = {data.data, NONCE},
						.text = {data.data + AAD, data.len - AAD}};
	else
		*out = (struct sealed_document){
			.nonce = {data.data + data.len - OLD_NONCE, OLD_NONCE},
			.text = {data.data, data.len - OLD_NONCE}};
	return true;
}

/* Decrypts the text where it is. */
static bool sealed_open_document(const uint8_t key[32], const struct sealed_document *from,
				 size_t *len)
{
	uint8_t *out = (uint8_t *)(uintptr_t)from->text.data;
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	size_t text = from->text.len - TAG;
	int n = 0, rest = 0;
	bool ok =
		ctx && EVP_DecryptInit_ex(ctx, EVP_aes_256_gcm(), NULL, NULL, NULL) == 1 &&
		EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_SET_IVLEN, (int)from->nonce.len, NULL) == 1 &&
		EVP_DecryptInit_ex(ctx, NULL, NULL, key, from->nonce.data) == 1 &&
		(!from->aad.len ||
		 EVP_DecryptUpdate(ctx, NULL, &n, from->aad.data, (int)from->aad.len) == 1) &&
		EVP_DecryptUpdate(ctx, out, &n, out, (int)text) == 1 &&
		EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_GCM_SET_TAG, TAG, out + text) == 1 &&
		EVP_DecryptFinal_ex(ctx, out + n, &rest) == 1;

	EVP_CIPHER_CTX_free(ctx);
	*len = (size_t)n + (size_t)rest;
	return ok;
}

int sealed_open(const struct sealed_keys *keys, uint8_t *data, size_t *len)
{
	struct sealed_document document;
	uint8_t key[MAX_RSA];
	const uint8_t *split;
	int error = *len > INT_MAX ? BM_EINVAL
				   : base64_decode((struct bytes){data, *len}, BASE64_SPACES "=",
						   data, len);
	struct bytes head, body;
	bool ok;

	if (error)
		return error;
	split = memmem(data, *len, SPLITTER, strlen(SPLITTER));
	if (!split || (size_t)(split - data) < strlen(VERSION))
		return BM_EINVAL;
	head = (struct bytes){data, (size_t)(split - data)};
	split += strlen(SPLITTER);
	body = (struct bytes){split, *len - (size_t)(split - data)};
	ok = sealed_read_document(body, !memcmp(head.data, VERSION, strlen(VERSION)), &document) &&
	     sealed_find_key(keys, head, key) && sealed_open_document(key, &document, len);
	if (ok)
		memmove(data, document.text.data, *len);
	bytes_wipe(key, sizeof(key));
	ERR_clear_error();
	return ok ? 0 : BM_EINVAL;
}
