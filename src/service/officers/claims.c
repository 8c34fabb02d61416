#include "claims.h"

#include <openssl/evp.h>
#include <stdio.h>

#include "base/clock.h"
#include "service/core/officer.h"

/* The allowed difference between the provider's clock and the local clock. */
#define CLAIMS_SKEW_S 120

/* Returns the second part of a JWT; NULL if that is no JSON. */
static json_t *claims_decode(struct service_call *call, const char *token)
{
	const char *begin = strchr(token, '.');
	const size_t len = begin ? strcspn(begin + 1, ".") : 0, padded = (len + 3) / 4 * 4;
	uint8_t *text = call_alloc(call, padded + 1), *plain = call_alloc(call, padded + 1);

	if (!len || !text || !plain)
		return NULL;
	memset(text, '=', padded);
	for (size_t i = 0; i < len; i++)
		text[i] = (uint8_t)(begin[i + 1] == '-'   ? '+'
				    : begin[i + 1] == '_' ? '/'
							  : begin[i + 1]);
	if (EVP_DecodeBlock(plain, text, (int)padded) < 0)
		return NULL;
	return json_loadb((const char *)plain, len * 3 / 4, JSON_REJECT_DUPLICATES, NULL);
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

/* Returns what is wrong with an ID token, or NULL. */
static const char *claims_find_fault(const json_t *claims, const struct service_provider *provider,
				     const Biomatch__V1__SignInTicket *ticket)
{
	const json_t *signed_in = json_object_get(claims, "auth_time");
	const int64_t now_s = clock_wall_ms() / 1000;

	if (!*provider_text(claims, "sub"))
		return "the provider gave no ID token; allow the scope openid there";
	if (strcmp(provider_text(claims, "iss"), provider->issuer) != 0)
		return "the ID token is of another issuer";
	if (!claims_are_for(claims, provider->client_id))
		return "the ID token is for another client";
	if (json_number_value(json_object_get(claims, "exp")) < (double)(now_s - CLAIMS_SKEW_S))
		return "the ID token has expired; compare the clocks";
	if (!*ticket->redirect_uri)
		return NULL;
	if (strcmp(provider_text(claims, "nonce"), ticket->nonce) != 0)
		return "the ID token is of another sign-in";
	/* Desks are shared: the browser may still have the provider's session of another officer.
	 */
	if (signed_in && json_number_value(signed_in) < (double)(ticket->began_s - CLAIMS_SKEW_S))
		return "the provider has not asked who the officer is";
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

/* Some providers keep claims out of the ID token. */
static int claims_complete(struct service_call *call, const json_t *metadata, const json_t *tokens,
			   json_t *claims)
{
	const struct service_provider *provider = &call->service->options.provider;
	json_t *more = NULL;
	int error;

	if ((claims_find(claims, provider->name_claim) &&
	     claims_find(claims, provider->rank_claim)) ||
	    !json_object_get(metadata, "userinfo_endpoint"))
		return 0;
	error = provider_user_info(call, metadata, provider_text(tokens, "access_token"), &more);
	if (!error && !strcmp(provider_text(more, "sub"), provider_text(claims, "sub")) &&
	    json_object_update_missing(claims, more))
		error = BM_ENOMEM;
	json_decref(more);
	return error;
}

/* Returns the title with the highest rank, or NULL. In a list, a number may be any group's name. */
static const char *claims_find_title(const struct policy *policy, const json_t *claim,
				     char number[24], uint32_t *rank)
{
	const char *title = json_string_value(claim);

	if (json_is_integer(claim)) {
		snprintf(number, 24, "%" JSON_INTEGER_FORMAT, json_integer_value(claim));
		title = number;
	}
	if (title)
		return policy_read_rank(policy, title, rank) ? title : NULL;
	for (size_t i = 0; i < json_array_size(claim); i++) {
		const char *role = json_string_value(json_array_get(claim, i));
		uint32_t its;

		if (role && policy_find_rank(policy, role, &its) && (!title || its > *rank)) {
			title = role;
			*rank = its;
		}
	}
	return title;
}

static int claims_fill(struct service_call *call, const json_t *claims, Biomatch__V1__Officer *out)
{
	const struct service_provider *provider = &call->service->options.provider;
	const char *name = json_string_value(claims_find(claims, provider->name_claim)), *title;
	char number[24], id[4 * OFFICER_TEXT_MAX];

	if (!name || !*name || strlen(name) > OFFICER_TEXT_MAX)
		return call_failf(call, BM_ESIGNIN, NULL,
				  "the provider gave no name in the claim \"%.64s\"; check "
				  "officers.oidc.name_claim and scope",
				  provider->name_claim);
	snprintf(id, sizeof(id), "%s#%s", provider->issuer, provider_text(claims, "sub"));
	out->name = arena_strndup(&call->arena, name, strlen(name));
	out->id = arena_strndup(&call->arena, id, strlen(id));
	out->authenticated_by = (char *)(uintptr_t) "oidc";
	if (!out->name || !out->id)
		return BM_ENOMEM;
	call->request.officer = out;
	title = claims_find_title(call->policy->policy, claims_find(claims, provider->rank_claim),
				  number, &out->rank);
	if (!title)
		return call_failf(call, BM_ESIGNIN, NULL,
				  "the claim \"%.64s\" gives this person no rank; check "
				  "officers.oidc.rank_claim and the policy's ranks",
				  provider->rank_claim);
	out->title = arena_strndup(&call->arena, title, strlen(title));
	return out->title ? 0 : BM_ENOMEM;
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
