#include "bytes.h"

#include <xxhash.h>

void bytes_wipe(void *p, size_t len)
{
	explicit_bzero(p, len);
}

uint64_t bytes_checksum(const void *p, size_t len)
{
	return XXH3_64bits(p, len);
}

void bytes_to_hex(const uint8_t *p, size_t len, char *out)
{
	static const char digits[] = "0123456789abcdef";

	for (size_t i = 0; i < len; i++) {
		out[2 * i] = digits[p[i] >> 4];
		out[2 * i + 1] = digits[p[i] & 15];
	}
	out[2 * len] = '\0';
}

int bytes_from_hex(const char *hex, uint8_t *out, size_t len)
{
	if (strspn(hex, "0123456789abcdefABCDEF") != 2 * len || hex[2 * len])
		return BM_EINVAL;
	for (size_t i = 0; i < len; i++)
		out[i] = (uint8_t)strtoul((char[]){hex[2 * i], hex[2 * i + 1], '\0'}, NULL, 16);
	return 0;
}
