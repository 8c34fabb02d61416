#include "sign_in.h"

#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/param.h>

#include "base/base64.h"
#include "base/clock.h"
#include "claims.h"
#include "service/core/officer.h"
#include "service/core/route.h"
#include "service/core/signed_out.h"
#include "service/core/times.h"

#define SIGN_IN_THREADS  2
#define SIGN_IN_QUEUE    64
#define SIGN_IN_TICKET   "ticket"
#define SIGN_IN_TICKET_S 600
#define SIGN_IN_URI_MAX  512
#define SIGN_IN_CODE_MAX 16384
/* The default of RFC 8628. */
#define SIGN_IN_INTERVAL_S 5
/* What RFC 8628 adds to the interval after slow_down. */
#define SIGN_IN_SLOWER_S      5
#define SIGN_IN_RANDOM_LEN    32
#define SIGN_IN_CHALLENGE_MAX 48
/* Device flows whose pace a daemon remembers. A forgotten one has the default interval again. */
#define SIGN_IN_PACES 256

/*
 * When a device flow may poll the provider again (RFC 8628, 3.5). This is not left to the caller,
 * which never sees slow_down, and whose client repeats an UNAVAILABLE call within a second.
 */
struct sign_in_pace {
	char challenge[SIGN_IN_CHALLENGE_MAX]; /* names the flow, and is no secret */
	uint32_t interval_s;
	int64_t due_ns;
};

/* A provider that hangs holds these threads, and none that a gate needs. */
struct sign_in {
	struct batch_pool *pool;
	pthread_mutex_t lock; /* of the paces */
	struct sign_in_pace paces[SIGN_IN_PACES];
};

int sign_in_open(struct service *service)
{
	const struct batch_pool_options options = {
		.name = "sign-in",
		.threads = SIGN_IN_THREADS,
		.capacity = SIGN_IN_QUEUE,
		.ctx = service,
		.run = route_read,
		.drop = route_drop,
		.cancelled = route_cancelled,
	};
	int error;

	if (!service->options.provider.issuer)
		return 0;
	error = provider_init();
	if (error)
		return error;
	service->sign_in = calloc(1, sizeof(*service->sign_in));
	if (!service->sign_in) {
		provider_deinit();
		return BM_ENOMEM;
	}
	service->sign_in->lock = (pthread_mutex_t)PTHREAD_MUTEX_INITIALIZER;
	return batch_pool_open(&options, &service->sign_in->pool);
}

void sign_in_close(struct service *service)
{
	if (!service->sign_in)
		return;
	if (service->sign_in->pool)
		batch_pool_close(service->sign_in->pool);
	pthread_mutex_destroy(&service->sign_in->lock);
	free(service->sign_in);
	provider_deinit();
}

static struct batch_pool *sign_in_pool(const struct service *service)
{
	return service->sign_in->pool;
}

/* Operations in which a person acts, and operations on records, which machines have too. */
#define SIGN_IN_PERSONAL                                                                           \
	(1u << POLICY_CASES | 1u << POLICY_IMAGE | 1u << POLICY_ADMIN | 1u << POLICY_EXPORT |      \
	 1u << POLICY_PROPOSE_POLICY | 1u << POLICY_APPROVE_POLICY)
#define SIGN_IN_RECORDS                                                                            \
	(1u << POLICY_READ | 1u << POLICY_UPDATE | 1u << POLICY_DELETE | 1u << POLICY_HOLD |       \
	 1u << POLICY_CALIBRATE)

/* Returns whether a purpose allows the caller one of these operations. */
static bool sign_in_allows(const struct service_call *call, const struct policy_purpose *purpose,
			   uint32_t operations)
{
	const uint64_t common = purpose->operations & operations;
	const struct policy_purpose *found;

	return common &&
	       !policy_decide(call->policy->policy, call->client.uri, purpose->name,
			      (enum policy_operation)__builtin_ctzll(common), NULL, &found);
}

/* Only endpoints at which a person may act can make the service call the provider. */
static int sign_in_prepare(struct service_call *call)
{
	size_t n;
	const struct policy_purpose *purposes = policy_purposes(call->policy->policy, &n);
	bool may_act = false;

	call->request.purpose = "";
	call->item.priority = BATCH_BULK;
	for (size_t i = 0; !may_act && i < n; i++) {
		const uint32_t more = purposes[i].authenticates_officers ? SIGN_IN_RECORDS : 0;

		may_act = sign_in_allows(call, &purposes[i], SIGN_IN_PERSONAL | more);
	}
	if (!may_act)
		return call_deny(call, BM_EDENIED);
	return call->service->sign_in
		       ? 0
		       : call_fail(call, BM_EPROVIDER, NULL, "none is configured; set its issuer");
}

/* Turns an OAuth error into the call's error. */
static int sign_in_check_answer(struct service_call *call, const json_t *answer)
{
	const char *error = provider_text(answer, "error");
	const char *description = provider_text(answer, "error_description");
	const bool is_client =
		!strcmp(error, "invalid_client") || !strcmp(error, "unauthorized_client");
	char text[2 * PROVIDER_TEXT_MAX];

	if (!*error)
		return 0;
	if (!strcmp(error, "authorization_pending") || !strcmp(error, "slow_down"))
		return BM_ESIGNINPENDING;
	snprintf(text, sizeof(text), "the provider says %s%s%s%s", error,
		 is_client
			 ? "; check client_id, client_secret and the flows that the client may use"
			 : "",
		 *description ? ": " : "", description);
	return provider_refuse(call, is_client ? BM_EPROVIDER : BM_ESIGNIN, text);
}

static char *sign_in_random(struct service_call *call)
{
	char *text = call_alloc(call, 2 * SIGN_IN_RANDOM_LEN + 1);
	uint8_t bytes[SIGN_IN_RANDOM_LEN];

	if (!text || RAND_bytes(bytes, sizeof(bytes)) != 1)
		return NULL;
	bytes_to_hex(bytes, sizeof(bytes), text);
	return text;
}

/* The code challenge of RFC 7636: SHA-256, in Base64 for URLs. */
static bool sign_in_challenge(const char *verifier, char out[SIGN_IN_CHALLENGE_MAX])
{
	uint8_t digest[SHA256_DIGEST_LENGTH];

	if (EVP_Digest(verifier, strlen(verifier), digest, NULL, EVP_sha256(), NULL) != 1)
		return false;
	base64_encode((struct bytes){digest, sizeof(digest)}, BASE64_URL, out);
	return true;
}

static char *sign_in_copy(struct service_call *call, const json_t *object, const char *name)
{
	const char *text = provider_text(object, name);

	return arena_strndup(&call->arena, text, strlen(text));
}

/*
 * The caller holds the lock. An unknown flow, such as one that began at another node, replaces
 * the flow that has been due for the longest time.
 */
static struct sign_in_pace *sign_in_find_pace(struct sign_in *sign_in, const char *challenge)
{
	struct sign_in_pace *oldest = sign_in->paces;

	for (size_t i = 0; i < SIGN_IN_PACES; i++) {
		struct sign_in_pace *pace = &sign_in->paces[i];

		if (!strcmp(pace->challenge, challenge))
			return pace;
		if (pace->due_ns < oldest->due_ns)
			oldest = pace;
	}
	*oldest = (struct sign_in_pace){.interval_s = SIGN_IN_INTERVAL_S};
	snprintf(oldest->challenge, sizeof(oldest->challenge), "%s", challenge);
	return oldest;
}

/* Sets a flow's interval, and begins it now. */
static void sign_in_set_pace(struct sign_in *sign_in, const char *challenge, uint32_t interval_s)
{
	struct sign_in_pace *pace;

	pthread_mutex_lock(&sign_in->lock);
	pace = sign_in_find_pace(sign_in, challenge);
	pace->interval_s = interval_s;
	pace->due_ns = clock_monotonic_ns() + interval_s * CLOCK_NS_PER_SEC;
	pthread_mutex_unlock(&sign_in->lock);
}

/* Returns whether a flow may poll now. If so, other calls may not until sign_in_set_pace. */
static bool sign_in_claim_poll(struct sign_in *sign_in, const char *challenge, uint32_t *interval_s)
{
	struct sign_in_pace *pace;
	bool is_due;

	pthread_mutex_lock(&sign_in->lock);
	pace = sign_in_find_pace(sign_in, challenge);
	is_due = pace->due_ns <= clock_monotonic_ns();
	if (is_due)
		pace->due_ns = CLOCK_FOREVER;
	*interval_s = pace->interval_s;
	pthread_mutex_unlock(&sign_in->lock);
	return is_due;
}

static int sign_in_begin_device(struct service_call *call, const json_t *metadata,
				const char *const *form, Biomatch__V1__SignInTicket *ticket,
				Biomatch__V1__BeginSignInResponse *out)
{
	json_t *answer = NULL;
	int error = provider_post(call, metadata, "device_authorization_endpoint", form, &answer);
	json_int_t interval = json_integer_value(json_object_get(answer, "interval"));

	if (!error)
		error = sign_in_check_answer(call, answer);
	ticket->device_verifier = ticket->secret;
	ticket->secret = sign_in_copy(call, answer, "device_code");
	out->url = sign_in_copy(call, answer, "verification_uri");
	out->user_code = sign_in_copy(call, answer, "user_code");
	out->interval_s =
		interval > 0 ? (uint32_t)MIN(interval, SIGN_IN_TICKET_S) : SIGN_IN_INTERVAL_S;
	json_decref(answer);
	return error || (ticket->secret && out->url && out->user_code) ? error : BM_ENOMEM;
}

/* Desks are shared, so in both flows the provider has to ask each time who the officer is. */
static int sign_in_begin(struct service_call *call, const json_t *metadata,
			 Biomatch__V1__SignInTicket *ticket, Biomatch__V1__BeginSignInResponse *out)
{
	char challenge[SIGN_IN_CHALLENGE_MAX] = "";
	/* clang-format off */
	const char *const form[] = {
		"response_type", *ticket->redirect_uri ? "code" : "",
		"redirect_uri", ticket->redirect_uri,
		"scope", call->service->options.provider.scope,
		"state", ticket->state,
		"nonce", ticket->nonce,
		"code_challenge", challenge,
		"code_challenge_method", "S256",
		"prompt", "login",
		"max_age", "60", NULL};
	/* clang-format on */
	int error;

	if (!ticket->state || !ticket->nonce || !ticket->secret ||
	    !sign_in_challenge(ticket->secret, challenge))
		return BM_ENOMEM;
	if (*ticket->redirect_uri)
		return provider_page(call, metadata, form, &out->url);
	error = sign_in_begin_device(call, metadata, form, ticket, out);
	if (!error)
		sign_in_set_pace(call->service->sign_in, challenge, out->interval_s);
	return error;
}

static int begin_sign_in(struct service_call *call, struct outcome *outcome)
{
	const Biomatch__V1__BeginSignInRequest *request = CALL_REQUEST(call, BeginSignIn);
	Biomatch__V1__BeginSignInResponse *out =
		call_message(call, &biomatch__v1__begin_sign_in_response__descriptor);
	Biomatch__V1__SignInTicket ticket = BIOMATCH__V1__SIGN_IN_TICKET__INIT;
	json_t *metadata = NULL;
	int error =
		call_check_text(call, "redirect_uri", request->redirect_uri, 0, SIGN_IN_URI_MAX);

	if (!out)
		return BM_ENOMEM;
	ticket.began_s = clock_wall_ms() / 1000;
	ticket.redirect_uri = request->redirect_uri;
	ticket.secret = sign_in_random(call);
	if (*ticket.redirect_uri) {
		ticket.state = sign_in_random(call);
		ticket.nonce = sign_in_random(call);
	}
	if (!error)
		error = provider_discover(call, &metadata);
	if (!error)
		error = sign_in_begin(call, metadata, &ticket, out);
	json_decref(metadata);
	outcome->response = &out->base;
	return error ? error : officer_seal(call, SIGN_IN_TICKET, &ticket.base, &out->ticket);
}

const struct rpc begin_sign_in_rpc = {
	RPC_OF(OfficerService, BeginSignIn), .operation = POLICY_CASES,
	.prepare = sign_in_prepare,          .read = begin_sign_in,
	.read_pool = sign_in_pool,
};

static int sign_in_read_ticket(struct service_call *call, const Biomatch__V1__SignInTicket **out)
{
	const Biomatch__V1__FinishSignInRequest *request = CALL_REQUEST(call, FinishSignIn);
	ProtobufCMessage *message;
	int error = officer_unseal(call, SIGN_IN_TICKET, request->ticket,
				   &biomatch__v1__sign_in_ticket__descriptor, &message);

	if (error == BM_ENOMEM)
		return error;
	if (error) {
		call_fail(call, BM_ESIGNIN, "ticket", "it is not one of this endpoint");
		return BM_ESIGNIN;
	}
	*out = (const void *)message;
	if (clock_wall_ms() / 1000 - (*out)->began_s > SIGN_IN_TICKET_S)
		return call_fail(call, BM_ESIGNIN, "ticket", "it took more than ten minutes");
	if (strcmp((*out)->state, request->state) != 0)
		return call_fail(call, BM_ESIGNIN, "state", "it is of another sign-in");
	return call_check_text(call, "code", request->code, !!*(*out)->redirect_uri,
			       SIGN_IN_CODE_MAX);
}

/*
 * After a refusal or the device flow, no page will send the browser to sign out, so the provider's
 * session is ended at once. If it was a former officer's, the next attempt asks for a password.
 */
static int sign_in_use_tokens(struct service_call *call, const json_t *metadata,
			      const json_t *tokens, const Biomatch__V1__SignInTicket *ticket,
			      Biomatch__V1__OfficerSession *out)
{
	int error = provider_sign_out_page(call, metadata, provider_text(tokens, "id_token"),
					   ticket->redirect_uri, &out->sign_out_url);

	if (error)
		return error;
	error = claims_read_officer(call, metadata, tokens, ticket, &out->officer);
	if (*out->sign_out_url && (error || !*ticket->redirect_uri))
		provider_sign_out(call, out->sign_out_url);
	return error;
}

static int sign_in_redeem(struct service_call *call, const Biomatch__V1__SignInTicket *ticket,
			  Biomatch__V1__OfficerSession *out)
{
	/* clang-format off */
	const char *const browser[] = {
		"grant_type", "authorization_code",
		"code", call_text(call, "code"),
		"redirect_uri", ticket->redirect_uri,
		"code_verifier", ticket->secret, NULL};
	const char *const device[] = {
		"grant_type", "urn:ietf:params:oauth:grant-type:device_code",
		"device_code", ticket->secret,
		"code_verifier", ticket->device_verifier, NULL};
	/* clang-format on */
	const bool is_device = !*ticket->redirect_uri;
	char challenge[SIGN_IN_CHALLENGE_MAX] = "";
	json_t *metadata = NULL, *tokens = NULL;
	uint32_t interval_s = 0;
	int error;

	if (is_device && !sign_in_challenge(ticket->device_verifier, challenge))
		return BM_ENOMEM;
	if (is_device && !sign_in_claim_poll(call->service->sign_in, challenge, &interval_s))
		return BM_ESIGNINPENDING;
	error = provider_discover(call, &metadata);
	if (!error)
		error = provider_post(call, metadata, "token_endpoint",
				      is_device ? device : browser, &tokens);
	/* The RFC also asks for fewer polls if the provider does not answer. */
	if (error || !strcmp(provider_text(tokens, "error"), "slow_down"))
		interval_s += SIGN_IN_SLOWER_S;
	if (is_device)
		sign_in_set_pace(call->service->sign_in, challenge, interval_s);
	if (!error)
		error = sign_in_check_answer(call, tokens);
	if (!error)
		error = sign_in_use_tokens(call, metadata, tokens, ticket, out);
	json_decref(tokens);
	json_decref(metadata);
	return error;
}

static int finish_sign_in(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__FinishSignInResponse *out =
		call_message(call, &biomatch__v1__finish_sign_in_response__descriptor);
	Biomatch__V1__OfficerSession session = BIOMATCH__V1__OFFICER_SESSION__INIT;
	const Biomatch__V1__SignInTicket *ticket = NULL;
	struct signed_out before;
	int error = out ? sign_in_read_ticket(call, &ticket) : BM_ENOMEM;

	if (!error)
		error = sign_in_redeem(call, ticket, &session);
	if (!error)
		error = signed_out_read(call, &session, &before);
	if (error)
		return error;
	session.endings = before.endings;
	session.ends_ms = clock_wall_ms() + call->service->options.provider.session_ms;
	out->officer = session.officer;
	out->ends_at = time_to_wire(call, session.ends_ms);
	outcome->response = &out->base;
	return out->ends_at ? officer_seal(call, OFFICER_SESSION, &session.base, &out->session)
			    : BM_ENOMEM;
}

const struct rpc finish_sign_in_rpc = {
	RPC_OF(OfficerService, FinishSignIn), .operation = POLICY_CASES, .audit = true,
	.prepare = sign_in_prepare,           .read = finish_sign_in,    .read_pool = sign_in_pool,
};

static int get_officer_prepare(struct service_call *call)
{
	const char *name = call_text(call, "purpose");
	const struct policy_purpose *purpose = policy_find(call->policy->policy, name);

	if (!purpose || !sign_in_allows(call, purpose, SIGN_IN_PERSONAL | SIGN_IN_RECORDS))
		return call_allow(call, name, NULL);
	call->purpose = purpose;
	return 0;
}

static int get_officer(struct service_call *call, struct outcome *outcome)
{
	Biomatch__V1__GetOfficerResponse *out =
		call_message(call, &biomatch__v1__get_officer_response__descriptor);
	const char *refusal;
	int error = out ? officer_authenticate(call, &out->officer, &refusal) : BM_ENOMEM;

	if (error)
		return error;
	if (refusal)
		out->refusal = (char *)(uintptr_t)refusal;
	out->accepts_stated = !call->purpose->authenticates_officers;
	out->has_provider = call->service->sign_in != NULL;
	outcome->response = &out->base;
	return 0;
}

const struct rpc get_officer_rpc = {
	RPC_OF(OfficerService, GetOfficer),
	.operation = POLICY_CASES,
	.prepare = get_officer_prepare,
	.decide = get_officer,
};
