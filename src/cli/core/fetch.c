#include "fetch.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "net/outbound/outbound.h"

/* More than any daemon sends: its families are bounded. */
#define MAX_PAGE ((size_t)256 << 20)

/* libcurl averages the speed, so it notices a stall within a page about six seconds late. */
static int fetch_ask(const char *url, long timeout_ms, struct outbound_body *body, bool *ok)
{
	const struct outbound_options options = {
		.url = url, .connect_ms = timeout_ms, .body = body};
	struct curl_slist host = {.data = (char[]){"Host: biomatchd"}};
	CURL *easy = curl_easy_init();
	CURLcode code = CURLE_OUT_OF_MEMORY;

	if (outbound_set_up(easy, &options) && !curl_easy_setopt(easy, CURLOPT_HTTPHEADER, &host) &&
	    !curl_easy_setopt(easy, CURLOPT_LOW_SPEED_LIMIT, 1L) &&
	    !curl_easy_setopt(easy, CURLOPT_LOW_SPEED_TIME, (timeout_ms + 999) / 1000))
		code = curl_easy_perform(easy);
	*ok = !code && outbound_status(easy) == 200;
	curl_easy_cleanup(easy);
	/* A server that wants TLS hangs up on a request without it, or sends an alert. */
	if (code == CURLE_RECV_ERROR || code == CURLE_GOT_NOTHING || code == CURLE_PARTIAL_FILE ||
	    code == CURLE_UNSUPPORTED_PROTOCOL || code == CURLE_WEIRD_SERVER_REPLY)
		return BM_EINVAL;
	if (code == CURLE_OUT_OF_MEMORY || code == CURLE_WRITE_ERROR)
		return BM_ENOMEM;
	return code ? BM_ENET : 0;
}

int fetch_page(const char *host, uint16_t port, const char *path, uint32_t timeout_ms, char **out,
	       bool *ok)
{
	char url[512];
	struct outbound_body body = {.data = malloc(MAX_PAGE), .room = MAX_PAGE};
	int error;

	if (!body.data)
		return BM_ENOMEM;
	snprintf(url, sizeof(url), strchr(host, ':') ? "http://[%s]:%u%s" : "http://%s:%u%s", host,
		 port, path);
	/* With these characters, the URL would name another host or port. */
	error = strpbrk(host, "/?#@") ? BM_ENET : fetch_ask(url, timeout_ms, &body, ok);
	if (!error && !(*out = strndup(body.data, body.len)))
		error = BM_ENOMEM;
	free(body.data);
	return error;
}

int fetch_samples(const char *host, uint16_t port, const char *path, uint32_t timeout_ms,
		  struct reading *out)
{
	char *text;
	bool ok;
	int error = fetch_page(host, port, path, timeout_ms, &text, &ok);

	if (error)
		return error;
	if (ok)
		return reading_parse(text, out);
	free(text);
	return BM_EINVAL;
}

int fetch_reading(const char *host, uint16_t port, uint32_t timeout_ms, struct reading *out)
{
	return fetch_samples(host, port, "/metrics", timeout_ms, out);
}
