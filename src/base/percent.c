#include "percent.h"

#include <stdio.h>

char *percent_encode(struct bytes text, const char *reserved, char *out)
{
	for (size_t i = 0; i < text.len; i++) {
		const uint8_t c = text.data[i];

		if (c < ' ' || c > '~' || c == '%' || strchr(reserved, c))
			out += sprintf(out, "%%%02X", c);
		else
			*out++ = (char)c;
	}
	*out = '\0';
	return out;
}

int percent_decode(struct bytes text, bool is_binary, char *out, size_t *len)
{
	size_t at = 0, made = 0;
	int error = 0;

	for (; at < text.len && made + 1 < *len; at++) {
		uint8_t c = text.data[at], byte;
		char hex[sizeof("ff")] = "";

		if (c == '%' && text.len - at > 2 &&
		    !bytes_from_hex(memcpy(hex, text.data + at + 1, 2), &byte, 1) &&
		    (byte || is_binary)) {
			c = byte;
			at += 2;
		} else if (c == '%') {
			error = BM_EINVAL;
		}
		out[made++] = (char)c;
	}
	out[made] = '\0';
	*len = made;
	return at < text.len ? BM_EINVAL : error;
}
