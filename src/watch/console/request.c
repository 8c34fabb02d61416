#include "request.h"

#include <string.h>
#include <strings.h>

static bool request_equals(struct bytes text, const char *what)
{
	return text.len == strlen(what) && !memcmp(text.data, what, text.len);
}

/* Removes the text before the separator, and the separator; everything if there is none. */
static struct bytes request_cut(struct bytes *from, char separator)
{
	const uint8_t *end = from->len ? memchr(from->data, separator, from->len) : NULL;
	struct bytes part = {from->data, end ? (size_t)(end - from->data) : from->len};
	size_t taken = part.len + (end != NULL);

	from->data += taken;
	from->len -= taken;
	return part;
}

static struct bytes request_cut_line(struct bytes *from)
{
	struct bytes line = request_cut(from, '\n');

	line.len -= line.len && line.data[line.len - 1] == '\r';
	return line;
}

static struct bytes request_trim(struct bytes text)
{
	while (text.len && (*text.data == ' ' || *text.data == '\t')) {
		text.data++;
		text.len--;
	}
	while (text.len && (text.data[text.len - 1] == ' ' || text.data[text.len - 1] == '\t'))
		text.len--;
	return text;
}

/* False for what is too long or has other than printable characters. */
static bool request_copy(struct bytes from, char *to, size_t max)
{
	if (from.len > max)
		return false;
	for (size_t i = 0; i < from.len; i++) {
		if (from.data[i] <= ' ' || from.data[i] > '~')
			return false;
		to[i] = (char)from.data[i];
	}
	to[from.len] = '\0';
	return true;
}

/* "name", "name:port", "[::1]:port" */
static bool request_take_host(struct bytes value, char out[REQUEST_HOST_MAX + 1])
{
	if (value.len && *value.data == '[') {
		request_cut(&value, '[');
		value = request_cut(&value, ']');
	} else {
		value = request_cut(&value, ':');
	}
	return value.len && request_copy(value, out, REQUEST_HOST_MAX);
}

static int request_read_host(struct bytes lines, bool needed, struct request *out)
{
	bool found = false;

	out->host[0] = '\0';
	while (lines.len) {
		struct bytes value = request_cut_line(&lines), name = request_cut(&value, ':');

		if (name.len != 4 || strncasecmp((const char *)name.data, "host", 4) != 0)
			continue;
		/* Of two it is not known which one counts. */
		if (found || !request_take_host(request_trim(value), out->host))
			return 400;
		found = true;
	}
	return found || !needed ? 200 : 400;
}

int request_parse(struct bytes head, struct request *out)
{
	struct bytes line = request_cut_line(&head), method = request_cut(&line, ' '),
		     target = request_cut(&line, ' ');
	bool old = request_equals(line, "HTTP/1.0");

	if ((!old && !request_equals(line, "HTTP/1.1")) || !target.len || *target.data != '/')
		return 400;
	out->head = request_equals(method, "HEAD");
	/* OPTIONS is the default of HAProxy's health checks, and is answered like GET. */
	if (!out->head && !request_equals(method, "GET") && !request_equals(method, "OPTIONS"))
		return 405;
	if (!request_copy(request_cut(&target, '?'), out->path, REQUEST_PATH_MAX))
		return 414;
	return request_read_host(head, !old, out);
}
