#include "core.h"

#include <unistd.h>

#include "base/clock.h"

/* From one look at whether the end is in a hurry to the next. */
#define CORE_LOOK_NS (100 * CLOCK_NS_PER_MS)

void core_init(struct net_core *core, const struct net_options *options,
	       const struct net_handler *handler)
{
	core->options = *options;
	core->handler = *handler;
	atomic_init(&core->patience_ms, options->stall_ms);
	pthread_mutex_init(&core->tls_lock, NULL);
	pthread_mutex_init(&core->lock, NULL);
	pthread_cond_init(&core->emptied, NULL);
}

void core_deinit(struct net_core *core)
{
	SSL_CTX_free(core->tls);
	pthread_cond_destroy(&core->emptied);
	pthread_mutex_destroy(&core->lock);
	pthread_mutex_destroy(&core->tls_lock);
}

SSL_CTX *core_tls(struct net_core *core)
{
	SSL_CTX *tls;

	pthread_mutex_lock(&core->tls_lock);
	tls = core->tls;
	SSL_CTX_up_ref(tls);
	pthread_mutex_unlock(&core->tls_lock);
	return tls;
}

SSL_CTX *core_set_tls(struct net_core *core, SSL_CTX *tls)
{
	SSL_CTX *old;

	pthread_mutex_lock(&core->tls_lock);
	old = core->tls;
	core->tls = tls;
	pthread_mutex_unlock(&core->tls_lock);
	return old;
}

bool core_gives_up(const struct net_core *core, int64_t since_ns, int64_t now_ns)
{
	return now_ns - since_ns >= atomic_load(&core->patience_ms) * CLOCK_NS_PER_MS;
}

void core_close_socket(struct net_core *core, int fd)
{
	close(fd);
	pthread_mutex_lock(&core->lock);
	if (atomic_fetch_sub(&core->connections, 1) == 1)
		pthread_cond_broadcast(&core->emptied);
	pthread_mutex_unlock(&core->lock);
}

void core_wait_until_empty(struct net_core *core, uint32_t wait_ms, bool (*hurry)(void *ctx),
			   void *ctx)
{
	int64_t now = clock_monotonic_ns(), end = now + wait_ms * CLOCK_NS_PER_MS;

	pthread_mutex_lock(&core->lock);
	while (atomic_load(&core->connections) && now < end && !(hurry && hurry(ctx))) {
		int64_t look = end - now < CORE_LOOK_NS ? end : now + CORE_LOOK_NS;
		struct timespec until = {look / CLOCK_NS_PER_SEC, look % CLOCK_NS_PER_SEC};

		(void)pthread_cond_clockwait(&core->emptied, &core->lock, CLOCK_MONOTONIC, &until);
		now = clock_monotonic_ns();
	}
	pthread_mutex_unlock(&core->lock);
}
