#include "envelope.h"

#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/pem.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/bytes.h"
#include "base/crypto.h"
#include "base/file.h"
#include "base/pem.h"

#define KEY_LEN   32
#define NONCE_LEN 12
#define TAG_LEN   16
#define CHUNK     65536

static const char magic[18] = "biomatch-backup-1\n";

struct header {
	char magic[sizeof(magic)];
	uint8_t ephemeral[KEY_LEN];
};

/* A stream on its way, from a descriptor or, where that is negative, from memory. */
struct stream {
	int in;
	struct bytes from_memory;
	int (*put)(void *ctx, const void *data, size_t len);
	void *ctx;
	EVP_CIPHER_CTX *cipher;
	uint8_t key[KEY_LEN];
	uint64_t chunk;
	uint8_t from[CHUNK + TAG_LEN], to[CHUNK + TAG_LEN];
};

static int check_kind(EVP_PKEY **key)
{
	bool is_key = *key;

	if (is_key && EVP_PKEY_get_id(*key) == EVP_PKEY_X25519)
		return 0;
	EVP_PKEY_free(*key);
	*key = NULL;
	return !is_key && crypto_ran_out() ? BM_ENOMEM : BM_EKEY;
}

/*
 * A public key may come from outside, so that nothing but the one form that it has is read: the
 * library's own reader tries every kind of key that there is (RFC 8410, 4).
 */
static int read_public(BIO *bio, EVP_PKEY **out)
{
	static const uint8_t form[] = {0x30, 0x2a, 0x30, 0x05, 0x06, 0x03,
				       0x2b, 0x65, 0x6e, 0x03, 0x21, 0x00};
	unsigned char *der = NULL;
	long len;

	*out = NULL;
	if (!bio)
		return BM_ENOMEM;
	(void)crypto_ran_out();
	if (PEM_bytes_read_bio(&der, &len, NULL, PEM_STRING_PUBLIC, bio, pem_no_pass_phrase,
			       NULL) == 1 &&
	    len == sizeof(form) + KEY_LEN && !memcmp(der, form, sizeof(form)))
		*out = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, der + sizeof(form),
						   KEY_LEN);
	OPENSSL_free(der);
	BIO_free(bio);
	return check_kind(out);
}

static int open_public(const char *path, EVP_PKEY **out)
{
	FILE *file = fopen(path, "re");
	int error;

	if (!file)
		return BM_EIO;
	error = read_public(BIO_new_fp(file, BIO_NOCLOSE), out);
	fclose(file);
	return error;
}

static int open_private(const char *path, EVP_PKEY **out)
{
	FILE *file = fopen(path, "re");

	if (!file)
		return BM_EIO;
	(void)crypto_ran_out();
	*out = PEM_read_PrivateKey(file, NULL, pem_no_pass_phrase, NULL);
	fclose(file);
	return check_kind(out);
}

static int parse_public(struct bytes pem, EVP_PKEY **out)
{
	return read_public(BIO_new_mem_buf(pem.data, pem.len > INT32_MAX ? 0 : (int)pem.len), out);
}

static int public_of(const EVP_PKEY *key, uint8_t out[KEY_LEN])
{
	size_t len = KEY_LEN;

	return EVP_PKEY_get_raw_public_key(key, out, &len) == 1 ? 0 : BM_ENOMEM;
}

/* Between keys of X25519 only memory can be missing, but for a peer of low order, which gives no
 * secret. */
static int agree(EVP_PKEY *ours, EVP_PKEY *theirs, uint8_t out[KEY_LEN])
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new(ours, NULL);
	size_t len = KEY_LEN;
	int error = BM_ENOMEM;

	if (ctx && EVP_PKEY_derive_init(ctx) == 1 && EVP_PKEY_derive_set_peer(ctx, theirs) == 1)
		error = EVP_PKEY_derive(ctx, out, &len) == 1 ? 0 : BM_EKEY;
	EVP_PKEY_CTX_free(ctx);
	return error;
}

static int derive(const uint8_t secret[KEY_LEN], const uint8_t salt[2 * KEY_LEN],
		  uint8_t out[KEY_LEN])
{
	static const char info[] = "biomatch backup v1";
	EVP_KDF *kdf = EVP_KDF_fetch(NULL, "HKDF", NULL);
	EVP_KDF_CTX *ctx = kdf ? EVP_KDF_CTX_new(kdf) : NULL;
	const OSSL_PARAM params[] = {
		OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, (char *)"SHA256", 0),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, (void *)(uintptr_t)secret,
						  KEY_LEN),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, (void *)(uintptr_t)salt,
						  2 * KEY_LEN),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, (void *)(uintptr_t)info,
						  sizeof(info) - 1),
		OSSL_PARAM_construct_end(),
	};
	bool ok = ctx && EVP_KDF_derive(ctx, out, KEY_LEN, params) == 1;

	EVP_KDF_CTX_free(ctx);
	EVP_KDF_free(kdf);
	return ok ? 0 : BM_ENOMEM;
}

/* The stream's key; salt is the ephemeral public key, then the recipient's. */
static int make_key(EVP_PKEY *ours, EVP_PKEY *theirs, const uint8_t salt[2 * KEY_LEN],
		    uint8_t out[KEY_LEN])
{
	uint8_t secret[KEY_LEN];
	int error = agree(ours, theirs, secret);

	if (!error)
		error = derive(secret, salt, out);
	bytes_wipe(secret, sizeof(secret));
	return error;
}

static int stream_new(int in, int (*put)(void *ctx, const void *data, size_t len), void *ctx,
		      struct stream **stream)
{
	struct stream *s = calloc(1, sizeof(*s));

	if (!s)
		return BM_ENOMEM;
	s->in = in;
	s->put = put;
	s->ctx = ctx;
	s->cipher = EVP_CIPHER_CTX_new();
	*stream = s;
	return s->cipher ? 0 : BM_ENOMEM;
}

static void stream_free(struct stream *stream)
{
	if (!stream)
		return;
	EVP_CIPHER_CTX_free(stream->cipher);
	bytes_wipe(stream, sizeof(*stream));
	free(stream);
}

/* Fills a chunk as far as there is input. */
static int read_chunk(int fd, uint8_t *data, size_t max, size_t *len)
{
	*len = 0;
	while (*len < max) {
		ssize_t n = read(fd, data + *len, max - *len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return BM_EIO;
		if (!n)
			break;
		*len += (size_t)n;
	}
	return 0;
}

static size_t take_memory(struct stream *stream, uint8_t *to, size_t max)
{
	size_t len = stream->from_memory.len < max ? stream->from_memory.len : max;

	if (len)
		memcpy(to, stream->from_memory.data, len);
	stream->from_memory.data += len;
	stream->from_memory.len -= len;
	return len;
}

static int put_file(void *ctx, const void *data, size_t len)
{
	return file_write_full(*(const int *)ctx, data, len);
}

static int put_memory(void *ctx, const void *data, size_t len)
{
	uint8_t **next = ctx;

	memcpy(*next, data, len);
	*next += len;
	return 0;
}

static void make_nonce(const struct stream *stream, bool last, uint8_t nonce[NONCE_LEN])
{
	memset(nonce, 0, NONCE_LEN);
	bytes_put_be64(nonce + 3, stream->chunk);
	nonce[NONCE_LEN - 1] = last;
}

static int seal_chunk(struct stream *s, size_t len, bool last)
{
	uint8_t nonce[NONCE_LEN];
	int n, end;

	make_nonce(s, last, nonce);
	if (!EVP_EncryptInit_ex(s->cipher, EVP_aes_256_gcm(), NULL, s->key, nonce) ||
	    !EVP_EncryptUpdate(s->cipher, s->to, &n, s->from, (int)len) ||
	    !EVP_EncryptFinal_ex(s->cipher, s->to + n, &end) ||
	    !EVP_CIPHER_CTX_ctrl(s->cipher, EVP_CTRL_AEAD_GET_TAG, TAG_LEN, s->to + len))
		return BM_ENOMEM;
	s->chunk++;
	return s->put(s->ctx, s->to, len + TAG_LEN);
}

static int open_chunk(struct stream *s, size_t len, bool last)
{
	uint8_t nonce[NONCE_LEN];
	int n, end;

	make_nonce(s, last, nonce);
	if (!EVP_DecryptInit_ex(s->cipher, EVP_aes_256_gcm(), NULL, s->key, nonce) ||
	    !EVP_DecryptUpdate(s->cipher, s->to, &n, s->from, (int)len) ||
	    !EVP_CIPHER_CTX_ctrl(s->cipher, EVP_CTRL_AEAD_SET_TAG, TAG_LEN, s->from + len))
		return BM_ENOMEM;
	if (EVP_DecryptFinal_ex(s->cipher, s->to + n, &end) != 1)
		return BM_EBACKUP;
	s->chunk++;
	return s->put(s->ctx, s->to, len);
}

/* A chunk that is not full is the last one: the input is at its end. */
static int seal_chunks(struct stream *stream)
{
	size_t len = CHUNK;
	int error = 0;

	while (!error && len == CHUNK) {
		if (stream->in < 0)
			len = take_memory(stream, stream->from, CHUNK);
		else
			error = read_chunk(stream->in, stream->from, CHUNK, &len);
		if (!error)
			error = seal_chunk(stream, len, len < CHUNK);
	}
	return error;
}

static int open_chunks(struct stream *stream)
{
	size_t len = CHUNK + TAG_LEN;
	int error = 0;

	while (!error && len == CHUNK + TAG_LEN) {
		error = read_chunk(stream->in, stream->from, CHUNK + TAG_LEN, &len);
		if (!error && len < TAG_LEN)
			error = BM_EBACKUP;
		if (!error)
			error = open_chunk(stream, len - TAG_LEN, len < CHUNK + TAG_LEN);
	}
	return error;
}

static int begin_seal(struct stream *stream, EVP_PKEY *recipient)
{
	EVP_PKEY *ephemeral = EVP_PKEY_Q_keygen(NULL, NULL, "X25519");
	struct header header;
	uint8_t salt[2 * KEY_LEN];
	int error = ephemeral ? public_of(ephemeral, salt) : BM_ENOMEM;

	if (!error)
		error = public_of(recipient, salt + KEY_LEN);
	if (!error)
		error = make_key(ephemeral, recipient, salt, stream->key);
	if (!error) {
		memcpy(header.magic, magic, sizeof(magic));
		memcpy(header.ephemeral, salt, KEY_LEN);
		error = stream->put(stream->ctx, &header, sizeof(header));
	}
	EVP_PKEY_free(ephemeral);
	return error;
}

static int begin_open(struct stream *stream, EVP_PKEY *recipient)
{
	EVP_PKEY *ephemeral;
	struct header header;
	uint8_t salt[2 * KEY_LEN];
	size_t len;
	int error = read_chunk(stream->in, (uint8_t *)&header, sizeof(header), &len);

	if (error)
		return error;
	if (len < sizeof(header) || memcmp(header.magic, magic, sizeof(magic)))
		return BM_EBACKUP;
	ephemeral = EVP_PKEY_new_raw_public_key(EVP_PKEY_X25519, NULL, header.ephemeral, KEY_LEN);
	if (!ephemeral)
		return BM_ENOMEM;
	memcpy(salt, header.ephemeral, KEY_LEN);
	error = public_of(recipient, salt + KEY_LEN);
	if (!error)
		error = make_key(recipient, ephemeral, salt, stream->key);
	EVP_PKEY_free(ephemeral);
	return error == BM_EKEY ? BM_EBACKUP : error;
}

/* Takes the recipient's key. */
static int seal_all(int in, struct bytes from_memory, EVP_PKEY *recipient,
		    int (*put)(void *ctx, const void *data, size_t len), void *ctx)
{
	struct stream *stream = NULL;
	int error = stream_new(in, put, ctx, &stream);

	if (!error) {
		stream->from_memory = from_memory;
		error = begin_seal(stream, recipient);
	}
	if (!error)
		error = seal_chunks(stream);
	stream_free(stream);
	EVP_PKEY_free(recipient);
	return error;
}

int envelope_seal(int in, int out, const char *public_key)
{
	EVP_PKEY *recipient = NULL;
	int error = open_public(public_key, &recipient);

	return error ? error : seal_all(in, (struct bytes){0}, recipient, put_file, &out);
}

int envelope_seal_to(int in, struct bytes public_key,
		     int (*put)(void *ctx, const void *data, size_t len), void *ctx)
{
	EVP_PKEY *recipient = NULL;
	int error = parse_public(public_key, &recipient);

	return error ? error : seal_all(in, (struct bytes){0}, recipient, put, ctx);
}

int envelope_seal_bytes(struct bytes in, struct bytes public_key, uint8_t **out, size_t *len)
{
	EVP_PKEY *recipient = NULL;
	uint8_t *sealed, *next;
	int error = parse_public(public_key, &recipient);

	if (error)
		return error;
	*len = sizeof(struct header) + in.len + (in.len / CHUNK + 1) * TAG_LEN;
	next = sealed = malloc(*len);
	if (!sealed) {
		EVP_PKEY_free(recipient);
		return BM_ENOMEM;
	}
	error = seal_all(-1, in, recipient, put_memory, &next);
	if (error)
		free(sealed);
	else
		*out = sealed;
	return error;
}

int envelope_open(int in, int out, const char *private_key)
{
	struct stream *stream = NULL;
	EVP_PKEY *recipient = NULL;
	int error = open_private(private_key, &recipient);

	if (!error)
		error = stream_new(in, put_file, &out, &stream);
	if (!error)
		error = begin_open(stream, recipient);
	if (!error)
		error = open_chunks(stream);
	stream_free(stream);
	EVP_PKEY_free(recipient);
	return error;
}
