/* Lets memory run out while a listener accepts. The test is linked with ACCEPT_FAULT of tests.mk.
 */
#ifndef TESTS_ACCEPT_FAULT_H
#define TESTS_ACCEPT_FAULT_H

#include <errno.h>
#include <event2/event.h>
#include <stdatomic.h>
#include <sys/socket.h>

/*
 * Set to N, it fails the next accept4(), and then that thread's Nth event_add(). The first begins
 * the listener's pause, and the second ends it.
 */
static atomic_int accept_fault;
static atomic_int failed_event_adds;
static _Thread_local int event_adds_left;

__typeof__(event_add) __real_event_add, __wrap_event_add;
int __real_accept4(int fd, struct sockaddr *from, socklen_t *len, int flags);
__typeof__(__real_accept4) __wrap_accept4;

int __wrap_accept4(int fd, struct sockaddr *from, socklen_t *len, int flags)
{
	event_adds_left = atomic_exchange(&accept_fault, 0);
	if (!event_adds_left)
		return __real_accept4(fd, from, len, flags);
	errno = ENOMEM;
	return -1;
}

int __wrap_event_add(struct event *event, const struct timeval *timeout)
{
	if (!event_adds_left || --event_adds_left)
		return __real_event_add(event, timeout);
	failed_event_adds++;
	return -1;
}

#endif
