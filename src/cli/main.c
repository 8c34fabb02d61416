#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "cli/core/local.h"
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
	options_parse(command, argc - words, argv + words, &cli.options);
	cli.call = command->call;
	result = outputs_check(command, &cli);
	if (!result && command->needs & NEEDS_CONNECTION && command->run != run_cert_fetch)
		result = cli_open(&cli);
	if (result == EXIT_DONE)
		result = command->run(&cli);
	cli_close(&cli);
	if (fflush(stdout) || ferror(stdout)) {
		fputs("biomatch: the output could not be written whole\n", stderr);
		return EXIT_LOCAL;
	}
	return result;
}
