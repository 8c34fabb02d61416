/* try. The program biomatch-try starts the service and serves the page. */
#include <stdio.h>

#include "cli/core/local.h"

#define TRY_PROGRAM "biomatch-try"

int run_try(struct cli *cli)
{
	const struct options *o = &cli->options;
	const char *argv[9] = {TRY_PROGRAM};
	char port[32];
	size_t n = 1;

	if (o->json)
		argv[n++] = "--json";
	if (o->no_browser)
		argv[n++] = "--no-browser";
	if (o->port) {
		snprintf(port, sizeof(port), "--port=%u", o->port);
		argv[n++] = port;
	}
	if (o->pack) {
		argv[n++] = "--pack";
		argv[n++] = o->pack;
	}
	argv[n++] = "--";
	argv[n] = o->n_args ? o->args[0] : NULL;
	local_exec(TRY_PROGRAM, argv);
	fputs("Install the package biomatchd, or run 'make demo' in a clone.\n", stderr);
	return EXIT_LOCAL;
}
