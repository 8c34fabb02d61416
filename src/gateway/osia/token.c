#include "token.h"

#include <cjose/cjose.h>
#include <errno.h>
#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#include "base/bytes.h"
#include "base/file.h"
#include "base/input.h"
#include "base/log.h"
#include "gateway/endpoint.h"

#define MAX_KEYS      32
#define MAX_KEYS_FILE (1 << 20)
/* By how much this clock and the issuer's may differ. */
#define LEEWAY_S   30
#define RSA_BITS   2048
#define USABLE_KEY "signing key of RSA with 2048 bits or more, or of EC on P-256"

struct token_keys {
	cjose_jwk_t *keys[MAX_KEYS];
	size_t n;
	char *issuer, *audience;
};

static int token_fail(const char *path, const char *why, char message[256])
{
	snprintf(message, 256, "%.120s: %.120s", path, why);
	return BM_ECONF;
}

/* RS256 needs an RSA key, ES256 one on P-256; no other algorithm is accepted. */
static const char *token_algorithm(const cjose_jwk_t *key)
{
	cjose_err error;

	switch (cjose_jwk_get_kty(key, &error)) {
	case CJOSE_JWK_KTY_RSA:
		return cjose_jwk_get_keysize(key, &error) >= RSA_BITS ? CJOSE_HDR_ALG_RS256 : NULL;
	case CJOSE_JWK_KTY_EC:
		return cjose_jwk_EC_get_curve(key, &error) == CJOSE_JWK_EC_P_256
			       ? CJOSE_HDR_ALG_ES256
			       : NULL;
	default:
		return NULL;
	}
}

/* NULL for a key that verifies no token here. */
static cjose_jwk_t *token_import_key(const json_t *from)
{
	const char *use = json_string_value(json_object_get(from, "use"));
	char *text = !use || !strcmp(use, "sig") ? json_dumps(from, JSON_COMPACT) : NULL;
	cjose_err error;
	cjose_jwk_t *key;

	if (!text)
		return NULL;
	key = cjose_jwk_import(text, strlen(text), &error);
	bytes_discard(text, strlen(text));
	if (!key || token_algorithm(key))
		return key;
	cjose_jwk_release(key);
	return NULL;
}

/* Providers publish keys of other types and for encryption, too; RFC 7517, 5 says to skip them. */
static int token_add_key(struct token_keys *keys, const json_t *from, const char *path,
			 char message[256])
{
	const char *id = json_string_value(json_object_get(from, "kid"));
	cjose_jwk_t *key = token_import_key(from);

	if (!key) {
		log_notice("osia_key_skipped", "kid=%.64s hint=%s", id ? id : "",
			   "not a " USABLE_KEY);
		return 0;
	}
	if (keys->n == MAX_KEYS) {
		cjose_jwk_release(key);
		return token_fail(path, "has more than 32 signing keys; remove old ones", message);
	}
	keys->keys[keys->n++] = key;
	return 0;
}

static int token_read_keys(struct token_keys *keys, const char *path, char message[256])
{
	json_error_t where = {.text = "is not JSON, or has too many values"};
	uint8_t *data;
	size_t len;
	int error = file_read(path, MAX_KEYS_FILE, &data, &len);

	if (error)
		return token_fail(path,
				  errno == EFBIG ? "is larger than 1 MiB" : input_strerror(errno),
				  message);

	json_t *set = endpoint_read_json((struct bytes){data, len}, NULL, &where);
	const json_t *list = json_object_get(set, "keys");
	const size_t n = json_array_size(list);

	free(data);
	if (!set)
		error = token_fail(path, where.text, message);
	for (size_t i = 0; !error && i < n; i++)
		error = token_add_key(keys, json_array_get(list, i), path, message);
	if (!error && !keys->n)
		error = token_fail(path, "\"keys\" has no " USABLE_KEY, message);
	json_decref(set);
	return error;
}

int token_open(const char *jwks, const char *issuer, const char *audience, struct token_keys **out,
	       char message[256])
{
	struct token_keys *keys = calloc(1, sizeof(*keys));
	int error;

	if (!keys)
		return BM_ENOMEM;
	keys->issuer = strdup(issuer);
	keys->audience = strdup(audience);
	error = keys->issuer && keys->audience ? token_read_keys(keys, jwks, message) : BM_ENOMEM;
	if (error)
		token_close(keys);
	else
		*out = keys;
	return error;
}

void token_close(struct token_keys *keys)
{
	for (size_t i = 0; i < keys->n; i++)
		cjose_jwk_release(keys->keys[i]);
	free(keys->issuer);
	free(keys->audience);
	free(keys);
}

static bool token_is_signed(const struct token_keys *keys, cjose_jws_t *jws)
{
	cjose_header_t *header = cjose_jws_get_protected(jws);
	cjose_err error;
	const char *algorithm = cjose_header_get(header, CJOSE_HDR_ALG, &error);
	const char *wanted = cjose_header_get(header, CJOSE_HDR_KID, &error);
	char *extensions = cjose_header_get_raw(header, "crit", &error);

	/* Extensions that the issuer wants understood. None is known here. */
	if (extensions) {
		cjose_get_dealloc()(extensions);
		return false;
	}
	for (size_t i = 0; algorithm && i < keys->n; i++) {
		const char *id = cjose_jwk_get_kid(keys->keys[i], &error);

		if (strcmp(algorithm, token_algorithm(keys->keys[i])) != 0 ||
		    (wanted && id && strcmp(wanted, id) != 0))
			continue;
		if (cjose_jws_verify(jws, keys->keys[i], &error))
			return true;
	}
	return false;
}

/* Whether a claim is the text, or a list with it. */
static bool token_names(const json_t *claim, const char *text)
{
	if (json_is_string(claim))
		return !strcmp(json_string_value(claim), text);
	for (size_t i = 0; i < json_array_size(claim); i++) {
		const char *each = json_string_value(json_array_get(claim, i));

		if (each && !strcmp(each, text))
			return true;
	}
	return false;
}

static bool token_grants(const json_t *claims, const char *scope)
{
	const char *list = json_string_value(json_object_get(claims, "scope"));
	size_t len = strlen(scope);

	for (const char *p = list; p && *p; p += strspn(p, " ")) {
		size_t n = strcspn(p, " ");

		if (n == len && !memcmp(p, scope, n))
			return true;
		p += n;
	}
	return token_names(json_object_get(claims, "scp"), scope);
}

static const char *token_find_fault(const struct token_keys *keys, const json_t *claims,
				    int64_t now)
{
	const json_t *expires = json_object_get(claims, "exp");
	const json_t *begins = json_object_get(claims, "nbf");

	if (!json_is_number(expires))
		return "the token has no time at which it expires";
	if (json_number_value(expires) + LEEWAY_S <= (double)now)
		return "the token has expired";
	if (begins &&
	    (!json_is_number(begins) || json_number_value(begins) - LEEWAY_S > (double)now))
		return "the token is not valid yet";
	if (!token_names(json_object_get(claims, "iss"), keys->issuer))
		return "the token is of another issuer";
	if (!token_names(json_object_get(claims, "aud"), keys->audience))
		return "the token is for another audience";
	return NULL;
}

static struct token token_read(const struct token_keys *keys, cjose_jws_t *jws, const char *scope,
			       int64_t now)
{
	struct token token = {.fault = "the token is not signed by a known key"};
	const char *subject;
	cjose_err error;
	json_t *claims;
	uint8_t *text;
	size_t len;

	if (!token_is_signed(keys, jws) || !cjose_jws_get_plaintext(jws, &text, &len, &error))
		return token;
	claims = json_loadb((const char *)text, len, JSON_REJECT_DUPLICATES, NULL);
	token.fault = json_is_object(claims) ? token_find_fault(keys, claims, now)
					     : "the token's claims are not JSON";
	token.is_valid = !token.fault;
	token.has_scope = token.is_valid && token_grants(claims, scope);
	subject = json_string_value(json_object_get(claims, "sub"));
	token.owner = subject ? bytes_checksum(subject, strlen(subject)) : 0;
	json_decref(claims);
	return token;
}

struct token token_check(const struct token_keys *keys, const char *authorization,
			 const char *scope, int64_t now)
{
	static const char scheme[] = "Bearer ";
	const char *compact = authorization + sizeof(scheme) - 1;
	struct token token;
	cjose_err error;
	cjose_jws_t *jws;

	if (strncasecmp(authorization, scheme, sizeof(scheme) - 1) != 0)
		return (struct token){.fault = "the request has no bearer token"};
	jws = cjose_jws_import(compact, strlen(compact), &error);
	if (!jws)
		return (struct token){.fault = "the token is not a signed JWT"};
	token = token_read(keys, jws, scope, now);
	cjose_jws_release(jws);
	return token;
}
