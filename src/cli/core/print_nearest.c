/* Prints a list of the nearest people, for `identify` and `subject identify`. */
#include <stdio.h>

#include "cli/cli.h"

int print_nearest(const struct cli *cli, const ProtobufCMessage *reply,
		  Biomatch__V1__Candidate *const *people, size_t n,
		  const Biomatch__V1__MatchBasis *basis, const Biomatch__V1__Receipt *receipt)
{
	if (cli->options.json)
		return print_json(reply) ? EXIT_LOCAL : EXIT_DONE;
	print_fact("nearest", "%zu, without a threshold; this is no match", n);
	if (basis)
		print_fact("compared", "%llu, model %s", (unsigned long long)basis->compared,
			   basis->model);
	print_receipt(receipt);
	if (n)
		putchar('\n');
	print_candidates(people, n);
	return EXIT_DONE;
}
