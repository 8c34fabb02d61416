#include "envelope.h"

#include <errno.h>
#include <fcntl.h>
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
#include "base/keysource.h"
#include "base/pem.h"
#include "base/pkcs11.h"

#define KEY_LEN   32
#define NONCE_LEN 12
#define TAG_LEN   16
#define CHUNK     65536
#define MAGIC_LEN 18
#define POINT_MAX 65

/* A kind of recipient key. */
struct curve {
	const char *magic, *algorithm, *group, *properties;
	size_t point_len;
	const char *form; /* the DER of a public key up to its point (RFC 8410, RFC 5480) */
	size_t form_len;
};

/*
 * FIPS 140 does not approve X25519. Keys and backups from before a switch to the FIPS provider
 * must keep working, so X25519 is taken from any provider that has it.
 */
static const struct curve curves[] = {
	{"biomatch-backup-1\n", "X25519", NULL, "-fips", 32,
	 "\x30\x2a\x30\x05\x06\x03\x2b\x65\x6e\x03\x21\x00", 12},
	{"biomatch-backup-2\n", "EC", "prime256v1", NULL, 65,
	 "\x30\x59\x30\x13\x06\x07\x2a\x86\x48\xce\x3d\x02\x01"
	 "\x06\x08\x2a\x86\x48\xce\x3d\x03\x01\x07\x03\x42\x00",
	 26},
};

#define CURVES (sizeof(curves) / sizeof(curves[0]))

struct envelope_key {
	const struct curve *curve;
	EVP_PKEY *key;
	uint8_t point[POINT_MAX];
};

struct envelope {
	int in;
	int (*put)(void *ctx, const void *data, size_t len);
	void *ctx;
	EVP_CIPHER_CTX *cipher;
	uint8_t key[KEY_LEN];
	uint64_t chunk;
	size_t len; /* the bytes in `plain` */
	bool has_ended;
	uint8_t plain[CHUNK], sealed[CHUNK + TAG_LEN];
};

static int envelope_bad_key(void)
{
	return crypto_ran_out() ? BM_ENOMEM : BM_EKEY;
}

static bool envelope_is_on(const EVP_PKEY *key, const struct curve *curve)
{
	char group[32];

	return EVP_PKEY_is_a(key, curve->algorithm) &&
	       (!curve->group || (EVP_PKEY_get_group_name(key, group, sizeof(group), NULL) == 1 &&
				  !strcmp(group, curve->group)));
}

/* Takes ownership of an OpenSSL key, which may be NULL. Frees it on failure. */
static int envelope_key_wrap(EVP_PKEY *key, struct envelope_key **out)
{
	struct envelope_key found = {.key = key};
	unsigned char *point = NULL;
	size_t len;

	for (size_t i = 0; key && i < CURVES; i++) {
		if (envelope_is_on(key, &curves[i]))
			found.curve = &curves[i];
	}
	/* Unlike the parameter of this name, this function also reads a token's key. */
	len = found.curve ? EVP_PKEY_get1_encoded_public_key(key, &point) : 0;
	if (len && len <= sizeof(found.point))
		memcpy(found.point, point, len);
	OPENSSL_free(point);
	if (!found.curve || len != found.curve->point_len) {
		EVP_PKEY_free(key);
		return envelope_bad_key();
	}
	*out = malloc(sizeof(found));
	if (!*out) {
		EVP_PKEY_free(key);
		return BM_ENOMEM;
	}
	**out = found;
	return 0;
}

void envelope_key_close(struct envelope_key *key)
{
	if (key)
		EVP_PKEY_free(key->key);
	free(key);
}

uint64_t envelope_key_sum(const struct envelope_key *key)
{
	return bytes_checksum(key->point, key->curve->point_len);
}

bool envelope_key_breaks_fips(const struct envelope_key *key)
{
	return key->curve->properties && EVP_default_properties_is_fips_enabled(NULL);
}

static int envelope_key_of_point(const struct curve *curve, const uint8_t *point,
				 struct envelope_key **out)
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_name(NULL, curve->algorithm, curve->properties);
	OSSL_PARAM params[] = {
		OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, (void *)(uintptr_t)point,
						  curve->point_len),
		OSSL_PARAM_construct_end(),
		OSSL_PARAM_construct_end(),
	};
	EVP_PKEY *key = NULL;

	if (curve->group)
		params[1] = OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME,
							     (char *)(uintptr_t)curve->group, 0);
	if (ctx && EVP_PKEY_fromdata_init(ctx) == 1)
		(void)EVP_PKEY_fromdata(ctx, &key, EVP_PKEY_PUBLIC_KEY, params);
	EVP_PKEY_CTX_free(ctx);
	return envelope_key_wrap(key, out);
}

static int envelope_key_generate(const struct curve *curve, struct envelope_key **out)
{
	EVP_PKEY *key = curve->group ? EVP_PKEY_Q_keygen(NULL, curve->properties, curve->algorithm,
							 curve->group)
				     : EVP_PKEY_Q_keygen(NULL, curve->properties, curve->algorithm);

	return envelope_key_wrap(key, out) ? BM_ENOMEM : 0;
}

int envelope_key_new(struct envelope_key **out, char pem[ENVELOPE_PEM_MAX])
{
	BIO *bio = BIO_new(BIO_s_mem());
	struct envelope_key *key = NULL;
	int len = 0;

	if (bio && !envelope_key_generate(&curves[1], &key) &&
	    PEM_write_bio_PUBKEY(bio, key->key) == 1)
		len = BIO_read(bio, pem, ENVELOPE_PEM_MAX - 1);
	BIO_free(bio);
	if (len <= 0) {
		envelope_key_close(key);
		return BM_ENOMEM;
	}
	pem[len] = '\0';
	*out = key;
	return 0;
}

/*
 * A public key may come from outside, so only the one form of each curve is read: the library's
 * own reader tries every kind of key that there is.
 */
static int read_public(BIO *bio, struct envelope_key **out)
{
	const struct curve *curve = NULL;
	unsigned char *der = NULL;
	long len = 0;
	int error;

	if (!bio)
		return BM_ENOMEM;
	(void)crypto_ran_out();
	if (PEM_bytes_read_bio(&der, &len, NULL, PEM_STRING_PUBLIC, bio, pem_no_pass_phrase,
			       NULL) != 1)
		len = 0;
	for (size_t i = 0; len && i < CURVES; i++) {
		if ((size_t)len == curves[i].form_len + curves[i].point_len &&
		    !memcmp(der, curves[i].form, curves[i].form_len))
			curve = &curves[i];
	}
	error = curve ? envelope_key_of_point(curve, der + curve->form_len, out)
		      : envelope_bad_key();
	OPENSSL_free(der);
	BIO_free(bio);
	return error;
}

int envelope_key_open_public(const char *path, struct envelope_key **out)
{
	FILE *file = fopen(path, "re");
	int error;

	if (!file)
		return BM_EIO;
	error = read_public(BIO_new_fp(file, BIO_NOCLOSE), out);
	fclose(file);
	return error;
}

int envelope_key_parse_public(struct bytes pem, struct envelope_key **out)
{
	return read_public(BIO_new_mem_buf(pem.data, pem.len > INT32_MAX ? 0 : (int)pem.len), out);
}

static int envelope_parse_private(const struct keyfile *file, EVP_PKEY **out)
{
	BIO *bio = BIO_new_mem_buf(file->data, (int)file->len);

	if (!bio)
		return BM_ENOMEM;
	*out = PEM_read_bio_PrivateKey_ex(bio, NULL, pem_no_pass_phrase, NULL, NULL, "?fips=yes");
	BIO_free(bio);
	return 0;
}

int envelope_key_open_private(const char *name, struct envelope_key **out)
{
	struct keysource source;
	EVP_PKEY *key = NULL;
	int error;

	if (keysource_is_path(name) && !keyfile_has_encrypted(name) &&
	    faccessat(AT_FDCWD, name, R_OK, AT_EACCESS))
		return BM_EIO;
	(void)crypto_ran_out();
	error = keysource_init(&source, name);
	if (!error)
		error = source.in_token ? pkcs11_open_pkey(source.uri, NULL, &key)
					: envelope_parse_private(&source.file, &key);
	keysource_deinit(&source);
	if (error)
		return error;
	error = envelope_key_wrap(key, out);
	return error == BM_EKEY
		       ? keyfile_fail("is no X25519 private key in PEM" ENVELOPE_KEY_ADVICE)
		       : error;
}

/* Fails only if memory runs out, or the peer's point is off the curve or of low order. */
static int agree(const struct envelope_key *ours, const struct envelope_key *theirs,
		 uint8_t out[KEY_LEN])
{
	EVP_PKEY_CTX *ctx = EVP_PKEY_CTX_new_from_pkey(NULL, ours->key, ours->curve->properties);
	size_t len = KEY_LEN;
	int error = BM_ENOMEM;

	if (ctx && EVP_PKEY_derive_init(ctx) == 1 &&
	    EVP_PKEY_derive_set_peer(ctx, theirs->key) == 1)
		error = EVP_PKEY_derive(ctx, out, &len) == 1 ? 0 : envelope_bad_key();
	EVP_PKEY_CTX_free(ctx);
	return error;
}

static int derive(const uint8_t secret[KEY_LEN], struct bytes salt, uint8_t out[KEY_LEN])
{
	static const char info[] = "biomatch backup v1";
	EVP_KDF *kdf = EVP_KDF_fetch(NULL, "HKDF", NULL);
	EVP_KDF_CTX *ctx = kdf ? EVP_KDF_CTX_new(kdf) : NULL;
	const OSSL_PARAM params[] = {
		OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, (char *)"SHA256", 0),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, (void *)(uintptr_t)secret,
						  KEY_LEN),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_SALT, (void *)(uintptr_t)salt.data,
						  salt.len),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, (void *)(uintptr_t)info,
						  sizeof(info) - 1),
		OSSL_PARAM_construct_end(),
	};
	bool ok = ctx && EVP_KDF_derive(ctx, out, KEY_LEN, params) == 1;

	EVP_KDF_CTX_free(ctx);
	EVP_KDF_free(kdf);
	return ok ? 0 : BM_ENOMEM;
}

/* Derives the stream's key. The salt is the ephemeral public key, then the recipient's. */
static int make_key(const struct envelope_key *ephemeral, const struct envelope_key *recipient,
		    bool is_sender, uint8_t out[KEY_LEN])
{
	const size_t len = recipient->curve->point_len;
	uint8_t secret[KEY_LEN], salt[2 * POINT_MAX];
	int error = is_sender ? agree(ephemeral, recipient, secret)
			      : agree(recipient, ephemeral, secret);

	memcpy(salt, ephemeral->point, len);
	memcpy(salt + len, recipient->point, len);
	if (!error)
		error = derive(secret, (struct bytes){salt, 2 * len}, out);
	bytes_wipe(secret, sizeof(secret));
	return error;
}

static int envelope_new(struct envelope **out)
{
	*out = calloc(1, sizeof(**out));
	if (*out)
		(*out)->cipher = EVP_CIPHER_CTX_new();
	return *out && (*out)->cipher ? 0 : BM_ENOMEM;
}

void envelope_free(struct envelope *envelope)
{
	if (!envelope)
		return;
	EVP_CIPHER_CTX_free(envelope->cipher);
	bytes_discard(envelope, sizeof(*envelope));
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

int envelope_put_file(void *ctx, const void *data, size_t len)
{
	return file_write_part(*(const int *)ctx, data, len);
}

static int put_memory(void *ctx, const void *data, size_t len)
{
	uint8_t **next = ctx;

	memcpy(*next, data, len);
	*next += len;
	return 0;
}

static void make_nonce(const struct envelope *e, bool last, uint8_t nonce[NONCE_LEN])
{
	memset(nonce, 0, NONCE_LEN);
	bytes_put_be64(nonce + 3, e->chunk);
	nonce[NONCE_LEN - 1] = last;
}

/* A chunk that is not full is the last one. */
static int seal_chunk(struct envelope *e)
{
	const size_t len = e->len;
	uint8_t nonce[NONCE_LEN];
	int n, end;

	make_nonce(e, len < CHUNK, nonce);
	if (!EVP_EncryptInit_ex(e->cipher, EVP_aes_256_gcm(), NULL, e->key, nonce) ||
	    !EVP_EncryptUpdate(e->cipher, e->sealed, &n, e->plain, (int)len) ||
	    !EVP_EncryptFinal_ex(e->cipher, e->sealed + n, &end) ||
	    !EVP_CIPHER_CTX_ctrl(e->cipher, EVP_CTRL_AEAD_GET_TAG, TAG_LEN, e->sealed + len))
		return BM_ENOMEM;
	e->chunk++;
	e->len = 0;
	return e->put(e->ctx, e->sealed, len + TAG_LEN);
}

static int open_chunk(struct envelope *e)
{
	uint8_t nonce[NONCE_LEN];
	size_t len;
	int n, end, error = read_chunk(e->in, e->sealed, sizeof(e->sealed), &len);

	if (error || len < TAG_LEN)
		return error ? error : BM_EBACKUP;
	len -= TAG_LEN;
	make_nonce(e, len < CHUNK, nonce);
	if (!EVP_DecryptInit_ex(e->cipher, EVP_aes_256_gcm(), NULL, e->key, nonce) ||
	    !EVP_DecryptUpdate(e->cipher, e->plain, &n, e->sealed, (int)len) ||
	    !EVP_CIPHER_CTX_ctrl(e->cipher, EVP_CTRL_AEAD_SET_TAG, TAG_LEN, e->sealed + len))
		return BM_ENOMEM;
	if (EVP_DecryptFinal_ex(e->cipher, e->plain + n, &end) != 1)
		return BM_EBACKUP;
	e->chunk++;
	e->len = len;
	e->has_ended = len < CHUNK;
	return 0;
}

int envelope_begin_writing(const struct envelope_key *recipient,
			   int (*put)(void *ctx, const void *data, size_t len), void *ctx,
			   struct envelope **out)
{
	const struct curve *curve = recipient->curve;
	struct envelope_key *ephemeral = NULL;
	uint8_t header[MAGIC_LEN + POINT_MAX];
	int error = envelope_new(out);

	if (!error)
		error = envelope_key_generate(curve, &ephemeral);
	if (!error)
		error = make_key(ephemeral, recipient, true, (*out)->key);
	if (!error) {
		(*out)->put = put;
		(*out)->ctx = ctx;
		memcpy(header, curve->magic, MAGIC_LEN);
		memcpy(header + MAGIC_LEN, ephemeral->point, curve->point_len);
		error = put(ctx, header, MAGIC_LEN + curve->point_len);
	}
	envelope_key_close(ephemeral);
	return error;
}

int envelope_write(struct envelope *e, const void *data, size_t len)
{
	int error = 0;

	for (size_t at = 0, n; !error && at < len; at += n) {
		n = len - at < CHUNK - e->len ? len - at : CHUNK - e->len;
		memcpy(e->plain + e->len, (const uint8_t *)data + at, n);
		e->len += n;
		if (e->len == CHUNK)
			error = seal_chunk(e);
	}
	return error;
}

int envelope_end_writing(struct envelope *e)
{
	return seal_chunk(e);
}

int envelope_begin_reading(int in, const struct envelope_key *recipient, struct envelope **out)
{
	const struct curve *curve = recipient->curve;
	struct envelope_key *ephemeral = NULL;
	uint8_t header[MAGIC_LEN + POINT_MAX];
	size_t len;
	int error = envelope_new(out);

	if (!error)
		error = read_chunk(in, header, MAGIC_LEN + curve->point_len, &len);
	if (error)
		return error;
	if (len < MAGIC_LEN + curve->point_len || memcmp(header, curve->magic, MAGIC_LEN) != 0)
		return BM_EBACKUP;
	(*out)->in = in;
	error = envelope_key_of_point(curve, header + MAGIC_LEN, &ephemeral);
	if (!error)
		error = ephemeral ? make_key(ephemeral, recipient, false, (*out)->key) : BM_EKEY;
	envelope_key_close(ephemeral);
	return error == BM_EKEY ? BM_EBACKUP : error;
}

int envelope_read(struct envelope *e, struct bytes *out)
{
	int error = 0;

	e->len = 0;
	if (!e->has_ended)
		error = open_chunk(e);
	*out = (struct bytes){e->plain, e->len};
	return error;
}

int envelope_seal_file(int in, int out, const struct envelope_key *recipient)
{
	struct envelope *e;
	bool more = true;
	int error = envelope_begin_writing(recipient, envelope_put_file, &out, &e);

	while (!error && more) {
		error = read_chunk(in, e->plain, CHUNK, &e->len);
		more = e->len == CHUNK;
		if (!error)
			error = seal_chunk(e);
	}
	envelope_free(e);
	return error;
}

int envelope_seal(int in, int out, const char *public_key)
{
	struct envelope_key *recipient = NULL;
	int error = envelope_key_open_public(public_key, &recipient);

	if (!error)
		error = envelope_seal_file(in, out, recipient);
	envelope_key_close(recipient);
	return error;
}

int envelope_seal_bytes(struct bytes in, struct bytes public_key, uint8_t **out, size_t *len)
{
	struct envelope_key *recipient = NULL;
	struct envelope *e = NULL;
	uint8_t *sealed, *next;
	int error = envelope_key_parse_public(public_key, &recipient);

	if (error)
		return error;
	*len = MAGIC_LEN + recipient->curve->point_len + in.len + (in.len / CHUNK + 1) * TAG_LEN;
	next = sealed = malloc(*len);
	error = sealed ? envelope_begin_writing(recipient, put_memory, &next, &e) : BM_ENOMEM;
	if (!error)
		error = envelope_write(e, in.data, in.len);
	if (!error)
		error = envelope_end_writing(e);
	if (error)
		free(sealed);
	else
		*out = sealed;
	envelope_free(e);
	envelope_key_close(recipient);
	return error;
}

static int envelope_open_file(int in, int out, const struct envelope_key *recipient)
{
	struct envelope *e;
	struct bytes chunk;
	int error = envelope_begin_reading(in, recipient, &e);

	while (!error && !(error = envelope_read(e, &chunk)) && chunk.len)
		error = file_write_full(out, chunk.data, chunk.len);
	envelope_free(e);
	return error;
}

int envelope_open(int in, int out, const char *private_key)
{
	struct envelope_key *recipient = NULL;
	int error = envelope_key_open_private(private_key, &recipient);

	if (!error)
		error = envelope_open_file(in, out, recipient);
	envelope_key_close(recipient);
	return error;
}
