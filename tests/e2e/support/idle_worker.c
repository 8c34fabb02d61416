/*
 * biomatch-face-idle: a face worker for daemons that seldom get a picture. Loading the networks is
 * most of a daemon's start, so this program starts the biomatch-face-quick beside it only when the
 * first picture arrives. That worker then reads every picture, from the daemon's own socket.
 */
#include <err.h>
#include <linux/sched.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

#include "face/worker/faceworker.h"

static void idle_answer(const void *answer, size_t len)
{
	if (write(FACEWORKER_SOCKET_FD, answer, len) != (ssize_t)len)
		err(1, "the answer to the daemon");
}

/* The daemon wants a child of its own for each picture, and kills that child afterwards. */
static void idle_offer_child(pid_t daemon, int picture)
{
	const struct faceworker_forked forked = {
		.pid = (int32_t)syscall(SYS_clone, CLONE_PARENT | SIGCHLD, 0, 0, 0, 0)};

	if (forked.pid < 0)
		err(1, "clone");
	if (!forked.pid) {
		if (!close(picture) && !close(FACEWORKER_SOCKET_FD) &&
		    !prctl(PR_SET_PDEATHSIG, SIGKILL) && getppid() == daemon)
			pause();
		_exit(1);
	}
	idle_answer(&forked, sizeof(forked));
}

/* Returns the socket to the real worker, once that has loaded its networks. */
static int idle_start_worker(char **argv)
{
	struct faceworker_started started = {0};
	int pair[2];
	pid_t pid;

	if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, pair) || (pid = fork()) < 0)
		err(1, "the start of the real worker");
	if (!pid) {
		const int stem = (int)(strlen(argv[0]) - strlen("idle"));

		if (asprintf(&argv[0], "%.*squick", stem, argv[0]) > 0 &&
		    dup2(pair[1], FACEWORKER_SOCKET_FD) >= 0)
			execv(argv[0], argv);
		err(1, "%s", argv[0]);
	}
	if (close(pair[1]) ||
	    recv(pair[0], &started, sizeof(started), MSG_WAITALL) != sizeof(started) ||
	    started.result)
		errx(1, "the real worker did not start: %s", started.why);
	return pair[0];
}

/* Returns the process that reads the picture, which is a child of this one. */
static pid_t idle_pass_on(int worker, const struct msghdr *order)
{
	struct faceworker_forked forked;

	if (sendmsg(worker, order, 0) != 1 ||
	    recv(worker, &forked, sizeof(forked), MSG_WAITALL) != sizeof(forked) || forked.pid <= 0)
		errx(1, "the real worker has no process for the picture");
	return forked.pid;
}

int main(int argc, char **argv)
{
	const struct faceworker_started started = {0};
	_Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof(int))];
	char byte;
	struct iovec iov = {&byte, 1};
	struct msghdr order = {.msg_iov = &iov,
			       .msg_iovlen = 1,
			       .msg_control = control,
			       .msg_controllen = sizeof(control)};
	pid_t daemon = getppid(), looker = 0;
	int worker = -1, picture;

	if (argc != 4 || prctl(PR_SET_PDEATHSIG, SIGKILL))
		errx(64, "only biomatchd starts this program");
	idle_answer(&started, sizeof(started));
	while (recvmsg(FACEWORKER_SOCKET_FD, &order, MSG_CMSG_CLOEXEC) == 1) {
		/* The real worker accepts an order only after its last process has ended. */
		if (looker && (kill(looker, SIGKILL) || waitpid(looker, NULL, 0) < 0))
			err(1, "the end of a picture's process");
		looker = 0;
		memcpy(&picture, control + CMSG_LEN(0), sizeof(picture));
		idle_offer_child(daemon, picture);
		if (recv(picture, &byte, 1, MSG_PEEK) == 1) {
			if (worker < 0)
				worker = idle_start_worker(argv);
			looker = idle_pass_on(worker, &order);
		}
		if (close(picture))
			err(1, "close");
	}
	return 0;
}
