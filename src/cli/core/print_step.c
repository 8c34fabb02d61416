#include "print_step.h"

#include "cli/cli.h"

void print_step(const Biomatch__V1__NextStep *next)
{
	const char *step;

	if (!next)
		return;
	step = enum_text(&biomatch__v1__step__descriptor, (int)next->step, "STEP_");
	if (next->attempts_left)
		print_fact("step", "%s, %u left", step, next->attempts_left);
	else
		print_fact("step", "%s%s%s", step, *next->case_id ? " " : "", next->case_id);
}
