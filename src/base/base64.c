#include "base64.h"

#include <openssl/evp.h>
#include <stdbool.h>

/* This bit is above the 24 bits of a group. */
#define BASE64_INVALID (1u << 24)

/* clang-format off */
#define BASE64_BITS(c, shift) \
	((c) >= 'A' && (c) <= 'Z' ? (unsigned)((c) - 'A') << (shift) : \
	 (c) >= 'a' && (c) <= 'z' ? (unsigned)((c) - 'a' + 26) << (shift) : \
	 (c) >= '0' && (c) <= '9' ? (unsigned)((c) - '0' + 52) << (shift) : \
	 (c) == '+' || (c) == '-' ? 62u << (shift) : \
	 (c) == '/' || (c) == '_' ? 63u << (shift) : BASE64_INVALID)
#define BASE64_4(c, s)  BASE64_BITS(c, s), BASE64_BITS((c) + 1, s), BASE64_BITS((c) + 2, s), BASE64_BITS((c) + 3, s)
#define BASE64_16(c, s) BASE64_4(c, s), BASE64_4((c) + 4, s), BASE64_4((c) + 8, s), BASE64_4((c) + 12, s)
#define BASE64_64(c, s) BASE64_16(c, s), BASE64_16((c) + 16, s), BASE64_16((c) + 32, s), BASE64_16((c) + 48, s)
#define BASE64_PLACE(s) {BASE64_64(0, s), BASE64_64(64, s), BASE64_64(128, s), BASE64_64(192, s)}
/* clang-format on */

/*
 * The bits of a character at each of the four places of a group. OpenSSL's decoder knows only the
 * padded form, takes a "-" for the end of the text, and is slow for pictures.
 */
static const uint32_t base64_bits[4][256] = {BASE64_PLACE(18), BASE64_PLACE(12), BASE64_PLACE(6),
					     BASE64_PLACE(0)};

size_t base64_encode(struct bytes data, enum base64_form form, char *out)
{
	size_t len = (size_t)EVP_EncodeBlock((uint8_t *)out, data.data, (int)data.len);

	if (form != BASE64_PADDED)
		len -= (3 - data.len % 3) % 3;
	out[len] = '\0';
	for (size_t i = 0; form == BASE64_URL && i < len; i++)
		out[i] = (char)(out[i] == '+' ? '-' : out[i] == '/' ? '_' : out[i]);
	return len;
}

/* Decodes whole groups until one has another character. Overwrites one byte behind them. */
static size_t base64_decode_groups(const uint8_t *from, size_t groups, uint8_t *to)
{
	size_t n = 0;

	for (; n < groups; n++, from += 4, to += 3) {
		const uint32_t bits = base64_bits[0][from[0]] | base64_bits[1][from[1]] |
				      base64_bits[2][from[2]] | base64_bits[3][from[3]];

		if (bits >= BASE64_INVALID)
			break;
		bytes_put_be32(to, bits << 8);
	}
	return n;
}

int base64_decode(struct bytes text, const char *skipped, uint8_t *out, size_t *len)
{
	size_t at = 0, made = 0, place = 0, padding = 0;
	uint32_t bits = 0;

	while (at < text.len) {
		const size_t groups =
			place || padding ? 0
					 : base64_decode_groups(text.data + at, (text.len - at) / 4,
								out + made);
		const uint8_t c = groups ? 0 : text.data[at];

		at += groups ? 4 * groups : 1;
		made += 3 * groups;
		if (groups || (c && strchr(skipped, c)))
			continue;
		if (c == '=') {
			padding++;
			continue;
		}
		bits |= base64_bits[place][c];
		if (padding || bits >= BASE64_INVALID)
			return BM_EINVAL;
		if (place)
			out[made++] = (uint8_t)(bits >> (24 - 8 * place));
		place = (place + 1) % 4;
		bits = place ? bits : 0;
	}
	*len = made;
	return place == 1 || (padding && padding != (4 - place) % 4) ? BM_EINVAL : 0;
}
