#include "crypto.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/ui.h>
#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>

static _Thread_local bool ran_out;
static atomic_bool ever_ran_out;
static pthread_once_t fetched = PTHREAD_ONCE_INIT;
static EVP_MD *sha256;
static EVP_CIPHER *aes_256_gcm;

static void *crypto_malloc(size_t size, const char *file, int line)
{
	void *p = size ? malloc(size) : NULL;

	(void)file, (void)line;
	if (size && !p)
		ever_ran_out = ran_out = true;
	return p;
}

static void crypto_give_back(void *p, const char *file, int line)
{
	(void)file, (void)line;
	free(p);
}

static void *crypto_realloc(void *p, size_t size, const char *file, int line)
{
	void *larger;

	if (!size) {
		crypto_give_back(p, file, line);
		return NULL;
	}
	larger = realloc(p, size);
	if (!larger)
		ever_ran_out = ran_out = true;
	return larger;
}

void crypto_init(void)
{
	int taken = CRYPTO_set_mem_functions(crypto_malloc, crypto_realloc, crypto_give_back);

	assert(taken);
	(void)taken;
	/* Some readers of the library take no callback for a pass phrase, and would ask
	 * for it. */
	UI_set_default_method(UI_null());
}

bool crypto_ran_out(void)
{
	bool told = ran_out;

	ran_out = false;
	return told;
}

bool crypto_ever_ran_out(void)
{
	return ever_ran_out;
}

/* If memory is out now, every use looks the algorithm up again. */
static void crypto_fetch(void)
{
	sha256 = EVP_MD_fetch(NULL, "SHA256", NULL);
	aes_256_gcm = EVP_CIPHER_fetch(NULL, "AES-256-GCM", NULL);
}

const EVP_MD *crypto_sha256(void)
{
	return !pthread_once(&fetched, crypto_fetch) && sha256 ? sha256 : EVP_sha256();
}

const EVP_CIPHER *crypto_aes_256_gcm(void)
{
	return !pthread_once(&fetched, crypto_fetch) && aes_256_gcm ? aes_256_gcm
								    : EVP_aes_256_gcm();
}
