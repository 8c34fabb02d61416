/* try. The program biomatch-try starts the service and serves the page. */
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/core/local.h"

#define TRY_PROGRAM   "biomatch-try"
#define TRY_OWN_WORDS 16

static int try_refuse(const struct cli *cli, const char *message)
{
	return cli_fail(cli, EXIT_USAGE, &(struct failure){.message = message});
}

int run_try(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char **argv;
	char port[32], service_port[32];
	size_t n = 0;

	if (!o->policy && o->n_args > 1)
		return try_refuse(cli, "there are too many arguments; name one FOLDER, or give "
				       "--policy to run a command");
	if (o->policy && o->n_args && o->json)
		return try_refuse(cli, "the output is the command's alone; leave out --json");
	argv = calloc(TRY_OWN_WORDS + o->n_args, sizeof(*argv));
	if (!argv)
		return cli_fail_file(cli, "read the arguments", BM_ENOMEM);
	argv[n++] = TRY_PROGRAM;
	if (o->json)
		argv[n++] = "--json";
	if (o->no_browser)
		argv[n++] = "--no-browser";
	if (o->port) {
		snprintf(port, sizeof(port), "--port=%u", o->port);
		argv[n++] = port;
	}
	if (o->service_port) {
		snprintf(service_port, sizeof(service_port), "--service-port=%u", o->service_port);
		argv[n++] = service_port;
	}
	if (o->in_container)
		argv[n++] = "--in-container";
	if (o->policy) {
		argv[n++] = "--policy";
		argv[n++] = o->policy;
	}
	if (o->pack) {
		argv[n++] = "--pack";
		argv[n++] = o->pack;
	}
	argv[n++] = "--";
	memcpy(argv + n, o->args, o->n_args * sizeof(*argv));
	local_exec(TRY_PROGRAM, argv);
	free(argv);
	fputs("Install the package biomatchd, or run 'make demo' in a clone.\n", stderr);
	return EXIT_LOCAL;
}
