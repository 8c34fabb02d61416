#include "credentials.h"

#include <pthread.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/keysource.h"
#include "base/stamp.h"
#include "base/tlsconf.h"

#define RETRY_NS (1000 * CLOCK_NS_PER_MS)

struct credentials {
	atomic_uint refs;
	char *certificate, *private_key, *ca;
	pthread_mutex_t lock; /* guards the rest */
	struct credentials_view now;
	uint64_t unusable; /* the stamp of the last files that could not be used */
	int64_t retry_ns;  /* when those are read again */
};

/* 0 where one cannot be read again: it is missing, or a pipe. */
static uint64_t credentials_stamp(const struct credentials *c)
{
	const uint64_t each[] = {stamp_of_path(c->certificate), keysource_stamp(c->private_key),
				 stamp_of_path(c->ca)};

	return each[0] && each[1] && each[2] ? each[0] + each[1] + each[2] : 0;
}

static void credentials_free(struct credentials *c)
{
	credentials_release(&c->now);
	pthread_mutex_destroy(&c->lock);
	free(c->certificate);
	free(c->private_key);
	free(c->ca);
	free(c);
}

struct credentials *credentials_new(const struct biomatch_options *options)
{
	struct credentials *c = calloc(1, sizeof(*c));

	if (!c)
		return NULL;
	atomic_init(&c->refs, 1);
	pthread_mutex_init(&c->lock, NULL);
	c->certificate = strdup(options->certificate ?: "");
	c->private_key = strdup(options->private_key ?: "");
	c->ca = strdup(options->ca ?: "");
	if (c->certificate && c->private_key && c->ca)
		return c;
	credentials_free(c);
	return NULL;
}

struct credentials *credentials_ref(struct credentials *c)
{
	atomic_fetch_add(&c->refs, 1);
	return c;
}

void credentials_unref(struct credentials *c)
{
	if (c && atomic_fetch_sub(&c->refs, 1) == 1)
		credentials_free(c);
}

/* The caller holds the lock. */
static int credentials_load(struct credentials *c, uint64_t stamp, struct fault *fault)
{
	const struct biomatch_options files = {
		.certificate = c->certificate, .private_key = c->private_key, .ca = c->ca};
	struct credentials_view *now = &c->now;
	SSL_CTX *fresh = NULL;
	const int error = tls_context_new(&files, fault, &fresh);

	if (error ||
	    (now->newest && tlsconf_is_current(now->newest) && !tlsconf_is_current(fresh))) {
		SSL_CTX_free(fresh);
		c->unusable = stamp;
		c->retry_ns = clock_monotonic_ns() + RETRY_NS;
		return now->newest ? 0 : error;
	}
	/* The files may have changed while they were read. */
	if (!now->former && (stamp != now->stamp || stamp != credentials_stamp(c)))
		now->former = now->newest;
	else
		SSL_CTX_free(now->newest);
	now->newest = fresh;
	now->stamp = stamp;
	return 0;
}

int credentials_read(struct credentials *c, struct fault *fault)
{
	uint64_t stamp;
	int error;

	pthread_mutex_lock(&c->lock);
	stamp = credentials_stamp(c);
	error = stamp || !c->now.newest ? credentials_load(c, stamp, fault) : 0;
	pthread_mutex_unlock(&c->lock);
	return error;
}

uint64_t credentials_renew(struct credentials *c)
{
	struct fault fault;
	uint64_t stamp;

	pthread_mutex_lock(&c->lock);
	stamp = credentials_stamp(c);
	/* Only the first reading can fail. */
	if (stamp && stamp != c->now.stamp &&
	    (stamp != c->unusable || clock_monotonic_ns() >= c->retry_ns))
		(void)credentials_load(c, stamp, &fault);
	stamp = c->now.stamp;
	pthread_mutex_unlock(&c->lock);
	return stamp;
}

struct credentials_view credentials_hold(struct credentials *c)
{
	struct credentials_view view;

	pthread_mutex_lock(&c->lock);
	view = c->now;
	SSL_CTX_up_ref(view.newest);
	if (view.former)
		SSL_CTX_up_ref(view.former);
	pthread_mutex_unlock(&c->lock);
	return view;
}

void credentials_release(const struct credentials_view *view)
{
	SSL_CTX_free(view->newest);
	SSL_CTX_free(view->former);
}

void credentials_accept(struct credentials *c, const struct credentials_view *view)
{
	pthread_mutex_lock(&c->lock);
	if (view->stamp == c->now.stamp) {
		SSL_CTX_free(c->now.former);
		c->now.former = NULL;
	}
	pthread_mutex_unlock(&c->lock);
}
