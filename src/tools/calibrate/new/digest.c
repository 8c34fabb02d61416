/* SHA-256 in hexadecimal digits. */
#include <openssl/evp.h>

#include "base/bytes.h"
#include "new.h"

int digest_bytes(const void *data, size_t len, char out[NEW_HEX_LEN])
{
	uint8_t sum[PACK_SHA256_LEN];

	if (!EVP_Digest(data, len, sum, NULL, EVP_sha256(), NULL))
		return BM_ENOMEM;
	bytes_to_hex(sum, sizeof(sum), out);
	return 0;
}

int digest_file(const char *path, char out[NEW_HEX_LEN])
{
	uint8_t sum[PACK_SHA256_LEN];
	int error = pack_hash_file(path, sum);

	if (!error)
		bytes_to_hex(sum, sizeof(sum), out);
	return error == BM_EIO ? complain(error, "%s cannot be read: %m", path) : error;
}

int digest_pictures(const struct pictures *pictures, char out[NEW_HEX_LEN])
{
	char file[NEW_HEX_LEN] = "", link[3 * NEW_HEX_LEN];
	int error = 0;

	*out = '\0';
	for (size_t i = 0; !error && i < pictures->n; i++) {
		error = digest_file(pictures->list[i].path, file);
		snprintf(link, sizeof(link), "%.64s %s %u", out, file, pictures->list[i].label);
		if (!error)
			error = digest_bytes(link, strlen(link), out);
	}
	return error;
}
