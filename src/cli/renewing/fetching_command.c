/* cert fetch: the command, for one endpoint or for all of this machine. */
#include <stdio.h>

#include "fetching.h"

static int fetching_report(const struct fetching *run)
{
	json_t *first = json_array_get(run->faults, 0);

	if (run->cli->options.json)
		return json_tell(json_pack("{s:O,s:O,s:o*}", "replaced", run->replaced, "faults",
					   run->faults, "error",
					   first ? json_pack("{s:O}", "message", first) : NULL))
			       ?: run->result;
	if (!run->result && !json_array_size(run->replaced))
		puts("There is no renewal to fetch.");
	return run->result;
}

int run_cert_fetch(struct cli *cli)
{
	struct fetching run = {.cli = cli, .replaced = json_array(), .faults = json_array()};
	const struct biomatch_options endpoint = cli_client_options(&cli->options);
	int result;

	if (cli->options.all)
		fetching_all(&run);
	else
		fetching_endpoint(&run, &endpoint, cli->options.args, cli->options.n_args);
	result = fetching_report(&run);
	json_decref(run.replaced);
	json_decref(run.faults);
	return result;
}
