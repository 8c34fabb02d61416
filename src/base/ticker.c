#include "ticker.h"

#include <poll.h>
#include <sys/eventfd.h>
#include <unistd.h>

static void *ticker_run(void *arg)
{
	const struct ticker *ticker = arg;
	struct pollfd stop = {.fd = ticker->stop_fd, .events = POLLIN};

	pthread_setname_np(pthread_self(), ticker->name);
	do {
		ticker->tick(ticker->ctx);
	} while (poll(&stop, 1, ticker->pause_ms) <= 0);
	return NULL;
}

int ticker_start(struct ticker *ticker)
{
	ticker->stop_fd = eventfd(0, EFD_CLOEXEC);
	if (ticker->stop_fd < 0)
		return BM_ENOMEM;
	ticker->runs = !pthread_create(&ticker->thread, NULL, ticker_run, ticker);
	if (!ticker->runs)
		close(ticker->stop_fd);
	return ticker->runs ? 0 : BM_ENOMEM;
}

void ticker_stop(struct ticker *ticker)
{
	if (!ticker->runs)
		return;
	/* The counter is 0, so the write cannot fail. */
	(void)eventfd_write(ticker->stop_fd, 1);
	pthread_join(ticker->thread, NULL);
	close(ticker->stop_fd);
	ticker->runs = false;
}
