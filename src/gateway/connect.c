#include "base/log.h"
#include "endpoint.h"

#define CONNECT_MS 10000

int endpoint_connect(const struct endpoint_service *service, struct biomatch_client **out)
{
	const struct biomatch_options options = {
		.target = service->target,
		.certificate = service->certificate,
		.private_key = service->private_key,
		.ca = service->ca,
		.server_name = service->server_name,
		.connect_ms = CONNECT_MS,
	};
	char message[BIOMATCH_MESSAGE_MAX];
	int error = biomatch_client_open(&options, out, message);

	if (error)
		log_error("endpoint_client", "reason=%s", message);
	return error;
}
