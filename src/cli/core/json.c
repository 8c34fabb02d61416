#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/bytes.h"
#include "base/unicode.h"
#include "cli/cli.h"
#include "net/protojson/protojson.h"

json_t *text_json(const char *text)
{
	json_t *value = json_string(text);
	char ascii[1024];
	size_t n = 0;

	if (value)
		return value;
	for (; text[n] && n + 1 < sizeof(ascii); n++)
		ascii[n] = (unsigned char)text[n] < 0x80 ? text[n] : '?';
	ascii[n] = '\0';
	return json_string(ascii);
}

json_t *message_json(const ProtobufCMessage *message)
{
	ProtobufCBinaryData text;
	json_t *value;

	if (protojson_write_plain(message, &text))
		return NULL;
	value = json_loadb((const char *)text.data, text.len, JSON_DECODE_ANY, NULL);
	bytes_discard(text.data, text.len);
	return value;
}

int json_print(const json_t *root, size_t flags)
{
	char *text = root ? json_dumps(root, JSON_INDENT(2) | flags) : NULL;

	if (!text)
		return EXIT_LOCAL;
	for (const char *p = text; *p;) {
		const size_t control = text_control(p);
		uint32_t code;

		/* Those of one byte are escaped already, or are the lines of the text. */
		if (control > 1 && unicode_read((struct bytes){(const uint8_t *)p, control}, &code))
			printf("\\u%04x", code);
		else
			putchar(*p);
		p += control ? control : 1;
	}
	free(text);
	return EXIT_DONE;
}

int json_tell(json_t *root)
{
	const int result = json_print(root, JSON_REAL_PRECISION(9));

	putchar('\n');
	json_decref(root);
	return result;
}

int print_json(const ProtobufCMessage *message)
{
	return json_tell(message_json(message));
}
