#include <argp.h>
#include <malloc.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sysexits.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/crypto.h"
#include "base/log.h"
#include "base/pkcs11.h"
#include "base/repeats.h"
#include "base/short_help.h"
#include "base/version.h"
#include "endpoint.h"

struct program_arguments {
	const char *config;
	bool check;
	struct repeats repeats;
};

static error_t program_parse_option(int key, char *value, struct argp_state *state)
{
	struct program_arguments *a = state->input;

	switch (key) {
	case 'c':
		repeats_note(&a->repeats, state, "config", value, true);
		a->config = value;
		return 0;
	case 'n':
		a->check = true;
		return 0;
	case ARGP_KEY_ARG:
		argp_error(state, "there is nothing to do with \"%s\"", value);
		return EINVAL;
	default:
		return ARGP_ERR_UNKNOWN;
	}
}

static void program_parse(const struct endpoint_program *program, int argc, char **argv,
			  struct program_arguments *a)
{
	static char version[128], config[64], help[128];
	const struct argp_option options[] = {
		{"config", 'c', "FILE", 0, help, 0},
		{"check-config", 'n', NULL, 0, "Check the configuration, then end", 0},
		{0},
	};
	const struct argp argp = {
		options, program_parse_option, NULL, program->about, short_help_children, NULL,
		NULL};

	snprintf(version, sizeof(version), "biomatch-%s %s", program->name, bm_version);
	snprintf(config, sizeof(config), "/etc/biomatch-%s/%s.yaml", program->name, program->name);
	snprintf(help, sizeof(help), "The configuration [%s]", config);
	argp_program_version = version;
	argp_err_exit_status = EX_USAGE;
	a->config = config;
	argp_parse(&argp, argc, argv, 0, NULL, a);
}

static int program_fail(const struct endpoint_program *program, int error, const char *message)
{
	fprintf(stderr, "biomatch-%s: %s\n", program->name,
		*message ? message : bm_error_text(error));
	return error == BM_ENET || error == BM_EIO || error == BM_ELOCKED || error == BM_ENOMEM ||
			       error == BM_ETOKEN
		       ? EX_UNAVAILABLE
		       : EX_CONFIG;
}

void endpoint_discard(void *memory)
{
	bytes_discard(memory, malloc_usable_size(memory));
}

/* Pictures of people pass through this process: nothing of it is written anywhere. */
static void program_harden(sigset_t *signals)
{
	const struct rlimit none = {0, 0};

	json_set_alloc_funcs(malloc, endpoint_discard);
	umask(077);
	setrlimit(RLIMIT_CORE, &none);
#ifndef __SANITIZE_ADDRESS__
	/* The leak check has to look at the process as a debugger does. */
	prctl(PR_SET_DUMPABLE, 0);
#endif
	signal(SIGPIPE, SIG_IGN);
	sigemptyset(signals);
	sigaddset(signals, SIGTERM);
	sigaddset(signals, SIGINT);
	sigaddset(signals, SIGHUP);
	pthread_sigmask(SIG_BLOCK, signals, NULL);
}

static void program_reload(const struct endpoint_program *program, void *gateway)
{
	char message[256] = "", event[32];
	int error;

	sd_notifyf(0, "RELOADING=1\nMONOTONIC_USEC=%lld",
		   (long long)(clock_monotonic_ns() / CLOCK_NS_PER_US));
	error = program->reload(gateway, message);
	snprintf(event, sizeof(event), "%s_%s", program->name,
		 error ? "reload_failed" : "reloaded");
	if (error)
		log_error(event, "reason=%s", *message ? message : bm_error_text(error));
	else
		log_notice(event, NULL);
	sd_notify(0, "READY=1");
}

static int program_serve(const struct endpoint_program *program, const void *options,
			 const sigset_t *signals)
{
	char message[256] = "";
	void *gateway;
	int signal = 0, error = program->open(options, &gateway, message);

	if (error)
		return program_fail(program, error, message);
	if (crypto_ever_ran_out()) {
		program->close(gateway);
		return program_fail(program, BM_ENOMEM, "");
	}
	sd_notify(0, "READY=1");
	while (signal != SIGTERM && signal != SIGINT) {
		if (sigwait(signals, &signal))
			break;
		if (signal == SIGHUP && program->reload)
			program_reload(program, gateway);
	}
	sd_notify(0, "STOPPING=1");
	program->close(gateway);
	return EX_OK;
}

static int program_check(const struct endpoint_program *program, const void *options,
			 const char *config)
{
	char message[256] = "";
	int error = program->check(options, message);

	if (error)
		return program_fail(program, error == BM_ETOKEN ? BM_EKEY : error, message);
	printf("%s: good\n", config);
	return EX_OK;
}

int endpoint_main(const struct endpoint_program *program, int argc, char **argv)
{
	char message[ENDPOINT_MESSAGE_LEN] = "";
	struct program_arguments a = {0};
	sigset_t signals;
	void *options;
	int error, status;

	program_parse(program, argc, argv, &a);
	program_harden(&signals);
	crypto_init();
	pkcs11_serve();
	error = program->configure(a.config, &options, message);
	if (error)
		return program_fail(program, error, message);
	if (a.check)
		status = program_check(program, options, a.config);
	else
		status = program_serve(program, options, &signals);
	program->forget(options);
	return status;
}
