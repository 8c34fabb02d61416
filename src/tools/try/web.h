/*
 * The page's server. It speaks plain HTTP on loopback, where browsers allow the camera without a
 * certificate.
 *
 * Anybody on the machine can GET the page's files. All else is a POST with the secret in its
 * Authorization header. The secret is no cookie, because browsers send cookies to every port.
 */
#ifndef TOOLS_TRY_WEB_H
#define TOOLS_TRY_WEB_H

#include "base/listen.h"
#include "relay.h"

#define WEB_SIGNALS 4

/* All zeros at first. */
struct web {
	struct listening listening;
	struct trial *trial;
	const char *about;
	struct event_base *base;
	struct event *signals[WEB_SIGNALS];
	struct evhttp *http;
	struct relay *relay;
	int error;
};

/* Takes this port. For 0, takes the usual one or else any that is free. */
int web_listen(struct web *web, unsigned port, bool in_container) BM_MUST_CHECK;
/* about is the JSON that the page gets first. It has to last until web_run returns. */
int web_start(struct web *web, struct trial *trial, const char *about) BM_MUST_CHECK;
/* Serves until a signal ends the trial. Fails if the daemon ends first. */
int web_run(struct web *web) BM_MUST_CHECK;
void web_deinit(struct web *web);

/* assets.c */
struct asset {
	const char *path, *type, *text;
};
/* Returns a file of the page, or NULL. */
const struct asset *assets_find(const char *path);

#endif
