/* A camera that sends MJPEG over HTTP or HTTPS. */
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "camera.h"
#include "net/outbound/outbound.h"

struct transfer {
	struct camera *camera;
	CURL *curl;
	int64_t frame_ns;   /* when the last frame came, or the transfer began */
	unsigned failures;  /* since the last frame */
	unsigned refusals;  /* those of them that refused the password */
	char reported[256]; /* the last failure in the log, until frames come again */
	bool has_frame;     /* this connection */
	bool has_stalled;
};

/* A page, a snapshot or a recording would be played again with every connection. */
static bool camera_http_is_document(const struct transfer *t)
{
	const char *type = NULL;
	curl_off_t length;

	if (!curl_easy_getinfo(t->curl, CURLINFO_CONTENT_TYPE, &type) && type) {
		if (strcasestr(type, "multipart/") == type)
			return false;
		if (strcasestr(type, "text/html") == type)
			return true;
	}
	return !curl_easy_getinfo(t->curl, CURLINFO_CONTENT_LENGTH_DOWNLOAD_T, &length) &&
	       length >= 0;
}

static size_t camera_http_on_body(char *data, size_t size, size_t n, void *transfer)
{
	struct transfer *t = transfer;
	struct camera *c = t->camera;
	const uint64_t before = c->frames + c->too_large;
	const int64_t now_ns = clock_monotonic_ns();

	/* MJPEG has no timestamps. The frames behind a pause may be as old as that pause. */
	t->has_stalled = c->doorway && t->has_frame &&
			 now_ns - t->frame_ns > c->options->max_age_ms * CLOCK_NS_PER_MS;
	if (t->has_stalled || camera_http_is_document(t) ||
	    !camera_feed(c, (struct bytes){(const uint8_t *)data, size * n}))
		return 0;
	if (c->frames + c->too_large > before) {
		if (*t->reported)
			camera_say(c, "connected");
		*t->reported = '\0';
		t->failures = t->refusals = 0;
		t->has_frame = true;
		t->frame_ns = now_ns;
	}
	return size * n;
}

/* libcurl calls this at least once a second. */
static int camera_http_on_progress(void *transfer, curl_off_t to_get, curl_off_t got,
				   curl_off_t to_send, curl_off_t sent)
{
	const struct transfer *t = transfer;

	(void)to_get;
	(void)got;
	(void)to_send;
	(void)sent;
	return !camera_wait(t->camera, -1, 0) ||
	       clock_monotonic_ns() - t->frame_ns >
		       t->camera->options->timeout_ms * CLOCK_NS_PER_MS;
}

/* Faces must not pass through a proxy that was set for downloads. */
static bool camera_http_set_up(struct transfer *t)
{
	const struct outbound_options options = {
		.url = t->camera->source,
		.agent = "biomatch",
		.ca = t->camera->options->camera_ca,
		.needs_https = !strncasecmp(t->camera->source, "https", 5),
		.fails_on_status = true,
		.redirects = 4,
		.on_body = camera_http_on_body,
		.on_progress = camera_http_on_progress,
		.ctx = t};

	return outbound_set_up(t->curl, &options) &&
	       !curl_easy_setopt(t->curl, CURLOPT_HTTPAUTH, CURLAUTH_BASIC | CURLAUTH_DIGEST) &&
	       !curl_easy_setopt(t->curl, CURLOPT_NETRC, (long)CURL_NETRC_OPTIONAL);
}

static bool camera_http_refuses_login(long status)
{
	return status == 401 || status == 403;
}

/* Returns the next step if the command line is the likely cause, otherwise NULL. */
static const char *camera_http_advice(CURLcode code, long status)
{
	if (camera_http_refuses_login(status))
		return "check the user and the password, in the URL or in ~/.netrc";
	if (status == 400 || status == 404 || code == CURLE_WRITE_ERROR)
		return "look up the URL of the MJPEG stream in the camera's manual";
	if (code == CURLE_PEER_FAILED_VERIFICATION || code == CURLE_SSL_CACERT_BADFILE)
		return "give its CA with --camera-ca=FILE, and use the name in its certificate";
	if (code == CURLE_URL_MALFORMAT)
		return "percent-encode special characters of a password, as %40 for @";
	return NULL;
}

/* libcurl's detailed messages are not used, because they can quote the URL. */
static const char *camera_http_cause(CURLcode code)
{
	switch (code) {
	case CURLE_OK:
	case CURLE_PARTIAL_FILE:
		return "the stream has ended";
	case CURLE_ABORTED_BY_CALLBACK:
		return "no frame came within --timeout";
	case CURLE_WRITE_ERROR:
		return "the URL returns a page or a file, not a stream";
	default:
		return curl_easy_strerror(code);
	}
}

/*
 * A camera that has worked is never given up: it may answer anything while it restarts. Nor is a
 * door's camera, which starts with the door after a power cut. Returns when to connect again.
 */
static int64_t camera_http_report(struct transfer *t, CURLcode code)
{
	/* After a lost connection, the status may still be that of the request for a password. */
	const long status = code == CURLE_HTTP_RETURNED_ERROR ? outbound_status(t->curl) : 0;
	const char *advice = t->has_stalled ? NULL : camera_http_advice(code, status);
	const unsigned minutes =
		camera_http_refuses_login(status) ? camera_count_refusal(&t->refusals) : 0;
	char cause[sizeof(t->reported)] = "";

	if (status)
		snprintf(cause, sizeof(cause), "HTTP status %ld", status);
	else if (t->has_stalled)
		snprintf(cause, sizeof(cause), "the frames paused for longer than --max-age");
	else
		snprintf(cause, sizeof(cause), "%s", camera_http_cause(code));
	if (advice && !t->camera->frames && !t->camera->doorway)
		camera_fail(t->camera, EXIT_CONNECTION, "%s; %s", cause, advice);
	else if (minutes)
		camera_warn(t->camera, "%s; %s. The next login is in %u minutes", cause, advice,
			    minutes);
	else if (advice && !t->camera->frames && strcmp(cause, t->reported))
		camera_warn(t->camera, "%s; %s; connecting again", cause, advice);
	else if (strcmp(cause, t->reported))
		camera_warn(t->camera, "%s; connecting again", cause);
	memcpy(t->reported, cause, sizeof(cause));
	return camera_reconnect_ns(t->failures++) + (int64_t)minutes * 60 * CLOCK_NS_PER_SEC;
}

void camera_read_http(struct camera *c)
{
	struct transfer t = {.camera = c, .curl = curl_easy_init()};
	int64_t due_ns = 0;

	if (!camera_http_set_up(&t))
		camera_fail(c, EXIT_LOCAL, "cannot set up libcurl");
	while (!c->result && camera_wait(c, -1, due_ns)) {
		CURLcode code;

		t.frame_ns = clock_monotonic_ns();
		t.has_frame = t.has_stalled = false;
		c->look_ns = 0;
		code = curl_easy_perform(t.curl);
		if (c->result || !camera_wait(c, -1, 0) || !camera_end_input(c, true))
			break;
		due_ns = camera_http_report(&t, code);
	}
	curl_easy_cleanup(t.curl);
}
