#include "prepared.h"

static bool prepared_lacks(const struct prepared *prepared, const struct roster_node *node)
{
	static const uint8_t none[sizeof(node->state.keys[0])];

	if (node->is_own || node->is_retired || node->has_stopped)
		return false;
	if (prepared->model)
		return memcmp(node->state.models[0], prepared->model, PACK_SHA256_LEN) != 0 &&
		       memcmp(node->state.models[1], prepared->model, PACK_SHA256_LEN) != 0;
	for (size_t i = 0; i < KEYS_GENERATIONS; i++) {
		const uint8_t *own = prepared->own.keys[i];

		if (memcmp(own, none, sizeof(none)) != 0 &&
		    memcmp(own, node->state.keys[i], sizeof(none)) != 0)
			return true;
	}
	return false;
}

static bool prepared_is_silent(const struct roster_node *node, int64_t now_us)
{
	return (now_us - node->seen_us) / 1000 >= SHAREDLOG_SILENT_MS;
}

/* The node may have loaded the file a moment ago. */
static bool prepared_is_awaited(const void *prepared, const struct roster_node *node,
				int64_t now_us)
{
	return prepared_lacks(prepared, node) && node->state.at_us < now_us &&
	       !prepared_is_silent(node, now_us);
}

void prepared_ask(struct service_call *call, const uint8_t *model, struct prepared *out)
{
	if (!call->service->notices)
		return;
	out->model = model;
	roster_describe(call->service, &out->own);
	out->error = roster_await(call, prepared_is_awaited, out, &out->roster);
}

static int prepared_refuse(struct service_call *call, const struct prepared *prepared,
			   const struct roster_node *node)
{
	const char *what = prepared->model ? "the second model pack" : "the newest store key";

	if (node->state.at_us >= prepared->roster.now_us)
		return call_failf(call, BM_EUNPREPARED, NULL,
				  "node %s lacks %s; %s, and restart it", node->name, what,
				  prepared->model ? "set face.staged there"
						  : "copy this node's key file there");
	return call_failf(call, BM_EUNPREPARED, NULL,
			  "node %s is silent, and may lack %s; start it with that, or run: "
			  "biomatch node retire %s",
			  node->name, what, node->name);
}

int prepared_check(struct service_call *call, struct prepared *prepared)
{
	if (prepared->error || !prepared->roster.n)
		return prepared->error;
	/* A reload may have added a key meanwhile. */
	roster_describe(call->service, &prepared->own);
	for (size_t i = 0; i < prepared->roster.n; i++) {
		if (prepared_lacks(prepared, &prepared->roster.nodes[i]))
			return prepared_refuse(call, prepared, &prepared->roster.nodes[i]);
	}
	return 0;
}
