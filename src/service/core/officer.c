#include "officer.h"

#include <stdio.h>

#include "base/clock.h"
#include "policy/members.h"
#include "signed_out.h"

#define OFFICER_STATED_MAX 64
#define OFFICER_NAMELESS                                                                           \
	"this certificate has neither a staff id (officers.id_field) nor a rank "                  \
	"(officers.rank_field); 'biomatch cert endpoint --officer' issues a personal one"

static void officer_context(const struct service_call *call, const char *use,
			    char out[OFFICER_APPROVER_LEN])
{
	snprintf(out, OFFICER_APPROVER_LEN, "officer %s %s", use, call->client.uri);
}

int officer_seal(struct service_call *call, const char *use, const ProtobufCMessage *message,
		 char **out)
{
	char context[OFFICER_APPROVER_LEN];
	ProtobufCBinaryData sealed;
	int error;

	officer_context(call, use, context);
	error = call_seal(call, context, message, &sealed);
	if (error)
		return error;
	*out = call_alloc(call, 2 * sealed.len + 1);
	if (!*out)
		return BM_ENOMEM;
	bytes_to_hex(sealed.data, sealed.len, *out);
	return 0;
}

int officer_unseal(struct service_call *call, const char *use, const char *text,
		   const ProtobufCMessageDescriptor *type, ProtobufCMessage **out)
{
	const size_t len = strlen(text) / 2;
	const ProtobufCBinaryData sealed = {len, call_alloc(call, len + 1)};
	char context[OFFICER_APPROVER_LEN];
	int error = sealed.data ? bytes_from_hex(text, sealed.data, len) : BM_ENOMEM;

	officer_context(call, use, context);
	return error ? error : call_unseal(call, context, sealed, type, out);
}

int officer_read_session(struct service_call *call, const Biomatch__V1__OfficerSession **out)
{
	ProtobufCMessage *message;
	int error = officer_unseal(call, OFFICER_SESSION, call_text(call, "session"),
				   &biomatch__v1__officer_session__descriptor, &message);

	*out = error ? NULL : (const void *)message;
	return error == BM_ENOMEM ? error : 0;
}

/* A node that is too far behind for decisions may not know of a sign-out either. */
static int officer_check_ended(struct service_call *call,
			       const Biomatch__V1__OfficerSession *session, const char **refusal)
{
	struct signed_out found;
	int error = writer_may_read(call->service->options.writer);

	if (!error)
		error = signed_out_read(call, session, &found);
	if (error)
		return error;
	if (found.by_officer)
		*refusal = "the officer has signed out; sign in again";
	else if (found.endings > session->endings)
		*refusal = "an administrator has ended the session; sign in again";
	return 0;
}

static int officer_of_session(struct service_call *call, Biomatch__V1__Officer **out,
			      const char **refusal)
{
	const struct service_provider *provider = &call->service->options.provider;
	const Biomatch__V1__OfficerSession *session;
	int error = officer_read_session(call, &session);

	if (error)
		return error;
	if (!session || !provider->issuer)
		*refusal = "the session is not one of this endpoint; sign in again";
	else if (session->ends_ms <= clock_latest_ms())
		*refusal = "the session has ended; sign in again";
	else if (provider->id_claim && !*session->officer->staff_id)
		*refusal = "the session has no staff id; sign in again";
	else
		error = officer_check_ended(call, session, refusal);
	if (!error && !*refusal)
		*out = session->officer;
	return error;
}

static int officer_of_certificate(struct service_call *call, Biomatch__V1__Officer **out)
{
	*out = call_message(call, &biomatch__v1__officer__descriptor);
	if (!*out)
		return BM_ENOMEM;
	(*out)->name = call->client.person;
	(*out)->title = call->client.title;
	(*out)->id = call->client.serial;
	(*out)->authenticated_by = (char *)(uintptr_t) "certificate";
	(*out)->staff_id = officer_copy_lower(call, call->client.staff_id);
	return (*out)->staff_id ? 0 : BM_ENOMEM;
}

bool officer_find_rank(const struct service_call *call, Biomatch__V1__Officer *officer)
{
	return policy_find_staff_rank(call->policy->policy, officer->staff_id, &officer->rank) ||
	       policy_read_rank(call->policy->policy, officer->title, &officer->rank);
}

static int officer_refuse_title(struct service_call *call, const char *title, const char **refusal)
{
	char text[OFFICER_TEXT_MAX + 128];

	snprintf(text, sizeof(text),
		 "the officer's title \"%s\" is neither a number from 0 to 99 nor in the policy's "
		 "ranks; add it there",
		 title);
	*refusal = arena_strndup(&call->arena, text, strlen(text));
	return *refusal ? 0 : BM_ENOMEM;
}

static bool officer_has_session(const struct service_call *call)
{
	const char *session = call_text(call, "session");

	return session && *session;
}

int officer_authenticate(struct service_call *call, Biomatch__V1__Officer **out,
			 const char **refusal)
{
	const bool has_session = officer_has_session(call);
	Biomatch__V1__Officer *officer = NULL;
	int error = 0;

	*out = NULL;
	*refusal = NULL;
	if (has_session)
		error = officer_of_session(call, &officer, refusal);
	else if (call->client.person)
		error = officer_of_certificate(call, &officer);
	else
		*refusal = call->client.impersonal;
	if (error || !officer)
		return error;
	/* The rank follows the policy in force. A card without a title has the lowest. */
	if (!officer_find_rank(call, officer) && (has_session || *officer->title))
		return officer_refuse_title(call, officer->title, refusal);
	*out = officer;
	return 0;
}

static int officer_note_stated(struct service_call *call, const char *name, uint32_t rank)
{
	Biomatch__V1__Officer *officer = call_message(call, &biomatch__v1__officer__descriptor);

	if (!officer)
		return BM_ENOMEM;
	officer->name = (char *)(uintptr_t)name;
	officer->rank = rank;
	officer->authenticated_by = (char *)(uintptr_t) "stated";
	call->request.officer = officer;
	return 0;
}

static int officer_deny(struct service_call *call, int error, const char *detail)
{
	return call_fail(call, call_deny(call, error), NULL, detail);
}

int officer_check_named(struct service_call *call)
{
	const char *name = call_text(call, "officer");
	const struct policy_purpose *purpose;

	if (!name || *name || officer_has_session(call) || call->client.person)
		return 0;
	if (!policy_decide(call->policy->policy, call->client.uri, call_text(call, "purpose"),
			   call->rpc->operation, NULL, &purpose) &&
	    purpose->authenticates_officers)
		return 0;
	return call_fail(call, BM_EMISSING, "officer", NULL);
}

static bool officer_is_required(const struct service_call *call)
{
	const struct policy_purpose *purpose = call->purpose;

	return purpose && purpose->authenticates_officers &&
	       (call->rpc->officer == OFFICER_NEEDED || policy_is_personal(purpose));
}

int officer_conclude(struct service_call *call, int error)
{
	const char *name, *refusal;
	const uint32_t *rank;
	Biomatch__V1__Officer *known;
	bool insists;
	int failure;

	if (call->rpc->officer == OFFICER_NONE && !officer_is_required(call))
		return error;
	name = call_text(call, "officer");
	rank = call_field(call->request.message, "rank");
	insists = officer_has_session(call) || officer_is_required(call);
	failure = officer_authenticate(call, &known, &refusal);
	if (failure)
		return error ? error : failure;
	call->request.officer = known;
	if (!(insists && known) && name && *name && strlen(name) <= OFFICER_STATED_MAX &&
	    officer_note_stated(call, name, rank ? *rank : 0))
		return BM_ENOMEM;
	if (error)
		return error;
	if (!insists)
		return name ? call_check_text(call, "officer", name, !known, OFFICER_STATED_MAX)
			    : 0;
	if (!known)
		return officer_deny(call, BM_EOFFICER, refusal ? refusal : OFFICER_NAMELESS);
	if ((name && *name && !officer_same_name(name, known->name)) ||
	    (rank && *rank && *rank != known->rank))
		return officer_deny(call, BM_EOFFICERSTATED, NULL);
	return 0;
}
