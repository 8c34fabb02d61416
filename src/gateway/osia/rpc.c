#include "rpc.h"

#include <openssl/evp.h>
#include <string.h>

#include "base/bytes.h"
#include "biomatch/v1/case_service.pb-c.h"
#include "biomatch/v1/enrolment_service.pb-c.h"
#include "net/client/last_error.h"
#include "referred.h"

/* One write passes no more cases than this. */
#define RPC_MAX_CASES 8

/* Each part with its NUL, so that no two lists of parts are the same bytes. */
void rpc_derive_id(const struct ask *ask, const char *what, const char *gallery, char out[65])
{
	const char *parts[] = {ask->values.transaction_id, ask->operation->name, ask->path, what,
			       gallery};
	EVP_MD_CTX *digest = EVP_MD_CTX_new();
	uint8_t hash[32] = {0};
	bool ok = digest && EVP_DigestInit_ex(digest, EVP_sha256(), NULL) == 1 &&
		  EVP_DigestUpdate(digest, &ask->owner, sizeof(ask->owner)) == 1;

	for (size_t i = 0; ok && i < sizeof(parts) / sizeof(parts[0]); i++)
		ok = EVP_DigestUpdate(digest, parts[i], strlen(parts[i]) + 1) == 1;
	ok = ok && EVP_DigestFinal_ex(digest, hash, NULL) == 1;
	EVP_MD_CTX_free(digest);
	/* The service refuses an empty id. */
	out[0] = '\0';
	if (ok)
		bytes_to_hex(hash, sizeof(hash), out);
}

static int rpc_status(const struct biomatch_status *status)
{
	switch (status->code) {
	case GRPC_INVALID_ARGUMENT:
	case GRPC_OUT_OF_RANGE:
		return 400;
	case GRPC_PERMISSION_DENIED:
		return 403;
	case GRPC_FAILED_PRECONDITION:
		/* After a restore, the request is not at fault, and its sender should repeat it. */
		return !strcmp(status->reason, bm_error_reason(BM_EREPLAYDUE)) ? 500 : 403;
	case GRPC_NOT_FOUND:
		return 404;
	case GRPC_ALREADY_EXISTS:
		return 409;
	default:
		return !strcmp(status->reason, bm_error_reason(BM_ETOOBIG)) ? 400 : 500;
	}
}

/* An id that breaks a gallery's rule is nobody there, unless the call would store it. */
static bool rpc_names_nobody(const ProtobufCMessage *request, const struct biomatch_status *status)
{
	return !strcmp(status->reason, bm_error_reason(BM_EIDPATTERN)) &&
	       !strcmp(status->field, "subject_id") &&
	       request->descriptor != &biomatch__v1__enrol_request__descriptor;
}

/* Whether a write has given the person a face that is clearly another person's. */
static bool rpc_faces_differ(const ProtobufCMessage *reply)
{
	const ProtobufCFieldDescriptor *field =
		protobuf_c_message_descriptor_get_field_by_name(reply->descriptor, "faces_differ");

	return field && reply->descriptor != &biomatch__v1__get_subject_response__descriptor &&
	       *(const protobuf_c_boolean *)(const void *)((const char *)reply + field->offset);
}

/* step distinguishes the request ids of one transaction in one gallery. */
static int rpc_send(struct ask *ask, const struct endpoint_method *method, const char *gallery,
		    const char *step, ProtobufCMessage *request, void *reply)
{
	struct biomatch_status status;
	ProtobufCMessage *message;
	char id[65];
	int error;

	rpc_derive_id(ask, step, gallery, id);
	endpoint_set(request, "purpose", ask->options->service.purpose);
	endpoint_set(request, "request_id", id);
	endpoint_set(request, "gallery", gallery);
	endpoint_set(request, "subject_id", ask->values.person_id);
	endpoint_set(request, "encounter_id", ask->values.encounter_id);
	endpoint_set(request, "target_subject_id", ask->values.target_id);
	error = biomatch_client_call(ask->client, method->path, request, method->reply,
				     ask->options->service.timeout, &ask->arena, &message, &status);
	if (error) {
		ask->retry_after = 1;
		return ask_refuse(ask, 500, bm_error_reason(error), bm_error_text(error));
	}
	if (status.code != GRPC_OK) {
		ask->case_id = client_last_case(ask->client);
		ask->retry_after = (status.retry_ms + 999) / 1000;
		return ask_refuse(ask,
				  rpc_names_nobody(request, &status) ? 404 : rpc_status(&status),
				  status.reason, status.message);
	}
	if (rpc_faces_differ(message))
		ask->referred = bm_error_reason(BM_EFACESDIFFER);
	if (reply)
		*(ProtobufCMessage **)reply = message;
	return referred_check(ask, message);
}

int rpc_ask(struct ask *ask, const struct endpoint_method *method, const char *gallery,
	    ProtobufCMessage *request, void *reply)
{
	return rpc_send(ask, method, gallery, method->path, request, reply);
}

static const struct endpoint_method rpc_await = {WIRE_RPC(CaseService, AwaitCase)};

/*
 * Asks whether the write waits in the answer's case, or has been allowed. Neither holds if the case
 * is erased or another endpoint's.
 */
static int rpc_ask_verdict(struct ask *ask, bool *is_allowed)
{
	Biomatch__V1__AwaitCaseRequest request = BIOMATCH__V1__AWAIT_CASE_REQUEST__INIT;
	const char *reason = ask->reason, *message = ask->message, *case_id = ask->case_id;
	Biomatch__V1__AwaitCaseResponse *found = NULL;
	int status;

	request.case_id = (char *)case_id;
	request.wait_ms = 1;
	status = rpc_ask(ask, &rpc_await, "", &request.base, &found);
	ask->case_id = case_id;
	*is_allowed = false;
	if (!found)
		return status == 404 ? ask_refuse(ask, 0, reason, message) : status;
	ask->is_waiting = found->state != BIOMATCH__V1__CASE_STATE__CASE_STATE_DECIDED;
	*is_allowed = found->write &&
		      found->write->state != BIOMATCH__V1__WRITE_STATE__WRITE_STATE_DROPPED;
	return 0;
}

/*
 * The service remembers a referral under its request id, whatever the verdict. So once a verdict
 * has allowed the write, the request is sent under an id that is derived from the case.
 */
int rpc_write(struct ask *ask, const struct endpoint_method *method, const char *gallery,
	      ProtobufCMessage *request, void *reply)
{
	ProtobufCMessage *copy = ask_alloc(ask, method->request->sizeof_message);
	const char *step = method->path;
	bool is_allowed = true;
	int status = 0;

	if (!copy)
		return ask_no_memory(ask);
	for (unsigned i = 0; is_allowed && i < RPC_MAX_CASES; i++) {
		int failure;

		memcpy(copy, request, method->request->sizeof_message);
		ask->case_id = "";
		status = rpc_send(ask, method, gallery, step, copy, reply);
		if (!*ask->case_id)
			break;
		step = ask->case_id;
		failure = rpc_ask_verdict(ask, &is_allowed);
		if (failure)
			return failure;
	}
	return status;
}

int rpc_ask_plain(struct ask *ask, const struct endpoint_method *method, const char *gallery)
{
	ProtobufCMessage *request = ask_alloc(ask, method->request->sizeof_message);

	if (!request)
		return ask_no_memory(ask);
	protobuf_c_message_init(method->request, request);
	return rpc_write(ask, method, gallery, request, NULL);
}

int rpc_each(struct ask *ask, const struct endpoint_method *method, unsigned first)
{
	bool done = false;

	for (unsigned left = (1u << ask->options->n_galleries) - 1; left;) {
		const int i = __builtin_ctz((left & first) ?: left);
		int status = rpc_ask_plain(ask, method, ask->options->galleries[i]);

		left &= ~(1u << i);
		if (status && status != 404)
			return status;
		done |= !status;
	}
	return done ? 204 : 404;
}
