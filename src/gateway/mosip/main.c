/* biomatch-mosip: answers MOSIP's ABIS requests from a message queue, and asks biomatchd over gRPC.
 */
#include "base/log.h"
#include "base/version.h"
#include "bridge.h"
#include "gateway/endpoint.h"
#include "share.h"

static int mosip_configure(const char *path, void **out, char message[ENDPOINT_MESSAGE_LEN])
{
	struct mosip_options *options;
	int error = mosip_options_open(path, &options, message);

	if (error)
		return error;
	log_set_level(options->log.level);
	*out = options;
	return 0;
}

static void mosip_forget(void *options)
{
	mosip_options_close(options);
}

static int mosip_check(const void *options, char message[256])
{
	const struct mosip_options *o = options;
	struct share_access *access;
	int error = share_access_open(o, &access, message);

	if (error)
		return error;
	share_access_close(access);
	return endpoint_check(&o->service, message);
}

static int mosip_open(const void *options, void **out, char message[256])
{
	struct bridge *bridge;
	int error = bridge_open(options, &bridge, message);

	if (error)
		return error;
	log_notice("mosip_started", "version=%s ops_port=%u", bm_version, bridge_ops_port(bridge));
	*out = bridge;
	return 0;
}

static void mosip_close(void *bridge)
{
	bridge_close(bridge);
}

int main(int argc, char **argv)
{
	static const struct endpoint_program program = {
		.name = "mosip",
		.about = "Answers MOSIP's ABIS requests for biomatchd.",
		.configure = mosip_configure,
		.forget = mosip_forget,
		.check = mosip_check,
		.open = mosip_open,
		.close = mosip_close,
	};

	return endpoint_main(&program, argc, argv);
}
