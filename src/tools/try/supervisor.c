/*
 * The life of a trial under a policy. The user's process keeps its directory and its terminal, and
 * only waits for signals. One child is the trial, and the other is the user's command. So the
 * folder is removed whenever a signal comes, and the service answers until the command has ended.
 */
#include <errno.h>
#include <signal.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/file.h"
#include "try.h"

#define SUPERVISOR_READY SIGRTMIN
/* These are a shell's exit statuses. */
#define SUPERVISOR_CANNOT_RUN 126
#define SUPERVISOR_NOT_FOUND  127
#define SUPERVISOR_SIGNALLED  128

struct supervisor {
	const struct try_options *options;
	char folder[PATH_MAX];
	sigset_t awaited, before;
	pid_t self, service, command; /* a child's is 0 while it does not run */
	bool is_ready, is_done;
	int status;
};

static int supervisor_block_signals(struct supervisor *s)
{
	const int signals[] = {SIGINT,  SIGTERM, SIGQUIT,         SIGUSR1,
			       SIGUSR2, SIGCHLD, SUPERVISOR_READY};
	struct sigaction hangup;

	sigemptyset(&s->awaited);
	for (size_t i = 0; i < TRY_COUNT(signals); i++)
		sigaddset(&s->awaited, signals[i]);
	/* Under nohup, the trial outlives its terminal. */
	if (sigaction(SIGHUP, NULL, &hangup) || hangup.sa_handler != SIG_IGN)
		sigaddset(&s->awaited, SIGHUP);
	if (signal(SIGCHLD, SIG_DFL) == SIG_ERR || sigprocmask(SIG_BLOCK, &s->awaited, &s->before))
		return launch_fail("signals cannot be awaited: %m");
	return 0;
}

/* A helper that was killed during the start may have finished one more file meanwhile. */
static void supervisor_remove(const struct supervisor *s)
{
	for (int tries = 0; tries < 3; tries++) {
		if (launch_remove(s->folder))
			return;
	}
	fprintf(stderr, "%s cannot be removed: %m; delete it yourself\n", s->folder);
}

/* Makes this child end with the supervisor, also after `kill -9`. */
static bool supervisor_attach(const struct supervisor *s, const sigset_t *blocked)
{
	return signal(SIGTERM, SIG_DFL) != SIG_ERR && !sigprocmask(SIG_SETMASK, blocked, NULL) &&
	       !prctl(PR_SET_PDEATHSIG, SIGTERM) && getppid() == s->self;
}

/* Input, output and Ctrl-C belong to the command. */
static int supervisor_serve(const struct supervisor *s, struct trial *trial, try_service *serve)
{
	bool is_running;
	sigset_t none;
	int error;

	sigemptyset(&none);
	trial->supervisor = s->self;
	if (setsid() < 0 || !supervisor_attach(s, &none) || !freopen("/dev/null", "r", stdin) ||
	    (s->options->command && dup2(STDERR_FILENO, STDOUT_FILENO) < 0))
		error = launch_fail("the service cannot be started: %m");
	else
		error = folder_enter(trial, s->folder, &is_running) ?: serve(trial, s->options);
	if (getppid() != s->self)
		supervisor_remove(s);
	return error ? TRY_EXIT_LOCAL : 0;
}

int supervisor_notify(const struct trial *trial)
{
	return kill(trial->supervisor, SUPERVISOR_READY) ? launch_fail("the trial has ended: %m")
							 : 0;
}

static int supervisor_start_command(struct supervisor *s)
{
	char *const *argv = s->options->command;
	const pid_t pid = fork();

	if (pid < 0)
		return launch_fail("%s cannot be started: %m", argv[0]);
	if (!pid) {
		int status;

		if (signal(SIGPIPE, SIG_DFL) != SIG_ERR && supervisor_attach(s, &s->before))
			execvp(argv[0], argv);
		status = errno == ENOENT ? SUPERVISOR_NOT_FOUND : SUPERVISOR_CANNOT_RUN;
		launch_fail("%s cannot be run: %m; name a program after --", argv[0]);
		_exit(status);
	}
	s->command = pid;
	return 0;
}

static int supervisor_on_ready(struct supervisor *s)
{
	json_t *about = json_load_file(PATH_IN(s->folder, TRY_RUNNING), 0, NULL);
	int error;

	if (!about)
		return launch_fail("the service has ended at once; run the command again");
	s->is_ready = true;
	if (s->options->command) {
		welcome_summarise(stderr, about);
		error = environment_enter(s->folder, json_object_get(about, "environment"))
				?: supervisor_start_command(s);
	} else {
		error = welcome_show(about, false, !s->options->no_browser);
	}
	json_decref(about);
	return error;
}

static void supervisor_finish(struct supervisor *s, int status)
{
	if (!s->is_done)
		s->status = status;
	s->is_done = true;
}

/* A test may stop the service on purpose, so a running command alone decides the status. */
static void supervisor_reap(struct supervisor *s)
{
	int status;
	pid_t pid;

	while ((pid = waitpid(-1, &status, WNOHANG)) > 0) {
		if (pid == s->command) {
			s->command = 0;
			supervisor_finish(s, WIFSIGNALED(status)
						     ? SUPERVISOR_SIGNALLED + WTERMSIG(status)
						     : WEXITSTATUS(status));
		} else if (pid == s->service) {
			s->service = 0;
			if (WIFSIGNALED(status))
				launch_fail("signal %d has ended the service", WTERMSIG(status));
			if (!s->command)
				supervisor_finish(s, TRY_EXIT_LOCAL);
		}
	}
}

static void supervisor_on_signal(struct supervisor *s, const siginfo_t *info)
{
	const int number = info->si_signo;
	/* The terminal has sent its keys' signals to the command, too. */
	const bool is_typed = info->si_code == SI_KERNEL && number != SIGHUP;

	if (number == SIGCHLD) {
		supervisor_reap(s);
	} else if (number == SUPERVISOR_READY) {
		if (info->si_pid == s->service && !s->is_ready && supervisor_on_ready(s))
			supervisor_finish(s, TRY_EXIT_LOCAL);
	} else if (!s->command) {
		supervisor_finish(s, s->is_ready ? 0 : SUPERVISOR_SIGNALLED + number);
	} else if (!is_typed && kill(s->command, number)) {
		launch_fail("the command does not get the signal: %m; end process %d", s->command);
	}
}

static void supervisor_wait(struct supervisor *s)
{
	siginfo_t info;

	while (!s->is_done) {
		if (sigwaitinfo(&s->awaited, &info) > 0)
			supervisor_on_signal(s, &info);
	}
	if (s->service && (kill(s->service, SIGTERM) || waitpid(s->service, NULL, 0) < 0))
		launch_fail("the service cannot be ended: %m");
}

int supervisor_run(struct trial *trial, const struct try_options *options, try_service *serve)
{
	struct supervisor s = {.options = options, .self = getpid(), .status = TRY_EXIT_LOCAL};

	if (supervisor_block_signals(&s) || launch_make_folder("biomatch-try-XXXXXX", s.folder))
		return TRY_EXIT_LOCAL;
	s.service = fork();
	if (!s.service)
		return supervisor_serve(&s, trial, serve);
	if (s.service < 0)
		launch_fail("the service cannot be started: %m");
	else
		supervisor_wait(&s);
	supervisor_remove(&s);
	return s.status;
}
