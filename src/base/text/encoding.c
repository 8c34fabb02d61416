#include "encoding.h"

#include <string.h>

#include "base/unicode.h"

#define ENCODING_CHUNK 8192

struct encoding_input {
	uint8_t data[ENCODING_CHUNK];
	struct bytes left;
	size_t line;
	size_t line_len, line_max; /* in bytes of UTF-8 */
	bool has_begun;
};

static bool encoding_skip(struct bytes *in, const char *mark)
{
	const size_t len = strlen(mark);

	if (in->len < len || strncasecmp((const char *)in->data, mark, len) != 0)
		return false;
	*in = (struct bytes){in->data + len, in->len - len};
	return true;
}

/* What a file is, if it is not plain text; else NULL. */
static const char *encoding_find_obstacle(struct bytes in)
{
	static const char *const starts[] = {"<!doctype", "<html",  "<head", "<meta",
					     "<style",    "<table", "<?xml", "mime-version:"};

	if (encoding_skip(&in, "PK\x03\x04") || encoding_skip(&in, "\xd0\xcf\x11\xe0"))
		return "a workbook or an archive, not text";
	while (encoding_skip(&in, UNICODE_MARK) || encoding_skip(&in, " ") ||
	       encoding_skip(&in, "\r") || encoding_skip(&in, "\n"))
		;
	for (size_t i = 0; i < sizeof(starts) / sizeof(starts[0]); i++) {
		if (encoding_skip(&in, starts[i]))
			return "HTML or XML, as some programs export a workbook";
	}
	return NULL;
}

/* Converts what was read, up to a character that the next read completes. */
static int encoding_convert(iconv_t converter, struct encoding_input *in, FILE *out)
{
	uint8_t room[4 * ENCODING_CHUNK];
	struct bytes made = {room, sizeof(room)};
	const int error = unicode_convert(converter, &in->left, room, &made.len);

	if (!in->has_begun)
		encoding_skip(&made, UNICODE_MARK);
	in->has_begun = true;
	for (size_t i = 0; i < made.len; i++) {
		if (!made.data[i])
			return BM_EINVAL;
		in->line += made.data[i] == '\n';
		if (made.data[i] == '\n' || made.data[i] == '\r')
			in->line_len = 0;
		else if (++in->line_len > in->line_max)
			return BM_ETOOBIG;
	}
	return error ?: fwrite(made.data, 1, made.len, out) == made.len ? 0 : BM_EIO;
}

static int encoding_convert_all(iconv_t converter, struct encoding_input *in, FILE *from, FILE *out)
{
	size_t more;

	do {
		int error = encoding_convert(converter, in, out);

		if (error)
			return error;
		in->left.data = memmove(in->data, in->left.data, in->left.len);
		more = fread(in->data + in->left.len, 1, sizeof(in->data) - in->left.len, from);
		in->left.len += more;
	} while (more);
	if (ferror(from) || fflush(out))
		return BM_EIO;
	return in->left.len ? BM_EINVAL : 0;
}

/* Returns whether a name is that of the mark's encoding, as "utf16le" is of "UTF-16". */
static bool encoding_fits_mark(const char *name, const char *mark)
{
	const char *bits = mark + strlen("UTF-");

	return !strncasecmp(name, "utf", 3) &&
	       !strncmp(name + 3 + (name[3] == '-'), bits, strlen(bits));
}

int encoding_copy(FILE *in, const char *encoding, size_t line_max, FILE *out,
		  char message[ENCODING_MESSAGE_LEN])
{
	struct encoding_input input = {.left.data = input.data, .line = 1, .line_max = line_max};
	const char *obstacle, *mark;
	iconv_t converter;
	int error;

	input.left.len = fread(input.data, 1, sizeof(input.data), in);
	obstacle = encoding_find_obstacle(input.left);
	if (obstacle) {
		snprintf(
			message, ENCODING_MESSAGE_LEN,
			"this is %s; open it, format the ids as text, and save it as \"CSV UTF-8\"",
			obstacle);
		return BM_EINVAL;
	}
	mark = unicode_find_mark(input.left);
	/* An import's report is in UTF-8. Read as its list was, it would get other ids. */
	if (encoding && mark && !encoding_fits_mark(encoding, mark)) {
		snprintf(message, ENCODING_MESSAGE_LEN,
			 "its byte order mark says %s, and not %.32s; leave out --encoding", mark,
			 encoding);
		return BM_EINVAL;
	}
	encoding = encoding ?: mark ?: UNICODE_UTF8;
	if (unicode_open(encoding, &converter)) {
		snprintf(message, ENCODING_MESSAGE_LEN,
			 "no encoding is called %.32s; 'iconv --list' has the names", encoding);
		return BM_EINVAL;
	}
	error = encoding_convert_all(converter, &input, in, out);
	if (error == BM_EINVAL)
		snprintf(message, ENCODING_MESSAGE_LEN,
			 "line %zu is not in the encoding %.32s; save the file as \"CSV UTF-8\"",
			 input.line, encoding);
	else if (error == BM_ETOOBIG)
		snprintf(message, ENCODING_MESSAGE_LEN, "line %zu is too long", input.line);
	else if (error)
		snprintf(message, ENCODING_MESSAGE_LEN, "cannot be %s: %m",
			 ferror(in) ? "read" : "copied to a temporary file");
	unicode_close(converter);
	return error;
}
