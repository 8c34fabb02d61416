#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/core/local.h"
#include "cli/launch/launch.h"
#include "command.h"

#define DEFAULT_TIMEOUT_MS 30000

static struct options default_options(void)
{
	return (struct options){
		.profile = getenv("BIOMATCH_PROFILE"),
		.target = getenv("BIOMATCH_TARGET"),
		.certificate = getenv("BIOMATCH_CERT"),
		.private_key = getenv("BIOMATCH_KEY"),
		.ca = getenv("BIOMATCH_CA"),
		.server_name = getenv("BIOMATCH_SERVER_NAME"),
		.purpose = getenv("BIOMATCH_PURPOSE"),
		.session = getenv("BIOMATCH_SESSION"),
		.timeout_ms = DEFAULT_TIMEOUT_MS,
	};
}

/* Returns what a command lacks if it would turn to this machine's installed service, or NULL. */
static const char *main_lacks_own_service(const struct command *command, const struct options *o)
{
	if (command->run == run_top || command->run == run_estate)
		return o->n_args ? NULL : "leave the trial, or give HOST:PORT";
	if (o->config || (command->run == run_cert_fetch && !o->all))
		return NULL;
	for (const struct argp_option *option = command->options; option->name; option++) {
		if (!strcmp(option->name, "config"))
			return "leave the trial, or give --config";
	}
	return NULL;
}

/* A test under `try --policy` must not reach the real service by a default. */
static int main_stay_in_trial(const struct command *command, const struct cli *cli)
{
	const struct failure failure = {.message = LAUNCH_TRIAL
					" is set, but this command would use the installed service",
					.hint = main_lacks_own_service(command, &cli->options)};

	return getenv(LAUNCH_TRIAL) && failure.hint ? cli_fail(cli, EXIT_USAGE, &failure)
						    : EXIT_DONE;
}

/* Whether "calibrate" is about a gallery, which the service has. */
static bool main_names_gallery(int argc, char **argv)
{
	static const char option[] = "--gallery";
	const size_t len = sizeof(option) - 1;

	for (int i = 2; i < argc && strcmp(argv[i], "--") != 0; i++) {
		if (!strncmp(argv[i], option, len) && (!argv[i][len] || argv[i][len] == '='))
			return true;
	}
	return false;
}

int main(int argc, char **argv)
{
	static char help[] = "--help", version[] = "version";
	struct cli cli = {.options = default_options()};
	const struct command *command;
	struct arena lists = {0};
	int result, words = 0;

	/* A pack needs the models and no service. */
	if (argc > 1 && !strcmp(argv[1], "calibrate") && !main_names_gallery(argc, argv)) {
		local_exec("biomatch-calibrate", (const char *const *)argv + 1);
		return EXIT_LOCAL;
	}
	/* "help gallery create" is "gallery create --help". */
	if (argc > 2 && !strcmp(argv[1], "help")) {
		memmove(argv + 1, argv + 2, (size_t)(argc - 2) * sizeof(*argv));
		argv[argc - 1] = help;
	}
	if (argc == 2 && (!strcmp(argv[1], "--version") || !strcmp(argv[1], "-V")))
		argv[1] = version;
	signal(SIGPIPE, SIG_IGN);
	argp_err_exit_status = EXIT_USAGE;
	command = command_find(argc, argv, &words);
	if (!command)
		return help_answer(argc, argv);
	options_parse(command, argc - words, argv + words, &lists, &cli.options);
	cli.call = command->call;
	result = main_stay_in_trial(command, &cli) ?: outputs_check(command, &cli);
	if (!result && command->needs & NEEDS_CONNECTION && command->run != run_cert_fetch)
		result = cli_open(&cli);
	if (result == EXIT_DONE)
		result = command->run(&cli);
	cli_close(&cli);
	arena_deinit(&lists);
	if (fflush(stdout) || ferror(stdout)) {
		fputs("biomatch: the output could not be written whole\n", stderr);
		return EXIT_LOCAL;
	}
	return result;
}
