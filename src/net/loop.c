#include "loop.h"

#include <pthread.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/eventfd.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/priority.h"
#include "base/pulse.h"

#define LOOP_SWEEP_NS (250 * CLOCK_NS_PER_MS)
/* Lines about misbehaving peers that a loop writes at most. */
#define LOOP_LOG_PER_SECOND 10

struct loop {
	struct loop_options options;
	struct event_base *base;
	struct event *wake, *sweep;
	int wake_fd;
	pthread_t thread;
	bool started;
	struct pulse pulse;   /* each sweep */
	pthread_mutex_t lock; /* inbox */
	struct loop_post *inbox, **inbox_tail;
	/* What peers make the loop log, so that a flood of them does not flood the log. */
	int64_t log_second;
	unsigned logged;
	unsigned long unlogged;
	uint8_t scratch[LOOP_SCRATCH];
};

/* An eventfd that cannot be written to is full, and so awake. */
static void loop_wake(struct loop *loop)
{
	const uint64_t one = 1;
	ssize_t n = write(loop->wake_fd, &one, sizeof(one));

	(void)n;
}

void loop_post(struct loop *loop, struct loop_post *post)
{
	bool was_empty;

	post->next = NULL;
	pthread_mutex_lock(&loop->lock);
	was_empty = !loop->inbox;
	*loop->inbox_tail = post;
	loop->inbox_tail = &post->next;
	pthread_mutex_unlock(&loop->lock);
	if (was_empty)
		loop_wake(loop);
}

void loop_settle(struct loop *loop)
{
	if (loop->options.settle)
		loop->options.settle(loop->options.ctx);
}

bool loop_do_inbox(struct loop *loop)
{
	struct loop_post *post;
	bool any;

	pthread_mutex_lock(&loop->lock);
	post = loop->inbox;
	loop->inbox = NULL;
	loop->inbox_tail = &loop->inbox;
	pthread_mutex_unlock(&loop->lock);
	any = post;
	while (post) {
		struct loop_post *next = post->next;

		post->run(post);
		post = next;
	}
	loop_settle(loop);
	return any;
}

static void loop_woken(evutil_socket_t fd, short what, void *ctx)
{
	uint64_t count;
	ssize_t n = read(fd, &count, sizeof(count));

	(void)n;
	(void)what;
	loop_do_inbox(ctx);
}

static void loop_sweep(evutil_socket_t fd, short what, void *ctx)
{
	struct loop *loop = ctx;
	int64_t now = clock_monotonic_ns();

	(void)fd;
	(void)what;
	pulse_expect(&loop->pulse, now + LOOP_SWEEP_NS);
	loop->options.sweep(loop->options.ctx, now);
}

static int loop_make_events(struct loop *loop)
{
	const struct timeval every = {.tv_usec = LOOP_SWEEP_NS / CLOCK_NS_PER_US};

	loop->base = event_base_new();
	if (loop->wake_fd < 0 || !loop->base)
		return BM_ENOMEM;
	loop->wake = event_new(loop->base, loop->wake_fd, EV_READ | EV_PERSIST, loop_woken, loop);
	loop->sweep = event_new(loop->base, -1, EV_PERSIST, loop_sweep, loop);
	if (!loop->wake || !loop->sweep || event_add(loop->wake, NULL) ||
	    (loop->options.sweep && event_add(loop->sweep, &every)))
		return BM_ENOMEM;
	return 0;
}

int loop_open(const struct loop_options *options, struct loop **out)
{
	struct loop *loop = calloc(1, sizeof(*loop));
	int error;

	if (!loop)
		return BM_ENOMEM;
	loop->options = *options;
	loop->inbox_tail = &loop->inbox;
	pulse_init(&loop->pulse);
	pthread_mutex_init(&loop->lock, NULL);
	loop->wake_fd = eventfd(0, EFD_NONBLOCK | EFD_CLOEXEC);
	error = loop_make_events(loop);
	if (error)
		loop_close(loop);
	else
		*out = loop;
	return error;
}

static void *loop_run(void *ctx)
{
	struct loop *loop = ctx;

	if (loop->options.behind)
		priority_behind();
	else
		priority_prompt();
	pthread_setname_np(pthread_self(), loop->options.name);
	pulse_expect(&loop->pulse, clock_monotonic_ns() + LOOP_SWEEP_NS);
	event_base_loop(loop->base, EVLOOP_NO_EXIT_ON_EMPTY);
	pulse_end(&loop->pulse);
	return NULL;
}

int loop_start(struct loop *loop)
{
	sigset_t all, before;

	/* The main thread handles signals; SIGPIPE is ignored. */
	sigfillset(&all);
	pthread_sigmask(SIG_SETMASK, &all, &before);
	loop->started = !pthread_create(&loop->thread, NULL, loop_run, loop);
	pthread_sigmask(SIG_SETMASK, &before, NULL);
	return loop->started ? 0 : BM_ENOMEM;
}

/* The last thing that the thread is asked. */
struct loop_stop {
	struct loop_post post;
	struct loop *loop;
};

static void loop_stop(struct loop_post *post)
{
	event_base_loopbreak(((struct loop_stop *)post)->loop->base);
}

void loop_join(struct loop *loop)
{
	struct loop_stop stop = {.post.run = loop_stop, .loop = loop};

	if (!loop->started)
		return;
	loop_post(loop, &stop.post);
	pthread_join(loop->thread, NULL);
	loop->started = false;
}

void loop_close(struct loop *loop)
{
	if (!loop)
		return;
	if (loop->wake)
		event_free(loop->wake);
	if (loop->sweep)
		event_free(loop->sweep);
	if (loop->base)
		event_base_free(loop->base);
	if (loop->wake_fd >= 0)
		close(loop->wake_fd);
	pthread_mutex_destroy(&loop->lock);
	free(loop);
}

uint32_t loop_late_ms(const struct loop *loop, int64_t now_ns)
{
	return pulse_late_ms(&loop->pulse, now_ns);
}

struct event_base *loop_base(struct loop *loop)
{
	return loop->base;
}

uint8_t *loop_scratch(struct loop *loop)
{
	return loop->scratch;
}

bool loop_may_log(struct loop *loop, unsigned long *unlogged)
{
	int64_t second = clock_monotonic_ns() / CLOCK_NS_PER_SEC;

	if (second != loop->log_second)
		loop->logged = 0;
	loop->log_second = second;
	if (loop->logged >= LOOP_LOG_PER_SECOND) {
		loop->unlogged++;
		return false;
	}
	loop->logged++;
	*unlogged = loop->unlogged;
	loop->unlogged = 0;
	return true;
}
