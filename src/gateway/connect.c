#include "base/log.h"
#include "endpoint.h"

#define CONNECT_MS 10000

static int connect_open(const struct endpoint_service *service, struct biomatch_client **out,
			char message[BIOMATCH_MESSAGE_MAX])
{
	const struct biomatch_options options = {
		.target = service->target,
		.certificate = service->certificate,
		.private_key = service->private_key,
		.ca = service->ca,
		.server_name = service->server_name,
		.connect_ms = CONNECT_MS,
	};

	return biomatch_client_open(&options, out, message);
}

int endpoint_check(const struct endpoint_service *service, char message[256])
{
	struct biomatch_client *client = NULL;
	int error = connect_open(service, &client, message);

	biomatch_client_close(client);
	return error;
}

int endpoint_connect(const struct endpoint_service *service, struct biomatch_client **out)
{
	char message[BIOMATCH_MESSAGE_MAX];
	int error = connect_open(service, out, message);

	if (error)
		log_error("endpoint_client", "reason=%s", message);
	return error;
}
