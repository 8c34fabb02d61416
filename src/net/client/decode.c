#include <string.h>

#include "base/bytes.h"
#include "call.h"

void call_decode_text(char *text)
{
	char *out = text;

	for (const char *p = text; *p; p++) {
		char hex[3] = {p[0] == '%' ? p[1] : '\0', p[1] ? p[2] : '\0', '\0'};
		uint8_t byte;

		if (*hex && !bytes_from_hex(hex, &byte, 1) && byte) {
			*out++ = (char)byte;
			p += 2;
		} else {
			*out++ = *p;
		}
	}
	*out = '\0';
}
