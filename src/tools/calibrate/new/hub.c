/*
 * Downloads from a model hub that has Hugging Face's interface. The revision is resolved to a
 * commit first, so a download that is resumed later continues the same file.
 */
#include <curl/curl.h>
#include <fnmatch.h>
#include <jansson.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/memstream.h"
#include "face/nn/nn.h"
#include "new.h"

#define HUB_DEFAULT  "https://huggingface.co"
#define HUB_ATTEMPTS 4
#define HUB_STALL_S  60L
#define HUB_MAX_INFO (16 << 20)
#define HUB_HEX      "0123456789abcdef"
#define HUB_WORD     "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789._-+"

struct hub {
	struct origin *origin;
	CURL *curl;
	char endpoint[1024], why[CURL_ERROR_SIZE];
	char stated[NEW_HEX_LEN]; /* the file's SHA-256, where the hub has one */
	FILE *to;                 /* gets the body */
	curl_off_t len, max, resumed;
	int shown; /* percent */
};

static const char *hub_getenv(const char *name)
{
	const char *value = getenv(name);

	return value && *value ? value : NULL;
}

/* What the hub says becomes part of addresses, messages and the card. */
static bool hub_copy(const char *text, const char *allowed, char *to, size_t size)
{
	if (!text || !*text || text[strspn(text, allowed)] || strlen(text) >= size ||
	    strstr(text, ".."))
		return false;
	strcpy(to, text);
	return true;
}

static size_t hub_on_body(char *data, size_t size, size_t n, void *arg)
{
	struct hub *hub = arg;

	hub->len += (curl_off_t)n;
	return hub->len > hub->max ? 0 : fwrite(data, size, n, hub->to);
}

static int hub_on_progress(void *arg, curl_off_t total, curl_off_t now, curl_off_t up_total,
			   curl_off_t up)
{
	struct hub *hub = arg;
	const bool terminal = isatty(STDERR_FILENO);
	int percent;

	(void)now;
	(void)up_total;
	(void)up;
	if (total <= 0 || hub->len == hub->resumed)
		return 0;
	percent = (int)(100 * hub->len / (hub->resumed + total));
	if (terminal ? percent == hub->shown : percent / 10 == hub->shown / 10)
		return 0;
	hub->shown = percent;
	fprintf(stderr, "%s: %d %% of %.1f MB%c", hub->origin->file, percent,
		(double)(hub->resumed + total) / 1e6, terminal && percent < 100 ? '\r' : '\n');
	return 0;
}

/* libcurl reads the proxy variables itself, and sends the token to no other host or port. */
static int hub_open(struct hub *hub)
{
	const char *ca = hub_getenv("CURL_CA_BUNDLE") ?: hub_getenv("SSL_CERT_FILE");
	const char *token = hub_getenv("HF_TOKEN");
	CURL *c = hub->curl = curl_easy_init();
	bool plain;

	snprintf(hub->endpoint, sizeof(hub->endpoint), "%s",
		 hub_getenv("HF_ENDPOINT") ?: HUB_DEFAULT);
	for (size_t n = strlen(hub->endpoint); n && hub->endpoint[n - 1] == '/';)
		hub->endpoint[--n] = '\0';
	plain = !fnmatch("http://*", hub->endpoint, 0);
	if (!plain && fnmatch("https://*", hub->endpoint, 0))
		return complain(BM_EINVAL, "HF_ENDPOINT has to begin with https://");
	if (plain)
		complain(0, "warning: HF_ENDPOINT is not HTTPS, so the download is not protected");
	if (!c || curl_easy_setopt(c, CURLOPT_PROTOCOLS_STR, plain ? "http,https" : "https") ||
	    curl_easy_setopt(c, CURLOPT_FOLLOWLOCATION, 1L) ||
	    curl_easy_setopt(c, CURLOPT_MAXREDIRS, 8L) ||
	    curl_easy_setopt(c, CURLOPT_FAILONERROR, 1L) ||
	    curl_easy_setopt(c, CURLOPT_ERRORBUFFER, hub->why) ||
	    curl_easy_setopt(c, CURLOPT_USERAGENT, "biomatch") ||
	    curl_easy_setopt(c, CURLOPT_CONNECTTIMEOUT, HUB_STALL_S) ||
	    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L) ||
	    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, HUB_STALL_S) ||
	    curl_easy_setopt(c, CURLOPT_MAXFILESIZE_LARGE, (curl_off_t)NN_MAX_BYTES) ||
	    curl_easy_setopt(c, CURLOPT_WRITEFUNCTION, hub_on_body) ||
	    curl_easy_setopt(c, CURLOPT_WRITEDATA, hub) ||
	    curl_easy_setopt(c, CURLOPT_XFERINFOFUNCTION, hub_on_progress) ||
	    curl_easy_setopt(c, CURLOPT_XFERINFODATA, hub) ||
	    (ca && curl_easy_setopt(c, CURLOPT_CAINFO, ca)) ||
	    (token && (curl_easy_setopt(c, CURLOPT_HTTPAUTH, CURLAUTH_BEARER) ||
		       curl_easy_setopt(c, CURLOPT_XOAUTH2_BEARER, token))))
		return BM_ENOMEM;
	return 0;
}

static int hub_fail(const struct hub *hub, CURLcode code)
{
	const struct origin *o = hub->origin;
	const char *why = *hub->why ? hub->why : curl_easy_strerror(code);
	long status = 0;

	if (code == CURLE_HTTP_RETURNED_ERROR)
		(void)curl_easy_getinfo(hub->curl, CURLINFO_RESPONSE_CODE, &status);
	/* A hub answers 401 for a name that it lacks, too: it might be a private one. */
	if (status == 401 || status == 403)
		return complain(BM_ENET,
				"the hub refuses %s (HTTP %ld); check the name, and for a private "
				"or gated model accept its terms and set HF_TOKEN",
				o->repository, status);
	if (status == 404)
		return complain(BM_ENET, "the hub has no %s@%s (HTTP 404); check name and revision",
				o->repository, o->revision);
	if (code == CURLE_FILESIZE_EXCEEDED || hub->len > hub->max)
		return complain(BM_EINVAL,
				"the hub sends more than %ld MiB; choose a smaller model",
				(long)(hub->max >> 20));
	if (code == CURLE_WRITE_ERROR)
		return complain(BM_EIO,
				"the download cannot be written; make room, or set XDG_CACHE_HOME");
	if (hub->len)
		return complain(BM_ENET,
				"the download broke after %ld bytes: %s; run the command again to "
				"resume it",
				(long)hub->len, why);
	return complain(BM_ENET,
			"the hub does not deliver %s: %s; try again, check HF_ENDPOINT, "
			"https_proxy and SSL_CERT_FILE, or name a local file",
			o->repository, why);
}

static int hub_get_info(struct hub *hub, json_t **out)
{
	char url[PATH_MAX], *text = NULL;
	size_t len = 0;
	CURLcode code;
	int error;

	hub->max = HUB_MAX_INFO;
	hub->to = memstream_open(&text, &len);
	if (!hub->to)
		return BM_ENOMEM;
	snprintf(url, sizeof(url), "%s/api/models/%s/revision/%s?blobs=true", hub->endpoint,
		 hub->origin->repository, hub->origin->revision);
	code = curl_easy_setopt(hub->curl, CURLOPT_URL, url) ?: curl_easy_perform(hub->curl);
	error = fclose(hub->to) ? BM_ENOMEM : code ? hub_fail(hub, code) : 0;
	if (!error)
		*out = json_loadb(text, len, 0, NULL);
	free(text);
	return error;
}

static const char *hub_text(const json_t *object, const char *key)
{
	return json_string_value(json_object_get(object, key));
}

static bool hub_is_network(const json_t *file, char name[512])
{
	return hub_copy(hub_text(file, "rfilename"), HUB_WORD "/", name, 512) &&
	       !fnmatch("*.onnx", name, 0);
}

/* The file that was asked for, or the only network. */
static int hub_choose(struct hub *hub, const json_t *files)
{
	struct origin *o = hub->origin;
	const json_t *chosen = NULL;
	size_t networks = 0;
	char name[512];

	for (size_t i = 0; i < json_array_size(files); i++) {
		if (!hub_is_network(json_array_get(files, i), name))
			continue;
		networks++;
		if (!*o->file || !strcmp(name, o->file))
			chosen = json_array_get(files, i);
	}
	if (!networks)
		return complain(BM_EINVAL, "%s has no .onnx file; export the recogniser to ONNX",
				o->repository);
	if ((*o->file || networks == 1) && hub_is_network(chosen, o->file)) {
		(void)hub_copy(hub_text(json_object_get(chosen, "lfs"), "sha256"), HUB_HEX,
			       hub->stated, NEW_HEX_LEN);
		return 0;
	}
	complain(0, "%s has %s%s; name one of these:", o->repository,
		 *o->file ? "no " : "several networks", o->file);
	for (size_t i = 0; i < json_array_size(files); i++) {
		if (hub_is_network(json_array_get(files, i), name))
			fprintf(stderr, "  %s:%s\n", o->repository, name);
	}
	return BM_EINVAL;
}

static int hub_resolve(struct hub *hub)
{
	struct origin *o = hub->origin;
	json_t *info = NULL;
	int error = hub_get_info(hub, &info);

	if (!error && !hub_copy(hub_text(info, "sha"), HUB_HEX, o->revision, sizeof(o->revision)))
		error = complain(
			BM_ENET,
			"the answer is not that of a model hub; check HF_ENDPOINT and https_proxy");
	if (!error)
		error = hub_choose(hub, json_object_get(info, "siblings"));
	(void)hub_copy(hub_text(json_object_get(info, "cardData"), "license"), HUB_WORD, o->licence,
		       sizeof(o->licence));
	json_decref(info);
	return error;
}

/* Mirrors state the digest only as an entity tag. That of a host they redirect to is another. */
static int hub_ask_digest(struct hub *hub, const char *url)
{
	CURL *c = hub->curl;
	CURLcode code = curl_easy_setopt(c, CURLOPT_URL, url);
	char tag[NEW_HEX_LEN + 1];
	struct curl_header *h;

	if (!code)
		code = curl_easy_setopt(c, CURLOPT_NOBODY, 1L) ?: curl_easy_perform(c);
	if (code)
		return hub_fail(hub, code);
	if ((!curl_easy_header(c, "x-linked-etag", 0, CURLH_HEADER, 0, &h) ||
	     !curl_easy_header(c, "etag", 0, CURLH_HEADER, 0, &h)) &&
	    sscanf(h->value, "\"%65[" HUB_HEX "]", tag) == 1 && strlen(tag) == NEW_HEX_LEN - 1)
		memcpy(hub->stated, tag, NEW_HEX_LEN);
	else
		complain(0, "warning: the hub states no SHA-256 for %s", hub->origin->file);
	return curl_easy_setopt(c, CURLOPT_HTTPGET, 1L) ? BM_ENOMEM : 0;
}

/* Appends what the file lacks. */
static CURLcode hub_continue(struct hub *hub, const char *url)
{
	CURLcode code;

	if (fseeko(hub->to, 0, SEEK_END))
		return CURLE_WRITE_ERROR;
	hub->len = hub->resumed = ftello(hub->to);
	if (hub->resumed)
		fprintf(stderr, "%s: resuming after %ld bytes\n", hub->origin->file,
			(long)hub->resumed);
	if (curl_easy_setopt(hub->curl, CURLOPT_URL, url) ||
	    curl_easy_setopt(hub->curl, CURLOPT_NOPROGRESS, 0L) ||
	    curl_easy_setopt(hub->curl, CURLOPT_RESUME_FROM_LARGE, hub->resumed))
		return CURLE_OUT_OF_MEMORY;
	code = curl_easy_perform(hub->curl);
	if (fflush(hub->to) || fsync(fileno(hub->to)) ||
	    (code == CURLE_RANGE_ERROR && ftruncate(fileno(hub->to), 0)))
		return CURLE_WRITE_ERROR;
	return code;
}

/* Tries again while that brings more bytes; from the start where the hub cannot resume. */
static int hub_transfer(struct hub *hub, const char *url)
{
	CURLcode code = CURLE_OK;

	for (int i = 0; i < HUB_ATTEMPTS; i++) {
		code = hub_continue(hub, url);
		if (!code || code == CURLE_WRITE_ERROR ||
		    (hub->len == hub->resumed && code != CURLE_RANGE_ERROR))
			break;
	}
	return code ? hub_fail(hub, code) : 0;
}

static int hub_verify(struct hub *hub)
{
	struct origin *o = hub->origin;
	char found[NEW_HEX_LEN];
	int error = digest_file(o->path, found);

	if (error)
		return error;
	if (*hub->stated && strcmp(found, hub->stated))
		error = complain(BM_ENET,
				 "the download is damaged: its SHA-256 is %s, the hub's is %s; run "
				 "the command again",
				 found, hub->stated);
	else if (*o->sha256 && strcmp(found, o->sha256))
		error = complain(BM_EINVAL,
				 "the download's SHA-256 is %s, the recipe's is %s; if you trust "
				 "the new file, name it: %s:%s",
				 found, o->sha256, o->repository, o->file);
	if (error && unlink(o->path))
		complain(0, "%s cannot be removed: %m", o->path);
	strcpy(o->sha256, found);
	return error;
}

/* The file in the cache, locked: empty, begun or whole. */
static int hub_open_cached(struct hub *hub, const char *url)
{
	const char *home = hub_getenv("HOME"), *cache = hub_getenv("XDG_CACHE_HOME");
	char dir[PATH_MAX], key[NEW_HEX_LEN], *path = hub->origin->path;

	if (!home && !cache)
		return complain(BM_EINVAL, "downloads need a directory; set XDG_CACHE_HOME");
	if (digest_bytes(url, strlen(url), key))
		return BM_ENOMEM;
	path_join(path, path_join(dir, cache ?: home, cache ? "biomatch" : ".cache/biomatch"), key);
	for (char *at = path; *at && (at = strchr(at + 1, '/')); *at = '/') {
		*at = '\0';
		(void)mkdir(path, 0700); /* fopen reports what is missing */
	}
	hub->to = fopen(path, "ae");
	if (!hub->to || flock(fileno(hub->to), LOCK_EX))
		return complain(BM_EIO, "%s cannot be written: %m; set XDG_CACHE_HOME", dir);
	return 0;
}

static int hub_download(struct hub *hub)
{
	struct origin *o = hub->origin;
	char url[PATH_MAX], cached[NEW_HEX_LEN] = "";
	int error;

	snprintf(url, sizeof(url), "%s/%s/resolve/%s/%s", hub->endpoint, o->repository, o->revision,
		 o->file);
	hub->to = NULL;
	hub->len = 0;
	hub->max = NN_MAX_BYTES;
	error = hub_open_cached(hub, url) ?: digest_file(o->path, cached);
	if (!error && !*hub->stated)
		error = hub_ask_digest(hub, url);
	if (!error && strcmp(cached, hub->stated))
		error = hub_transfer(hub, url);
	if (!error)
		error = hub_verify(hub);
	if (hub->to)
		fclose(hub->to);
	return error;
}

int hub_fetch(struct origin *origin)
{
	struct hub hub = {.origin = origin};
	int error;

	if (curl_global_init(CURL_GLOBAL_DEFAULT))
		return BM_ENOMEM;
	if (!*origin->revision)
		strcpy(origin->revision, "main");
	error = hub_open(&hub) ?: hub_resolve(&hub) ?: hub_download(&hub);
	curl_easy_cleanup(hub.curl);
	curl_global_cleanup();
	return error;
}
