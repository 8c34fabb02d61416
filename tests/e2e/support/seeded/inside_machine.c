/*
 * Gives each daemon inside the test's process what a process of its own would: a log, and a sudden
 * end. It also cuts short the pauses in which a daemon waits for its peer.
 */
#include <errno.h>
#include <lmdb.h>
#include <malloc.h>
#include <poll.h>
#include <sched.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/priority.h"
#include "dials.h"
#include "inside.h"

WRAP(clock_monotonic_ns);
WRAP(daemon_open);
WRAP(eventfd_read);
WRAP(mdb_txn_commit);
WRAP(priority_claim);
WRAP(priority_prompt);
WRAP(pthread_create);
WRAP(write);
/* The C library declares that poll only writes its descriptors. */
int __real_poll(struct pollfd *fds, nfds_t n, int ms);
int __wrap_poll(struct pollfd *fds, nfds_t n, int ms);

_Thread_local struct inside *inside_own;
/* The descriptor on which this thread pauses between two calls to the peer. */
static _Thread_local int machine_pause_fd = -1;
static _Thread_local int64_t machine_skipped_ns;

/* The next daemon uses the memory of the last one, without page faults. */
__attribute__((constructor)) static void machine_keep_memory(void)
{
	mallopt(M_TRIM_THRESHOLD, 256 << 20);
	mallopt(M_TOP_PAD, 16 << 20);
}

struct machine_thread {
	struct inside *site;
	void *(*run)(void *);
	void *arg;
};

static void *machine_run_thread(void *arg)
{
	const struct machine_thread thread = *(struct machine_thread *)arg;

	free(arg);
	inside_own = thread.site;
	return thread.run(thread.arg);
}

int __wrap_pthread_create(pthread_t *id, const pthread_attr_t *options, void *(*run)(void *),
			  void *arg)
{
	struct machine_thread *thread = malloc(sizeof(*thread));

	if (!thread)
		return EAGAIN;
	*thread = (struct machine_thread){inside_own, run, arg};
	if (__real_pthread_create(id, options, machine_run_thread, thread))
		abort();
	return 0;
}

ssize_t __wrap_write(int fd, const void *data, size_t len)
{
	return __real_write(fd == STDERR_FILENO && inside_own ? inside_own->log_fd : fd, data, len);
}

/* A claim is for the whole process, so one daemon's start would stop the other's upkeep. */
void __wrap_priority_claim(int64_t until_ns)
{
	(void)until_ns;
}

/* If no thread preempts the test, a step's reads arrive together and share a commit. */
void __wrap_priority_prompt(void)
{
	(void)sched_setscheduler(0, SCHED_BATCH, &(struct sched_param){0});
}

void inside_kill(struct inside *site, int moments)
{
	site->moments_left = moments;
}

static bool machine_lives_a_moment(void)
{
	int left = inside_own->moments_left;

	while (left > 0 &&
	       !atomic_compare_exchange_weak(&inside_own->moments_left, &left, left - 1))
		;
	return left;
}

int __wrap_mdb_txn_commit(MDB_txn *txn)
{
	if (machine_lives_a_moment())
		return __real_mdb_txn_commit(txn) ?: machine_lives_a_moment() ? 0 : EIO;
	mdb_txn_abort(txn);
	return EIO;
}

void inside_hurry(struct inside *site)
{
	if (eventfd_write(site->hurry_fd, 1))
		abort();
}

int __wrap_eventfd_read(int fd, eventfd_t *value)
{
	machine_pause_fd = fd;
	return __real_eventfd_read(fd, value);
}

static int machine_pause(struct pollfd *wake, int ms)
{
	struct pollfd both[] = {*wake, {.fd = inside_own->hurry_fd, .events = POLLIN}};
	eventfd_t count;

	if (__real_poll(both, 2, ms) < 0 ||
	    (both[1].revents && __real_eventfd_read(both[1].fd, &count)))
		return -1;
	*wake = both[0];
	return !!wake->revents;
}

/* A leader that starts waits for its peer. If no call can come or go, that time is skipped. */
static int machine_await_peer(int ms)
{
	if (inside_own->conf->follow.leader) {
		inside_hurry(inside_own);
	} else if (inside_own->peer) {
		inside_hurry(inside_own->peer);
	} else {
		machine_skipped_ns += ms * CLOCK_NS_PER_MS;
		return 0;
	}
	return __real_poll(NULL, 0, 1);
}

int __wrap_poll(struct pollfd *fds, nfds_t n, int ms)
{
	if (!n && !inside_own->daemon)
		return machine_await_peer(ms);
	return n == 1 && fds->fd == machine_pause_fd ? machine_pause(fds, ms)
						     : __real_poll(fds, n, ms);
}

int64_t __wrap_clock_monotonic_ns(void)
{
	return __real_clock_monotonic_ns() + machine_skipped_ns;
}

int __wrap_daemon_open(const struct conf *conf, const char *listen, struct daemon **out,
		       char message[DAEMON_MESSAGE_LEN])
{
	const int error = __real_daemon_open(conf, listen, out, message);

	machine_skipped_ns = 0;
	return error;
}
