#include "credentials.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/keysource.h"
#include "base/stamp.h"
#include "base/tlsconf.h"

#define RETRY_NS (1000 * CLOCK_NS_PER_MS)

/* 0 where one cannot be read again: it is missing, or a pipe. */
static uint64_t credentials_stamp(const char *certificate, const char *private_key, const char *ca)
{
	const uint64_t each[] = {stamp_of_path(certificate), keysource_stamp(private_key),
				 stamp_of_path(ca)};

	return each[0] && each[1] && each[2] ? each[0] + each[1] + each[2] : 0;
}

int credentials_init(struct credentials *c, const struct biomatch_options *options,
		     struct fault *fault)
{
	int error;

	*c = (struct credentials){.stamp = credentials_stamp(options->certificate,
							     options->private_key, options->ca)};
	error = tls_context_new(options, fault, &c->tls);
	if (error)
		return error;
	c->certificate = strdup(options->certificate);
	c->private_key = strdup(options->private_key);
	c->ca = strdup(options->ca);
	return c->certificate && c->private_key && c->ca
		       ? 0
		       : fault_set(fault, BM_ENOMEM, "out of memory");
}

void credentials_deinit(struct credentials *c)
{
	SSL_CTX_free(c->tls);
	free(c->certificate);
	free(c->private_key);
	free(c->ca);
}

bool credentials_renew(struct credentials *c)
{
	const struct biomatch_options files = {
		.certificate = c->certificate, .private_key = c->private_key, .ca = c->ca};
	const uint64_t stamp = credentials_stamp(c->certificate, c->private_key, c->ca);
	SSL_CTX *fresh = NULL;
	struct fault fault;

	if (!stamp || stamp == c->stamp ||
	    (stamp == c->refused && clock_monotonic_ns() < c->retry_ns))
		return false;
	if (tls_context_new(&files, &fault, &fresh) ||
	    (tlsconf_is_current(c->tls) && !tlsconf_is_current(fresh))) {
		SSL_CTX_free(fresh);
		c->refused = stamp;
		c->retry_ns = clock_monotonic_ns() + RETRY_NS;
		return false;
	}
	SSL_CTX_free(c->tls);
	c->tls = fresh;
	c->stamp = stamp;
	return true;
}
