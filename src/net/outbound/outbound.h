/*
 * Sets up libcurl for every outgoing HTTP request. Unless the options allow it, a request uses no
 * proxy and follows no redirect. It never uses signals, or a protocol other than HTTP and HTTPS.
 *
 * Thread: one at a time for each handle.  Owns: body, ctx and why must outlive the handle.
 */
#ifndef NET_OUTBOUND_H
#define NET_OUTBOUND_H

#include <curl/curl.h>
#include <stdbool.h>

/* A body that is larger than the room fails with CURLE_WRITE_ERROR. */
struct outbound_body {
	char *data;
	size_t len, room;
};

struct outbound_options {
	const char *url, *agent;
	const char *ca; /* a file of the only CAs to trust; NULL for those of the system */
	bool needs_https, needs_tls_1_2;
	bool uses_proxy;      /* that of the environment */
	bool fails_on_status; /* 400 and above */
	long redirects;
	long timeout_ms; /* for the whole request; 0 for no limit */
	long connect_ms; /* 0 for libcurl's limit */
	struct outbound_body *body;
	curl_write_callback on_body;        /* in place of body; with neither, it is discarded */
	curl_xferinfo_callback on_progress; /* called at least once a second */
	void *ctx;
	char *why; /* CURL_ERROR_SIZE bytes for the cause of a failure, which can quote the URL */
};

/* Returns false if the handle is NULL or memory is out. */
bool outbound_set_up(CURL *easy, const struct outbound_options *options);
/* Returns the HTTP status of the last answer, or 0. */
long outbound_status(CURL *easy);

#endif
