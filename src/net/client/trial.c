#include "trial.h"

#include "base/clock.h"
#include "biomatch/v1/officer_service.pb-c.h"
#include "call.h"
#include "net/wire/typed.h"

/* Unlike a health check, this call fails if the certificate names no endpoint. */

static int trial_open(struct biomatch_client *client, SSL_CTX *own, const SSL_CTX *newest,
		      int64_t deadline_ns)
{
	client->connection.has_wake = client->has_wake;
	client->connection.wake_fd = client->wake_fd;
	return connection_open(&client->connection, own, SSL_CTX_get_cert_store(newest),
			       &client->target, client->callbacks, deadline_ns, &client->fault);
}

/* A service that is busy or not ready neither accepts nor refuses the certificate. */
static int trial_ask(struct biomatch_client *client, int64_t deadline_ns, bool *is_accepted)
{
	Biomatch__V1__ListRightsRequest request = BIOMATCH__V1__LIST_RIGHTS_REQUEST__INIT;
	char purpose[] = "any", *purposes[] = {purpose};
	struct call call;
	int error;

	request.n_purposes = 1;
	request.purposes = purposes;
	if (call_init(&call, &request.base))
		error = fault_set(&client->fault, BM_ENOMEM, "out of memory");
	else
		error = call_run(&call, &client->connection, &client->target,
				 WIRE_PATH(OfficerService, ListRights), deadline_ns, 0,
				 &client->fault);
	if (!error && call.grpc_status == GRPC_UNAUTHENTICATED)
		error = fault_set(&client->fault, BM_ETLS, "%s", bm_error_text(BM_EPEER));
	if (error)
		connection_close(&client->connection);
	else
		*is_accepted =
			call.grpc_status == GRPC_OK || call.grpc_status == GRPC_UNIMPLEMENTED;
	call_deinit(&call);
	return error;
}

/* If both are refused, the error is that of the files, since a person can only mend those. */
static int trial_fall_back(struct biomatch_client *client, const struct credentials_view *view,
			   int64_t deadline_ns)
{
	const struct fault refusal = client->fault;
	bool ignored;
	const int error = trial_open(client, view->former, view->newest, deadline_ns)
				  ?: trial_ask(client, deadline_ns, &ignored);

	if (error == BM_ETLS)
		client->fault = refusal;
	return error;
}

int trial_connect(struct biomatch_client *client, int64_t deadline_ns)
{
	const struct credentials_view view = credentials_hold(client->credentials);
	int error = trial_open(client, view.newest, view.newest, deadline_ns);
	bool is_accepted = false;

	client->stamp = view.stamp;
	if (!error && view.former)
		error = trial_ask(client, deadline_ns, &is_accepted);
	if (is_accepted)
		credentials_accept(client->credentials, &view);
	else if (error == BM_ETLS && view.former)
		error = trial_fall_back(client, &view, deadline_ns);
	client->trial_ns =
		view.former && !is_accepted
			? clock_monotonic_ns() + client->return_after_ms * CLOCK_NS_PER_MS
			: CLOCK_FOREVER;
	credentials_release(&view);
	return error;
}

void trial_close_outdated(struct biomatch_client *client)
{
	if (credentials_renew(client->credentials) != client->stamp ||
	    clock_monotonic_ns() >= client->trial_ns)
		connection_close(&client->connection);
}
