/* biomatch-osia: answers OSIA's ABIS interface over HTTPS, and asks biomatchd over gRPC. */
#include <event2/event.h>
#include <stdlib.h>
#include <sysexits.h>
#include <systemd/sd-daemon.h>

#include "base/log.h"
#include "base/version.h"
#include "gateway.h"
#include "gateway/endpoint.h"
#include "store/db/pages.h"

static int osia_configure(const char *path, void **out, char message[ENDPOINT_MESSAGE_LEN])
{
	struct osia_options *options;
	int error = options_open(path, &options, message);

	if (error)
		return error;
	log_set_level(options->log.level);
	*out = options;
	return 0;
}

static void osia_forget(void *options)
{
	options_close(options);
}

static int osia_check(const void *options, char message[256])
{
	return gateway_check(options, message);
}

static int osia_open(const void *options, void **out, char message[256])
{
	struct gateway *gateway;
	int error = gateway_open(options, &gateway, message);

	if (error)
		return error;
	log_notice("osia_started", "version=%s port=%u ops_port=%u", bm_version,
		   gateway_port(gateway), gateway_ops_port(gateway));
	sd_notifyf(0, "STATUS=serving on port %u", gateway_port(gateway));
	*out = gateway;
	return 0;
}

static int osia_reload(void *gateway, char message[256])
{
	return gateway_reload(gateway, message);
}

static void osia_close(void *gateway)
{
	gateway_close(gateway);
}

int main(int argc, char **argv)
{
	static const struct endpoint_program program = {
		.name = "osia",
		.about = "Answers OSIA's ABIS interface for biomatchd.",
		.configure = osia_configure,
		.forget = osia_forget,
		.check = osia_check,
		.open = osia_open,
		.reload = osia_reload,
		.close = osia_close,
	};

	event_set_mem_functions(malloc, realloc, endpoint_discard);
	pages_exit_on_faults(EX_IOERR);
	return endpoint_main(&program, argc, argv);
}
