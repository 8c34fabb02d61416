/* What the data share sends to a partner: its own text is opened with the key, all else is refused.
 */
#include <openssl/rsa.h>

#include "fuzz.h"
#include "gateway/mosip/sealed.h"

static EVP_PKEY *sealed_key;

int LLVMFuzzerInitialize(int *argc, char ***argv)
{
	(void)argc;
	(void)argv;
	/* As short as RSA with OAEP and SHA-256 can be: each input costs an operation with it. */
	sealed_key = EVP_RSA_gen(1024);
	REQUIRE(sealed_key);
	return 0;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	uint8_t *copy = malloc(size + 1);
	size_t len = size;

	REQUIRE(copy);
	memcpy(copy, data, size);
	/* Nobody can guess the key. */
	REQUIRE(sealed_open(&(struct sealed_keys){{sealed_key}, 1}, copy, &len) == BM_EINVAL);
	free(copy);
	return 0;
}
