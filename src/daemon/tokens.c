#include "tokens.h"

#include "store/keys/keys.h"

#define TOKENS_PAUSE_MS 2000

static void tokens_try(void *ctx)
{
	struct daemon *daemon = ctx;

	atomic_store(&daemon->ops.server_key_fails, net_server_try_key(daemon->net) != 0);
	if (keys_sign_in_token(daemon->keys))
		atomic_store(&daemon->ops.audit_key_fails, keys_try_signing(daemon->keys) != 0);
}

int tokens_watch(struct daemon *daemon)
{
	daemon->tokens = (struct ticker){
		.name = "tokens", .pause_ms = TOKENS_PAUSE_MS, .tick = tokens_try, .ctx = daemon};
	return ticker_start(&daemon->tokens);
}
