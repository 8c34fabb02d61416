/* SignOut and EndSignIn. Neither calls the provider, so both work while it is down. */
#include "service/core/officer.h"
#include "service/core/signed_out.h"

#define SIGN_OUT_ID_MAX 1024

struct sign_out {
	const Biomatch__V1__OfficerSession *session;
};

/* The session is the permission: only an endpoint that may sign in has got one. */
static int sign_out_prepare(struct service_call *call)
{
	struct sign_out *state = call->state;
	int error = officer_read_session(call, &state->session);

	call->request.purpose = "";
	call->item.priority = BATCH_BULK;
	if (error)
		return error;
	if (!state->session)
		return call_fail(call, call_deny(call, BM_EOFFICER), "session",
				 "the session is not one of this endpoint");
	call->request.officer = state->session->officer;
	return call_may_change(call);
}

static int sign_out_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	static char warning[] =
		"no page for signing out at the provider is known; close the browser";
	const struct sign_out *state = call->state;
	Biomatch__V1__SignOutResponse *out =
		call_message(call, &biomatch__v1__sign_out_response__descriptor);

	if (!out)
		return BM_ENOMEM;
	out->url = state->session->sign_out_url;
	if (!*out->url)
		out->warning = warning;
	outcome->response = &out->base;
	return signed_out_add_session(call, txn, state->session);
}

const struct rpc sign_out_rpc = {
	RPC_OF(OfficerService, SignOut),
	.operation = POLICY_CASES,
	.state_size = sizeof(struct sign_out),
	.audit = true,
	.shared = true,
	.prepare = sign_out_prepare,
	.apply = sign_out_apply,
};

static int end_sign_in_prepare(struct service_call *call)
{
	const Biomatch__V1__EndSignInRequest *request = CALL_REQUEST(call, EndSignIn);
	int error = call_check_text(call, "signed_out", request->signed_out, 1, SIGN_OUT_ID_MAX);

	if (!error)
		error = call_allow(call, request->purpose, NULL);
	return error ? error : call_check_request_id(call, request->request_id);
}

static int end_sign_in_apply(struct service_call *call, struct db_txn *txn, struct outcome *outcome)
{
	outcome->signed_out = call_text(call, "signed_out");
	outcome->response = call_message(call, &biomatch__v1__end_sign_in_response__descriptor);
	return outcome->response ? signed_out_add_officer(call, txn, outcome->signed_out)
				 : BM_ENOMEM;
}

/* It only takes rights away, and may be urgent, so the administrator need not be named. */
const struct rpc end_sign_in_rpc = {
	RPC_OF(OfficerService, EndSignIn),
	.operation = POLICY_ADMIN,
	.officer = OFFICER_NOTED,
	.audit = true,
	.shared = true,
	.prepare = end_sign_in_prepare,
	.apply = end_sign_in_apply,
};
