#include "claims.h"

#include <stdio.h>

#include "base/base64.h"
#include "base/clock.h"
#include "service/core/officer.h"

/* The allowed difference between the provider's clock and the local clock. */
#define CLAIMS_SKEW_S     120
#define CLAIMS_ROUNDING_S 2
#define CLAIMS_NUMBER_LEN 24

/* Returns the second part of a JWT; NULL if that is no JSON. */
static json_t *claims_decode(struct service_call *call, const char *token)
{
	const char *begin = strchr(token, '.');
	size_t len = begin ? strcspn(begin + 1, ".") : 0;
	uint8_t *plain = call_alloc(call, BASE64_BYTES_SIZE(len));

	if (!len || !plain ||
	    base64_decode((struct bytes){(const uint8_t *)begin + 1, len}, "", plain, &len))
		return NULL;
	return json_loadb((const char *)plain, len, JSON_REJECT_DUPLICATES, NULL);
}

static bool claims_are_for(const json_t *claims, const char *client)
{
	const json_t *audiences = json_object_get(claims, "aud");
	const char *party = provider_text(claims, "azp");
	bool is_named = !strcmp(provider_text(claims, "aud"), client);

	for (size_t i = 0; i < json_array_size(audiences); i++) {
		const char *audience = json_string_value(json_array_get(audiences, i));

		is_named |= audience && !strcmp(audience, client);
	}
	return is_named && (!*party || !strcmp(party, client));
}

/*
 * Desks are shared: the browser may still have the provider's session of another officer. Providers
 * may ignore `prompt` in the device flow, so there the login's age, by the provider's clock alone,
 * must not exceed the ticket's.
 */
static bool claims_are_fresh(const json_t *claims, const Biomatch__V1__SignInTicket *ticket,
			     int64_t now_s)
{
	const json_t *login = json_object_get(claims, "auth_time");
	const double age_s =
		json_number_value(json_object_get(claims, "iat")) - json_number_value(login);

	if (!login)
		return true;
	if (!*ticket->redirect_uri && age_s > (double)(now_s - ticket->began_s + CLAIMS_ROUNDING_S))
		return false;
	return json_number_value(login) >= (double)(ticket->began_s - CLAIMS_SKEW_S);
}

/* Returns what is wrong with an ID token, or NULL. */
static const char *claims_find_fault(const json_t *claims, const struct service_provider *provider,
				     const Biomatch__V1__SignInTicket *ticket)
{
	const int64_t now_s = clock_wall_ms() / 1000;

	if (!*provider_text(claims, "sub"))
		return "the provider gave no ID token; allow the scope openid there";
	if (strcmp(provider_text(claims, "iss"), provider->issuer) != 0)
		return "the ID token is of another issuer";
	if (!claims_are_for(claims, provider->client_id))
		return "the ID token is for another client";
	if (json_number_value(json_object_get(claims, "exp")) < (double)(now_s - CLAIMS_SKEW_S))
		return "the ID token has expired; compare the clocks";
	if (*ticket->nonce && strcmp(provider_text(claims, "nonce"), ticket->nonce) != 0)
		return "the ID token is of another sign-in";
	if (!claims_are_fresh(claims, ticket, now_s))
		return "the provider has not asked who the officer is, as that browser was still "
		       "signed in; if this repeats, sign out there or use a private window";
	return NULL;
}

/* A name with dots is a claim of its own, such as an address, or a path into objects. */
static const json_t *claims_find(const json_t *claims, const char *name)
{
	const char *dot;

	while (!json_object_get(claims, name) && (dot = strchr(name, '.'))) {
		claims = json_object_getn(claims, name, (size_t)(dot - name));
		name = dot + 1;
	}
	return json_object_get(claims, name);
}

static bool claims_are_complete(const json_t *claims, const struct service_provider *provider)
{
	return claims_find(claims, provider->name_claim) &&
	       claims_find(claims, provider->rank_claim) &&
	       (!provider->id_claim || claims_find(claims, provider->id_claim));
}

static int claims_add_user_info(struct service_call *call, const json_t *metadata,
				const char *access_token, json_t *claims)
{
	json_t *more = NULL;
	int error = provider_user_info(call, metadata, access_token, &more);

	if (!error && !strcmp(provider_text(more, "sub"), provider_text(claims, "sub")) &&
	    json_object_update_missing(claims, more))
		error = BM_ENOMEM;
	json_decref(more);
	return error;
}

/*
 * Some providers keep claims out of the ID token. Keycloak has roles only in the access token,
 * which came in the same answer.
 */
static int claims_complete(struct service_call *call, const json_t *metadata, const json_t *tokens,
			   json_t *claims)
{
	const struct service_provider *provider = &call->service->options.provider;
	const char *access_token = provider_text(tokens, "access_token");
	json_t *more;
	int error = 0;

	if (claims_are_complete(claims, provider))
		return 0;
	if (json_object_get(metadata, "userinfo_endpoint"))
		error = claims_add_user_info(call, metadata, access_token, claims);
	more = claims_decode(call, access_token);
	if (json_is_object(more) && json_object_update_missing(claims, more))
		error = BM_ENOMEM;
	json_decref(more);
	return claims_are_complete(claims, provider) ? 0 : error;
}

/* Returns a text or a whole number as text. Returns "" for any other value, and for a bad text. */
static const char *claims_text(const json_t *claim, char number[CLAIMS_NUMBER_LEN])
{
	const char *text = json_string_value(claim);

	if (json_is_integer(claim)) {
		snprintf(number, CLAIMS_NUMBER_LEN, "%" JSON_INTEGER_FORMAT,
			 json_integer_value(claim));
		return number;
	}
	for (size_t i = 0; text && text[i]; i++) {
		if ((uint8_t)text[i] < ' ' || i == OFFICER_TEXT_MAX)
			return "";
	}
	return text ? text : "";
}

/* Returns the title with the highest rank, or "". In a list, a number may be any group's name. */
static const char *claims_find_title(const struct policy *policy, const json_t *claim,
				     char number[CLAIMS_NUMBER_LEN])
{
	const char *title = claims_text(claim, number);
	uint32_t highest = 0;

	for (size_t i = 0; i < json_array_size(claim); i++) {
		const char *role = json_string_value(json_array_get(claim, i));
		uint32_t rank;

		if (role && policy_find_rank(policy, role, &rank) && (!*title || rank > highest)) {
			title = role;
			highest = rank;
		}
	}
	return title;
}

/* Lists the names of the claims that came, and none of their values. */
static int claims_refuse(struct service_call *call, json_t *claims, const char *claim,
			 const char *lacks, const char *check)
{
	char text[2 * PROVIDER_TEXT_MAX];

	snprintf(text, sizeof(text),
		 "the claim \"%s\" gives this person no %s; check officers.oidc.%s; the provider "
		 "sent:",
		 claim, lacks, check);
	for (void *at = json_object_iter(claims); at; at = json_object_iter_next(claims, at)) {
		const size_t len = strlen(text);

		snprintf(text + len, sizeof(text) - len, " %s", json_object_iter_key(at));
	}
	return provider_refuse(call, BM_ESIGNIN, text);
}

static char *claims_copy(struct service_call *call, const char *text)
{
	return arena_strndup(&call->arena, text, strlen(text));
}

static int claims_fill(struct service_call *call, json_t *claims, Biomatch__V1__Officer *out)
{
	const struct service_provider *provider = &call->service->options.provider;
	const json_t *staff_id =
		provider->id_claim ? claims_find(claims, provider->id_claim) : NULL;
	const json_t *rank = claims_find(claims, provider->rank_claim);
	char number[CLAIMS_NUMBER_LEN], id[4 * OFFICER_TEXT_MAX];

	snprintf(id, sizeof(id), "%s#%s", provider->issuer, provider_text(claims, "sub"));
	out->id = claims_copy(call, id);
	out->name =
		claims_copy(call, claims_text(claims_find(claims, provider->name_claim), number));
	out->staff_id = officer_copy_lower(call, claims_text(staff_id, number));
	out->title = claims_copy(call, claims_find_title(call->policy->policy, rank, number));
	out->authenticated_by = (char *)(uintptr_t) "oidc";
	if (!out->id || !out->name || !out->staff_id || !out->title)
		return BM_ENOMEM;
	call->request.officer = out;
	if (!*claims_text(json_object_get(claims, "sub"), number))
		return claims_refuse(call, claims, "sub", "valid id", "issuer");
	if (!*out->name)
		return claims_refuse(call, claims, provider->name_claim, "name",
				     "name_claim and scope");
	if (provider->id_claim && !*out->staff_id)
		return claims_refuse(call, claims, provider->id_claim, "staff id",
				     "id_claim and scope");
	if (!officer_find_rank(call, out))
		return claims_refuse(call, claims, provider->rank_claim, "rank",
				     "rank_claim and the policy's ranks");
	return 0;
}

int claims_read_officer(struct service_call *call, const json_t *metadata, const json_t *tokens,
			const Biomatch__V1__SignInTicket *ticket, Biomatch__V1__Officer **out)
{
	json_t *claims = claims_decode(call, provider_text(tokens, "id_token"));
	const char *fault = claims_find_fault(claims, &call->service->options.provider, ticket);
	int error = fault ? call_fail(call, BM_ESIGNIN, NULL, fault)
			  : claims_complete(call, metadata, tokens, claims);

	*out = call_message(call, &biomatch__v1__officer__descriptor);
	if (!error)
		error = *out ? claims_fill(call, claims, *out) : BM_ENOMEM;
	json_decref(claims);
	return error;
}
