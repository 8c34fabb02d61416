#include "ldif.h"

#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/base64.h"

/* A line with those that continue it, which begin with a space. */
struct ldif_line {
	struct bytes text;
	unsigned number;
};

static bool ldif_take(struct bytes *in, struct ldif_line *line, unsigned *number)
{
	const uint8_t *end = in->data, *last = in->data + in->len;

	if (!in->len)
		return false;
	line->number = *number + 1;
	do {
		end = memchr(end, '\n', (size_t)(last - end));
		end = end ? end + 1 : last;
		++*number;
	} while (end < last && *end == ' ');
	line->text = (struct bytes){in->data, (size_t)(end - in->data)};
	*in = (struct bytes){end, (size_t)(last - end)};
	return true;
}

static bool ldif_begins(struct bytes text, const char *name)
{
	return text.len > strlen(name) && !strncasecmp((const char *)text.data, name, strlen(name));
}

bool ldif_recognise(struct bytes file)
{
	struct ldif_line line;
	unsigned number = 0;

	while (ldif_take(&file, &line, &number)) {
		if (*line.text.data != '#' && *line.text.data != '\n' && *line.text.data != '\r')
			return ldif_begins(line.text, "dn:") || ldif_begins(line.text, "version:");
	}
	return false;
}

/* Whether a line has one of the PKD's attributes, with options or without; text is then its value.
 */
static bool ldif_find_value(struct bytes *text)
{
	static const char *const names[] = {"cACertificate", "userCertificate",
					    "certificateRevocationList", "pkdMasterListContent",
					    "CscaMasterListData"};
	const uint8_t *value = memmem(text->data, text->len, "::", 2);

	for (size_t i = 0; value && i < sizeof(names) / sizeof(names[0]); i++) {
		const size_t len = strlen(names[i]);

		if (!ldif_begins(*text, names[i]) ||
		    (text->data[len] != ':' && text->data[len] != ';'))
			continue;
		text->len -= (size_t)(value + 2 - text->data);
		text->data = value + 2;
		return true;
	}
	return false;
}

static int ldif_read_value(struct bytes text, const struct source_sink *sink)
{
	uint8_t *der = malloc(BASE64_BYTES_SIZE(text.len));
	size_t len;
	/* Folding may have broken the text anywhere. */
	int error = der ? base64_decode(text, BASE64_SPACES, der, &len) : BM_ENOMEM;

	if (!error)
		error = source_read_der((struct bytes){der, len}, sink);
	free(der);
	return error;
}

int ldif_read(struct bytes file, const struct source_sink *sink)
{
	struct ldif_line line;
	unsigned number = 0;
	int error = 0;

	while (!error && ldif_take(&file, &line, &number)) {
		if (!ldif_find_value(&line.text))
			continue;
		error = ldif_read_value(line.text, sink);
		if (error == BM_EINVAL) {
			sink->skip(sink->context, "the value in line", line.number);
			error = 0;
		}
	}
	return error;
}
