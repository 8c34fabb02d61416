#include "crypto.h"

#include <assert.h>
#include <openssl/crypto.h>
#include <openssl/ui.h>
#include <stdlib.h>

static _Thread_local bool ran_out;

static void *crypto_malloc(size_t size, const char *file, int line)
{
	void *p = size ? malloc(size) : NULL;

	(void)file, (void)line;
	ran_out = ran_out || (size && !p);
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
	ran_out = ran_out || !larger;
	return larger;
}

void crypto_init(void)
{
	int taken = CRYPTO_set_mem_functions(crypto_malloc, crypto_realloc, crypto_give_back);

	assert(taken);
	(void)taken;
	/* Some readers of the library crypto_malloc no callback for a pass phrase, and would ask
	 * for it. */
	UI_set_default_method(UI_null());
}

bool crypto_ran_out(void)
{
	bool told = ran_out;

	ran_out = false;
	return told;
}
