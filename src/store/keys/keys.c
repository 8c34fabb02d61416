#include "keys.h"

#include <openssl/core_names.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/kdf.h>
#include <openssl/params.h>
#include <openssl/rand.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdio.h>
#include <sys/mman.h>
#include <unistd.h>

#include "base/crypto.h"
#include "base/file.h"
#include "base/keysource.h"
#include "base/log.h"
#include "base/pkcs11.h"
#include "chacha.h"

#define KEY_LEN   32
#define NONCE_LEN KEYS_SEAL_NONCE
#define TAG_LEN   16
/* So many dated keys are derived from one at most: a number that is not true takes no time. */
#define DATED_AHEAD 10000

/* The keys that are derived from one generation of the store key, and its fingerprint. */
struct generation {
	uint8_t rotation[KEY_LEN];
	uint8_t aead[KEYS_USES][KEY_LEN];
	uint8_t fingerprint[16];
};

/* One key for each use and end. */
struct keys {
	struct dated_key oldest, last; /* under dated_lock: the oldest, and the last one used */
	uint8_t hmac[KEYS_USES][KEY_LEN];
	struct generation generations[KEYS_GENERATIONS];
	atomic_uint n_generations; /* grows behind what it counts */
	uint8_t signing[KEYS_SIGNING_LEN];
	struct pkcs11_key *token; /* signs in place of that key; or NULL */
	bool can_sign;
};

static pthread_mutex_t dated_lock = PTHREAD_MUTEX_INITIALIZER;

static int keys_derive(const uint8_t master[KEYS_MASTER_LEN], const char *end, int use,
		       uint8_t *out, size_t len)
{
	EVP_KDF *kdf = EVP_KDF_fetch(NULL, "HKDF", NULL);
	EVP_KDF_CTX *ctx = kdf ? EVP_KDF_CTX_new(kdf) : NULL;
	char info[64];
	int ok, n = snprintf(info, sizeof(info), "biomatch store v1 %s %d", end, use);
	OSSL_PARAM params[] = {
		OSSL_PARAM_construct_utf8_string(OSSL_KDF_PARAM_DIGEST, (char *)"SHA256", 0),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_KEY, (void *)(uintptr_t)master,
						  KEYS_MASTER_LEN),
		OSSL_PARAM_construct_octet_string(OSSL_KDF_PARAM_INFO, info, (size_t)n),
		OSSL_PARAM_construct_end(),
	};

	ok = ctx && EVP_KDF_derive(ctx, out, len, params) == 1;
	EVP_KDF_CTX_free(ctx);
	EVP_KDF_free(kdf);
	return ok ? 0 : BM_ENOMEM;
}

static int derive_generation(const uint8_t master[KEYS_MASTER_LEN], struct generation *out)
{
	int error =
		keys_derive(master, "fingerprint", 0, out->fingerprint, sizeof(out->fingerprint));

	for (int use = 0; !error && use < KEYS_USES; use++)
		error = keys_derive(master, "aead", use, out->aead[use], KEY_LEN);
	return error ? error : keys_derive(master, "hmac", KEYS_ROTATION, out->rotation, KEY_LEN);
}

static int derive_uses(const uint8_t master[KEYS_MASTER_LEN], struct keys *keys)
{
	int error = 0;

	for (int use = 0; !error && use < KEYS_USES; use++)
		error = keys_derive(master, "hmac", use, keys->hmac[use], KEY_LEN);
	return error;
}

static size_t mapped_len(void)
{
	size_t page = (size_t)sysconf(_SC_PAGESIZE);

	return (sizeof(struct keys) + page - 1) / page * page;
}

/* A file of keys as it was read; wiped by whoever has it. */
struct masters {
	uint8_t keys[KEYS_GENERATIONS][KEYS_MASTER_LEN];
	size_t n;
};

static int read_masters(const char *path, struct masters *out)
{
	struct keysource source;
	int error = keysource_init(&source, path);

	if (!error)
		error = keysource_get_secrets(&source, out->keys[0], KEYS_MASTER_LEN,
					      KEYS_GENERATIONS, &out->n);
	keysource_deinit(&source);
	return error;
}

int keys_check_successor(const struct keys *keys, const struct keys *next)
{
	const unsigned known = keys_generations(keys);

	if (keys_generations(next) < known)
		return keyfile_fail("generations were removed; put them back");
	if (memcmp(next->generations, keys->generations, known * sizeof(*keys->generations)) != 0)
		return keyfile_fail("it is another key; put the store's key back");
	return 0;
}

void keys_extend(struct keys *keys, const struct keys *next)
{
	for (unsigned i = keys_generations(keys); i < keys_generations(next); i++) {
		keys->generations[i] = next->generations[i];
		atomic_store(&keys->n_generations, i + 1);
	}
}

unsigned keys_generations(const struct keys *keys)
{
	return atomic_load(&keys->n_generations);
}

int keys_open(const char *path, struct keys **out)
{
	struct masters masters;
	struct keys *keys;
	int error = read_masters(path, &masters);

	if (error)
		goto out;
	keys = mmap(NULL, mapped_len(), PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
	if (keys == MAP_FAILED) {
		error = BM_ENOMEM;
		goto out;
	}
	/* Without the right to lock, the key may reach swap: say so, go on. */
	if (mlock(keys, mapped_len()))
		log_warning("key_not_locked", "hint=%s", "raise LimitMEMLOCK");
	if (madvise(keys, mapped_len(), MADV_DONTDUMP))
		log_warning("key_in_core_dumps", NULL);
	error = derive_uses(masters.keys[0], keys);
	for (size_t i = 0; !error && i < masters.n; i++)
		error = derive_generation(masters.keys[i], &keys->generations[i]);
	atomic_store(&keys->n_generations, (unsigned)masters.n);
	if (error)
		keys_close(keys);
	else
		*out = keys;
out:
	bytes_wipe(&masters, sizeof(masters));
	return error;
}

void keys_close(struct keys *keys)
{
	if (!keys)
		return;
	pkcs11_close(keys->token);
	bytes_wipe(keys, sizeof(*keys));
	munmap(keys, mapped_len());
}

static int keys_open_token(struct keys *keys, const char *uri)
{
	uint8_t signature[KEYS_SIGNATURE_LEN];
	size_t len = sizeof(signature);
	int error = pkcs11_name(uri, false, &keys->token);

	if (!error)
		error = pkcs11_find(keys->token);
	if (!error && pkcs11_type(keys->token) != PKCS11_ED25519)
		return keyfile_fail("the audit key must be an Ed25519 key");
	return error ? error
		     : pkcs11_run(keys->token, PKCS11_SIGN_ED25519, bytes_of_text("probe"),
				  signature, &len);
}

int keys_try_signing(const struct keys *keys)
{
	uint8_t signature[KEYS_SIGNATURE_LEN];
	int error;

	(void)crypto_ran_out();
	error = keys_sign(keys, (struct bytes){(const uint8_t *)"probe", 5}, signature);
	if (error == BM_ENOMEM && !crypto_ran_out() && EVP_default_properties_is_fips_enabled(NULL))
		return keyfile_fail(
			"this FIPS provider has no Ed25519; use a later one, or keep the "
			"audit key in a token");
	return error;
}

int keys_open_signing(struct keys *keys, const char *path)
{
	struct keysource source;
	size_t n;
	int error = keysource_init(&source, path);

	pkcs11_close(keys->token);
	keys->token = NULL;
	if (!error)
		error = source.in_token ? keys_open_token(keys, source.uri)
					: keysource_get_secrets(&source, keys->signing,
								sizeof(keys->signing), 1, &n);
	keysource_deinit(&source);
	keys->can_sign = !error || (error == BM_ETOKEN && keys->token);
	/* A key that cannot sign should stop the start, not the first checkpoint. */
	return error || keys->token ? error : keys_try_signing(keys);
}

bool keys_sign_in_token(const struct keys *keys)
{
	return keys->can_sign && keys->token;
}

int keys_sign(const struct keys *keys, struct bytes in, uint8_t out[KEYS_SIGNATURE_LEN])
{
	return keys_sign_within(keys, 0, in, out);
}

int keys_sign_within(const struct keys *keys, uint32_t wait_ms, struct bytes in,
		     uint8_t out[KEYS_SIGNATURE_LEN])
{
	size_t len = KEYS_SIGNATURE_LEN;
	EVP_MD_CTX *ctx;
	EVP_PKEY *key;
	int ok;

	if (!keys->can_sign)
		return BM_EKEY;
	if (keys->token)
		return pkcs11_use(keys->token, PKCS11_SIGN_ED25519, wait_ms, in, out, &len);
	key = EVP_PKEY_new_raw_private_key(EVP_PKEY_ED25519, NULL, keys->signing,
					   sizeof(keys->signing));
	ctx = EVP_MD_CTX_new();
	ok = key && ctx && EVP_DigestSignInit(ctx, NULL, NULL, NULL, key) == 1 &&
	     EVP_DigestSign(ctx, out, &len, in.data, in.len) == 1;
	EVP_MD_CTX_free(ctx);
	EVP_PKEY_free(key);
	return ok ? 0 : BM_ENOMEM;
}

void keys_fingerprint(const struct keys *keys, unsigned generation, uint8_t out[16])
{
	memcpy(out, keys->generations[generation].fingerprint, 16);
}

static int hmac(const uint8_t key[KEY_LEN], const struct bytes *parts, size_t n,
		uint8_t out[KEYS_PSEUDONYM_LEN])
{
	EVP_MAC *mac = EVP_MAC_fetch(NULL, "HMAC", NULL);
	EVP_MAC_CTX *ctx = mac ? EVP_MAC_CTX_new(mac) : NULL;
	OSSL_PARAM params[] = {
		OSSL_PARAM_construct_utf8_string(OSSL_MAC_PARAM_DIGEST, (char *)"SHA256", 0),
		OSSL_PARAM_construct_end(),
	};
	size_t len;
	int ok = ctx && EVP_MAC_init(ctx, key, KEY_LEN, params);

	for (size_t i = 0; ok && i < n; i++) {
		uint8_t prefix[8];

		bytes_put_be64(prefix, parts[i].len);
		ok = EVP_MAC_update(ctx, prefix, sizeof(prefix)) &&
		     EVP_MAC_update(ctx, parts[i].data, parts[i].len);
	}
	ok = ok && EVP_MAC_final(ctx, out, &len, KEYS_PSEUDONYM_LEN);
	EVP_MAC_CTX_free(ctx);
	EVP_MAC_free(mac);
	return ok ? 0 : BM_ENOMEM;
}

int keys_pseudonym(const struct keys *keys, enum keys_use use, const struct bytes *parts, size_t n,
		   uint8_t out[KEYS_PSEUDONYM_LEN])
{
	return hmac(keys->hmac[use], parts, n, out);
}

static int keys_seal_with(EVP_CIPHER_CTX *ctx, const uint8_t *key, struct bytes context,
			  struct bytes in, uint8_t *out)
{
	uint8_t *nonce = out, *text = out + NONCE_LEN, *tag = text + in.len;
	int n;

	return RAND_bytes(nonce, NONCE_LEN) == 1 &&
	       EVP_EncryptInit_ex(ctx, crypto_aes_256_gcm(), NULL, key, nonce) &&
	       EVP_EncryptUpdate(ctx, NULL, &n, context.data, (int)context.len) &&
	       EVP_EncryptUpdate(ctx, text, &n, in.data, (int)in.len) &&
	       EVP_EncryptFinal_ex(ctx, text + n, &n) &&
	       EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_GET_TAG, TAG_LEN, tag);
}

int keys_seal_under(const uint8_t key[KEYS_MASTER_LEN], struct bytes context, struct bytes in,
		    uint8_t *out)
{
	EVP_CIPHER_CTX *ctx = EVP_CIPHER_CTX_new();
	int ok = ctx && in.len <= INT32_MAX && keys_seal_with(ctx, key, context, in, out);

	EVP_CIPHER_CTX_free(ctx);
	return ok ? 0 : BM_ENOMEM;
}

int keys_seal_in(const struct keys *keys, unsigned generation, enum keys_use use,
		 struct bytes context, struct bytes in, uint8_t *out)
{
	if (generation >= keys_generations(keys))
		return BM_EKEY;
	return keys_seal_under(keys->generations[generation].aead[use], context, in, out);
}

int keys_seal(const struct keys *keys, enum keys_use use, struct bytes context, struct bytes in,
	      uint8_t *out)
{
	return keys_seal_in(keys, 0, use, context, in, out);
}

/* Only the tag, at the end, judges the text: what fails before lacks memory. */
static int keys_unseal_with(EVP_CIPHER_CTX *ctx, const uint8_t *key, struct bytes context,
			    struct bytes in, uint8_t *out)
{
	const uint8_t *nonce = in.data, *text = in.data + NONCE_LEN;
	size_t len = in.len - KEYS_SEAL_OVERHEAD;
	int n;

	if (!EVP_DecryptInit_ex(ctx, crypto_aes_256_gcm(), NULL, key, nonce) ||
	    !EVP_DecryptUpdate(ctx, NULL, &n, context.data, (int)context.len) ||
	    !EVP_DecryptUpdate(ctx, out, &n, text, (int)len) ||
	    !EVP_CIPHER_CTX_ctrl(ctx, EVP_CTRL_AEAD_SET_TAG, TAG_LEN,
				 (void *)(uintptr_t)(text + len)))
		return BM_ENOMEM;
	return EVP_DecryptFinal_ex(ctx, out + n, &n) == 1 ? 0 : BM_ETEMPLATE;
}

int keys_unseal_under(const uint8_t key[KEYS_MASTER_LEN], struct bytes context, struct bytes in,
		      uint8_t *out)
{
	EVP_CIPHER_CTX *ctx;
	int error;

	if (in.len < KEYS_SEAL_OVERHEAD || in.len > INT32_MAX)
		return BM_ETEMPLATE;
	ctx = EVP_CIPHER_CTX_new();
	if (!ctx)
		return BM_ENOMEM;
	error = keys_unseal_with(ctx, key, context, in, out);
	EVP_CIPHER_CTX_free(ctx);
	if (error)
		bytes_wipe(out, in.len - KEYS_SEAL_OVERHEAD);
	return error;
}

int keys_unseal_in(const struct keys *keys, unsigned generation, enum keys_use use,
		   struct bytes context, struct bytes in, uint8_t *out)
{
	if (generation >= keys_generations(keys))
		return BM_EKEY;
	return keys_unseal_under(keys->generations[generation].aead[use], context, in, out);
}

int keys_unseal(const struct keys *keys, enum keys_use use, struct bytes context, struct bytes in,
		uint8_t *out)
{
	return keys_unseal_in(keys, 0, use, context, in, out);
}

int keys_reseal(const struct keys *keys, unsigned from, unsigned to, enum keys_use use,
		struct bytes context, uint8_t *sealed, size_t len)
{
	int error;

	if (from == to)
		return BM_EKEYNEWEST;
	if (len < KEYS_SEAL_OVERHEAD)
		return BM_ETEMPLATE;
	error = keys_unseal_in(keys, from, use, context, (struct bytes){sealed, len},
			       sealed + NONCE_LEN);
	return error ? error
		     : keys_seal_in(keys, to, use, context,
				    (struct bytes){sealed + NONCE_LEN, len - KEYS_SEAL_OVERHEAD},
				    sealed);
}

int keys_read_dated(const char *path, struct dated_key *out)
{
	_Static_assert(sizeof(struct dated_key) == 8 + KEY_LEN, "no padding in the file");
	if (file_read_secret(path, (uint8_t *)out, sizeof(*out))) {
		if (file_read_secret(path, out->key, KEY_LEN))
			return BM_EKEY;
		bytes_put_be64(out->number, 1);
	}
	return bytes_get_be64(out->number) ? 0 : BM_EKEY;
}

int keys_open_dated(struct keys *keys, const char *path)
{
	const int error = keys_read_dated(path, &keys->oldest);

	keys->last = keys->oldest;
	return error;
}

uint64_t keys_oldest_dated(const struct keys *keys)
{
	uint64_t number;

	pthread_mutex_lock(&dated_lock);
	number = bytes_get_be64(keys->oldest.number);
	pthread_mutex_unlock(&dated_lock);
	return number;
}

/* Derives the key of a number from one that is not later. */
static int dated_advance(struct dated_key *key, uint64_t number)
{
	int error = 0;

	for (uint64_t at = bytes_get_be64(key->number); !error && at < number; at++) {
		uint8_t next[KEY_LEN];

		error = keys_derive(key->key, "next", 0, next, sizeof(next));
		memcpy(key->key, next, sizeof(next));
		bytes_put_be64(key->number, at + 1);
		bytes_wipe(next, sizeof(next));
	}
	return error;
}

/* Copies the key of a number. The caller wipes it. */
static int dated_use(struct keys *keys, uint64_t number, struct dated_key *out)
{
	int error = BM_EKEY;
	uint64_t oldest;

	pthread_mutex_lock(&dated_lock);
	oldest = bytes_get_be64(keys->oldest.number);
	if (oldest && number >= oldest && number - oldest <= DATED_AHEAD) {
		*out = number < bytes_get_be64(keys->last.number) ? keys->oldest : keys->last;
		error = dated_advance(out, number);
	}
	if (!error)
		keys->last = *out;
	pthread_mutex_unlock(&dated_lock);
	return error;
}

int keys_forget_dated(struct keys *keys, const char *path, uint64_t before)
{
	struct dated_key key;
	const int error =
		dated_use(keys, before, &key) ?: file_replace_secret(path, &key, sizeof(key));

	pthread_mutex_lock(&dated_lock);
	if (!error)
		keys->oldest = keys->last = key;
	pthread_mutex_unlock(&dated_lock);
	bytes_wipe(&key, sizeof(key));
	return error;
}

int keys_seal_dated(struct keys *keys, uint64_t number, struct bytes context, struct bytes in,
		    uint8_t *out)
{
	struct dated_key key;
	const int error =
		dated_use(keys, number, &key) ?: keys_seal_under(key.key, context, in, out);

	bytes_wipe(&key, sizeof(key));
	return error;
}

int keys_unseal_dated(struct keys *keys, uint64_t number, struct bytes context, struct bytes in,
		      uint8_t *out)
{
	struct dated_key key;
	const int error =
		dated_use(keys, number, &key) ?: keys_unseal_under(key.key, context, in, out);

	bytes_wipe(&key, sizeof(key));
	return error;
}

int keys_stream(const struct keys *keys, unsigned generation, uint64_t label, uint8_t *out,
		size_t len)
{
	uint8_t seed[KEYS_PSEUDONYM_LEN], input[8];
	struct bytes part = {input, sizeof(input)};
	int error;

	if (generation >= keys_generations(keys))
		return BM_EKEY;
	bytes_put_be64(input, label);
	error = hmac(keys->generations[generation].rotation, &part, 1, seed);
	if (!error)
		chacha_stream(seed, out, len);
	bytes_wipe(seed, sizeof(seed));
	return error;
}
