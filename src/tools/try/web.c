#include "web.h"

#include <openssl/crypto.h>
#include <signal.h>
#include <string.h>
#include <unistd.h>

#define WEB_PORT         8440
#define WEB_MAX_BODY     (101 << 20) /* two pictures */
#define WEB_MAX_HEADERS  (64 << 10)
#define WEB_UNAUTHORISED 401
#define WEB_FORBIDDEN    403
#define WEB_MISDIRECTED  421
#define WEB_TEXT         "text/plain; charset=utf-8"

static const char *web_header(struct evhttp_request *http, const char *name)
{
	return evhttp_find_header(evhttp_request_get_input_headers(http), name) ?: "";
}

/* Another name may be a foreign page's (DNS rebinding). ssh may forward from any port. */
static bool web_is_own_host(const char *host)
{
	char name[16];

	snprintf(name, sizeof(name), "%.*s", (int)strcspn(host, ":"), host);
	return !strcmp(name, LAUNCH_HOST) || !strcmp(name, "localhost");
}

static bool web_is_own_origin(const char *origin, const char *host)
{
	const size_t len = strlen("http://");

	return !*origin || (!strncmp(origin, "http://", len) && !strcmp(origin + len, host));
}

static bool web_has_secret(const struct web *web, const char *authorization)
{
	char expected[sizeof("Bearer ") + TRY_SECRET_LEN];

	snprintf(expected, sizeof(expected), "Bearer %s", web->trial->secret);
	return strlen(authorization) == strlen(expected) &&
	       !CRYPTO_memcmp(authorization, expected, strlen(expected));
}

static bool web_add_guards(struct evhttp_request *http)
{
	static const char *const guards[][2] = {
		{"Content-Security-Policy",
		 "default-src 'self'; img-src 'self' blob:; "
		 "base-uri 'none'; form-action 'none'; frame-ancestors 'none'"},
		{"Cross-Origin-Opener-Policy", "same-origin"},
		{"Cross-Origin-Resource-Policy", "same-origin"},
		{"X-Content-Type-Options", "nosniff"},
		{"Cache-Control", "no-store"},
	};
	struct evkeyvalq *headers = evhttp_request_get_output_headers(http);

	for (size_t i = 0; i < TRY_COUNT(guards); i++) {
		if (evhttp_add_header(headers, guards[i][0], guards[i][1]))
			return false;
	}
	return true;
}

static void web_reply(struct evhttp_request *http, int status, const char *type, const char *text)
{
	if (evhttp_add_header(evhttp_request_get_output_headers(http), "Content-Type", type) ||
	    evbuffer_add(evhttp_request_get_output_buffer(http), text, strlen(text)))
		status = HTTP_INTERNAL;
	evhttp_send_reply(http, status, NULL, NULL);
}

/* The trial's own page needs its own purposes, so another policy has only the officers' page. */
static void web_get(const struct trial *trial, struct evhttp_request *http, const char *path)
{
	const struct asset *asset = assets_find(path);

	if (trial->casework && !strcmp(path, TRY_DESK "/purpose"))
		web_reply(http, HTTP_OK, WEB_TEXT, trial->casework);
	else if (asset && (!trial->policy || !strncmp(path, TRY_DESK, strlen(TRY_DESK))))
		web_reply(http, HTTP_OK, asset->type, asset->text);
	else
		web_reply(http, HTTP_NOTFOUND, WEB_TEXT, "There is no such page.");
}

static void web_on_request(struct evhttp_request *http, void *ctx)
{
	static const char refusal[] = "Open the whole address that biomatch try has printed. It is "
				      "new at each start.";
	const char *path = evhttp_uri_get_path(evhttp_request_get_evhttp_uri(http)) ?: "";
	const char *host = web_header(http, "Host");
	const struct web *web = ctx;

	if (!web_add_guards(http))
		evhttp_send_reply(http, HTTP_INTERNAL, NULL, NULL);
	else if (!web_is_own_host(host))
		web_reply(http, WEB_MISDIRECTED, WEB_TEXT, refusal);
	else if (!web_is_own_origin(web_header(http, "Origin"), host))
		web_reply(http, WEB_FORBIDDEN, WEB_TEXT, refusal);
	else if (evhttp_request_get_command(http) == EVHTTP_REQ_GET)
		web_get(web->trial, http, path);
	else if (!web_has_secret(web, web_header(http, "Authorization")))
		web_reply(http, WEB_UNAUTHORISED, WEB_TEXT, refusal);
	else if (!strcmp(path, "/about"))
		web_reply(http, HTTP_OK, "application/json", web->about);
	else
		relay_submit(web->relay, http, path);
}

static void web_on_signal(evutil_socket_t signal, short events, void *ctx)
{
	struct web *web = ctx;

	(void)events;
	if (signal == SIGCHLD && !web->error)
		web->error = biomatchd_check(&web->trial->daemon);
	if (signal != SIGCHLD || web->error)
		event_base_loopbreak(web->base);
}

static int web_watch_signals(struct web *web)
{
	static const int signals[WEB_SIGNALS] = {SIGINT, SIGTERM, SIGHUP, SIGCHLD};

	for (size_t i = 0; i < WEB_SIGNALS; i++) {
		struct sigaction before;

		/* Under nohup, the trial outlives its terminal. */
		if (signals[i] == SIGHUP && !sigaction(SIGHUP, NULL, &before) &&
		    before.sa_handler == SIG_IGN)
			continue;
		web->signals[i] = evsignal_new(web->base, signals[i], web_on_signal, web);
		if (!web->signals[i] || event_add(web->signals[i], NULL))
			return launch_fail("out of memory");
	}
	return biomatchd_check(&web->trial->daemon);
}

/* A published port arrives at the container's network interface, and not at its loopback. */
int web_listen(struct web *web, unsigned port, bool in_container)
{
	char address[32], message[256];

	if (in_container && access("/.dockerenv", F_OK) && access("/run/.containerenv", F_OK))
		return launch_fail("this is no container of Docker or podman, so other machines "
				   "could reach the page; leave out --in-container");
	snprintf(address, sizeof(address), "%s:%u", in_container ? "0.0.0.0" : LAUNCH_HOST,
		 port ?: WEB_PORT);
	if (!listen_open(address, &web->listening, message) ||
	    (!port && !in_container && !listen_open(LAUNCH_HOST ":0", &web->listening, message)))
		return 0;
	return launch_fail("%s; choose another port with --port", message);
}

int web_start(struct web *web, struct trial *trial, const char *about)
{
	web->trial = trial;
	web->about = about;
	web->base = event_base_new();
	web->http = web->base ? evhttp_new(web->base) : NULL;
	if (!web->http || evhttp_accept_socket(web->http, web->listening.fds[0]))
		return launch_fail("out of memory");
	web->listening.n = 0; /* evhttp closes the socket */
	evhttp_set_allowed_methods(web->http, EVHTTP_REQ_GET | EVHTTP_REQ_POST);
	evhttp_set_default_content_type(web->http, "application/octet-stream");
	evhttp_set_max_body_size(web->http, WEB_MAX_BODY);
	evhttp_set_max_headers_size(web->http, WEB_MAX_HEADERS);
	evhttp_set_timeout(web->http, 2 * RELAY_TIMEOUT_MS / 1000);
	evhttp_set_gencb(web->http, web_on_request, web);
	return web_watch_signals(web) ?: relay_open(trial, web->base, &web->relay);
}

int web_run(struct web *web)
{
	if (event_base_dispatch(web->base) < 0)
		return launch_fail("the page cannot be served: %m");
	return web->error;
}

void web_deinit(struct web *web)
{
	for (size_t i = 0; i < WEB_SIGNALS; i++) {
		if (web->signals[i])
			event_free(web->signals[i]);
	}
	relay_close(web->relay);
	if (web->http)
		evhttp_free(web->http);
	if (web->base)
		event_base_free(web->base);
	listen_close(&web->listening);
}
