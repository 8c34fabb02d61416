#include "cert_requests.h"

#include <ctype.h>
#include <errno.h>
#include <openssl/err.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>

#include "base/base64.h"
#include "base/bytes.h"
#include "base/unicode.h"

/* This is enough for several thousand requests in UTF-16. */
#define REQUESTS_MAX_BYTES ((size_t)16 << 20)
/* The first and the last line of a request end with this, once spaces are removed. */
#define REQUESTS_LABEL "CERTIFICATEREQUEST-"

/* Takes over the request, which may be NULL. */
static int cert_requests_add(struct cert_requests *all, X509_REQ *request)
{
	if (all->n == all->room) {
		X509_REQ **more = reallocarray(all->list, 2 * all->room + 1, sizeof(X509_REQ *));

		if (!more) {
			X509_REQ_free(request);
			return BM_ENOMEM;
		}
		all->list = more;
		all->room = 2 * all->room + 1;
	}
	all->list[all->n++] = request;
	return 0;
}

/* Removes spaces and line ends, which editors and mail change. Returns NULL without memory. */
static char *cert_requests_squeeze(struct bytes in)
{
	char *text = malloc(in.len + 1), *to = text;

	for (size_t i = 0; text && i < in.len; i++) {
		if (!isspace(in.data[i]))
			*to++ = (char)in.data[i];
	}
	if (text)
		*to = '\0';
	return text;
}

/* Adds the request whose base64 lies between the next two rows of dashes. */
static int cert_requests_decode(struct cert_requests *all, const char *dashes)
{
	const char *text = dashes + strspn(dashes, "-");
	const size_t len = strcspn(text, "-");
	uint8_t *der = malloc(BASE64_BYTES_SIZE(len));
	const uint8_t *at = der;
	X509_REQ *request;
	size_t size;

	if (!der)
		return BM_ENOMEM;
	request = base64_decode((struct bytes){(const uint8_t *)text, len}, "=", der, &size)
			  ? NULL
			  : d2i_X509_REQ(NULL, &at, (long)size);
	free(der);
	return cert_requests_add(all, request);
}

static bool cert_requests_follows(const char *text, const char *at, const char *word)
{
	const size_t len = strlen(word);

	return (size_t)(at - text) >= len && !memcmp(at - len, word, len);
}

/* OpenSSL's reader would lose the request that follows a truncated one. */
static int cert_requests_parse_pem(struct cert_requests *all, const char *text)
{
	bool is_open = false;
	int error = 0;

	for (const char *at = text; !error && (at = strstr(at, REQUESTS_LABEL)); at++) {
		const bool begins = cert_requests_follows(text, at, "BEGIN") ||
				    cert_requests_follows(text, at, "BEGINNEW");
		const bool ends = cert_requests_follows(text, at, "END") ||
				  cert_requests_follows(text, at, "ENDNEW");

		if (begins)
			error = cert_requests_decode(all, at + strlen(REQUESTS_LABEL));
		else if (ends && !is_open)
			error = cert_requests_add(all, NULL);
		is_open = begins;
	}
	return error;
}

static int cert_requests_parse(struct cert_requests *all, const uint8_t *data, size_t len)
{
	const uint8_t *at = data, *end = data + len;
	struct bytes rest = {data, len};
	struct unicode_text text;
	X509_REQ *request;
	bool has_unread;
	size_t in_der;
	char *pem;
	int error;

	while ((request = d2i_X509_REQ(NULL, &at, end - at))) {
		if (cert_requests_add(all, request))
			return BM_ENOMEM;
		rest = (struct bytes){at, (size_t)(end - at)};
	}
	in_der = all->n;
	error = unicode_text_init(&text, rest, NULL);
	if (error)
		return error == BM_EINVAL ? cert_requests_add(all, NULL) : error;
	pem = cert_requests_squeeze(text.utf8);
	error = pem ? cert_requests_parse_pem(all, pem) : BM_ENOMEM;
	/* Bytes behind DER, or files of two encodings that were joined, may hide a further request.
	 */
	has_unread = (in_der && all->n == in_der && pem && *pem) ||
		     (text.copy ? memmem(rest.data, rest.len, "REQUEST", strlen("REQUEST"))
				: memchr(rest.data, 0, rest.len));
	if (!error && all->n && has_unread)
		error = cert_requests_add(all, NULL);
	bytes_discard(pem, text.utf8.len);
	unicode_text_deinit(&text);
	return error;
}

/* The file may be a pipe, or a private key that is stored beside the requests. */
static int cert_requests_read(struct cert_requests *all, FILE *file)
{
	uint8_t *data = malloc(REQUESTS_MAX_BYTES + 1);
	int error = BM_EIO;
	size_t len;

	if (!data)
		return BM_ENOMEM;
	len = fread(data, 1, REQUESTS_MAX_BYTES + 1, file);
	if (len > REQUESTS_MAX_BYTES)
		errno = EFBIG;
	else if (!ferror(file))
		error = cert_requests_parse(all, data, len);
	bytes_discard(data, len);
	return error;
}

int cert_requests_init(struct cert_requests *requests, const char *path)
{
	FILE *file = fopen(path, "re");
	int error, cause;

	*requests = (struct cert_requests){0};
	if (!file)
		return BM_EIO;
	error = cert_requests_read(requests, file);
	cause = errno;
	fclose(file);
	ERR_clear_error();
	errno = cause;
	return error;
}

void cert_requests_deinit(struct cert_requests *requests)
{
	for (size_t i = 0; i < requests->n; i++)
		X509_REQ_free(requests->list[i]);
	free(requests->list);
}
