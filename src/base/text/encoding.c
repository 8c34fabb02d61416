#include "encoding.h"

#include <errno.h>
#include <iconv.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>

#define ENCODING_CHUNK 8192

struct encoding_input {
	char data[ENCODING_CHUNK], *at;
	size_t left, line;
};

static bool encoding_skip(struct encoding_input *in, const char *mark)
{
	const size_t len = strlen(mark);

	if (in->left < len || memcmp(in->at, mark, len) != 0)
		return false;
	in->at += len;
	in->left -= len;
	return true;
}

static const char *encoding_detect(struct encoding_input *in, const char *given)
{
	if (encoding_skip(in, "\xef\xbb\xbf"))
		return "UTF-8";
	if (encoding_skip(in, "\xff\xfe") || (in->left > 1 && in->at[0] && !in->at[1]))
		return "UTF-16LE";
	if (encoding_skip(in, "\xfe\xff") || (in->left > 1 && !in->at[0] && in->at[1]))
		return "UTF-16BE";
	return given ? given : "UTF-8";
}

/* What a file is, if it is not plain text; else NULL. */
static const char *encoding_find_obstacle(struct encoding_input in)
{
	static const char *const starts[] = {"<!doctype", "<html",  "<head", "<meta",
					     "<style",    "<table", "<?xml", "mime-version:"};

	if (encoding_skip(&in, "PK\x03\x04") || encoding_skip(&in, "\xd0\xcf\x11\xe0"))
		return "a workbook or an archive, not text";
	while (encoding_skip(&in, "\xef\xbb\xbf") || encoding_skip(&in, " ") ||
	       encoding_skip(&in, "\r") || encoding_skip(&in, "\n"))
		;
	for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
		if (in.left >= strlen(starts[i]) &&
		    !strncasecmp(in.at, starts[i], strlen(starts[i])))
			return "HTML or XML, as some programs export a workbook";
	}
	return NULL;
}

/* Converts what was read, up to a character that the next read completes. */
static int encoding_convert(iconv_t converter, struct encoding_input *in, FILE *out)
{
	char made[4 * ENCODING_CHUNK], *end = made;
	size_t room = sizeof(made);
	const bool bad =
		iconv(converter, &in->at, &in->left, &end, &room) == (size_t)-1 && errno == EILSEQ;
	const size_t len = sizeof(made) - room;

	for (size_t i = 0; i < len; i++) {
		if (!made[i])
			return BM_EINVAL;
		in->line += made[i] == '\n';
	}
	if (bad)
		return BM_EINVAL;
	return fwrite(made, 1, len, out) == len ? 0 : BM_EIO;
}

static int encoding_convert_all(iconv_t converter, struct encoding_input *in, FILE *from, FILE *out)
{
	size_t more;

	do {
		int error = encoding_convert(converter, in, out);

		if (error)
			return error;
		in->at = memmove(in->data, in->at, in->left);
		more = fread(in->data + in->left, 1, sizeof(in->data) - in->left, from);
		in->left += more;
	} while (more);
	if (ferror(from) || fflush(out))
		return BM_EIO;
	return in->left ? BM_EINVAL : 0;
}

int encoding_copy(FILE *in, const char *encoding, FILE *out, char message[ENCODING_MESSAGE_LEN])
{
	struct encoding_input input = {.at = input.data, .line = 1};
	const char *obstacle;
	iconv_t converter;
	int error;

	input.left = fread(input.data, 1, sizeof(input.data), in);
	obstacle = encoding_find_obstacle(input);
	if (obstacle) {
		snprintf(
			message, ENCODING_MESSAGE_LEN,
			"this is %s; open it, format the ids as text, and save it as \"CSV UTF-8\"",
			obstacle);
		return BM_EINVAL;
	}
	encoding = encoding_detect(&input, encoding);
	converter = iconv_open("UTF-8", encoding);
	if ((intptr_t)converter == -1) {
		snprintf(message, ENCODING_MESSAGE_LEN,
			 "no encoding is called %.32s; 'iconv --list' has the names", encoding);
		return BM_EINVAL;
	}
	error = encoding_convert_all(converter, &input, in, out);
	if (error == BM_EINVAL)
		snprintf(message, ENCODING_MESSAGE_LEN,
			 "line %zu is not in the encoding %.32s; save the file as \"CSV UTF-8\"",
			 input.line, encoding);
	else if (error)
		snprintf(message, ENCODING_MESSAGE_LEN, "cannot be %s: %m",
			 ferror(in) ? "read" : "copied to a temporary file");
	iconv_close(converter);
	return error;
}
