#include "keysource.h"

#include <errno.h>
#include <openssl/err.h>
#include <openssl/pem.h>
#include <stdio.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

#include "certform.h"
#include "file.h"
#include "pem.h"
#include "pkcs11.h"
#include "stamp.h"

#define KEYSOURCE_WRAPPED "biomatch wrapped key 1\n"
/* With its URI and in hexadecimal, a wrapped key of this length still fits into a key file. */
#define KEYSOURCE_WRAPPED_MAX (KEYFILE_MAX / 4)

bool keysource_is_path(const char *name)
{
	return !pkcs11_is_uri(name) &&
	       strncmp(name, KEYFILE_CREDENTIAL, strlen(KEYFILE_CREDENTIAL)) != 0;
}

const char *keysource_shown(const char *name, char out[KEYSOURCE_SHOWN_MAX])
{
	const char *pin = strstr(name, "pin-value");
	size_t len = pkcs11_is_uri(name) ? strcspn(name, "?") : strlen(name);

	if (pin && (size_t)(pin - name) < len)
		len = (size_t)(pin - name);
	snprintf(out, KEYSOURCE_SHOWN_MAX, "%.*s", (int)len, name);
	return out;
}

int keysource_explain(const char *name, int error, char *message, size_t room)
{
	char shown[KEYSOURCE_SHOWN_MAX];

	snprintf(message, room, "%.*s: %s", (int)(room / 2), keysource_shown(name, shown),
		 error == BM_ENOMEM ? bm_error_text(error) : keyfile_fault());
	return error;
}

uint64_t keysource_stamp(const char *name)
{
	const bool has_file =
		keysource_is_path(name) && (!access(name, F_OK) || !keyfile_has_encrypted(name));

	return has_file ? stamp_of_path(name) : 1;
}

/* Copies the first line of text. */
static int keysource_set_uri(struct keysource *source, const char *text)
{
	const size_t len = strcspn(text, "\r\n");

	if (len >= sizeof(source->uri))
		return keyfile_fail("the URI is longer than %d bytes", KEYSOURCE_URI_MAX - 1);
	memcpy(source->uri, text, len);
	source->uri[len] = '\0';
	return 0;
}

static int keysource_run_aes(const char *uri, enum pkcs11_operation operation, struct bytes in,
			     uint8_t *out, size_t *len)
{
	struct pkcs11_key *key;
	int error = pkcs11_is_uri(uri) ? pkcs11_open(uri, true, &key)
				       : keyfile_fail("the wrapping key needs a PKCS#11 URI");

	if (error)
		return error;
	error = pkcs11_type(key) == PKCS11_AES
			? pkcs11_run(key, operation, in, out, len)
			: keyfile_fail("the wrapping key must be an AES key");
	pkcs11_close(key);
	return error;
}

static int keysource_unwrap(struct keysource *source)
{
	struct keyfile *file = &source->file;
	char *uri = (char *)file->data + strlen(KEYSOURCE_WRAPPED);
	char *hex = uri + strcspn(uri, "\n");
	uint8_t wrapped[KEYSOURCE_WRAPPED_MAX];
	size_t len = 0;
	int error = keysource_set_uri(source, uri);

	if (error)
		return error;
	hex += *hex != '\0';
	hex[strcspn(hex, "\r\n")] = '\0';
	if (OPENSSL_hexstr2buf_ex(wrapped, sizeof(wrapped), &len, hex, '\0') != 1) {
		ERR_clear_error();
		return keyfile_fail("the wrapped key is damaged; restore it from your copy");
	}
	file->len = KEYFILE_MAX;
	file->is_exposed = false;
	error = keysource_run_aes(source->uri, PKCS11_DECRYPT_GCM, (struct bytes){wrapped, len},
				  file->data, &file->len);
	file->data[file->len] = '\0';
	if (error)
		keyfile_set_fault("cannot unwrap it: %s", keyfile_fault());
	return error;
}

int keysource_wrap(const char *uri, struct bytes key, struct keyfile *out)
{
	uint8_t wrapped[KEYSOURCE_WRAPPED_MAX];
	char *text = (char *)out->data;
	size_t len = sizeof(wrapped);
	int error;

	if (strlen(uri) >= KEYSOURCE_URI_MAX || strpbrk(uri, "\r\n"))
		return keyfile_fail("the URI must be one line of less than %d bytes",
				    KEYSOURCE_URI_MAX);
	error = keysource_run_aes(uri, PKCS11_ENCRYPT_GCM, key, wrapped, &len);
	if (error)
		return error;
	text += sprintf(text, KEYSOURCE_WRAPPED "%s\n", uri);
	bytes_to_hex(wrapped, len, text);
	text = stpcpy(text + 2 * len, "\n");
	out->len = (size_t)(text - (char *)out->data);
	return 0;
}

int keysource_init(struct keysource *source, const char *name)
{
	const char *text;
	int error;

	memset(source, 0, sizeof(*source));
	if (pkcs11_is_uri(name)) {
		source->in_token = true;
		return keysource_set_uri(source, name);
	}
	error = keyfile_read(name, &source->file);
	if (error)
		return error;
	text = (const char *)source->file.data;
	if (pkcs11_is_uri(text)) {
		source->in_token = true;
		source->file.len = 0;
		return keysource_set_uri(source, text);
	}
	return strncmp(text, KEYSOURCE_WRAPPED, strlen(KEYSOURCE_WRAPPED))
		       ? 0
		       : keysource_unwrap(source);
}

void keysource_deinit(struct keysource *source)
{
	bytes_wipe(source, sizeof(*source));
}

int keysource_get_secrets(const struct keysource *source, uint8_t *out, size_t len, size_t max,
			  size_t *n)
{
	const struct keyfile *file = &source->file;

	*n = file->len / len;
	if (source->in_token)
		return keyfile_fail(
			"this key cannot stay in a token; name a file that 'biomatch key "
			"wrap' has made");
	if (!*n || *n > max || file->len % len || file->is_exposed)
		return keyfile_fail("must be a file of %zu bytes%s that only its owner can read",
				    len, max > 1 ? " for each generation" : "");
	memcpy(out, file->data, file->len);
	return 0;
}

static int keysource_parse_private(const struct keyfile *file, const char *name, EVP_PKEY **out)
{
	BIO *bio = BIO_new_mem_buf(file->data, (int)file->len);
	const char *reason;
	bool encrypted = false;

	if (!bio)
		return BM_ENOMEM;
	*out = PEM_read_bio_PrivateKey(bio, NULL, pem_no_pass_phrase, &encrypted);
	BIO_free(bio);
	if (*out)
		return 0;
	ERR_clear_error();
	if (encrypted)
		return keyfile_fail("the private key is encrypted; 'openssl pkey -in KEY -out NEW' "
				    "removes its pass phrase");
	reason = certform_advice(name);
	return keyfile_fail("not a usable private key: %s",
			    reason ? reason : "it is no PEM that this OpenSSL can read");
}

int keysource_open_private(const char *name, const X509 *certificate, EVP_PKEY **out)
{
	struct keysource source;
	EVP_PKEY *key = NULL;
	int error = keysource_init(&source, name);

	if (!error && source.in_token)
		error = pkcs11_open_pkey(source.uri,
					 certificate ? X509_get0_pubkey(certificate) : NULL, &key);
	else if (!error)
		error = keysource_parse_private(&source.file, name, &key);
	keysource_deinit(&source);
	if (!error && certificate && X509_check_private_key(certificate, key) != 1) {
		ERR_clear_error();
		keyfile_set_fault("does not fit the certificate%s",
				  keyfile_is_outdated(name, name)
					  ? "; restart the service to load the new credential"
					  : "");
		error = BM_ETLS;
	}
	if (error == BM_ENOMEM)
		keyfile_set_fault("%s", bm_error_text(error));
	if (error)
		EVP_PKEY_free(key);
	else
		*out = key;
	return error;
}

static int keysource_write_copy(const struct keyfile *file, struct keysource_copy *out)
{
	const int fd = memfd_create("key", MFD_CLOEXEC);
	int error;

	if (fd >= 0 && !fchmod(fd, 0600) && !file_write_full(fd, file->data, file->len)) {
		out->fd = fd;
		snprintf(out->path, sizeof(out->path), "/proc/self/fd/%d", fd);
		return 0;
	}
	error = keyfile_fail("%s", strerror(errno));
	if (fd >= 0)
		close(fd);
	return error;
}

int keysource_copy(const char *name, struct keysource_copy *out)
{
	struct keysource source;
	int error = keysource_init(&source, name);

	out->fd = -1;
	if (!error && !source.in_token && (source.file.is_credential || *source.uri))
		error = keysource_write_copy(&source.file, out);
	keysource_deinit(&source);
	return error;
}
