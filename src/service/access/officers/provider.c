#include "provider.h"

#include <openssl/err.h>
#include <openssl/x509_vfy.h>
#include <stdio.h>
#include <stdlib.h>

#include "base/file.h"
#include "base/input.h"
#include "base/log.h"
#include "net/outbound/outbound.h"

#define PROVIDER_TIMEOUT_MS 10000L
#define PROVIDER_ANSWER_MAX ((size_t)256 << 10)
#define PROVIDER_URL_MAX    8192
#define PROVIDER_FORM_MAX   ((size_t)64 << 10)
/* Servers refuse long addresses, and a session carries this one. */
#define PROVIDER_HINT_MAX   4096
#define PROVIDER_SECRET_MAX 1024

int provider_init(void)
{
	return curl_global_init(CURL_GLOBAL_DEFAULT) ? BM_ENOMEM : 0;
}

void provider_deinit(void)
{
	curl_global_cleanup();
}

/* The file is read for each request, so that a new secret needs no reload. It may end in a newline.
 */
static int provider_read_secret(const char *file, char out[PROVIDER_SECRET_MAX + 1])
{
	uint8_t *data;
	size_t len;
	int error = file_read(file, PROVIDER_SECRET_MAX, &data, &len);

	if (error)
		return error;
	memcpy(out, data, len);
	out[len] = '\0';
	out[strcspn(out, "\r\n")] = '\0';
	bytes_discard(data, len);
	return *out ? 0 : BM_EINVAL;
}

static bool provider_has_certificates(const char *file)
{
	X509_STORE *store = X509_STORE_new();
	const bool has = store && !input_is_refused(file) && X509_STORE_load_file(store, file) == 1;

	X509_STORE_free(store);
	ERR_clear_error();
	return has;
}

int service_check_provider(const struct service_provider *provider, char message[256])
{
	char secret[PROVIDER_SECRET_MAX + 1];
	int error =
		provider->client_secret ? provider_read_secret(provider->client_secret, secret) : 0;

	bytes_wipe(secret, sizeof(secret));
	if (error)
		snprintf(message, 256,
			 "officers.oidc.client_secret: put the secret alone into the first line of "
			 "%.160s",
			 provider->client_secret);
	else if (provider->ca && !provider_has_certificates(provider->ca))
		snprintf(message, 256,
			 "officers.oidc.ca: %.140s has no certificate in PEM; name the provider's "
			 "CA",
			 provider->ca);
	else
		return 0;
	return BM_ECONF;
}

static void provider_log(const char *step, const char *cause)
{
	log_warning("sign_in_provider_failed", "step=%s cause=%s", step, cause);
}

int provider_refuse(struct service_call *call, int error, const char *text)
{
	size_t len = strnlen(text, PROVIDER_TEXT_MAX);
	char *copy;

	while (len && ((uint8_t)text[len] & 0xc0) == 0x80)
		len--;
	copy = arena_strndup(&call->arena, text, len);
	for (char *c = copy; c && *c; c++) {
		if ((uint8_t)*c < ' ')
			*c = ' ';
	}
	return call_fail(call, error, NULL, copy);
}

static int provider_fail(struct service_call *call, const char *step, const char *cause)
{
	provider_log(step, cause);
	return call_failf(call, BM_EPROVIDER, NULL, "%s: %s", step, cause);
}

static int provider_should_stop(void *call, curl_off_t expected, curl_off_t received,
				curl_off_t to_send, curl_off_t sent)
{
	(void)expected;
	(void)received;
	(void)to_send;
	(void)sent;
	return call_should_stop(call);
}

/* The answers are believed because TLS has authenticated the provider, so nothing else may be used.
 */
static bool provider_set_options(CURL *easy, struct service_call *call, const char *url,
				 struct outbound_body *answer, char why[CURL_ERROR_SIZE])
{
	const struct outbound_options options = {.url = url,
						 .ca = call->service->options.provider.ca,
						 .needs_https = true,
						 .uses_proxy = true,
						 .timeout_ms = PROVIDER_TIMEOUT_MS,
						 .body = answer,
						 .on_progress = provider_should_stop,
						 .ctx = call,
						 .why = why};

	answer->data = call_alloc(call, answer->room);
	return answer->data && outbound_set_up(easy, &options);
}

/* Sends the request and frees `easy`. The answer is in the call's memory, which is wiped. */
static int provider_ask(struct service_call *call, CURL *easy, const char *step, const char *url,
			json_t **out)
{
	struct outbound_body answer = {.room = PROVIDER_ANSWER_MAX};
	char why[CURL_ERROR_SIZE] = "";
	CURLcode code = CURLE_OUT_OF_MEMORY;
	long status;

	if (provider_set_options(easy, call, url, &answer, why))
		code = curl_easy_perform(easy);
	status = code ? 0 : outbound_status(easy);
	curl_easy_cleanup(easy);
	if (code)
		return provider_fail(call, step, *why ? why : curl_easy_strerror(code));
	*out = json_loadb(answer.data, answer.len, JSON_REJECT_DUPLICATES, NULL);
	if (json_is_object(*out) && (status == 200 || *provider_text(*out, "error")))
		return 0;
	json_decref(*out);
	*out = NULL;
	snprintf(why, sizeof(why), "the answer has the status %ld and is not of OpenID Connect",
		 status);
	return provider_fail(call, step, why);
}

int provider_discover(struct service_call *call, json_t **out)
{
	const char *issuer = call->service->options.provider.issuer;
	const int len = (int)strlen(issuer);
	char url[PROVIDER_URL_MAX];
	int error;

	snprintf(url, sizeof(url), "%.*s/.well-known/openid-configuration",
		 len - (issuer[len - 1] == '/'), issuer);
	error = provider_ask(call, curl_easy_init(), "discovery", url, out);
	if (error || !strcmp(provider_text(*out, "issuer"), issuer))
		return error;
	snprintf(url, sizeof(url), "set officers.oidc.issuer to the provider's own, \"%.128s\"",
		 provider_text(*out, "issuer"));
	json_decref(*out);
	*out = NULL;
	return provider_fail(call, "discovery", url);
}

static int provider_find(struct service_call *call, const json_t *metadata, const char *endpoint,
			 const char **url)
{
	*url = provider_text(metadata, endpoint);
	return strncmp(*url, "https://", 8) != 0
		       ? provider_fail(call, endpoint,
				       "the provider offers none by https; switch it on there")
		       : 0;
}

/* Appends a text, percent-encoded, between a separator and an ending. */
static bool provider_append(char *to, const char *before, const char *text, const char *after)
{
	char *encoded = curl_easy_escape(NULL, text, 0);
	const size_t len = strlen(to), room = PROVIDER_FORM_MAX - len;
	const bool fits = encoded &&
			  (size_t)snprintf(to + len, room, "%s%s%s", before, encoded, after) < room;

	if (encoded)
		bytes_wipe(encoded, strlen(encoded));
	curl_free(encoded);
	return fits;
}

/*
 * Returns a form as the query of an address, or alone if that is "". Empty values are left out. The
 * text is in the call's memory; NULL if it is too long.
 */
static char *provider_encode(struct service_call *call, const char *url, bool names_client,
			     const char *const *form)
{
	const char *client = call->service->options.provider.client_id;
	const char *separator = strchr(url, '?') ? "&" : "?";
	char *out = call_alloc(call, PROVIDER_FORM_MAX);
	bool fits = out &&
		    (size_t)snprintf(out, PROVIDER_FORM_MAX, "%s%s", url, *url ? separator : "") <
			    PROVIDER_FORM_MAX &&
		    (!names_client || provider_append(out, "client_id=", client, ""));

	for (; fits && *form; form += 2) {
		if (*form[1])
			fits = provider_append(out, *out ? "&" : "", form[0], "=") &&
			       provider_append(out, "", form[1], "");
	}
	return fits ? out : NULL;
}

int provider_page(struct service_call *call, const json_t *metadata, const char *const *form,
		  char **out)
{
	const char *url;
	int error = provider_find(call, metadata, "authorization_endpoint", &url);

	if (error)
		return error;
	*out = provider_encode(call, url, true, form);
	return *out ? 0 : BM_ENOMEM;
}

int provider_sign_out_page(struct service_call *call, const json_t *metadata, const char *id_token,
			   const char *redirect_uri, char **out)
{
	const char *url = provider_text(metadata, "end_session_endpoint");
	const char *const form[] = {"id_token_hint",
				    strlen(id_token) <= PROVIDER_HINT_MAX ? id_token : "",
				    "post_logout_redirect_uri", redirect_uri, NULL};

	*out = strncmp(url, "https://", 8) != 0 ? call_alloc(call, 1)
						: provider_encode(call, url, true, form);
	return *out ? 0 : BM_ENOMEM;
}

void provider_sign_out(struct service_call *call, const char *page)
{
	struct outbound_body answer = {.room = PROVIDER_ANSWER_MAX};
	char why[CURL_ERROR_SIZE] = "";
	CURLcode code = CURLE_OUT_OF_MEMORY;
	CURL *easy = curl_easy_init();

	if (provider_set_options(easy, call, page, &answer, why) &&
	    !curl_easy_setopt(easy, CURLOPT_TIMEOUT_MS, PROVIDER_TIMEOUT_MS / 4) &&
	    !curl_easy_setopt(easy, CURLOPT_FAILONERROR, 1L))
		code = curl_easy_perform(easy);
	curl_easy_cleanup(easy);
	if (code)
		provider_log("end_session_endpoint", *why ? why : curl_easy_strerror(code));
}

/* HTTP Basic, with both parts encoded as in a form (RFC 6749, 2.3.1). */
static int provider_authenticate(struct service_call *call, CURL *easy)
{
	const struct service_provider *provider = &call->service->options.provider;
	char *secret = call_alloc(call, PROVIDER_SECRET_MAX + 1),
	     *both = call_alloc(call, PROVIDER_FORM_MAX);

	if (!secret || !both)
		return BM_ENOMEM;
	if (provider_read_secret(provider->client_secret, secret))
		return provider_fail(call, "officers.oidc.client_secret",
				     "the file cannot be read");
	return provider_append(both, "", provider->client_id, ":") &&
			       provider_append(both, "", secret, "") &&
			       !curl_easy_setopt(easy, CURLOPT_USERPWD, both)
		       ? 0
		       : BM_ENOMEM;
}

int provider_post(struct service_call *call, const json_t *metadata, const char *endpoint,
		  const char *const *form, json_t **out)
{
	/* A request may name its client in only one way (RFC 6749, 2.3). */
	const bool has_secret = call->service->options.provider.client_secret != NULL;
	const char *body = provider_encode(call, "", !has_secret, form), *url;
	CURL *easy = curl_easy_init();
	int error = provider_find(call, metadata, endpoint, &url);

	if (!error && (!easy || !body || curl_easy_setopt(easy, CURLOPT_POSTFIELDS, body)))
		error = BM_ENOMEM;
	if (!error && has_secret)
		error = provider_authenticate(call, easy);
	if (!error)
		return provider_ask(call, easy, endpoint, url, out);
	curl_easy_cleanup(easy);
	return error;
}

int provider_user_info(struct service_call *call, const json_t *metadata, const char *access_token,
		       json_t **out)
{
	const char *url;
	CURL *easy = curl_easy_init();
	int error = provider_find(call, metadata, "userinfo_endpoint", &url);

	if (!error && (!easy || curl_easy_setopt(easy, CURLOPT_HTTPAUTH, CURLAUTH_BEARER) ||
		       curl_easy_setopt(easy, CURLOPT_XOAUTH2_BEARER, access_token)))
		error = BM_ENOMEM;
	if (!error)
		return provider_ask(call, easy, "userinfo_endpoint", url, out);
	curl_easy_cleanup(easy);
	return error;
}
