/* The requests of a download. Each is repeated while the hub is busy or its answer breaks. */
#include <fnmatch.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/file.h"
#include "base/memstream.h"
#include "base/percent.h"
#include "net/outbound/outbound.h"
#include "session.h"

/* Limits: requests that bring a part of the file, and retries of requests that bring nothing. */
#define REQUEST_PARTS     4
#define REQUEST_REPEATS   5
#define REQUEST_LONGEST_S 8
#define REQUEST_CONNECT_S 15L
#define REQUEST_STALL_S   60L
#define REQUEST_MAX_INFO  (16 << 20)
#define REQUEST_MAX_TOKEN 4096

static size_t request_on_body(char *data, size_t size, size_t n, void *arg)
{
	struct hub *hub = arg;

	hub->len += (curl_off_t)n;
	return hub->len > hub->max ? 0 : fwrite(data, size, n, hub->to);
}

/* Copies the value if the line has this name and out is still empty. A long value is cut. */
static void request_keep_header(const char *line, size_t len, const char *name, char *out,
				size_t size)
{
	size_t at = strlen(name);

	if (*out || len < at || strncasecmp(line, name, at) != 0)
		return;
	while (at < len && (line[at] == ' ' || line[at] == '\t'))
		at++;
	snprintf(out, size, "%.*s", (int)(len - at), line + at);
}

/* Returns whether a redirection is sure to keep the hub's scheme, host and port. */
static bool request_stays_at_hub(const struct hub *hub, const char *location)
{
	const size_t len = strlen(hub->endpoint);

	if (location[0] == '/')
		return location[1] != '/';
	return !strncmp(location, hub->endpoint, len) && location[len] == '/';
}

/* Before 7.83, libcurl passes the token on to other ports of the same host. */
static CURLcode request_guard_token(struct hub *hub, const char *line, size_t len)
{
	char location[HUB_MAX_URL] = "";

	request_keep_header(line, len, "location:", location, sizeof(location));
	if (!*location || request_stays_at_hub(hub, location) ||
	    curl_version_info(CURLVERSION_NOW)->version_num >= CURL_VERSION_BITS(7, 83, 0))
		return CURLE_OK;
	hub->headers.token_withheld = true;
	return curl_easy_setopt(hub->curl, CURLOPT_XOAUTH2_BEARER, NULL);
}

static size_t request_on_header(char *line, size_t size, size_t n, void *arg)
{
	struct hub *hub = arg;
	struct hub_headers *headers = &hub->headers;
	const size_t len = size * n;

	if (len > 5 && !memcmp(line, "HTTP/", 5)) {
		/* An interim answer, such as 103, does not count. */
		headers->answers += outbound_status(hub->curl) >= 200;
		*headers->rate_limit = '\0';
	}
	if (headers->answers == 1) {
		request_keep_header(line, len, "etag:", headers->etag, HUB_MAX_HEADER);
		request_keep_header(line, len, "x-linked-etag:", headers->linked_etag,
				    HUB_MAX_HEADER);
	}
	request_keep_header(line, len, "ratelimit:", headers->rate_limit, HUB_MAX_HEADER);
	return request_guard_token(hub, line, len) ? 0 : len;
}

static int request_on_progress(void *arg, curl_off_t total, curl_off_t now, curl_off_t up_total,
			       curl_off_t up)
{
	struct hub *hub = arg;
	const bool terminal = isatty(STDERR_FILENO);
	int percent;

	(void)now;
	(void)up_total;
	(void)up;
	if (total <= 0 || hub->len == hub->resumed || (hub->options->quiet && !terminal))
		return 0;
	percent = (int)(100 * hub->len / (hub->resumed + total));
	if (terminal ? percent == hub->shown : percent / 10 == hub->shown / 10)
		return 0;
	hub->shown = percent;
	fprintf(stderr, "%s: %d %% of %.1f MB%c", hub->file->name, percent,
		(double)(hub->resumed + total) / 1e6, terminal && percent < 100 ? '\r' : '\n');
	return 0;
}

/* Returns the token of the environment, or that of `hf auth login`, or NULL. The caller frees it.
 */
static char *request_read_token(void)
{
	const char *given = hub_getenv("HF_TOKEN") ?: hub_getenv("HUGGING_FACE_HUB_TOKEN");
	char path[PATH_MAX];
	uint8_t *data;
	size_t len;

	if (given)
		return strdup(given);
	if (hub_is_set("HF_HUB_DISABLE_IMPLICIT_TOKEN") ||
	    file_read(hub_getenv("HF_TOKEN_PATH") ?: hub_cache_of_tools(path, "token"),
		      REQUEST_MAX_TOKEN, &data, &len))
		return NULL;
	return (char *)data;
}

/* The token is sent to no other host or port. */
static CURLcode request_set_token(struct hub *hub)
{
	CURL *curl = hub->curl;
	char *text = request_read_token(), *rest;
	const char *token = text ? strtok_r(text, " \t\r\n", &rest) : NULL;
	CURLcode code = CURLE_OK;

	hub->sends_token = token;
	if (token)
		code = curl_easy_setopt(curl, CURLOPT_HTTPAUTH, CURLAUTH_BEARER)
			       ?: curl_easy_setopt(curl, CURLOPT_XOAUTH2_BEARER, token);
	free(text);
	return code;
}

/* The system's folder of CAs stays trusted beside the file. Only the download shows progress. */
int hub_request_open(struct hub *hub)
{
	const char *ca = hub_getenv("CURL_CA_BUNDLE") ?: hub_getenv("SSL_CERT_FILE");
	const bool plain = !fnmatch("http://*", hub->endpoint, 0);
	const struct outbound_options options = {.agent = "biomatch",
						 .needs_https = !plain,
						 .uses_proxy = true,
						 .fails_on_status = true,
						 .redirects = 8,
						 .connect_ms = REQUEST_CONNECT_S * 1000,
						 .on_body = request_on_body,
						 .on_progress = request_on_progress,
						 .ctx = hub,
						 .why = hub->why};
	CURL *c = hub->curl = curl_easy_init();

	if (!plain && fnmatch("https://*", hub->endpoint, 0))
		return hub_fail(hub, BM_EINVAL, "%s has to begin with https://",
				hub->is_folder ? "the address" : "HF_ENDPOINT");
	if (plain && !hub->is_folder)
		hub_note(hub,
			 "warning: HF_ENDPOINT is not HTTPS, so the download is not protected");
	if (!outbound_set_up(c, &options) || curl_easy_setopt(c, CURLOPT_NOPROGRESS, 1L) ||
	    curl_easy_setopt(c, CURLOPT_HEADERFUNCTION, request_on_header) ||
	    curl_easy_setopt(c, CURLOPT_HEADERDATA, hub) ||
	    curl_easy_setopt(c, CURLOPT_SUPPRESS_CONNECT_HEADERS, 1L) ||
	    curl_easy_setopt(c, CURLOPT_LOW_SPEED_LIMIT, 1L) ||
	    curl_easy_setopt(c, CURLOPT_LOW_SPEED_TIME, REQUEST_STALL_S) ||
	    curl_easy_setopt(c, CURLOPT_MAXFILESIZE_LARGE, (curl_off_t)HUB_MAX_FILE) ||
	    (ca && curl_easy_setopt(c, CURLOPT_CAINFO, ca)) ||
	    (!hub->is_folder && request_set_token(hub)))
		return BM_ENOMEM;
	return 0;
}

void hub_request_url(const struct hub *hub, char url[HUB_MAX_URL])
{
	const struct hub_file *file = hub->file;
	char name[3 * sizeof(file->name)];

	percent_encode(bytes_of_text(file->name), PERCENT_PATH, name);
	if (hub->is_folder)
		snprintf(url, HUB_MAX_URL, "%s/%s", hub->endpoint, name);
	else
		snprintf(url, HUB_MAX_URL, "%s/%s/resolve/%s/%s", hub->endpoint, file->repository,
			 file->revision, name);
}

/* Returns the HTTP status with which a request failed, or 0. */
static long request_status(const struct hub *hub, CURLcode code)
{
	return code == CURLE_HTTP_RETURNED_ERROR ? outbound_status(hub->curl) : 0;
}

static bool request_is_busy(long status)
{
	return status == 408 || status == 429 || status >= 500;
}

/*
 * Returns whether the same request may succeed soon. A proxy's refusal also looks like a broken
 * answer.
 */
static bool request_is_transient(const struct hub *hub, CURLcode code)
{
	long proxy = 0;

	if (curl_easy_getinfo(hub->curl, CURLINFO_HTTP_CONNECTCODE, &proxy) || proxy >= 400)
		return request_is_busy(proxy);
	return request_is_busy(request_status(hub, code)) || code == CURLE_GOT_NOTHING ||
	       code == CURLE_PARTIAL_FILE || code == CURLE_RECV_ERROR;
}

/* Returns the seconds that the hub asks for by Retry-After or RateLimit, or 0. */
static curl_off_t request_asked_delay(const struct hub *hub, CURLcode code)
{
	curl_off_t seconds = 0;
	const char *reset;

	if (!curl_easy_getinfo(hub->curl, CURLINFO_RETRY_AFTER, &seconds) && seconds > 0)
		return seconds;
	if (request_status(hub, code) != 429)
		return 0;
	reset = strstr(hub->headers.rate_limit, "t=");
	seconds = reset ? strtoll(reset + 2, NULL, 10) : 0;
	return seconds > 0 ? seconds : 0;
}

static int request_fail(struct hub *hub, CURLcode code)
{
	const struct hub_file *file = hub->file;
	const char *why = *hub->why ? hub->why : curl_easy_strerror(code);
	const long status = request_status(hub, code);
	const curl_off_t delay = request_asked_delay(hub, code);

	if (hub->is_folder)
		return hub_fail(hub, BM_ENET, "%s does not deliver %s: %s", hub->endpoint,
				file->name, why);
	hub->is_refused = status == 401 || status == 403 || status == 404;
	/* A hub answers 401 for a name that it lacks, too: it might be a private one. */
	if (status == 401 || status == 403)
		return hub_fail(hub, BM_ENET,
				"the hub refuses %s (HTTP %ld); check the name, and for a private "
				"or gated model accept its terms and set HF_TOKEN%s",
				file->repository, status,
				hub->token_failed ? "; it did not accept your present token" : "");
	if (status == 404)
		return hub_fail(hub, BM_ENET,
				"the hub has no %s@%s (HTTP 404); check name and revision",
				file->repository, file->revision);
	if (code == CURLE_FILESIZE_EXCEEDED || hub->len > hub->max)
		return hub_fail(hub, BM_EINVAL,
				"the hub sends more than %ld MiB; choose a smaller model",
				(long)(hub->max >> 20));
	if (code == CURLE_WRITE_ERROR)
		return hub_fail(hub, BM_EIO,
				"the download cannot be written; make room, or set XDG_CACHE_HOME");
	hub->is_down = true;
	if (request_is_busy(status))
		return hub_fail(hub, BM_ENET,
				"the hub is busy or out of order (HTTP %ld); try again in %ld "
				"seconds, or name a local file",
				status, delay > 60 ? (long)delay : 60);
	if (hub->len && *file->path)
		return hub_fail(hub, BM_ENET,
				"the download broke after %ld bytes: %s; run the command again to "
				"resume it",
				(long)hub->len, why);
	return hub_fail(hub, BM_ENET,
			"the hub does not deliver %s: %s; try again, check HF_ENDPOINT, "
			"https_proxy and SSL_CERT_FILE, or name a local file",
			file->repository, why);
}

/* Waits before a repeat. Returns false if there should be no repeat. */
static bool request_wait(struct hub *hub, CURLcode code, unsigned repeats)
{
	const curl_off_t doubled = 1 << repeats;
	const curl_off_t delay =
		request_asked_delay(hub, code)
			?: (doubled < REQUEST_LONGEST_S ? doubled : REQUEST_LONGEST_S);

	if (repeats == REQUEST_REPEATS || !request_is_transient(hub, code) ||
	    delay > hub->options->patience_s - hub->waited_s)
		return false;
	hub_note(hub, "%s: %s; trying again in %ld s", hub->file->repository,
		 *hub->why ? hub->why : curl_easy_strerror(code), (long)delay);
	hub->waited_s += (unsigned)delay;
	for (unsigned left = (unsigned)delay; left;)
		left = sleep(left);
	return true;
}

/* A hub refuses an outdated token even for a public file. Returns true for a repeat without it. */
static bool request_drop_token(struct hub *hub, CURLcode code)
{
	const long status = request_status(hub, code);

	if (!hub->sends_token || (status != 401 && status != 403))
		return false;
	hub->sends_token = false;
	hub->token_failed = true;
	return !curl_easy_setopt(hub->curl, CURLOPT_XOAUTH2_BEARER, NULL);
}

/* A download continues at once if it got more bytes, or if the hub cannot resume it. */
static int request_repeat(struct hub *hub, const char *url, CURLcode (*attempt)(struct hub *))
{
	unsigned parts = 0, repeats = 0;

	if (curl_easy_setopt(hub->curl, CURLOPT_URL, url))
		return BM_ENOMEM;
	for (;;) {
		const CURLcode code = attempt(hub);
		const bool advanced = hub->len > hub->resumed || code == CURLE_RANGE_ERROR;

		if (!code)
			return 0;
		if (request_drop_token(hub, code))
			continue;
		if (code == CURLE_WRITE_ERROR ||
		    (advanced ? ++parts == REQUEST_PARTS : !request_wait(hub, code, repeats++)))
			return request_fail(hub, code);
	}
}

static CURLcode request_perform(struct hub *hub)
{
	const bool restores_token = hub->headers.token_withheld && hub->sends_token;

	hub->headers = (struct hub_headers){0};
	return (restores_token ? request_set_token(hub) : CURLE_OK) ?: curl_easy_perform(hub->curl);
}

static CURLcode request_from_start(struct hub *hub)
{
	hub->len = 0;
	return fseeko(hub->to, 0, SEEK_SET) ? CURLE_WRITE_ERROR : request_perform(hub);
}

int hub_request_info(struct hub *hub, json_t **out)
{
	char url[HUB_MAX_URL], revision[3 * sizeof(hub->file->revision)], *text = NULL;
	size_t len = 0;
	int error;

	hub->max = REQUEST_MAX_INFO;
	hub->to = memstream_open(&text, &len);
	if (!hub->to)
		return BM_ENOMEM;
	percent_encode(bytes_of_text(hub->file->revision), PERCENT_PATH "/", revision);
	snprintf(url, sizeof(url), "%s/api/models/%s/revision/%s?blobs=true", hub->endpoint,
		 hub->file->repository, revision);
	error = request_repeat(hub, url, request_from_start);
	if (fclose(hub->to))
		error = BM_ENOMEM;
	if (!error)
		*out = json_loadb(text, len, 0, NULL);
	free(text);
	hub->to = NULL;
	hub->len = 0;
	hub->max = HUB_MAX_FILE;
	return error;
}

static CURLcode request_head(struct hub *hub)
{
	return curl_easy_setopt(hub->curl, CURLOPT_NOBODY, 1L) ?: request_perform(hub);
}

/* Mirrors state the digest only as an entity tag. That of a host they redirect to is another. */
int hub_request_digest(struct hub *hub)
{
	char url[HUB_MAX_URL], tag[HUB_SHA256_LEN + 1];
	CURL *c = hub->curl;
	const char *etag;
	int error;

	hub_request_url(hub, url);
	error = request_repeat(hub, url, request_head);
	if (error)
		return error;
	etag = *hub->headers.linked_etag ? hub->headers.linked_etag : hub->headers.etag;
	if (sscanf(etag, "\"%65[" HUB_HEX "]", tag) == 1 && strlen(tag) == HUB_SHA256_LEN - 1)
		memcpy(hub->stated, tag, HUB_SHA256_LEN);
	else
		hub_note(hub, "warning: the hub states no SHA-256 for %s", hub->file->name);
	return curl_easy_setopt(c, CURLOPT_HTTPGET, 1L) ? BM_ENOMEM : 0;
}

static CURLcode request_continue(struct hub *hub)
{
	CURLcode code;

	if (fseeko(hub->to, 0, SEEK_END))
		return CURLE_WRITE_ERROR;
	hub->len = hub->resumed = ftello(hub->to);
	if (hub->resumed)
		hub_note(hub, "%s: resuming after %ld bytes", hub->file->name, (long)hub->resumed);
	if (curl_easy_setopt(hub->curl, CURLOPT_NOPROGRESS, 0L) ||
	    curl_easy_setopt(hub->curl, CURLOPT_RESUME_FROM_LARGE, hub->resumed))
		return CURLE_OUT_OF_MEMORY;
	code = request_perform(hub);
	if (fflush(hub->to) || fsync(fileno(hub->to)) ||
	    (code == CURLE_RANGE_ERROR && ftruncate(fileno(hub->to), 0)))
		return CURLE_WRITE_ERROR;
	return code;
}

int hub_request_rest(struct hub *hub)
{
	char url[HUB_MAX_URL];

	hub_request_url(hub, url);
	return request_repeat(hub, url, request_continue);
}
