#include "short_help.h"

static error_t short_help_parse(int key, char *arg, struct argp_state *state)
{
	(void)arg;
	if (key != 'h')
		return ARGP_ERR_UNKNOWN;
	argp_state_help(state, state->out_stream, ARGP_HELP_STD_HELP);
	return 0;
}

static const struct argp_option short_help_options[] = {{.key = 'h', .flags = OPTION_HIDDEN}, {0}};
static const struct argp short_help_argp = {.options = short_help_options,
					    .parser = short_help_parse};

const struct argp_child short_help_children[] = {{.argp = &short_help_argp}, {0}};
