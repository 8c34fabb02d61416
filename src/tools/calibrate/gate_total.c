/* Reports whether the recognisability check holds its target, over all faults together. */
#include <string.h>

#include "gate.h"

/* Fewer expected false matches than this say nothing about a rate. */
#define GATE_MIN_EXPECTED 3

void gate_add_to_total(struct gate_total *total, const char *fault, uint64_t matches,
		       uint64_t pairs)
{
	size_t at = 0;

	total->matches += matches;
	total->pairs += pairs;
	while (at < GATE_WORST && total->worst[at].matches >= matches)
		at++;
	if (at == GATE_WORST)
		return;
	memmove(&total->worst[at + 1], &total->worst[at],
		(GATE_WORST - 1 - at) * sizeof(total->worst[0]));
	snprintf(total->worst[at].name, sizeof(total->worst[at].name), "%s", fault);
	total->worst[at].matches = matches;
	total->worst[at].pairs = pairs;
}

bool gate_missed_target(const struct gate_total *total)
{
	return (double)total->matches > total->target * (double)total->pairs;
}

void gate_print_total(FILE *to, const struct gate_total *total)
{
	const double expected = total->target * (double)total->pairs;

	if (gate_missed_target(total))
		fprintf(to,
			"The recognisability check missed its target, an FMR of %.0e, by %.1f "
			"times.\n",
			total->target, (double)total->matches / expected);
	else if (expected >= GATE_MIN_EXPECTED)
		fprintf(to, "The recognisability check met its target, an FMR of %.0e.\n",
			total->target);
	else
		fprintf(to,
			"Too few pairs show whether the recognisability check met its target, an "
			"FMR of "
			"%.0e.\n",
			total->target);
	fprintf(to, "Strangers with the same fault match in %llu of %llu pairs.\n",
		(unsigned long long)total->matches, (unsigned long long)total->pairs);
	for (size_t i = 0; i < GATE_WORST && total->worst[i].matches; i++)
		fprintf(to, "%s %s (%llu of %llu)",
			i ? "," : "The worst faults:", total->worst[i].name,
			(unsigned long long)total->worst[i].matches,
			(unsigned long long)total->worst[i].pairs);
	fputs(total->worst[0].matches ? ".\n" : "", to);
	if (gate_missed_target(total) || expected < GATE_MIN_EXPECTED)
		fputs("Draw the faults on the pictures of more people.\n", to);
}
