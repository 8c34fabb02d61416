/* One download: hub.c has its steps, request.c the HTTP requests, cache.c the files on disk. */
#ifndef TOOLS_HUB_SESSION_H
#define TOOLS_HUB_SESSION_H

#include <curl/curl.h>
#include <jansson.h>
#include <stdio.h>

#include "hub.h"

#define HUB_HEX      "0123456789abcdef"
#define HUB_MAX_FILE (1 << 30)
/* Percent-encoding may turn each byte of a name or a revision into three. */
#define HUB_MAX_URL 4096

#define HUB_MAX_HEADER 256

/* The headers of one request, which has several answers if it is redirected. */
struct hub_headers {
	unsigned answers;
	char etag[HUB_MAX_HEADER], linked_etag[HUB_MAX_HEADER]; /* of the first answer */
	char rate_limit[HUB_MAX_HEADER];                        /* of the last answer */
	bool token_withheld;
};

struct hub {
	struct hub_file *file;
	const struct hub_options *options;
	char *message;
	char endpoint[1024];
	bool is_folder;              /* the endpoint is no hub, but a folder that has the file */
	char stated[HUB_SHA256_LEN]; /* the file's SHA-256, if the hub states one */
	bool is_only;                /* the repository has no other network */
	bool is_down;                /* a request failed for lack of a working hub */
	bool is_refused;             /* the hub has answered that it will not deliver this */
	bool sends_token, token_failed;

	CURL *curl;
	char why[CURL_ERROR_SIZE];
	struct hub_headers headers;
	FILE *to; /* gets the body */
	curl_off_t len, max, resumed;
	int shown; /* percent */
	unsigned waited_s;
};

/* Writes the message and returns the error. */
int hub_fail(const struct hub *hub, int error, const char *format, ...)
	__attribute__((format(printf, 3, 4)));
void hub_note(const struct hub *hub, const char *format, ...) __attribute__((format(printf, 2, 3)));
/* Returns NULL for a variable that is empty, too. */
const char *hub_getenv(const char *name);
bool hub_is_set(const char *variable);
/* Copies a text that has only the allowed characters and fits. */
bool hub_copy(const char *text, const char *allowed, char *to, size_t size);
/* Returns whether a file's name or a revision stays below its directory, and is safe to print. */
bool hub_is_name(const char *text);

int hub_request_open(struct hub *hub) BM_MUST_CHECK;
/* Writes the address of the file at its revision. */
void hub_request_url(const struct hub *hub, char url[HUB_MAX_URL]);
/* Gets the description of the revision. *out is NULL if the answer is not JSON. */
int hub_request_info(struct hub *hub, json_t **out) BM_MUST_CHECK;
/* Sets hub->stated from the file's entity tag. */
int hub_request_digest(struct hub *hub) BM_MUST_CHECK;
/* Appends the rest of the file to hub->to. */
int hub_request_rest(struct hub *hub) BM_MUST_CHECK;

const char *hub_cache_root(char out[PATH_MAX]);
/* Writes the path of a file in the directory of the hub's own tools. */
char *hub_cache_of_tools(char out[PATH_MAX], const char *name);
/* Opens and locks the file in the cache as hub->to. It is empty, begun or whole. */
int hub_cache_open(struct hub *hub) BM_MUST_CHECK;
int hub_cache_digest(const struct hub *hub, char out[HUB_SHA256_LEN]) BM_MUST_CHECK;
/* Records which file answers a request for this revision, for use offline. */
void hub_cache_remember(const struct hub *hub, const char *revision);
/* Completes hub->file from this cache or that of the hub's tools, if one has the whole file. */
bool hub_cache_find(struct hub *hub);

#endif
