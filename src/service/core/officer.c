#include "officer.h"

#include <stdio.h>

#include "base/clock.h"

#define OFFICER_STATED_MAX 64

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

static int officer_of_session(struct service_call *call, const char *text,
			      Biomatch__V1__Officer **out, const char **refusal)
{
	const Biomatch__V1__OfficerSession *session;
	ProtobufCMessage *message;
	int error = officer_unseal(call, OFFICER_SESSION, text,
				   &biomatch__v1__officer_session__descriptor, &message);

	if (error == BM_ENOMEM)
		return error;
	session = error ? NULL : (const void *)message;
	if (!session || !call->service->options.provider.issuer)
		*refusal = "the session is not one of this endpoint; sign in again";
	else if (session->ends_ms <= clock_wall_ms())
		*refusal = "the session has ended; sign in again";
	else
		*out = session->officer;
	return 0;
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
	return 0;
}

int officer_authenticate(struct service_call *call, Biomatch__V1__Officer **out,
			 const char **refusal)
{
	const char *session = call_text(call, "session");
	int error = 0;

	*out = NULL;
	*refusal = NULL;
	if (*session)
		error = officer_of_session(call, session, out, refusal);
	else if (call->client.person)
		error = officer_of_certificate(call, out);
	/* The rank follows the policy in force, also within a session. */
	if (!error && *out &&
	    !policy_read_rank(call->policy->policy, (*out)->title, &(*out)->rank)) {
		*out = NULL;
		*refusal =
			"the officer's title is neither a number from 0 to 99 nor in the policy's "
			"ranks; add it there";
	}
	return error;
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

	if (!name || *name || *call_text(call, "session") || call->client.person)
		return 0;
	if (!policy_decide(call->policy->policy, call->client.uri, call_text(call, "purpose"),
			   call->rpc->operation, NULL, &purpose) &&
	    purpose->authenticates_officers)
		return 0;
	return call_fail(call, BM_EMISSING, "officer", NULL);
}

int officer_conclude(struct service_call *call, int error)
{
	const char *name, *refusal;
	const uint32_t *rank;
	Biomatch__V1__Officer *known;
	bool insists;

	if (call->rpc->officer == OFFICER_NONE)
		return error;
	name = call_text(call, "officer");
	rank = call_field(call->request.message, "rank");
	insists = *call_text(call, "session") ||
		  (call->rpc->officer == OFFICER_NEEDED && call->purpose &&
		   call->purpose->authenticates_officers);
	if (officer_authenticate(call, &known, &refusal))
		return BM_ENOMEM;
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
		return officer_deny(call, BM_EOFFICER, refusal);
	if ((name && *name && !officer_same_name(name, known->name)) ||
	    (rank && *rank && *rank != known->rank))
		return officer_deny(call, BM_EOFFICERSTATED, NULL);
	return 0;
}
