/* Prints the items of a long list as JSON, one on each line. */
#include <stdio.h>

#include "cli/cli.h"

int print_json_line(const struct cli *cli, const ProtobufCMessage *message)
{
	json_t *line = message_json(message);

	if (!line)
		return cli_fail_file(cli, "print the list", BM_ENOMEM);
	json_dumpf(line, stdout, JSON_COMPACT | JSON_ENSURE_ASCII);
	json_decref(line);
	putchar('\n');
	return EXIT_DONE;
}
