#include "outbound.h"

#include <string.h>

static size_t outbound_keep(char *data, size_t size, size_t n, void *ctx)
{
	struct outbound_body *body = ctx;

	if (!body)
		return size * n;
	if (size * n > body->room - body->len)
		return 0;
	memcpy(body->data + body->len, data, size * n);
	body->len += size * n;
	return size * n;
}

/* The restriction also holds for redirections. */
static CURLcode outbound_set_protocols(CURL *c, bool needs_https)
{
#if CURL_AT_LEAST_VERSION(7, 85, 0)
	return curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, needs_https ? "https" : "http,https");
#else
	return curl_easy_setopt(c, CURLOPT_PROTOCOLS,
				(long)(CURLPROTO_HTTPS | (needs_https ? 0 : CURLPROTO_HTTP)));
#endif
}

static bool outbound_set_route(CURL *c, const struct outbound_options *o)
{
	return !(curl_easy_setopt(c, CURLOPT_URL, o->url) ||
		 outbound_set_protocols(c, o->needs_https) ||
		 curl_easy_setopt(c, CURLOPT_FOLLOWLOCATION, (long)(o->redirects > 0)) ||
		 curl_easy_setopt(c, CURLOPT_MAXREDIRS, o->redirects) ||
		 (!o->uses_proxy && curl_easy_setopt(c, CURLOPT_PROXY, "")) ||
		 (o->needs_tls_1_2 &&
		  curl_easy_setopt(c, CURLOPT_SSLVERSION, (long)CURL_SSLVERSION_TLSv1_2)) ||
		 (o->ca && (curl_easy_setopt(c, CURLOPT_CAINFO, o->ca) ||
			    curl_easy_setopt(c, CURLOPT_CAPATH, NULL))));
}

bool outbound_set_up(CURL *easy, const struct outbound_options *options)
{
	return easy && outbound_set_route(easy, options) &&
	       !curl_easy_setopt(easy, CURLOPT_NOSIGNAL, 1L) &&
	       !curl_easy_setopt(easy, CURLOPT_USERAGENT, options->agent) &&
	       !curl_easy_setopt(easy, CURLOPT_FAILONERROR, (long)options->fails_on_status) &&
	       !curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, options->timeout_ms) &&
	       !curl_easy_setopt(easy, CURLOPT_CONNECTTIMEOUT_MS, options->connect_ms) &&
	       !curl_easy_setopt(easy, CURLOPT_WRITEFUNCTION, options->on_body ?: outbound_keep) &&
	       !curl_easy_setopt(easy, CURLOPT_WRITEDATA,
				 options->on_body ? options->ctx : options->body) &&
	       !curl_easy_setopt(easy, CURLOPT_NOPROGRESS, (long)!options->on_progress) &&
	       !curl_easy_setopt(easy, CURLOPT_XFERINFOFUNCTION, options->on_progress) &&
	       !curl_easy_setopt(easy, CURLOPT_XFERINFODATA, options->ctx) &&
	       !curl_easy_setopt(easy, CURLOPT_ERRORBUFFER, options->why);
}

long outbound_status(CURL *easy)
{
	long status;

	return curl_easy_getinfo(easy, CURLINFO_RESPONSE_CODE, &status) ? 0 : status;
}
