#include "share.h"

#include <stdlib.h>
#include <string.h>

#include "base/keysource.h"
#include "net/outbound/outbound.h"
#include "sealed.h"

#define FIRST_ROOM ((size_t)64 << 10)

struct share_access {
	const struct mosip_options *options;
	struct endpoint_addresses *allowed;
};

struct share {
	const struct share_access *access;
	CURL *easy;
	struct curl_slist *headers; /* of a login */
	struct sealed_keys keys;    /* none where documents are not encrypted */
	uint64_t keys_stamp;
	uint8_t *data;
	size_t len, room;
};

static void share_free_secret(char *text)
{
	if (text)
		bytes_wipe(text, strlen(text));
	free(text);
}

/* The secret is read for each login, since it may have been renewed. */
static int share_write_login(const struct mosip_options *o, char **out, char message[256])
{
	json_t *body;
	char *secret;
	int error = mosip_options_read_secret(o->datashare.secret, "datashare.secret", &secret,
					      message);

	if (error)
		return error;
	body = json_pack("{s:s, s:{}, s:{s:s, s:s, s:s}, s:s, s:s}", "id", "", "metadata",
			 "request", "appId", o->datashare.app, "clientId", o->datashare.client,
			 "secretKey", secret, "requesttime", "", "version", "");
	*out = body ? json_dumps(body, JSON_COMPACT) : NULL;
	json_decref(body);
	share_free_secret(secret);
	return *out ? 0 : BM_ENOMEM;
}

static int share_check_files(const struct mosip_options *o, char message[256])
{
	struct sealed_keys keys = {0};
	char *login = NULL;
	int error = o->datashare.key ? sealed_keys_read(&keys, o->datashare.key, message) : 0;

	if (!error && o->datashare.login)
		error = share_write_login(o, &login, message);
	share_free_secret(login);
	sealed_keys_deinit(&keys);
	return error;
}

int share_access_open(const struct mosip_options *options, struct share_access **out,
		      char message[256])
{
	struct share_access *access = calloc(1, sizeof(*access));
	int error = access ? 0 : BM_ENOMEM;

	if (!error) {
		access->options = options;
		error = endpoint_addresses_open(options->datashare.allow, "datashare.allow",
						&access->allowed, message);
	}
	if (!error)
		error = share_check_files(options, message);
	if (error && access)
		share_access_close(access);
	else
		*out = access;
	return error;
}

void share_access_close(struct share_access *access)
{
	if (access->allowed)
		endpoint_addresses_close(access->allowed);
	free(access);
}

/* The memory that it leaves is wiped: realloc would not do so. */
static bool share_make_room(struct share *share, size_t more)
{
	size_t most = share->access->options->datashare.max_size, room = share->room;
	uint8_t *data;

	if (more > most - share->len)
		return false;
	while (share->len + more > room)
		room = room ? 2 * room : FIRST_ROOM;
	if (room == share->room)
		return true;
	data = malloc(room);
	if (!data)
		return false;
	if (share->len)
		memcpy(data, share->data, share->len);
	bytes_discard(share->data, share->room);
	share->data = data;
	share->room = room;
	return true;
}

static size_t share_receive(char *data, size_t size, size_t n, void *ctx)
{
	struct share *share = ctx;

	if (!share_make_room(share, size * n))
		return 0;
	memcpy(share->data + share->len, data, size * n);
	share->len += size * n;
	return size * n;
}

static void share_renew_keys(struct share *share)
{
	const char *path = share->access->options->datashare.key;
	const uint64_t stamp = path ? keysource_stamp(path) : 0;
	char message[256];

	if (stamp == share->keys_stamp)
		return;
	if (sealed_keys_read(&share->keys, path, message))
		log_error("mosip_reload_failed", "reason=%s", message);
	else
		share->keys_stamp = stamp;
}

int share_open(const struct share_access *access, struct share **out)
{
	const struct mosip_options *o = access->options;
	struct share *share = calloc(1, sizeof(*share));
	const struct outbound_options options = {.needs_tls_1_2 = true,
						 .timeout_ms = o->datashare.timeout,
						 .on_body = share_receive,
						 .ctx = share};

	if (!share)
		return BM_ENOMEM;
	share->access = access;
	share_renew_keys(share);
	share->easy = curl_easy_init();
	share->headers = curl_slist_append(NULL, "Content-Type: application/json");
	*out = share;
	if (share->headers && outbound_set_up(share->easy, &options) &&
	    /* Keeps the token, which comes as a cookie. */
	    !curl_easy_setopt(share->easy, CURLOPT_COOKIEFILE, "") &&
	    endpoint_set_ca(share->easy, o->datashare.ca))
		return 0;
	share_close(share);
	return BM_ENOMEM;
}

/* A GET, or with a body a POST. */
static enum failure share_send(struct share *share, const char *url, const char *body, long *status)
{
	CURLcode result;

	*status = 0;
	share->len = 0;
	if (curl_easy_setopt(share->easy, CURLOPT_URL, url) ||
	    curl_easy_setopt(share->easy, CURLOPT_POSTFIELDS, body) ||
	    curl_easy_setopt(share->easy, body ? CURLOPT_POST : CURLOPT_HTTPGET, 1L) ||
	    curl_easy_setopt(share->easy, CURLOPT_HTTPHEADER, body ? share->headers : NULL))
		return FAILURE_INTERNAL;
	result = curl_easy_perform(share->easy);
	*status = outbound_status(share->easy);
	if (!result && *status == 200)
		return FAILURE_NONE;
	log_warning("mosip_share_failed", "status=%ld reason=%s", *status,
		    curl_easy_strerror(result));
	return FAILURE_FETCH;
}

/* The data share answers what it refuses with status 200, too, and a list of errors. */
static enum failure share_read_errors(const struct share *share, bool *wants_login)
{
	json_t *answer = endpoint_read_json((struct bytes){share->data, share->len}, NULL, NULL);
	const json_t *first = json_array_get(json_object_get(answer, "errors"), 0);
	const char *code = json_string_value(json_object_get(first, "errorCode"));
	bool is_gone = code && !strcmp(code, "DAT-SER-006");

	*wants_login = code && !strcmp(code, "KER-ATH-401");
	log_warning("mosip_share_refused", "code=%.32s", code ? code : "");
	json_decref(answer);
	return is_gone ? FAILURE_EXPIRED : FAILURE_FETCH;
}

static enum failure share_load(struct share *share, const char *url, bool *wants_login)
{
	long status;
	enum failure failure = share_send(share, url, NULL, &status);

	*wants_login = status == 401;
	if (failure)
		return failure;
	if (!share->len)
		return FAILURE_NO_DATA;
	return *share->data == '{' ? share_read_errors(share, wants_login) : FAILURE_NONE;
}

static enum failure share_log_in(struct share *share)
{
	const struct mosip_options *o = share->access->options;
	char message[256] = "out of memory", *login;
	enum failure failure;
	long status;

	if (share_write_login(o, &login, message)) {
		log_error("mosip_reload_failed", "reason=%s", message);
		return FAILURE_FETCH;
	}
	failure = share_send(share, o->datashare.login, login, &status);
	share_free_secret(login);
	return failure;
}

static enum failure share_get(struct share *share, const char *url)
{
	const struct share_access *access = share->access;
	enum failure failure;
	bool wants_login;

	if (!endpoint_addresses_allow(access->allowed, url)) {
		log_warning("mosip_share_denied", "option=datashare.allow");
		return FAILURE_FETCH;
	}
	failure = share_load(share, url, &wants_login);
	/* Tokens expire. */
	if (wants_login && access->options->datashare.login && !share_log_in(share))
		failure = share_load(share, url, &wants_login);
	return failure;
}

enum failure share_fetch(struct share *share, const char *url, struct document_picture *out)
{
	enum failure failure = share_get(share, url);
	int error = 0;

	if (failure)
		return failure;
	share_renew_keys(share);
	if (*share->data != '<' && share->keys.n &&
	    sealed_open(&share->keys, share->data, &share->len)) {
		log_warning("mosip_share_sealed", "option=datashare.key");
		return FAILURE_FETCH;
	}
	error = document_find_record((struct bytes){share->data, share->len}, out);
	bytes_wipe(share->data, share->len);
	if (error)
		return error == BM_ENOMEM ? FAILURE_INTERNAL : FAILURE_CBEFF;
	if (out->file.len)
		return FAILURE_NONE;
	document_release(out);
	return FAILURE_NO_DATA;
}

void share_close(struct share *share)
{
	curl_easy_cleanup(share->easy);
	sealed_keys_deinit(&share->keys);
	curl_slist_free_all(share->headers);
	bytes_discard(share->data, share->room);
	free(share);
}
