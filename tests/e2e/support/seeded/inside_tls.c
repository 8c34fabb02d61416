/* All daemons have the same certificates. Reading them again would be most of a start's cost. */
#include "dials.h"
#include "net/client/connection.h"
#include "net/tls.h"

WRAP(tls_context);
WRAP(tls_context_new);

static int inside_share(SSL_CTX *tls, SSL_CTX **out)
{
	*out = tls;
	return SSL_CTX_up_ref(tls) == 1 ? 0 : BM_ENOMEM;
}

int __wrap_tls_context(const struct net_options *options, SSL_CTX *before, SSL_CTX **out,
		       char message[256])
{
	static SSL_CTX *server;
	const int error = server ? 0 : __real_tls_context(options, before, &server, message);

	return error ? error : inside_share(server, out);
}

/* The first call comes from the test's thread, when a standby checks its configuration. */
int __wrap_tls_context_new(const struct biomatch_options *options, struct fault *fault,
			   SSL_CTX **out)
{
	static SSL_CTX *client;
	const int error = client ? 0 : __real_tls_context_new(options, fault, &client);

	return error ? error : inside_share(client, out);
}
